// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/real_store.h"

#include "daemon/cluster/wire/persisted_state_codec.h"

namespace dynakv::sim {
namespace {

constexpr int kPurgesAtOnce = 64; ///< Purges in slices, like the daemon.

QString directory()
{
    return QStringLiteral("/data");
}

std::optional<core::PersistedState> stateIn(const storage::Metas &metas)
{
    const auto stored = metas.find(cluster::kStateMetaName.toByteArray());
    if (stored == metas.end())
        return std::nullopt;
    auto state = cluster::decodeState(stored->second);
    return state ? std::optional(*std::move(state)) : std::nullopt;
}

} // namespace

RealStore::RealStore()
    : m_disk(std::make_unique<test::SimDisk>())
{
}

RealStore::~RealStore()
{
    kill();
}

void RealStore::fill(const core::PersistedState &state, const Records &records)
{
    kill();
    m_disk = std::make_unique<test::SimDisk>();
    if (!open())
        return;
    std::vector<core::Record> all;
    for (const auto &[key, record] : records)
        all.push_back(record);
    if (!all.empty())
        commit(all);
    save(state);
    kill();
}

bool RealStore::open()
{
    m_process = std::make_unique<Process>();
    storage::StorageEngine::Options options;
    options.recovery.followMetas = cluster::followStoredState;
    m_process->engine =
        std::make_unique<storage::StorageEngine>(*m_disk, m_process->table, std::move(options));
    const auto report = m_process->engine->open(directory(), {QByteArray(16, 'f'), 1});
    // Records are synced before they are acknowledged, so no crash may leave the file in doubt.
    return report.has_value() && !report->mayLack;
}

core::PersistedState RealStore::state() const
{
    return stateIn(m_process->engine->metas()).value_or(core::PersistedState());
}

const core::RecordSource &RealStore::source() const
{
    return m_process->table;
}

Records RealStore::all() const
{
    constexpr int kVisits = 1000;
    Records records;
    for (int number = 0; number < core::kPartitionCount; ++number) {
        QByteArray after;
        do {
            const auto slice = m_process->table.stamps(static_cast<quint8>(number),
                                                       core::LeafSet().set(), after, kVisits);
            for (const core::KeyStamp &stamp : slice.stamps)
                records[stamp.key] = *m_process->table.find(stamp.key);
            after = slice.reached;
        } while (!after.isEmpty());
    }
    return records;
}

bool RealStore::commit(storage::CommitRequest request)
{
    const auto results = m_process->engine->commit({std::move(request)});
    return results.front().status == storage::CommitResult::Status::Done;
}

bool RealStore::commit(const std::vector<core::Record> &records, std::optional<quint8> dropped)
{
    return commit(storage::CommitRequest{.records = records, .dropped = dropped});
}

bool RealStore::save(const core::PersistedState &state)
{
    storage::CommitRequest request;
    request.metas = cluster::metasOf(state);
    request.durability = core::Durability::Sync;
    return commit(std::move(request));
}

void RealStore::setTreeKey(quint64 clusterId)
{
    m_process->table.setTreeKey(clusterId);
}

void RealStore::purge(const core::PurgeBound &bound)
{
    while (m_process->table.purge(bound, kPurgesAtOnce)) {
    }
}

void RealStore::compact()
{
    auto writer = m_process->engine->beginRewrite();
    if (!writer)
        return;
    for (auto stepped = (*writer)->step(); stepped && !*stepped; stepped = (*writer)->step()) {
    }
    if (!(*writer)->copyLog(m_process->engine->logEnd()) ||
        !m_process->engine->finishRewrite(**writer))
        m_process->engine->abandonRewrite();
}

void RealStore::kill()
{
    m_disk->killProcess(); // First, so that the engine cannot shut down cleanly.
    m_process.reset();
}

void RealStore::losePower(const std::vector<core::Record> &unfinished, core::Random &random)
{
    constexpr quint64 kCallsPerCommit = 4;
    constexpr int kRounds = 3;
    if (m_process && !unfinished.empty()) {
        m_disk->powerOffAtCall(m_disk->callCount() + 1 +
                               static_cast<int>(random.below(kCallsPerCommit)));
        commit(unfinished);
    }
    const auto images = m_disk->crashImages(random.next(), kRounds);
    kill();
    m_disk = std::make_unique<test::SimDisk>(images[random.below(images.size())]);
}

} // namespace dynakv::sim
