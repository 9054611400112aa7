// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

namespace dynakv::text {

/// Decodes one chunked body (RFC 9112, 7.1) from pieces of any size. Extensions and trailer fields
/// are checked and dropped. A size line, and all trailers together, have at most 4 KiB.
class ChunkedDecoder
{
public:
    enum class Status : quint8 { NeedMore, Done, Malformed, TooLarge };

    explicit ChunkedDecoder(qsizetype bodyBytesMax)
        : m_bodyBytesMax(bodyBytesMax)
    {
    }

    /// Removes the bytes it has read from the front of \a input, and appends the decoded ones to
    /// \a body. After any result but NeedMore the decoder must not be used again.
    Status feed(QByteArrayView &input, QByteArray &body);

private:
    enum class Place : quint8 { Size, Extension, SizeEnd, Data, DataCr, DataLf, Trailer };

    Status sizeByte(char c);
    Status sizeEnd(char c);
    Status trailerByte(char c);
    Status lineByte(char c);

    qsizetype m_bodyBytesMax = 0;
    Place m_place = Place::Size;
    qint64 m_chunkLeft = 0;
    int m_sizeDigits = 0;
    qsizetype m_lineBytes = 0;
    qsizetype m_trailerBytes = 0;
    QByteArray m_trailerLine = {};
};

} // namespace dynakv::text
