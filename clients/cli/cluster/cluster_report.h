// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/cluster_status.h"

namespace dynakv::cli {

/// Returns the members as a text table, with `*` before the node that answered.
QByteArray memberTable(const base::api::ClusterStatus &status);

/// Returns the overview that `dynakv status` prints.
QByteArray overview(const base::api::ClusterStatus &status);
/// Returns the prefix of \a cache, with a remark if it evicts only keys with an expiry.
QByteArray cacheText(const base::api::Cache &cache);

} // namespace dynakv::cli
