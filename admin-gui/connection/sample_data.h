// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/request.h"

/// The keys and the traffic of the sample cluster: a small web shop.
namespace dynakv::admin {

/// Returns the lines of one batch that writes a few thousand keys, some of them several times.
QByteArray sampleLines();

/// Returns a random request of the shop. It writes only counters and sessions, so that it never
/// replaces what the user has edited.
client::Request randomSampleRequest();

} // namespace dynakv::admin
