// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/sessions/upgrade.h"

#include <algorithm>

namespace dynakv::redis {

/// The level of a new cluster rises only after its first requests, so this looks at the members.
const core::MemberView *olderMemberIn(const core::ClusterView &view)
{
    if (view.featureLevel > core::kFirstLevel)
        return nullptr;
    const auto older = std::ranges::find_if(view.members, [](const core::MemberView &member) {
        return member.knownLevel == core::kFirstLevel && !member.isSelf &&
               member.state != core::MemberState::Left;
    });
    return older != view.members.end() ? &*older : nullptr;
}

Error needsUpgrade(QByteArrayView name, const core::MemberView &older)
{
    return {Error::Kind::OlderMember, "ERR " + name.toByteArray().toUpper() +
                                          " works when all members are upgraded; upgrade " +
                                          older.address};
}

} // namespace dynakv::redis
