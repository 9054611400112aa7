// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/bulk/change.h"
#include "shared/bulk/retry_pause.h"
#include "shared/bulk/transaction.h"
#include "shared/client/rest_client.h"

#include <QElapsedTimer>
#include <QObject>
#include <QSet>
#include <QTimer>

#include <deque>
#include <functional>
#include <vector>

namespace dynakv::bulk {

/// The condition of each put. A delete always needs the version of Change::before. A change
/// that Change::isStale has no condition.
enum class WriteMode : quint8 {
    OnlyMissing, ///< The key does not exist.
    Overwrite,   ///< There is no condition.
    AsPlanned,   ///< The key is still as the planner has found it.
};

/// The number of records by result.
struct WriteCounts
{
    qint64 written = 0;
    qint64 existing = 0;    ///< Skipped by WriteMode::OnlyMissing.
    qint64 expired = 0;     ///< Skipped, because they have expired.
    qint64 failed = 0;      ///< Rejected by the node.
    qint64 otherPrefix = 0; ///< Skipped: of another prefix, or unwanted history entries.
    qint64 entries = 0;     ///< History entries that were written or existed.
    qint64 same = 0;        ///< Skipped, because the key has this value.
    qint64 deleted = 0;
    qint64 conflicts = 0; ///< Left alone, because another client has changed the key meanwhile.
    bool operator==(const WriteCounts &) const = default;
};

/// Writes records to a cluster in batches, through REST. Limits the number of open requests and
/// their bytes. A record that does not fit into a batch gets its own request. Lines that a node
/// refuses go to the next node after a pause (see RetryPause). The writer stops if the outcome of a
/// write is unknown, because it must not repeat that write. Each write needs a majority, unless
/// the client's SafetyPolicy waives that.
///
/// Records can be written in another order than they were added, but those of one key never are.
/// A delete waits for all earlier puts, and stops the writer if one of them was refused: that put
/// may have been the new name of the key. Needs a running event loop.
class ChangeWriter final : public QObject
{
    Q_OBJECT
public:
    /// \a wallMs returns the Unix time, to skip expired records. \a done and \a counts are those of
    /// an earlier run.
    ChangeWriter(client::RestClient &client, WriteMode mode, std::function<qint64()> wallMs,
                 qint64 done = 0, const WriteCounts &counts = {});

    [[nodiscard]] bool hasSpace() const;
    /// Adds the next record. Call it only while hasSpace().
    void add(Change change);
    /// Adds all \a changes as space becomes free, the deletes last. The writer is idle again when
    /// they are done.
    void addAll(std::vector<Change> changes);
    /// Writes nothing unless all \a changes and their \a premise are still as planned. Then it
    /// writes them in one transaction, which checks the unchanged keys again if they fit at the
    /// cluster's \a featureLevel. If no transaction is possible, it goes on like addAll(), so ask
    /// whyInSteps() first. If the transaction has not checked all of the premise, that is read
    /// again afterwards, see overtakenAt(). Call it only once, and nothing else that adds records.
    void addTogether(std::vector<Change> changes, Premise premise, qint64 featureLevel);
    /// Counts the next record as done, without writing it.
    void skip();
    /// Stops sending. Open requests still finish, see isIdle(). Only the first reason counts.
    void stop(const QByteArray &why);

    [[nodiscard]] bool isIdle() const
    {
        return m_inFlight == 0 && m_again.empty() && m_collected.isEmpty() &&
               !m_pauseTimer.isActive();
    }
    [[nodiscard]] const QByteArray &stopReason() const { return m_stopReason; }
    /// Returns whether the writer has stopped because a write may have been stored or not.
    [[nodiscard]] bool isOutcomeUnknown() const { return m_isOutcomeUnknown; }
    /// Whether all records change or none, see addTogether().
    [[nodiscard]] bool isTogether() const { return !m_together.empty(); }
    /// Returns a key of the premise that another client has changed while the records were written.
    /// The keys may then be a mixture of two plans. Empty: there is none.
    [[nodiscard]] const QByteArray &overtakenAt() const { return m_overtakenAt; }
    /// The first records of the file, which are all done.
    [[nodiscard]] qint64 done() const { return m_done; }
    /// Of the first done() records.
    [[nodiscard]] const WriteCounts &counts() const { return m_counts; }

Q_SIGNALS:
    /// Emitted after each response: hasSpace() and isIdle() may have changed.
    void progressed();
    void recordRefused(qint64 line, const QByteArray &key, const QByteArray &why);
    void conflicted(const QByteArray &key);
    /// The cluster cannot take records now. They are sent again after a pause.
    void paused(const QByteArray &why);

private:
    using Result = qint64 WriteCounts::*;
    struct Slot
    {
        Change change = {};
        Result result = nullptr; ///< Null until the record is done.
    };

    // Records are identified by their number in the file, which begins at 1.
    Slot &slot(qint64 number);
    void addQueued();
    void checkTogether();
    void sendTogether();
    void checkAfterwards();
    void onTransactionEnd(const TransactionEnd &end);
    void pause(const QByteArray &why);
    void begin(qint64 number);
    void collect(qint64 number);
    void sendAlone(qint64 number);
    void sendCollected();
    void growBatches(qsizetype bytes, int tookMs);
    void onBatchAnswer(const std::vector<qint64> &numbers,
                       const client::Result<std::vector<client::LineResult>> &answer);
    void onAnswer(qint64 number, const client::LineResult &answer);
    void tryAgain(qint64 number, const QByteArray &why);
    void sendAgain();
    void close(qint64 number, Result result);

    const WriteMode m_mode;
    std::function<qint64()> m_wallMs;
    client::RestClient &m_client;
    std::deque<Change> m_queued;    ///< See addAll().
    std::vector<Change> m_together; ///< See addTogether().
    Premise m_premise;
    qint64 m_featureLevel = 1;
    std::optional<Premise> m_unchecked; ///< What the writes do not check of m_premise.
    QByteArray m_overtakenAt;
    std::deque<Slot> m_slots; ///< The records after the first m_done.
    qint64 m_done = 0;
    WriteCounts m_counts = {};
    bool m_hasRefusedPut;
    QSet<QByteArray> m_openKeys; ///< The keys of the records that were begun and are not done.
    qint64 m_openPuts = 0;       ///< The number of puts among them.
    qint64 m_waiting = 0;        ///< The last record, if it waits for earlier ones. 0 if not.
    qsizetype m_batchBytes = qsizetype{16} << 10; ///< Limit for the next batch.
    QByteArray m_collected = {};                  ///< The next batch.
    std::vector<qint64> m_collectedNumbers = {};
    QTimer m_collectTimer; ///< Sends the batch when the event loop is idle.
    int m_inFlight = 0;
    qint64 m_bytesInFlight = 0;  ///< The size of all values in `m_slots`.
    std::vector<qint64> m_again; ///< Records to send again after the pause.
    RetryPause m_pause;
    QTimer m_pauseTimer;
    QElapsedTimer m_elapsed;
    QByteArray m_stopReason = {};
    bool m_isOutcomeUnknown = false;
};

} // namespace dynakv::bulk
