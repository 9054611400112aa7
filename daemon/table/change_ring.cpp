// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/table/change_ring.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstring>
#include <limits>
#include <utility>

namespace dynakv::table {
namespace {

/// Stored before the bytes of the key.
struct Header
{
    quint64 clock;
    quint64 node;
    quint32 valueBytes;
    quint32 laterS;
    quint32 aheadS;
    quint32 afterMs; ///< The time since the start of its segment.
    quint16 keyBytes;
    bool isForeign;
    quint8 effect;
    ChangeKind kind;
};
/// Without the padding at its end.
constexpr std::size_t kHeaderBytes = offsetof(Header, kind) + sizeof(ChangeKind);

constexpr qint64 kNsPerMs = 1'000'000;
constexpr std::size_t kSegmentBytesMax = 64 * 1024;
constexpr std::size_t kSegmentBytesMin = 4 * 1024; // Large enough for the longest key.

struct Entry
{
    KeyChange change = {};
    std::size_t bytes = 0;
    quint32 afterMs = 0;
};

Entry entryAt(const char *at)
{
    Header header;
    std::memcpy(&header, at, kHeaderBytes);
    return {{header.kind,
             {header.clock, header.node},
             header.valueBytes,
             {at + kHeaderBytes, qsizetype{header.keyBytes}},
             header.laterS,
             header.aheadS,
             header.isForeign,
             header.effect},
            kHeaderBytes + header.keyBytes,
            header.afterMs};
}

} // namespace

qint64 steadyNs()
{
    return std::chrono::nanoseconds(std::chrono::steady_clock::now().time_since_epoch()).count();
}

ChangeRing::ChangeRing(std::size_t bytesMax)
    : m_segmentBytes(std::clamp(bytesMax / 16, kSegmentBytesMin, kSegmentBytesMax))
    , m_segmentsMax(std::max<std::size_t>(2, bytesMax / m_segmentBytes))
{
}

void ChangeRing::limitTo(std::size_t bytesMax)
{
    m_segmentsMax = std::clamp<std::size_t>(bytesMax / m_segmentBytes, 2, m_segmentsMax);
}

void ChangeRing::append(const KeyChange &change, qint64 nowNs)
{
    const quint64 seq = m_lastSeq.load(std::memory_order_relaxed) + 1;
    const auto keyBytes = static_cast<std::size_t>(change.key.size());
    const qint64 nowMs = nowNs / kNsPerMs;
    if (!m_tail || m_tailBytes + kHeaderBytes + keyBytes > m_segmentBytes ||
        !std::in_range<quint32>(nowMs - m_tailMs))
        startSegment(seq, nowMs);
    const Header header = {change.version.clock,
                           change.version.writer,
                           change.valueBytes,
                           change.laterS,
                           change.aheadS,
                           static_cast<quint32>(nowMs - m_tailMs),
                           static_cast<quint16>(keyBytes),
                           change.isForeign,
                           change.effect,
                           change.kind};
    std::memcpy(m_tail + m_tailBytes, &header, kHeaderBytes);
    std::ranges::copy(change.key, m_tail + m_tailBytes + kHeaderBytes);
    m_tailBytes += kHeaderBytes + keyBytes;
    m_greatestClock = std::max(m_greatestClock, change.clock());
    // whenMore() accesses these two in the opposite order. Thus at least one side sees the other's
    // change, and no reader misses its wake-up.
    m_lastSeq.store(seq);
    if (m_hasWaiting.load())
        wakeAll();
}

void ChangeRing::startSegment(quint64 firstSeq, qint64 nowMs)
{
    auto segment = std::make_shared<Segment>();
    segment->firstSeq = firstSeq;
    segment->firstMs = m_tailMs = nowMs;
    segment->clockBefore = m_greatestClock;
    segment->bytes = QByteArray(static_cast<qsizetype>(m_segmentBytes), '\0');
    m_tail = segment->bytes.data();
    m_tailBytes = 0;
    const std::scoped_lock lock(m_mutex);
    m_segments.push_back(std::move(segment));
    if (m_segments.size() > m_segmentsMax)
        m_segments.pop_front();
    m_missingClock = std::max(m_missingClock, m_segments.front()->clockBefore);
}

std::optional<quint64> ChangeRing::placeBeforeAllAbove(quint64 clock) const
{
    const std::scoped_lock lock(m_mutex);
    if (m_missingClock > clock)
        return std::nullopt;
    return m_segments.empty() ? 0 : m_segments.front()->firstSeq - 1;
}

quint64 ChangeRing::placeAt(qint64 timeNs) const
{
    const qint64 timeMs = timeNs / kNsPerMs;
    const quint64 last = lastSeq();
    const std::scoped_lock lock(m_mutex);
    const auto next = std::ranges::lower_bound(m_segments, timeMs, {}, &Segment::firstMs);
    if (next == m_segments.begin())
        return 0;
    const Segment &segment = **std::prev(next);
    const quint64 end = next == m_segments.end() ? last : std::min(last, (*next)->firstSeq - 1);
    quint64 seq = segment.firstSeq - 1;
    for (const char *at = segment.bytes.data(); seq < end; ++seq) {
        const Entry entry = entryAt(at);
        if (segment.firstMs + entry.afterMs >= timeMs)
            break;
        at += entry.bytes;
    }
    return seq;
}

bool ChangeRing::holdsAllAfter(quint64 seq) const
{
    const quint64 last = lastSeq();
    if (seq >= last)
        return seq == last;
    return find(seq + 1).segment != nullptr;
}

ChangeRing::Found ChangeRing::find(quint64 seq) const
{
    const std::scoped_lock lock(m_mutex);
    const auto next =
        std::upper_bound(m_segments.begin(), m_segments.end(), seq,
                         [](quint64 wanted, const auto &each) { return wanted < each->firstSeq; });
    if (next == m_segments.begin())
        return {};
    const auto &segment = *std::prev(next);
    const bool isTail = next == m_segments.end();
    return {segment, isTail ? std::numeric_limits<quint64>::max() : (*next)->firstSeq};
}

ChangeRead ChangeRing::read(ChangeCursor &cursor, int max,
                            const std::function<bool(quint64, const KeyChange &)> &visit) const
{
    const quint64 last = lastSeq();
    bool goesOn = true;
    while (goesOn && max > 0 && cursor.seq < last) {
        const Found found = find(cursor.seq + 1);
        if (!found.segment)
            return ChangeRead::Lost;
        quint64 next = found.segment->firstSeq;
        std::size_t offset = 0;
        if (cursor.segmentSeq == next) {
            next = cursor.seq + 1;
            offset = cursor.offset;
        }
        for (; goesOn && max > 0 && next <= last && next < found.endSeq; ++next) {
            const Entry entry = entryAt(found.segment->bytes.data() + offset);
            offset += entry.bytes;
            if (next <= cursor.seq)
                continue; // Already read; only skipped to reach the cursor.
            --max;
            cursor = {next, found.segment->firstSeq, offset};
            goesOn = visit(next, entry.change);
        }
    }
    if (cursor.seq > last)
        return ChangeRead::Lost;
    return cursor.seq == last ? ChangeRead::AtEnd : ChangeRead::More;
}

void ChangeRing::whenMore(quint64 seq, std::function<void()> wake) const
{
    {
        const std::scoped_lock lock(m_mutex);
        m_waiting.push_back(std::move(wake));
        m_hasWaiting.store(true);
    }
    if (lastSeq() > seq)
        wakeAll();
}

void ChangeRing::wakeAll() const
{
    std::vector<std::function<void()>> waiting;
    {
        const std::scoped_lock lock(m_mutex);
        waiting.swap(m_waiting);
        m_hasWaiting.store(false);
    }
    for (const auto &wake : waiting)
        wake();
}

qint64 ChangeRing::memoryBytes() const
{
    const std::scoped_lock lock(m_mutex);
    qint64 sum = 0;
    for (const auto &segment : m_segments)
        sum += segment->bytes.capacity() + qint64{sizeof(Segment)};
    return sum;
}

} // namespace dynakv::table
