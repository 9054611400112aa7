// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/response_reader.h"

#include "shared/text/field_text.h"

#include <QByteArrayList>

#include <algorithm>

namespace dynakv::client {

ResponseReader::Progress ResponseReader::read(QByteArrayView input, QByteArray &body)
{
    constexpr qsizetype kHeadBytesMax = qsizetype{64} << 10;
    constexpr QByteArrayView kVersion = "HTTP/1.";
    while (m_status == 0) {
        if (input.isEmpty())
            return Progress::NeedMore;
        const qsizetype lineEnd = input.indexOf('\n');
        const QByteArrayView line = lineEnd < 0 ? input : input.first(lineEnd + 1);
        input = input.sliced(line.size());
        m_head.append(line);
        m_headBytes += line.size();
        if (m_headBytes > kHeadBytesMax || !kVersion.startsWith(m_head.left(kVersion.size())))
            return Progress::Malformed;
        if ((m_head.endsWith("\n\r\n") || m_head.endsWith("\n\n")) && !readHead())
            return Progress::Malformed;
    }
    if (m_isChunked) {
        using Status = text::ChunkedDecoder::Status;
        if (const Status status = m_chunks.feed(input, body); status != Status::Done)
            return status == Status::NeedMore ? Progress::NeedMore : Progress::Malformed;
    } else {
        const qsizetype bytes =
            m_length ? std::min<qint64>(input.size(), *m_length - m_bodyBytes) : input.size();
        body.append(input.first(bytes));
        input = input.sliced(bytes);
        m_bodyBytes += bytes;
        if (m_bodyBytes != m_length)
            return Progress::NeedMore;
    }
    m_keepsConnection = input.isEmpty() && m_head.startsWith("HTTP/1.1") &&
                        !field("connection").toLower().contains("close");
    return Progress::Done;
}

/// Takes the status and the kind of body from the complete head. Returns false if it is not valid.
bool ResponseReader::readHead()
{
    const QByteArray statusLine = m_head.left(m_head.indexOf('\n')).trimmed();
    const qint64 status = text::decimalFrom(statusLine.split(' ').value(1)).value_or(0);
    if (status < 100 || status > 599)
        return false;
    if (status < 200) {
        m_head.clear();
        return true;
    }
    const QByteArray coding = field("transfer-encoding");
    const QByteArray length = field("content-length");
    if (status == 204 || status == 304) {
        m_length = 0;
    } else if (!coding.isEmpty()) {
        m_isChunked = text::equalsIgnoringCase(coding, "chunked");
        if (!m_isChunked || !length.isEmpty())
            return false;
    } else if (!length.isEmpty()) {
        m_length = text::decimalFrom(length);
        if (!m_length)
            return false;
    }
    m_status = static_cast<int>(status);
    return true;
}

QByteArray ResponseReader::field(QByteArrayView lowerCaseName) const
{
    QByteArrayList values; // Repeated fields form a list (RFC 9110, 5.3).
    const qsizetype size = lowerCaseName.size();
    for (qsizetype at = 0; (at = m_head.indexOf('\n', at) + 1) > 0;) {
        const QByteArrayView rest = QByteArrayView(m_head).sliced(at);
        const qsizetype end = rest.indexOf('\n');
        if (end > size && rest[size] == ':' &&
            text::equalsIgnoringCase(rest.first(size), lowerCaseName))
            values += rest.first(end).sliced(size + 1).toByteArray().trimmed();
    }
    return values.join(", ");
}

} // namespace dynakv::client
