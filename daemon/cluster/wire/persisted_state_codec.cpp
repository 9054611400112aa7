// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/wire/persisted_state_codec.h"

#include "daemon/cluster/wire/message_fields.h"

#include <algorithm>
#include <functional>

namespace dynakv::cluster::cbor {

void describe(Of<core::PersistedState> auto &state, auto &&visit)
{
    visit(1, state.node);
    visit(2, state.generation);
    visit(3, state.clusterId);
    visit(4, state.clockFloor);
    visit(5, state.caughtUpOnce);
    visit(6, List{state.members, kMemberRecordsMax});
    visit(7, state.mayLack);
    visit(8, state.isForgotten);
    visit(9, state.watermark);
    visit(10, state.isRefused);
    visit(11, List{state.runs, core::kRunsMax});
    visit(12, state.heldUpTo);
    visit(13, state.founders);
    visit(14, List{state.revokedTokens, core::kRevokedTokensMax});
    visit(15, state.ballotLimit);
    describeLayout(state.layout, visit, 15, 33);
    visit(23, state.clockMark.clock);
    visit(24, state.clockMark.wallMs);
    visit(25, state.owedPartitions);
    visit(26, List{state.forgotten, core::kForgottenMax});
    visit(27, state.expiredMs);
    const auto added = asAdded(visit);
    describeRetirement(state.retirement, added, 27);
    added(31, state.wasRetired);
    added(32, state.featureLevel);
}

/// The fields that an export needs, and that had their present numbers before format 1.
struct EarlyState : core::PersistedState
{
};
void describe(Of<EarlyState> auto &state, auto &&visit)
{
    const auto added = asAdded(visit);
    visit(1, state.node);
    visit(3, state.clusterId);
    visit(5, state.caughtUpOnce);
    added(7, state.mayLack);
    added(8, state.isForgotten);
    added(16, state.layout.step);
    added(19, state.layout.groups);
}

} // namespace dynakv::cluster::cbor

namespace dynakv::cluster {

QByteArray encodeState(const core::PersistedState &state)
{
    QByteArray bytes;
    cbor::Output out{bytes};
    cbor::writeMap(out, state);
    return bytes;
}

storage::Metas metasOf(const core::PersistedState &state)
{
    storage::Metas metas{{kStateMetaName.toByteArray(), encodeState(state)}};
    if (state.featureLevel > core::kFirstLevel)
        metas[storage::kLevelMetaName.toByteArray()] = QByteArray::number(state.featureLevel);
    return metas;
}

base::Result<core::PersistedState> decodeState(QByteArrayView bytes)
{
    const auto damaged = [](const QByteArray &why) {
        return base::Error{base::ErrorCode::Corrupt, "the node's stored state is damaged: " + why};
    };
    auto state = cbor::parseMap<core::PersistedState>(bytes.toByteArray());
    if (!state && cbor::parseMap<cbor::EarlyState>(bytes.toByteArray()))
        return base::Error{
            base::ErrorCode::Unsupported,
            "a version from before format 1 wrote this file. Save its keys with `dynakvd "
            "export`, start with an empty data directory, and load them with `dynakv import`"};
    if (!state)
        return damaged(state.error().message);
    if (std::ranges::adjacent_find(state->members, std::greater_equal(), &core::MemberRecord::id) !=
        state->members.end())
        return damaged("members are not sorted by id");
    if (!std::ranges::is_sorted(state->revokedTokens, core::hasSmallerId))
        return damaged("tokens are not sorted by id");
    return state;
}

base::Result<core::PersistedState> decodeStateToExport(QByteArrayView bytes)
{
    auto state = decodeState(bytes);
    if (state || state.error().code != base::ErrorCode::Unsupported)
        return state;
    return core::PersistedState(*cbor::parseMap<cbor::EarlyState>(bytes.toByteArray()));
}

void followStoredState(const storage::Metas &metas, table::Table &table)
{
    constexpr int kSliceRecords = 10'000;
    const auto stored = metas.find(kStateMetaName.toByteArray());
    if (stored == metas.end())
        return;
    const auto state = decodeState(stored->second);
    if (!state)
        return;
    table.setTreeKey(state->clusterId);
    table.purgeAll({state->watermark, state->expiredMs});
    while (table.defragment(kSliceRecords)) {
    }
}

} // namespace dynakv::cluster
