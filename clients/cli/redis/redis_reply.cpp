// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/redis/redis_reply.h"

#include <algorithm>
#include <utility>

namespace dynakv::cli {

RedisReplyReader::RedisReplyReader(std::size_t count, qint64 replyBytesMax)
    : m_count(count)
    , m_replyBytesMax(replyBytesMax)
{
}

base::Result<void> RedisReplyReader::append(QByteArrayView bytes)
{
    const auto fault = [] {
        return base::Error{base::ErrorCode::Corrupt, "its reply is not in the Redis protocol"};
    };
    while (!bytes.isEmpty()) {
        if (isComplete())
            return fault();
        if (m_stringLeft > 0) {
            const qsizetype size = std::min<qint64>(m_stringLeft, bytes.size());
            appendToItem(bytes.first(size));
            m_stringLeft -= size;
            bytes = bytes.sliced(size);
            continue;
        }
        const qsizetype end = bytes.indexOf('\n');
        const qsizetype size = end < 0 ? bytes.size() : end + 1;
        if (m_line.size() + size > kLineBytesMax)
            return fault();
        m_line.append(bytes.first(size));
        bytes = bytes.sliced(size);
        if (end < 0)
            break;
        if (!m_line.endsWith("\r\n") || !readLine(QByteArrayView(m_line).chopped(2)))
            return fault();
        m_line.resize(0);
    }
    return {};
}

/// Returns false if \a line is not allowed here.
bool RedisReplyReader::readLine(QByteArrayView line)
{
    // Far above what Redis can send, and far below an overflow.
    constexpr qint64 kLengthMax = qint64{1} << 40;
    if (std::exchange(m_isInString, false)) {
        if (line.isEmpty())
            endElement();
        return line.isEmpty();
    }
    if (line.isEmpty())
        return false;
    const char type = line.front();
    const QByteArrayView text = line.sliced(1);
    if (type == '+' || type == ':' || type == '-') {
        if (type == '-' && m_replyBytes == 0 && m_reply.kind != RedisReply::Kind::TooLarge)
            m_reply.kind = RedisReply::Kind::Error;
        beginItem(text.size());
        appendToItem(text);
        endElement();
        return true;
    }
    bool isNumber = false;
    const qint64 length = text.toByteArray().toLongLong(&isNumber);
    if ((type != '$' && type != '*') || !isNumber || length < -1 ||
        length > kLengthMax - m_elementsLeft)
        return false;
    if (length < 0 || type == '*')
        addToShape(length);
    if (length < 0) {
        if (m_reply.shape.size() == 1)
            m_reply.kind = RedisReply::Kind::Null;
        endElement();
    } else if (type == '*') {
        m_elementsLeft += length;
        endElement();
    } else {
        beginItem(length);
        m_stringLeft = length;
        m_isInString = true;
    }
    return true;
}

void RedisReplyReader::addToShape(qint64 element)
{
    if (std::ssize(m_reply.shape) > m_replyBytesMax)
        m_reply = {RedisReply::Kind::TooLarge};
    if (m_reply.kind != RedisReply::Kind::TooLarge)
        m_reply.shape.push_back(element);
}

void RedisReplyReader::beginItem(qint64 bytes)
{
    addToShape(RedisReply::kItem);
    if (m_reply.kind == RedisReply::Kind::TooLarge)
        return;
    m_replyBytes += bytes + kItemBytes;
    if (m_replyBytes > m_replyBytesMax)
        m_reply = {RedisReply::Kind::TooLarge};
    else
        m_reply.items.emplace_back();
}

void RedisReplyReader::appendToItem(QByteArrayView bytes)
{
    if (m_reply.kind != RedisReply::Kind::TooLarge)
        m_reply.items.last().append(bytes);
}

void RedisReplyReader::endElement()
{
    if (--m_elementsLeft > 0)
        return;
    m_replies.push_back(std::exchange(m_reply, {}));
    m_replyBytes = 0;
    m_elementsLeft = 1;
}

QByteArray infoField(const QByteArray &info, const QByteArray &name)
{
    for (const QByteArray &line : info.split('\n')) {
        if (line.startsWith(name + ':'))
            return line.sliced(name.size() + 1).trimmed();
    }
    return {};
}

} // namespace dynakv::cli
