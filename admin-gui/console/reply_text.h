// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/redis_request.h"

#include <QString>

namespace dynakv::admin {

/// The console shows about so much of one reply. More would hold up the window.
inline constexpr qsizetype kShownReplyBytes = 100'000;

/// Returns \a reply as `redis-cli` prints it in a terminal, without the last line break. A long
/// reply ends with a line that says that it is cut. With \a isVerbatim, a string is a text for
/// people, and gets no quotes.
QString displayReply(const client::RedisReply &reply, bool isVerbatim = false);

} // namespace dynakv::admin
