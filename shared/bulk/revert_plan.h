// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/bulk/planner.h"

namespace dynakv::bulk {

/// Plans to give the keys of \a prefix the values that they had at the Unix time \a unixMs.
///
/// A key is deleted only if its history says that it had no value then. A key is left alone if it
/// has changed since and its history has no version of that time, or if it has expired. If history
/// was off since then, the plan also says that deleted keys can be missing. Keys keep
/// their expiry. \a done does not run if \a context is deleted first. \a progressed gets the number
/// of keys so far.
void planRevert(
    client::RestClient &client, const QByteArray &prefix, qint64 unixMs, QObject *context,
    client::Callback<Plan> done, std::function<void(qint64)> progressed = [](qint64) {});

} // namespace dynakv::bulk
