// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/sessions/session.h"

namespace dynakv::redis {

/// Checks that \a options are at most `SYNC` or `ASYNC`, deletes all keys of
/// \a prefixes, and answers. \a name is for the audit log.
void flush(const QByteArray &name, std::span<const QByteArray> options,
           std::vector<QByteArray> prefixes, Session &session);

} // namespace dynakv::redis
