// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/record_source.h"

#include <atomic>
#include <limits>
#include <map>
#include <memory>
#include <mutex>
#include <set>

namespace dynakv::core {

/// The memory of all views of a node.
///
/// Thread: any.
struct ViewSpace
{
    std::atomic<qint64> usedBytes = 0;
    std::atomic<qint64> bytesMax = std::numeric_limits<qint64>::max();
};

/// What a TableView shows.
struct ViewScope
{
    quint64 id = 0;
    QByteArray prefix = {};
    PartitionSet partitions = ~PartitionSet();
    qint64 wallMs = 0; ///< Decides what has expired.
    std::shared_ptr<ViewSpace> space = std::make_shared<ViewSpace>();
};

/// The keys below a prefix, and the slots, as a table had them at one moment. It reads the table,
/// and keeps the old record of each key that has changed since. See rule 1 of
/// docs/decisions/0054-snapshots.md.
///
/// Thread: any, but list() and finishLocks() on one at a time.
class TableView
{
public:
    using Task = std::function<void(TableView &)>;

    /// \a source must not change during this call, and must outlive all reads.
    TableView(const RecordSource &source, ViewScope scope, quint64 mark);
    ~TableView() { lose(); }
    Q_DISABLE_COPY_MOVE(TableView)

    [[nodiscard]] const ViewScope &scope() const { return m_scope; }
    /// Returns the place of the moment among the changes of the table. Only that table can read it.
    [[nodiscard]] quint64 mark() const { return m_mark; }
    /// Returns the slots that decide about the locked keys.
    [[nodiscard]] const std::set<QByteArray> &slotKeys() const { return m_slotKeys; }
    [[nodiscard]] qint64 wallMs() const { return m_wallMs; }
    /// Moves the time of the expiry forward. Call it before the first read.
    void advanceTo(qint64 wallMs) { m_wallMs = std::max(m_scope.wallMs, wallMs); }

    /// Returns the record of \a key. One that is neither live nor locked may be left out.
    [[nodiscard]] std::optional<Record> find(const QByteArray &key) const;
    /// The partitions and the time of \a query are those of the view.
    [[nodiscard]] Listing list(ListQuery query) const;
    /// Returns up to \a max keys below \a prefix whose records may differ from those of the table.
    [[nodiscard]] std::set<QByteArray> changedKeys(const QByteArray &prefix, std::size_t max) const;

    /// Shows \a record in place of the locked one of its key.
    void replace(Record record);
    /// Has the next finishLocks() run \a task. A large commit takes too long for the node thread.
    void addFinish(Task task);
    /// To be called before a read.
    void finishLocks();

    /// Whether it has had no space for a record. What it has returned since then is wrong.
    [[nodiscard]] bool isLost() const { return m_isLost; }
    void lose();
    [[nodiscard]] qint64 keptBytes() const { return m_keptBytes; }

private:
    friend class OpenViews;
    using Kept = std::map<QByteArray, std::optional<Record>>;
    struct Changes;

    [[nodiscard]] bool lacks(const QByteArray &key, quint8 partition) const;
    [[nodiscard]] bool shows(const std::optional<Record> &record) const;
    void keep(const QByteArray &key, std::optional<Record> record, bool replaces);
    [[nodiscard]] Changes changesFor(const ListQuery &query, const QByteArray &lastRow) const;
    void recount(const std::set<QByteArray> &groups, const ListQuery &query, Listing &page) const;

    const RecordSource &m_source;
    const ViewScope m_scope;
    const quint64 m_mark;
    std::set<QByteArray> m_slotKeys;
    std::atomic<qint64> m_wallMs;
    std::atomic<qint64> m_keptBytes = 0;
    std::atomic<bool> m_isLost = false;
    mutable std::mutex m_mutex; ///< For the next two.
    Kept m_kept;                ///< Nothing: the key had no value.
    std::vector<Task> m_finishes;
};

/// The views of a table.
///
/// Thread: the one that changes the table.
class OpenViews
{
public:
    std::shared_ptr<TableView> open(const RecordSource &source, ViewScope scope, quint64 mark);
    [[nodiscard]] bool isEmpty() const { return m_views.empty(); }
    /// To be called before \a source stores \a record.
    void beforeStoring(const RecordView &record, const RecordSource &source);
    /// To be called before \a source removes the record of \a key.
    void beforeRemoving(QByteArrayView key, const RecordSource &source)
    {
        beforeStoring({.key = key, .kind = RecordKind::Tombstone}, source);
    }

private:
    std::vector<std::weak_ptr<TableView>> m_views;
};

} // namespace dynakv::core
