// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/console/reply_text.h"

#include "admin-gui/widgets/display_text.h"
#include "shared/text/json_text.h"
#include "shared/text/redis_words.h"
#include "shared/text/strict_json.h"

namespace dynakv::admin {
namespace {

/// Lines after the first one begin with \a indent spaces. Stops soon after kShownReplyBytes.
void appendReply(QByteArray &lines, const client::RedisReply &reply, qsizetype indent)
{
    using enum client::RedisReply::Type;
    const QByteArray bytes = reply.bytes.left(kShownReplyBytes + 1);
    switch (reply.type) {
    case Null:
        lines += "(nil)";
        return;
    case Integer:
        lines += "(integer) " + QByteArray::number(reply.integer);
        return;
    case String:
        if ((bytes.startsWith('{') || bytes.startsWith('[')) && !text::findJsonFault(bytes))
            lines += text::prettyJson(bytes).trimmed().replace(
                '\n', QByteArray(indent, ' ').prepend('\n'));
        else
            lines += text::quoteRedisWord(bytes);
        return;
    case Status:
        lines += bytes;
        return;
    case Error:
        lines += "(error) " + bytes;
        return;
    case Array:
        break;
    }
    if (reply.elements.empty())
        lines += "(empty array)";
    const qsizetype digits = QByteArray::number(std::ssize(reply.elements)).size();
    for (qsizetype i = 0; i < std::ssize(reply.elements) && lines.size() <= kShownReplyBytes; ++i) {
        if (i > 0)
            lines.append('\n').append(indent, ' ');
        lines += QByteArray::number(i + 1).rightJustified(digits) + ") ";
        appendReply(lines, reply.elements[static_cast<std::size_t>(i)], indent + digits + 2);
    }
}

/// The values stand below each other, unless a name is very long.
void appendPairs(QByteArray &lines, const std::vector<client::RedisReply> &elements)
{
    constexpr qsizetype kAlignedNameMax = 32;
    qsizetype width = 0;
    for (std::size_t i = 0; i < elements.size(); i += 2)
        width = std::max(width, std::min(elements[i].bytes.size() + 2, kAlignedNameMax));
    for (std::size_t i = 0; i + 1 < elements.size() && lines.size() <= kShownReplyBytes; i += 2) {
        lines +=
            (i > 0 ? "\n" : "") +
            text::quoteRedisWord(elements[i].bytes.left(kShownReplyBytes)).leftJustified(width) +
            " => ";
        appendReply(lines, elements[i + 1], width + 4);
    }
}

} // namespace

ReplyLayout layoutFor(const QByteArrayList &command)
{
    const QByteArray name = command.first().toUpper();
    const QByteArray second = command.value(1).toUpper();
    const QByteArray last = command.last().toUpper();
    if (name == "INFO")
        return ReplyLayout::Verbatim;
    const bool hasPairs = name == "HGETALL" || (name == "CONFIG" && second == "GET") ||
                          (name == "XINFO" && second == "STREAM") ||
                          (name.startsWith('Z') && command.size() > 3 && last == "WITHSCORES");
    return hasPairs ? ReplyLayout::Pairs : ReplyLayout::Plain;
}

QString displayReply(const client::RedisReply &reply, ReplyLayout layout)
{
    QByteArray lines;
    if (layout == ReplyLayout::Verbatim && reply.type == client::RedisReply::Type::String)
        lines = reply.bytes.trimmed().replace("\r\n", "\n");
    else if (layout == ReplyLayout::Pairs && !reply.elements.empty())
        appendPairs(lines, reply.elements);
    else
        appendReply(lines, reply, 0);
    if (lines.size() <= kShownReplyBytes)
        return QString::fromUtf8(lines);
    return QString::fromUtf8(lines.first(kShownReplyBytes)) + u'\n' +
           tr("… The rest of this reply is too long for the console.");
}

} // namespace dynakv::admin
