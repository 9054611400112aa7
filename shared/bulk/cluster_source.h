// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/bulk/planner.h"

namespace dynakv::bulk {

/// Returns the keys of \a prefix in the cluster of \a client, with their expiries. Before its first
/// page it reads them all, from one snapshot or else from a majority, and passes their number so
/// far to \a progressed. It stops when \a context is deleted, which \a client must outlive.
Source clusterSource(client::RestClient &client, const QByteArray &prefix, QObject *context,
                     const std::function<void(qint64)> &progressed);

} // namespace dynakv::bulk
