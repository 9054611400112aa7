// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/hybrid_clock.h"
#include "daemon/core/data/version.h"

#include <QByteArray>

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

namespace dynakv::table {

/// Returns the time of a clock that is never set.
qint64 steadyNs();

/// The first three are also numbers of the cluster protocol. A Gap has no key: changes of other
/// members are missing before it.
enum class ChangeKind : quint8 { Put, Delete, Expire, Gap };

/// A change of one key. It does not contain the value; readers can get that from the table. The
/// table may already have a newer value by then, whose change follows later in the ring.
struct KeyChange
{
    /// The `valueBytes` of a Delete that finds a key of Redis clients missing or expired.
    static constexpr quint32 kOfNoValue = 1;

    ChangeKind kind = ChangeKind::Put;
    core::Version version = {}; ///< The new version; for Expire, the version of the expired value.
    quint32 valueBytes = 0;
    QByteArrayView key = {};
    /// When the change happened, if that was later than the version says. Unix time, rounded up.
    /// Set for an Expire, for a Put that takes one back, and for a record that was taken over.
    quint32 laterS = 0;
    quint32 aheadS = 0;     ///< See core::Record::setUpdatedAt().
    bool isForeign = false; ///< Whether it is a change of another member's table.
    quint8 effect = 0;      ///< See RedisEffect. 0 for other keys.

    /// Returns the time of the change, in the form of a version's clock.
    [[nodiscard]] quint64 clock() const
    {
        return laterS != 0 ? core::clockAt((qint64{laterS} + aheadS) * 1000) : version.clock;
    }
    bool operator==(const KeyChange &) const = default;
};

/// The position of a reader. \a seq defines it; the other fields only make reading faster.
struct ChangeCursor
{
    quint64 seq = 0; ///< Number of the last change that was read.
    quint64 segmentSeq = 0;
    std::size_t offset = 0;
};

enum class ChangeRead : quint8 {
    AtEnd, ///< There are no more changes.
    More,  ///< There may be more changes.
    Lost,  ///< The next changes were already dropped, or the cursor is not from this ring.
};

/// The most recent changes of a table, numbered from 1 in the order in which they were applied.
/// Memory is limited: the oldest changes are dropped first, even if a slow reader still needs them.
///
/// Thread: one at a time for append(), any for everything else.
class ChangeRing
{
public:
    static constexpr std::size_t kBytesMax = std::size_t{16} << 20;

    explicit ChangeRing(std::size_t bytesMax = kBytesMax);
    Q_DISABLE_COPY_MOVE(ChangeRing)

    void append(const KeyChange &change, qint64 nowNs = steadyNs());

    /// Returns the number of the last change; 0 if there was none.
    [[nodiscard]] quint64 lastSeq() const { return m_lastSeq.load(); }
    /// Returns whether all changes after \a seq are still available.
    [[nodiscard]] bool holdsAllAfter(quint64 seq) const;
    /// Returns the place before the oldest change, if no change after \a clock is missing.
    [[nodiscard]] std::optional<quint64> placeBeforeAllAbove(quint64 clock) const;
    /// Returns the place before all changes that were appended at \a timeNs or later, see
    /// steadyNs(). If some of them may be dropped, reading from there gives ChangeRead::Lost.
    [[nodiscard]] quint64 placeAt(qint64 timeNs) const;
    /// Says that the table had changes up to \a clock before this ring. Call it before append().
    void startAfter(quint64 clock) { m_missingClock = clock; }
    /// Lowers the limit on memory. Call it before append().
    void limitTo(std::size_t bytesMax);

    /// Passes up to \a max changes after \a cursor to \a visit and advances the cursor. Stops early
    /// if \a visit returns false; the change passed last counts as read.
    ChangeRead read(ChangeCursor &cursor, int max,
                    const std::function<bool(quint64 seq, const KeyChange &)> &visit) const;

    /// Calls \a wake once, as soon as there is a change after \a seq: immediately, or later from
    /// append(). \a wake must be fast and must not call the ring or its table.
    void whenMore(quint64 seq, std::function<void()> wake) const;

    [[nodiscard]] qint64 memoryBytes() const;

private:
    struct Segment
    {
        quint64 firstSeq = 0;
        qint64 firstMs = 0;      ///< When it was begun, see steadyNs().
        quint64 clockBefore = 0; ///< Greatest clock of the changes in all earlier segments.
        QByteArray bytes = {};
    };
    /// A segment that stays valid while it is in use, and the number of the first change after it.
    struct Found
    {
        std::shared_ptr<const Segment> segment = {};
        quint64 endSeq = 0;
    };

    void startSegment(quint64 firstSeq, qint64 nowMs);
    [[nodiscard]] Found find(quint64 seq) const;
    void wakeAll() const;

    const std::size_t m_segmentBytes;
    std::size_t m_segmentsMax;

    // Only for the thread that appends:
    char *m_tail = nullptr;
    std::size_t m_tailBytes = 0;
    qint64 m_tailMs = 0;
    quint64 m_greatestClock = 0;

    /// Increased after the change was written, so that readers see complete changes only.
    std::atomic<quint64> m_lastSeq = 0;
    mutable std::atomic<bool> m_hasWaiting = false;

    mutable std::mutex m_mutex;
    std::deque<std::shared_ptr<const Segment>> m_segments = {};
    quint64 m_missingClock = 0; ///< Greatest clock of the changes that the ring no longer holds.
    mutable std::vector<std::function<void()>> m_waiting = {};
};

} // namespace dynakv::table
