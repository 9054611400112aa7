// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/kept_records.h"

#include <memory>

namespace dynakv::core {

/// The keys below a prefix, and the slots, as a table had them at one moment. It reads the table,
/// and takes the keys that have changed since from KeptRecords. See rule 1 of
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
    /// \a bytes is the memory that its records will take.
    void addFinish(Task task, qint64 bytes);
    /// To be called before a read.
    void finishLocks();

    /// Whether it was closed to free memory. Check this after a read, and discard the result.
    [[nodiscard]] bool isLost() const { return !m_kept->isOpen(m_number); }
    void lose() { m_kept->close(m_number); }

private:
    struct Changes;

    [[nodiscard]] Changes changesFor(const ListQuery &query, const QByteArray &lastRow) const;
    void recount(const std::set<QByteArray> &groups, const ListQuery &query, Listing &page) const;

    const RecordSource &m_source;
    const std::shared_ptr<KeptRecords> m_kept;
    const ViewScope m_scope;
    const quint64 m_mark;
    const KeptRecords::Number m_number;
    std::set<QByteArray> m_slotKeys;
    std::atomic<qint64> m_wallMs;
    mutable std::mutex m_mutex;              ///< For the next two.
    std::map<QByteArray, Record> m_finished; ///< See replace().
    std::vector<Task> m_finishes;
};

} // namespace dynakv::core
