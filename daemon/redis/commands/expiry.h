// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/programs/key_context.h"
#include "daemon/redis/protocol/resp.h"

namespace dynakv::redis {

/// How a client names a time.
struct TimeForm
{
    qint64 unitMs = 1;
    bool isAbsolute = false; ///< The time counts from 1970, and not from now.
    bool operator==(const TimeForm &) const = default;
};

/// Returns the Unix time in ms that \a text names. Otherwise it writes an error about the command
/// in \a args to \a reply. Times after the year 9999 are errors.
std::optional<qint64> readExpiry(const Args &args, QByteArrayView text, TimeForm form,
                                 bool mustBePositive, const KeyContext &keyContext, Reply &reply);

} // namespace dynakv::redis
