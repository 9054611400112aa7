// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/acceptor.h"

#include <span>

namespace dynakv::core {

/// A put or a delete, as the history of its key shows it.
struct Revision
{
    Record record = {};
    Author author = {};
};

/// Makes the records that keep the history of a key: an entry for each write, and tombstones for
/// the entries that have enough newer ones. The coordinator stores and pushes them together with
/// the write. Replicas make none. See docs/decisions/0039-history.md.
class HistoryWriter : Part
{
public:
    HistoryWriter(const NodeContext &node, HybridClock &clock, Acceptor &acceptor)
        : Part(node)
        , m_clock(clock)
        , m_acceptor(acceptor)
    {
    }

    /// Appends the records for \a revisions to \a records, and enters them at the acceptor.
    /// \a revisions are of one key that has history, oldest first. There is at least one.
    /// \a replaced is the key's record before them, or null.
    void add(std::span<const Revision> revisions, const Record *replaced,
             std::vector<Record> &records, const Turn &turn);

private:
    /// By record key. A new entry has the record of its value, and a stored one has null.
    using Entries = std::map<QByteArray, const Record *>;

    [[nodiscard]] Entries storedEntries(const QByteArray &key, int keep) const;
    [[nodiscard]] bool hasEntry(const QByteArray &recordKey) const;
    [[nodiscard]] bool isAnyVoterFull(quint8 partition) const;

    HybridClock &m_clock;
    Acceptor &m_acceptor;
};

} // namespace dynakv::core
