// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/cluster_status.h"
#include "shared/base/result.h"
#include "shared/client/answer.h"
#include "shared/client/history.h"
#include "shared/client/request.h"

#include <map>
#include <vector>

/// Converts successful responses to values, or to errors if they do not follow the API.
namespace dynakv::client {

/// Returns the JSON object in the body, or an empty one.
QJsonObject objectOf(const Exchange &exchange);

base::Result<base::api::ClusterStatus> readCluster(const Exchange &exchange);
base::Result<base::api::KeyPage> readPage(const Exchange &exchange);
base::Result<Value> readValue(const Exchange &exchange);
base::Result<ValuePage> readValuePage(const Exchange &exchange);
base::Result<HistoryPage> readHistoryPage(const Exchange &exchange);
/// Returns for each prefix how many versions it keeps.
base::Result<std::map<QByteArray, qint64>> readHistoryRules(const Exchange &exchange);
base::Result<ErasedPage> readErasedPage(const Exchange &exchange);
base::Result<Receipt> readReceipt(const Exchange &exchange);
base::Result<std::vector<LineAnswer>> readLines(const Exchange &exchange);

/// Returns whether \a durability, such as `sync; replicas=1/3`, names at most half of the copies.
bool isMinority(QByteArrayView durability);

} // namespace dynakv::client
