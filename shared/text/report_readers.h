// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/cluster_status.h"
#include "shared/base/api/key_usage.h"
#include "shared/base/api/load_report.h"

/// Reads what a node reports about the cluster. Each function ignores unknown members, and fails
/// with Invalid if a known one is missing or has the wrong type.
namespace dynakv::text {

base::Result<base::api::ClusterStatus> clusterStatusFromJson(QByteArrayView json);
base::Result<base::api::KeyUsage> keyUsageFromJson(QByteArrayView json);
base::Result<base::api::LoadReport> loadReportFromJson(QByteArrayView json);

} // namespace dynakv::text
