// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "tests/sim/support/sim_cluster.h"

#include <array>
#include <map>
#include <vector>

namespace dynakv::sim {

/// Clients that write and read at random nodes and check every answer:
///
/// - A read with a floor returns that version or a later one. Each client usually sets the floor to
/// what it wrote or read before, so it reads its own writes and never goes back in time.
/// - A quorum read returns the newest version that a quorum acknowledged before the read began, or
/// a later one. So no deleted key returns.
/// - A returned record was written under that key, with that value and kind, by a write that was
/// not refused, and with one ETag.
///
/// For reads of one replica without a floor, only the last rule holds.
class RandomClients
{
public:
    /// Uses the first \a nodes machines. If \a isByQuorum is false, only one write in three is a
    /// quorum write.
    RandomClients(SimCluster &cluster, int nodes, bool isByQuorum);

    /// Starts one write or read. \a changes is RandomFaults::permanentChanges().
    void operate(int changes);
    /// Checks the answers that came since the last call.
    void check();
    /// Checks every key on every node after the faults have ended. It must hold the newest
    /// acknowledged write, or a later write with an unknown outcome.
    void checkEverywhere();

    /// Describes the first error. Empty if there was none.
    [[nodiscard]] const QByteArray &wrong() const { return m_wrong; }
    /// How often each rule was checked.
    [[nodiscard]] const std::map<QByteArray, int> &counts() const { return m_counts; }

private:
    struct Seen
    {
        core::Version version = {};
        core::RecordKind kind = core::RecordKind::Value;
    };
    struct Write
    {
        size_t result = 0;
        size_t client = 0;
        int changes = 0;
        bool isByQuorum = false;
    };
    struct Asked
    {
        size_t read = 0;
        size_t client = 0;
        QByteArray key = {};
        Seen floor = {};  ///< Zero version: no floor.
        Seen quorum = {}; ///< Oldest version that a quorum read may return.
        bool isByQuorum = false;
    };
    static constexpr size_t kClients = 4;

    void write(size_t client, int changes);
    void read(size_t client, int changes);
    [[nodiscard]] core::WriteCondition conditionFor(int node, const QByteArray &key);
    void checkWrite(const Write &write);
    void checkRead(const Asked &asked);
    void checkRecord(const core::Record &record);
    void checkNotOlder(const std::optional<core::Record> &record, const Seen &seen,
                       const char *what);
    void fail(const QByteArray &what);

    SimCluster &m_cluster;
    int m_nodes;
    bool m_isByQuorum;
    std::array<std::map<QByteArray, Seen>, kClients> m_seen = {};
    /// Newest version that a quorum acknowledged, by key and step.
    std::map<QByteArray, std::map<int, Seen>> m_acknowledged;
    std::map<QByteArray, std::vector<size_t>> m_deletes; ///< Deletes, by key.
    size_t m_resultsSeen = 0;                    ///< Writes before this one are in m_deletes.
    std::map<size_t, core::Version> m_versionOf; ///< The ETag of each write that was read.
    std::vector<Write> m_writes;                 ///< Not yet answered.
    std::vector<Asked> m_reads;                  ///< Not yet answered.
    QByteArray m_wrong;
    std::map<QByteArray, int> m_counts;
};

} // namespace dynakv::sim
