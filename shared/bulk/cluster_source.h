// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/bulk/planner.h"

namespace dynakv::bulk {

/// Returns the keys of \a prefix in the cluster of \a client, with their expiries. It lists them
/// from a majority. It stops when \a context is deleted, which \a client must outlive.
Source clusterSource(client::RestClient &client, const QByteArray &prefix, QObject *context);

} // namespace dynakv::bulk
