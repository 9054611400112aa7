// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/transfer/gzip_source.h"

#include <zlib.h>

#include <algorithm>
#include <memory>
#include <utility>

namespace dynakv::transfer {
namespace {

class GzipReader
{
public:
    explicit GzipReader(JsonObjects::Source source)
        : m_source(std::move(source))
    {
    }
    ~GzipReader()
    {
        if (m_isGzip)
            inflateEnd(&m_stream);
    }
    Q_DISABLE_COPY_MOVE(GzipReader)

    base::Result<QByteArray> read(qint64 bytesMax);

private:
    static constexpr qint64 kPieceBytesMax = qint64{1} << 20;

    void setInput(QByteArray input);
    base::Result<QByteArray> inflateSome(qint64 bytesMax);

    JsonObjects::Source m_source;
    z_stream m_stream = {};
    QByteArray m_input = {}; ///< The bytes that `m_stream` points into.
    bool m_isFirst = true;
    bool m_isGzip = false;
    bool m_isComplete = false; ///< The input so far ends with a valid gzip trailer.
};

base::Result<QByteArray> GzipReader::read(qint64 bytesMax)
{
    constexpr int kGzipOnly = 16 + MAX_WBITS;
    bytesMax = std::min(bytesMax, kPieceBytesMax);
    if (m_isGzip)
        return inflateSome(bytesMax);
    auto piece = m_source(bytesMax);
    // A pipe can deliver a single byte. No JSON begins with this one, and zlib checks the next.
    if (!std::exchange(m_isFirst, false) || !piece || !piece->startsWith(kGzipMagic.front()))
        return piece;
    if (inflateInit2(&m_stream, kGzipOnly) != Z_OK)
        return base::Error{base::ErrorCode::NoSpace, "there is not enough memory to decompress it"};
    m_isGzip = true;
    setInput(*std::move(piece));
    return inflateSome(bytesMax);
}

void GzipReader::setInput(QByteArray input)
{
    m_input = std::move(input);
    m_stream.next_in = reinterpret_cast<Bytef *>(m_input.data());
    m_stream.avail_in = static_cast<uInt>(m_input.size());
}

base::Result<QByteArray> GzipReader::inflateSome(qint64 bytesMax)
{
    QByteArray output(bytesMax, Qt::Uninitialized);
    m_stream.next_out = reinterpret_cast<Bytef *>(output.data());
    m_stream.avail_out = static_cast<uInt>(bytesMax);
    while (true) {
        // A file can have several gzip members, as after `cat a.gz b.gz`.
        if (m_stream.avail_in > 0 && std::exchange(m_isComplete, false))
            inflateReset(&m_stream);
        const int status = inflate(&m_stream, Z_NO_FLUSH);
        if (status != Z_OK && status != Z_STREAM_END && status != Z_BUF_ERROR)
            return base::Error{base::ErrorCode::Corrupt,
                               "the gzip data is damaged: " +
                                   QByteArray(m_stream.msg ? m_stream.msg : "error")};
        m_isComplete |= status == Z_STREAM_END;
        if (m_stream.avail_out < bytesMax)
            return output.first(bytesMax - m_stream.avail_out);
        if (m_stream.avail_in > 0)
            continue;
        auto piece = m_source(kPieceBytesMax);
        if (!piece || (piece->isEmpty() && m_isComplete))
            return piece;
        if (piece->isEmpty())
            return base::Error{base::ErrorCode::Corrupt, "the gzip data is truncated"};
        setInput(*std::move(piece));
    }
}

} // namespace

JsonObjects::Source decompressed(JsonObjects::Source source)
{
    return [reader = std::make_shared<GzipReader>(std::move(source))](qint64 bytesMax) {
        return reader->read(bytesMax);
    };
}

} // namespace dynakv::transfer
