// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/cluster_status.h"
#include "shared/base/result.h"
#include "shared/client/result.h"
#include "shared/client/history.h"
#include "shared/client/request.h"
#include "shared/text/strict_json.h"

#include <map>
#include <vector>

/// Converts successful responses to values, or to errors if they do not follow the API.
namespace dynakv::client {

/// Returns the JSON object in the body, or an empty one.
QJsonObject objectOf(const Response &response);

base::Result<base::api::ClusterStatus> readCluster(const Response &response);
base::Result<base::api::KeyPage> readPage(const Response &response);
base::Result<Value> readValue(const Response &response);
/// Reads a value with its version and its times from the \a members of a response with `meta`.
base::Result<Value> storedValueFrom(const std::vector<text::JsonMember> &members);
/// Works like readValue(), but gives the exact expiry in place of the time that is left.
base::Result<Value> readStoredValue(const Response &response);
base::Result<ValuePage> readValuePage(const Response &response);
base::Result<HistoryPage> readHistoryPage(const Response &response);
/// Returns for each prefix how many versions it keeps.
base::Result<std::map<QByteArray, qint64>> readHistoryRules(const Response &response);
base::Result<ErasedPage> readErasedPage(const Response &response);
base::Result<Receipt> readReceipt(const Response &response);
base::Result<std::vector<LineResult>> readLines(const Response &response);

/// Returns whether \a durability, such as `sync; replicas=1/3`, names at most half of the copies.
bool isMinority(QByteArrayView durability);

/// Reads the response to a GET. A large collection is a value too, see Value::largeCount.
Result<Value> currentValueOf(const Response &response);

} // namespace dynakv::client
