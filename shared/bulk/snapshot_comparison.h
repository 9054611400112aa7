// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/bulk/change.h"
#include "shared/client/rest_client.h"

#include <map>

namespace dynakv::bulk {

/// The keys of a source and the keys to prune, each compared with the cluster.
using Compared = std::map<QByteArray, Change>;

/// Compares the \a keys of \a prefix once more, all with one snapshot. The first comparison has
/// read them one after the other, and so can have seen a part of a transaction. It is still needed,
/// because a snapshot does not show what a majority has stored.
///
/// \a isPruned says whether a stored key is to be deleted, and is null if none is. The keys stay as
/// they are if the cluster makes no snapshots. \a done gets the failure, if there is one. It does
/// not run if \a context is deleted first. \a keys must live until then.
void compareWithSnapshot(client::RestClient &client, const QByteArray &prefix, Compared &keys,
                         std::function<bool(const QByteArray &key)> isPruned, QObject *context,
                         std::function<void(const std::optional<client::Failure> &)> done);

} // namespace dynakv::bulk
