// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/request.h"

#include <QByteArrayList>

/// The options of a node that a new node should copy, as arguments for `dynakvd`.
namespace dynakv::client {

/// Needs the right to monitor the cluster.
Request sharedOptionsRequest();
base::Result<QByteArrayList> readSharedOptions(const Response &response);

} // namespace dynakv::client
