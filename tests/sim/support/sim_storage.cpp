// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/sim_cluster.h"

#include <algorithm>

/// Disks of the machines, and the stores that some of them use.
namespace dynakv::sim {

void SimCluster::copyDisk(int from, int to)
{
    Machine &machine = m_nodes[at(to)];
    machine.disk = m_nodes[at(from)].disk;
    machine.diskRecords = m_nodes[at(from)].diskRecords;
    machine.journal = m_nodes[at(from)].journal;
    fillStore(machine);
}

SimCluster::DiskSnapshot SimCluster::diskSnapshot(int node) const
{
    const Machine &machine = m_nodes[at(node)];
    return {machine.disk, machine.diskRecords, machine.journal};
}

void SimCluster::restoreDisk(int node, const DiskSnapshot &kept)
{
    note("restore an older disk of " + QByteArray::number(node));
    ++m_diskLosses;
    Machine &machine = m_nodes[at(node)];
    machine.newestStamps.clear();
    machine.disk = kept.state;
    machine.diskRecords = kept.records;
    machine.journal = kept.journal;
    fillStore(machine);
}

void SimCluster::writeDisk(Machine &machine, DiskWrite write) const
{
    const auto purge = [&machine](const core::PurgeBound &bound) {
        std::erase_if(machine.diskRecords,
                      [&bound](const auto &each) { return isPurgeable(each.second, bound); });
    };
    if (auto *state = std::get_if<core::PersistedState>(&write)) {
        // A start repeats each purge, see cluster::followStoredState().
        if (const core::PurgeBound bound{state->watermark, state->expiredMs}; bound.clock != 0)
            purge(bound);
        // Its repair may undo a delete that only the retired member had.
        if (state->wasRetired && !machine.disk.wasRetired)
            machine.newestStamps.clear();
        m_keepsJournals ? machine.disk = *state : machine.disk = std::move(*state);
    } else if (const auto *dropped = std::get_if<quint8>(&write)) {
        std::erase_if(machine.diskRecords, [&](const auto &each) {
            const bool isDropped = core::slotOf(each.first).partition == *dropped;
            if (isDropped)
                machine.handedOver[each.first] = each.second.version;
            return isDropped;
        });
    } else {
        for (const core::Record &record : std::get<std::vector<core::Record>>(write)) {
            const auto [held, isNew] = machine.diskRecords.try_emplace(record.key, record);
            if (!isNew && core::stampOf(held->second) < core::stampOf(record))
                held->second = record;
        }
    }
    if (m_keepsJournals)
        machine.journal.push_back(std::move(write));
}

void SimCluster::truncateDisk(int node, size_t writes)
{
    Machine &machine = m_nodes[at(node)];
    note("truncate the disk of " + QByteArray::number(node));
    ++m_diskLosses;
    machine.diskRecords.clear();
    machine.newestStamps.clear();
    auto journal = std::exchange(machine.journal, {});
    journal.resize(std::clamp<size_t>(writes, 1, journal.size()));
    for (DiskWrite &write : journal)
        writeDisk(machine, std::move(write));
    core::PersistedState state = machine.disk;
    state.mayLack = true;
    writeDisk(machine, state);
    fillStore(machine);
}

void SimCluster::loseKey(int node, const QByteArray &key)
{
    for (DiskWrite &write : m_nodes[at(node)].journal) {
        if (auto *const records = std::get_if<std::vector<core::Record>>(&write))
            std::erase_if(*records, [&key](const core::Record &each) { return each.key == key; });
    }
    truncateDisk(node, diskWrites(node));
}

void SimCluster::compact(int node)
{
    Machine &machine = m_nodes[at(node)];
    if (machine.store)
        machine.store->compact();
    std::vector<core::Record> records;
    for (const auto &[key, record] : machine.records->all())
        records.push_back(record);
    const core::PersistedState state = machine.disk;
    machine.diskRecords.clear();
    machine.journal.clear();
    writeDisk(machine, std::move(records));
    writeDisk(machine, state);
}

void SimCluster::wipe(int node)
{
    Machine &machine = m_nodes[at(node)];
    ++m_diskLosses;
    machine.diskRecords.clear();
    machine.journal.clear();
    machine.newestStamps.clear();
    core::PersistedState state;
    state.node = m_random.next();
    writeDisk(machine, state);
    fillStore(machine);
}

void SimCluster::storeLocally(int node, const core::Record &record)
{
    Machine &machine = m_nodes[at(node)];
    machine.records->apply(record);
    writeDisk(machine, std::vector{record});
}

void SimCluster::fillStore(Machine &machine)
{
    if (machine.store)
        machine.store->fill(machine.disk, machine.diskRecords);
}

void SimCluster::setStore(int node, std::unique_ptr<NodeStore> store)
{
    m_nodes[at(node)].store = std::move(store);
    fillStore(m_nodes[at(node)]);
}

/// Opens the store. Returns false if it lacks anything that the disk had committed. Unfinished
/// writes may or may not be there.
bool SimCluster::openStore(Machine &machine)
{
    if (!machine.store->open() || machine.store->state() != machine.disk)
        return false;
    Records found = machine.store->all();
    const bool hasAll =
        std::all_of(machine.diskRecords.begin(), machine.diskRecords.end(), [&](const auto &each) {
            const auto held = found.find(each.first);
            return held != found.end() &&
                   !(core::stampOf(held->second) < core::stampOf(each.second));
        });
    machine.diskRecords = std::move(found);
    return hasAll;
}

void SimCluster::checkStore(const Machine &machine)
{
    if (!machine.node || !machine.store)
        return;
    if (machine.store->all() != machine.records->all())
        m_violation = "a table does not hold exactly the records that were stored and not purged";
    const core::RecordSource &source = machine.store->source();
    bool isTreeRight = source.treeRoots() == machine.records->treeRoots();
    for (int i = 0; isTreeRight && i < core::kPartitionCount; ++i) {
        const auto partition = static_cast<quint8>(i);
        isTreeRight = source.treeLeaves(partition) == machine.records->treeLeaves(partition);
    }
    if (!isTreeRight)
        m_violation = "a hash tree does not match its records";
}

void SimCluster::checkStores()
{
    for (const Machine &machine : m_nodes)
        checkStore(machine);
}

qint64 SimCluster::queueWrite(Machine &machine)
{
    const qint64 takesMs = std::max(machine.syncMs, 1 + static_cast<qint64>(m_random.below(5)));
    machine.diskFreeMs = std::max(machine.diskFreeMs, m_nowMs + takesMs);
    return machine.diskFreeMs - m_nowMs;
}

void SimCluster::append(Machine &machine, core::Append append)
{
    machine.appended += static_cast<qint64>(append.records.size());
    for (const core::Record &record : append.records)
        trace({record.version.clock, record.version.writer});
    if (machine.store)
        machine.unfinished.push_back(append.records);
    schedule(queueWrite(machine), [this, node = machine.index, boot = machine.boot,
                                   append = std::move(append)] {
        Machine &on = m_nodes[at(node)];
        if (on.boot != boot)
            return; // It crashed before the sync.
        if (on.store)
            on.unfinished.pop_front();
        if (on.isDiskBroken)
            return deliver(
                node, boot,
                core::Committed{append.ticket, core::Committed::Result::Failed, {}, "I/O error"});
        const bool hasValues =
            std::ranges::count(append.records, core::RecordKind::Value, &core::Record::kind) > 0;
        const bool isFull = on.isDiskFull && (hasValues || !on.hasSpaceForState);
        if (isFull || (on.store && !on.store->commit(append.records, append.dropped))) {
            deliver(node, boot, core::Committed{append.ticket, core::Committed::Result::NoSpace});
            return;
        }
        for (const core::Record &record : append.doubtful)
            on.doubtful[record.key] = record.value;
        for (const core::Record &record : append.records)
            apply(on, record);
        if (append.dropped)
            drop(on, *append.dropped);
        else
            writeDisk(on, append.records);
        deliver(node, boot,
                core::Committed{append.ticket, core::Committed::Result::Done,
                                append.durability.value_or(on.config.durability)});
    });
}

void SimCluster::drop(Machine &machine, quint8 partition)
{
    machine.records->drop(partition);
    writeDisk(machine, partition);
    std::erase_if(machine.newestStamps, [partition](const auto &each) {
        return core::slotOf(each.first).partition == partition;
    });
}

void SimCluster::apply(Machine &machine, const core::Record &record)
{
    // A retired member drops an expired value that a peer has purged, by means of a tombstone. That
    // is no delete: it takes the value back from a peer whose clock is behind, see decision 0012.
    const auto replaced = machine.disk.wasRetired && record.kind == core::RecordKind::Tombstone
                              ? machine.records->find(record.key)
                              : std::nullopt;
    const auto hasExpiredAt = [&](const Machine &each) {
        return replaced->expiresAtMs <= std::max(timeAt(each).wallMs, each.disk.expiredMs);
    };
    const bool dropsExpiredValue =
        replaced && replaced->expiresAtMs != 0 && std::ranges::any_of(m_nodes, hasExpiredAt) &&
        record.version == core::Version{replaced->version.clock, replaced->version.writer + 1};
    if (!machine.records->apply(record))
        return;
    if (static const QByteArray traced = qgetenv("DYNAKV_SIM_KEY"); record.key == traced)
        note(QByteArray::number(machine.index) + ": stores " + record.version.toString() + " '" +
             record.value.left(20) + "' expiring in " +
             QByteArray::number(record.expiresAtMs ? record.expiresAtMs - timeAt(machine).wallMs
                                                   : 0) +
             " ms, watermark " + core::toHex16(machine.disk.watermark));
    if (m_onStore)
        m_onStore(record);
    const core::Stamp stamp = core::stampOf(record);
    core::Stamp &newestStamps = machine.newestStamps[record.key];
    // A node gives up an empty partition without drop(). If it learns that partition again, it may
    // copy an old tombstone that a truncated disk has brought back.
    const auto isLearnedTombstone = [&] {
        const core::Layout &layout = machine.disk.layout;
        return record.kind == core::RecordKind::Tombstone && m_diskLosses > 0 && layout.step > 0 &&
               !layout.groups[core::slotOf(record.key).partition].isVoter(machine.disk.node);
    };
    // A retired member purges during its repair, and may then copy what a peer has not purged yet.
    const bool isDeadCopy = machine.disk.wasRetired && !record.isLive(timeAt(machine).wallMs);
    // It may also give a write without a majority to one peer, and delete it for the next one.
    const auto isOwnWrite = [&](const WriteResult &write) {
        return write.node == machine.index && write.outcome.version == record.version &&
               write.outcome.acked == 1 && machine.disk.retirement.member == machine.disk.node;
    };
    if (stamp < newestStamps && !isLearnedTombstone() && !isDeadCopy &&
        std::ranges::none_of(m_writeResults, isOwnWrite))
        m_violation = "a purged record came back: " + record.key + " at node " +
                      QByteArray::number(machine.index) + ", at " + QByteArray::number(m_nowMs) +
                      " ms, as " + record.version.toString();
    if (!dropsExpiredValue)
        newestStamps = std::max(newestStamps, stamp);
}

void SimCluster::save(Machine &machine, core::SaveState save)
{
    schedule(queueWrite(machine),
             [this, node = machine.index, boot = machine.boot, save = std::move(save)]() mutable {
                 Machine &on = m_nodes[at(node)];
                 if (on.boot != boot)
                     return;
                 const bool isFull = on.isDiskFull && !on.hasSpaceForState;
                 if (!isFull && on.store)
                     on.store->save(save.state);
                 const bool endsFence = save.state.wasRetired && !save.state.retirement.isOpen() &&
                                        save.state.retirement != on.disk.retirement;
                 if (!isFull)
                     writeDisk(on, std::move(save.state));
                 if (!isFull && endsFence)
                     noteWhatToRepair(on);
                 deliver(node, boot, core::StateSaved{save.revision, !isFull, isFull});
             });
}

} // namespace dynakv::sim
