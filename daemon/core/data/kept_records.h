// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/record_source.h"

#include <atomic>
#include <limits>
#include <map>
#include <mutex>
#include <set>

namespace dynakv::core {

/// What a TableView shows: the keys below a prefix, their pages, and the slots.
struct ViewScope
{
    quint64 id = 0;
    QByteArray prefix = {};
    PartitionSet partitions = ~PartitionSet();
    qint64 wallMs = 0; ///< Decides what has expired.
};

/// The old records that the open views of a table need. Each is kept once, so a write costs the
/// same for any number of views.
///
/// The views are numbered in the order of their opening. An old record belongs to the newest view
/// that needs it, and also serves the older ones back to the record before it.
///
/// Thread: any.
class KeptRecords
{
public:
    using Number = quint64;
    /// The state of a key in a view. Nothing: it had neither a live value nor a lock.
    using State = std::optional<Record>;

    /// The table must not change during this call.
    Number open(const ViewScope &scope);
    void close(Number view);
    /// False if \a view was closed to free memory. Discard what was read from it.
    [[nodiscard]] bool isOpen(Number view) const;

    /// To be called before \a source stores \a record.
    void beforeStoring(const RecordView &record, const RecordSource &source)
    {
        if (m_hasViews)
            keep(record.key, record.kind == RecordKind::Tombstone && !isLocked(record), source);
    }
    /// To be called before \a source removes the record of \a key.
    void beforeRemoving(QByteArrayView key, const RecordSource &source)
    {
        if (m_hasViews)
            keep(key, true, source);
    }
    [[nodiscard]] bool hasViews() const { return m_hasViews; }

    /// Sets \a state to that of \a key in \a view, if the key has changed since.
    void correct(Number view, const QByteArray &key, State &state) const;
    /// Visits the keys below \a prefix that have changed since \a view, from \a start on, until
    /// \a visitor returns false. That must not call this object.
    void visit(Number view, const QByteArray &prefix, const Bound &start, Order order,
               const std::function<bool(const QByteArray &key, const State &)> &visitor);

    /// Counts \a bytes that \a view holds itself.
    void charge(Number view, qint64 bytes);
    /// Beyond this limit, the views give way that have not been read for the longest time.
    void setBytesMax(qint64 bytes) { m_bytesMax = bytes; }
    [[nodiscard]] qint64 bytes() const { return m_bytes; }

private:
    using States = std::map<QByteArray, std::map<Number, State>>;
    struct View
    {
        ViewScope scope = {};
        std::vector<States::iterator> keys = {}; ///< Those with a state that belongs to it.
        qint64 ownBytes = 0;
        quint64 lastUse = 0;
    };

    void keep(QByteArrayView key, bool isGone, const RecordSource &source);
    /// Returns the newest view below \a limit that shows \a key, or 0.
    [[nodiscard]] Number newestFor(QByteArrayView key, Number limit) const;
    void index(Number number, const ViewScope &scope, int sign);
    void remove(Number number);
    void makeSpace();

    mutable std::mutex m_mutex;
    States m_states;
    std::map<Number, View> m_views;
    std::map<QByteArray, std::set<Number>> m_byPrefix;
    std::set<Number> m_withPages;           ///< The key of a page does not tell its prefix.
    std::map<qsizetype, int> m_prefixSizes; ///< How many views have each.
    std::array<int, kPartitionCount> m_partitionUses = {};
    std::multiset<qint64> m_wallMs;
    quint64 m_counter = 0; ///< Numbers the views, and their uses.
    std::atomic<bool> m_hasViews = false;
    std::atomic<qint64> m_bytes = 0;
    std::atomic<qint64> m_bytesMax = std::numeric_limits<qint64>::max();
};

} // namespace dynakv::core
