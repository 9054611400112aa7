// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/console/reply_text.h"

#include "admin-gui/widgets/display_text.h"
#include "shared/text/redis_words.h"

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

} // namespace

QString displayReply(const client::RedisReply &reply, bool isVerbatim)
{
    QByteArray lines;
    if (isVerbatim && reply.type == client::RedisReply::Type::String)
        lines = reply.bytes.trimmed().replace("\r\n", "\n");
    else
        appendReply(lines, reply, 0);
    if (lines.size() <= kShownReplyBytes)
        return QString::fromUtf8(lines);
    return QString::fromUtf8(lines.first(kShownReplyBytes)) + u'\n' +
           tr("… The rest of this reply is too long for the console.");
}

} // namespace dynakv::admin
