// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/resp.h"

#include "shared/text/field_text.h"

#include <algorithm>
#include <array>
#include <charconv>

namespace dynakv::redis {

std::optional<qint64> toInteger(QByteArrayView text)
{
    if ((text.size() > 1 && text.startsWith('0')) || text.startsWith("-0"))
        return std::nullopt;
    return text::integerFrom(text);
}

qsizetype bytesOf(const Args &args)
{
    qsizetype bytes = 0;
    for (const QByteArray &word : args)
        bytes += word.size() + kWordOverheadBytes;
    return bytes;
}

void appendCommand(QByteArray &wire, const Args &args)
{
    Reply command(wire, false);
    command.array(std::ssize(args));
    for (const QByteArray &word : args)
        command.bulk(word);
}

QByteArray errorReply(QByteArrayView text)
{
    QByteArray wire;
    Reply(wire, false).error(text);
    return wire;
}

void Reply::bulk(QByteArrayView bytes)
{
    head('$', bytes.size());
    m_wire.append(bytes).append("\r\n", 2);
}

void Reply::verbatim(const QByteArray &text)
{
    if (!m_isResp3)
        return bulk(text);
    head('=', text.size() + 4);
    m_wire += "txt:" + text + "\r\n";
}

void Reply::head(char type, qint64 number)
{
    std::array<char, 24> text{type};
    char *const end = std::to_chars(&text[1], &text[22], number).ptr;
    end[0] = '\r';
    end[1] = '\n';
    m_wire.append(text.data(), end + 2 - text.data());
}

void Reply::line(char type, QByteArrayView text)
{
    m_wire.append(type).append(text);
    const auto isBreak = [](char c) { return c == '\r' || c == '\n'; };
    std::replace_if(m_wire.end() - text.size(), m_wire.end(), isBreak, ' ');
    m_wire.append("\r\n", 2);
}

} // namespace dynakv::redis
