// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/cluster_view.h"
#include "daemon/redis/protocol/error.h"

namespace dynakv::redis {

/// Returns a member that runs the first release, or null. Commands run at the home of their key,
/// which can be any member. So nothing is sent that such a member would not understand.
const core::MemberView *olderMemberIn(const core::ClusterView &view);
/// Returns the error for the command \a name, which the member \a older lacks.
Error needsUpgrade(QByteArrayView name, const core::MemberView &older);

} // namespace dynakv::redis
