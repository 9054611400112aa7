// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/redis_request.h"

#include <QString>

namespace dynakv::admin {

/// The console shows about so much of one reply. More would hold up the window.
inline constexpr qsizetype kShownReplyBytes = 100'000;

enum class ReplyLayout : quint8 {
    Plain,
    Verbatim, ///< A string is a text for people, and gets no quotes.
    Pairs,    ///< An array has names and values in turn.
};
ReplyLayout layoutFor(const QByteArrayList &command);

/// Returns \a reply as `redis-cli` prints it in a terminal, without the last line break, and with
/// JSON laid out. A long reply ends with a line that says that it is cut.
QString displayReply(const client::RedisReply &reply, ReplyLayout layout = ReplyLayout::Plain);

} // namespace dynakv::admin
