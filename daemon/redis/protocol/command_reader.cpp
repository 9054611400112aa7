// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/protocol/command_reader.h"

#include "shared/text/redis_words.h"

#include <algorithm>
#include <utility>

namespace dynakv::redis {
namespace {

constexpr qsizetype kKeptInputBytes = 16 * 1024;

bool isControl(char c)
{
    return (static_cast<unsigned char>(c) < ' ' || c == '\x7F') && !text::isRedisBlank(c);
}

} // namespace

void CommandReader::append(QByteArrayView bytes)
{
    m_input += bytes;
}

std::optional<Args> CommandReader::next(qsizetype bytesMax)
{
    auto command = !m_fault ? read(bytesMax) : std::nullopt;
    if (m_at == m_input.size() && m_input.capacity() <= kKeptInputBytes) {
        m_input.resize(m_at = 0);
    } else if (m_at > m_input.size() / 2 && (!command || m_at > kKeptInputBytes)) {
        // A copy, because remove() would keep the memory.
        m_input = m_input.sliced(std::exchange(m_at, 0));
    }
    return command;
}

std::optional<Args> CommandReader::read(qsizetype bytesMax)
{
    if (m_wordsLeft == 0) {
        if (m_at == m_input.size())
            return std::nullopt;
        const bool isInline = m_input.at(m_at) != '*';
        const auto line =
            takeLine(bytesMax, isInline ? "too big inline request" : "too big mbulk count string");
        if (!line)
            return std::nullopt;
        if (isInline) {
            // A web page can make a browser send commands inside a TLS handshake. The handshake
            // begins with a control byte, so the fault comes before those commands.
            if (std::ranges::any_of(*line, isControl))
                return fail("control byte in inline request");
            auto words = text::splitRedisWords(*line);
            return words ? std::move(words) : fail("unbalanced quotes in request");
        }
        const auto count = toInteger(line->sliced(1));
        if (!count || *count > bytesMax / kWordOverheadBytes)
            return fail("invalid multibulk length", Error::Kind::RequestSize);
        m_wordsLeft = std::max<qint64>(*count, 0);
        m_args.reserve(static_cast<std::size_t>(std::min<qint64>(m_wordsLeft, 16)));
    }
    for (; m_wordsLeft > 0; --m_wordsLeft) {
        if (!takeWord(bytesMax))
            return std::nullopt;
    }
    m_argsBytes = 0;
    return std::exchange(m_args, {});
}

/// Returns the next line without its end. \a excess is the fault if the line is too long.
std::optional<QByteArrayView> CommandReader::takeLine(qsizetype bytesMax, const char *excess)
{
    // Most lines have four or five bytes, and for those a loop is faster than a library's search.
    const char *const lineEnd = std::find(m_input.cbegin() + m_at, m_input.cend(), '\n');
    const qsizetype end = lineEnd == m_input.cend() ? -1 : lineEnd - m_input.cbegin();
    if ((end < 0 ? m_input.size() : end) - m_at > std::min(bytesMax, kLineBytesMax))
        return fail(excess);
    if (end < 0)
        return std::nullopt;
    const QByteArrayView line = QByteArrayView(m_input).sliced(m_at, end - m_at);
    m_at = end + 1;
    return line.endsWith('\r') ? line.chopped(1) : line;
}

bool CommandReader::takeWord(qsizetype bytesMax)
{
    if (m_wordBytes < 0) {
        const auto line = takeLine(bytesMax, "too big bulk count string");
        if (!line)
            return false;
        if (!line->startsWith('$')) {
            fail("expected '$', got '" + (line->isEmpty() ? " " : line->first(1).toByteArray()) +
                 "'");
            return false;
        }
        m_wordBytes = toInteger(line->sliced(1)).value_or(-1);
        if (m_wordBytes < 0 || m_wordBytes > bytesMax - m_argsBytes - kWordOverheadBytes) {
            m_isBeyondLimit = m_wordBytes >= 0 && m_wordBytes <= kRedisStringBytesMax;
            fail("invalid bulk length", Error::Kind::RequestSize);
            return false;
        }
    }
    if (m_input.size() - m_at < m_wordBytes + 2)
        return false;
    if (QByteArrayView(m_input).sliced(m_at + m_wordBytes, 2) != "\r\n") {
        fail("a bulk string does not end where its length says");
        return false;
    }
    m_args.push_back(m_input.sliced(m_at, m_wordBytes));
    m_argsBytes += m_wordBytes + kWordOverheadBytes;
    m_at += std::exchange(m_wordBytes, -1) + 2;
    return true;
}

std::nullopt_t CommandReader::fail(const QByteArray &what, Error::Kind kind)
{
    m_fault = Error(kind, "ERR Protocol error: " + what);
    return std::nullopt;
}

} // namespace dynakv::redis
