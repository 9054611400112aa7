// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/request.h"

#include <QByteArrayList>

#include <optional>

/// The options of a node that a new node should copy, as arguments for `dynakvd`.
namespace dynakv::client {

/// Needs the right to monitor the cluster.
Request sharedOptionsRequest();
/// Returns no list for a node that is too old to tell its options.
base::Result<std::optional<QByteArrayList>> readSharedOptions(const Response &response);

} // namespace dynakv::client
