// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/text/chunked_decoder.h"

#include <limits>
#include <optional>

namespace dynakv::client {

/// Reads one HTTP/1.1 response (RFC 9112) from pieces of any size. It skips interim responses.
/// All heads together have at most 64 KiB. The caller limits the body.
class ResponseReader
{
public:
    enum class Progress : quint8 { NeedMore, Done, Malformed };

    /// Appends the part of \a input that belongs to the body to \a body. Do not call it again after
    /// Done or Malformed.
    Progress read(QByteArrayView input, QByteArray &body);

    /// Returns 0 until the head is complete.
    [[nodiscard]] int status() const { return m_status; }
    /// Returns the value of the field \a lowerCaseName, or an empty text.
    [[nodiscard]] QByteArray field(QByteArrayView lowerCaseName) const;
    /// Returns the `Content-Length`, or 0.
    [[nodiscard]] qint64 announcedBytes() const { return m_length.value_or(0); }
    /// Returns whether the body has no length, and ends when the connection is closed.
    [[nodiscard]] bool endsAtClose() const { return m_status != 0 && !m_length && !m_isChunked; }
    /// Returns whether the connection can take another request after Done.
    [[nodiscard]] bool keepsConnection() const { return m_keepsConnection; }

private:
    bool readHead();

    QByteArray m_head = {};
    qsizetype m_headBytes = 0;
    int m_status = 0;
    std::optional<qint64> m_length = {};
    qint64 m_bodyBytes = 0;
    bool m_isChunked = false;
    bool m_keepsConnection = false;
    text::ChunkedDecoder m_chunks{std::numeric_limits<qsizetype>::max()};
};

} // namespace dynakv::client
