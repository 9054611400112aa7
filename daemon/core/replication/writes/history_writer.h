// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/replica/acceptor.h"

#include <span>

namespace dynakv::core {

/// A put or a delete, as the history of its key shows it.
struct Revision
{
    Record record = {};
    Author author = {};
};

/// Makes the records that keep the history of a key: an entry for each write, and tombstones for
/// the entries that have enough newer ones. It also marks the gap where changes have no entry. The
/// coordinator stores and pushes them together with the write. Replicas make none. See
/// docs/decisions/0039-history.md.
class HistoryWriter : Part
{
public:
    HistoryWriter(const NodeContext &node, HybridClock &clock, Acceptor &acceptor)
        : Part(node)
        , m_clock(clock)
        , m_acceptor(acceptor)
    {
    }

    /// Returns whether a change of \a key needs add(): history is on, or the change is the first
    /// since it was turned off.
    [[nodiscard]] bool follows(const QByteArray &key) const;
    /// Appends the records for \a revisions to \a records, and enters them at the acceptor.
    /// \a revisions are of one key that it follows(), oldest first. There is at least one.
    /// \a replaced is the key's record before them, or null.
    void add(std::span<const Revision> revisions, const Record *replaced,
             std::vector<Record> &records, const Turn &turn);

private:
    /// By record key. A new entry has the record of its value, and a stored one has null.
    using Entries = std::map<QByteArray, const Record *>;

    /// Appends the entry \a key with the value of \a written, or its tombstone if that is null.
    void store(const QByteArray &key, const Record *written, std::vector<Record> &records,
               const Turn &turn);
    [[nodiscard]] Entries storedEntries(const QByteArray &key, int keep) const;
    /// Returns the record key of the gap that \a change reveals after the newest of \a entries.
    [[nodiscard]] std::optional<QByteArray> gapKeyFor(const Entries &entries, const Record &change,
                                                      const Record *replaced, bool isRecorded,
                                                      qint64 wallMs) const;
    [[nodiscard]] bool hasEntry(const QByteArray &recordKey) const;
    [[nodiscard]] bool isAnyVoterFull(quint8 partition) const;

    HybridClock &m_clock;
    Acceptor &m_acceptor;
};

} // namespace dynakv::core
