// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/watch/watch_hub.h"

#include "daemon/http/connection.h"
#include "daemon/rest/handler_checks.h"
#include "daemon/rest/watch/watch_event.h"
#include "daemon/table/table.h"
#include "daemon/table/watch_demand.h"

#include <algorithm>
#include <utility>

namespace dynakv::rest {
namespace {

/// A part ends with the change that reaches this size.
constexpr qsizetype kPartBytes = 16 * 1024;
/// Largest number of changes to search for one part.
constexpr int kPartChanges = 4096;
/// Longest time before other clients of the thread get their turn.
constexpr int kTurnMs = 5;
/// A client gets a bookmark after this many changes that it did not want. Otherwise its last id
/// could be too old to reconnect with: the ring holds at least four times as many changes.
constexpr quint64 kBookmarkChanges = 16'384;
/// Limits for reads of values from other members: for one part, and for all parts of a thread.
constexpr int kPartReads = 64;
constexpr int kHubReads = 512;

/// Returns \a record if it still has the value that \a change has written.
const core::Record *stillCurrent(const table::KeyChange &change,
                                 const std::optional<core::Record> &record, qint64 wallMs)
{
    return record && tagOf(*record) == change.version && record->isLive(wallMs) &&
                   !core::isRoot(*record)
               ? &*record
               : nullptr;
}

} // namespace

/// One client. Its connection owns it.
class WatchHub::Watcher final : public http::BodyStream
{
public:
    Watcher(WatchHub &hub, http::Connection &client, Filter wanted)
        : connection(client)
        , filter(std::move(wanted))
        , m_hub(hub)
    {
    }
    ~Watcher() override { m_hub.remove(*this); }
    void onSent() override
    {
        if (cursor.seq < m_hub.m_passSeq || part || !greeting.isEmpty())
            m_hub.enqueue(*this);
    }

    http::Connection &connection;
    Filter filter;
    table::ChangeCursor cursor = {};
    quint64 sentSeq = 0;   ///< Position in the last event id that was sent.
    quint64 sentClock = 0; ///< Clock in the last bookmark that was sent.
    qint64 nextBeatMs = 0;
    int heartbeatMs = 0; ///< See PendingWatch.
    qint64 nextCommentMs = 0;
    QByteArray greeting = {};              ///< Its first event.
    std::shared_ptr<const Part> part = {}; ///< Its next part, while that waits for values.
    bool isBeatDue = false;                ///< A bookmark is due, or a comment if nothing is new.
    bool isCommentDue = false;
    bool isQueued = false;

private:
    WatchHub &m_hub;
};

bool WatchHub::InOrder::operator()(const Watcher *left, const Watcher *right) const
{
    return left->filter != right->filter ? left->filter < right->filter
                                         : std::less<>()(left, right);
}

WatchHub::WatchHub(const ApiContext &context, int beatMs, Post post)
    : m_context(context)
    , m_changes(context.table.changes())
    , m_beatMs(beatMs)
    , m_post(std::move(post))
{
    m_clock.start();
    m_turnTimer.setSingleShot(true);
    QObject::connect(&m_turnTimer, &QTimer::timeout, &m_turnTimer, [this] { turn(); });
    m_restTimer.setSingleShot(true);
    QObject::connect(&m_restTimer, &QTimer::timeout, &m_restTimer, [this] { wakeWhenMore(); });
    QObject::connect(&m_beatTimer, &QTimer::timeout, &m_beatTimer, [this] { beat(); });
}

void WatchHub::watch(const PendingWatch &request, http::Connection &connection)
{
    auto result =
        std::make_unique<Watcher>(*this, connection, Filter{request.prefix, request.hasValues});
    updateHeld();
    Watcher &watcher = *result;
    begin(watcher, request);
    watcher.nextBeatMs = m_clock.elapsed() + m_beatMs;
    watcher.heartbeatMs = request.heartbeatMs;
    watcher.nextCommentMs = m_clock.elapsed() + request.heartbeatMs;
    if (m_watchers.empty()) {
        // The value is out of date, because it is not updated without clients.
        m_passSeq = m_changes.lastSeq();
        m_beatTimer.start(std::clamp(m_beatMs / 8, 1, 1000));
    }
    m_watchers.insert(&watcher);
    m_context.metrics->watchers.add();
    enqueue(watcher);
    connection.setBodyStream(std::move(result)); // Destroyed with the response to a HEAD request.
}

void WatchHub::begin(Watcher &watcher, const PendingWatch &request)
{
    const std::optional<QByteArray> &after = request.after;
    const quint64 boot = m_context.table.boot();
    const auto id = after ? EventId::fromText(*after) : std::nullopt;
    const quint64 last = m_changes.lastSeq();
    const bool isOfOtherNode = id && id->boot != boot && id->clock != 0 && !m_followsOthers;
    table::WatchDemand &demand = m_context.table.watchDemand();
    const qint64 nowNs = table::steadyNs();
    const bool isFollowed = demand.begin(id && id->boot == boot ? id->sinceNs : nowNs, nowNs);
    if (const qint64 sinceNs = demand.period(nowNs).sinceNs; sinceNs != m_sinceNs) {
        m_sinceNs = sinceNs;
        m_part.reset(); // Its ids have the old time.
    }
    if (after && !isOfOtherNode && (!id || id->boot != boot || id->seq > last))
        return reset(watcher.greeting, watcher, "unknown_id");
    watcher.cursor.seq = id ? id->seq : last;
    const quint64 seenClock =
        std::max(isOfOtherNode ? id->clock : 0, core::clockAt(request.sinceMs));
    if (isOfOtherNode) {
        const auto place = m_changes.placeBeforeAllAbove(seenClock);
        if (!place)
            return reset(watcher.greeting, watcher, "too_old");
        watcher.cursor.seq = *place;
    }
    if (seenClock != 0 && watcher.cursor.seq < last) {
        watcher.filter.seenClock = seenClock;
        watcher.filter.seenSeq = last;
    }
    if (!m_changes.holdsAllAfter(watcher.cursor.seq) || (m_followsOthers && !isFollowed))
        return reset(watcher.greeting, watcher, "too_old");
    watcher.sentSeq = watcher.cursor.seq;
    appendBookmark(watcher.greeting, idAt(watcher.sentSeq));
}

void WatchHub::reset(QByteArray &text, Watcher &watcher, QByteArrayView reason)
{
    watcher.cursor = {m_changes.lastSeq()};
    watcher.sentSeq = watcher.cursor.seq;
    appendReset(text, idAt(watcher.sentSeq), reason);
    m_context.metrics->watchResets.add();
}

/// Notes up to which clock this node has all changes of the cluster.
void WatchHub::updateHeld()
{
    constexpr std::size_t kHeldMax = 256;
    const auto view = m_context.coordinator.clusterView();
    m_followsOthers = !view->placement.hasAllKeys();
    const quint64 clock =
        m_followsOthers ? 0 : view->heldUpTo; // It covers only its own partitions.
    if (!m_held.empty() && clock < m_held.back().clock)
        m_held.clear(); // The members have changed, and a new one may bring older records.
    if (clock == 0 || (!m_held.empty() && clock == m_held.back().clock))
        return;
    // The ring is asked after the view, so that it has all of those changes.
    m_held.push_back({m_changes.lastSeq(), clock});
    if (m_held.size() > kHeldMax)
        m_held.pop_front();
}

EventId WatchHub::idAt(quint64 seq) const
{
    const auto later = std::ranges::upper_bound(m_held, seq, {}, &Held::seq);
    const quint64 clock = later == m_held.begin() ? 0 : std::prev(later)->clock;
    return {m_context.table.boot(), seq, clock, m_followsOthers ? m_sinceNs : 0};
}

void WatchHub::enqueue(Watcher &watcher)
{
    if (watcher.isQueued)
        return;
    watcher.isQueued = true;
    m_queue.push_back(&watcher);
    if (!m_turnTimer.isActive())
        m_turnTimer.start(0);
}

void WatchHub::remove(Watcher &watcher)
{
    m_watchers.erase(&watcher);
    m_context.table.watchDemand().end(table::steadyNs());
    m_context.metrics->watchers.add(-1);
    if (watcher.isQueued)
        std::replace(m_queue.begin(), m_queue.end(), &watcher, static_cast<Watcher *>(nullptr));
    if (m_watchers.empty()) {
        m_beatTimer.stop();
        m_held.clear(); // It is not updated without clients.
    }
}

void WatchHub::sendChanges()
{
    updateHeld();
    m_passSeq = m_changes.lastSeq();
    for (Watcher *watcher : m_watchers)
        enqueue(*watcher);
    turn();
}

void WatchHub::turn()
{
    m_turnTimer.stop();
    const qint64 startMs = m_clock.elapsed();
    while (!m_queue.empty()) {
        if (m_clock.elapsed() - startMs >= kTurnMs)
            return m_turnTimer.start(0);
        Watcher *const watcher = m_queue.front();
        m_queue.pop_front();
        if (!watcher)
            continue;
        watcher->isQueued = false;
        serve(*watcher);
    }
    wakeWhenMore();
}

/// A pass costs a write for each client, however few changes it has. So while changes keep coming,
/// the hub rests after it has served many clients, and the next pass takes more changes.
void WatchHub::wakeWhenMore()
{
    constexpr qint64 kRestMsMax = 100;
    constexpr qint64 kOwedMsMax = 200; // So a few changes in a row do not wait.
    if (m_isArmed || m_watchers.empty() || m_restTimer.isActive())
        return;
    const qint64 nowMs = m_clock.elapsed();
    const qint64 restMs = std::clamp<qint64>(std::exchange(m_partsSent, 0) - 1, 0, kRestMsMax);
    m_restUntilMs = std::clamp(m_restUntilMs, nowMs - kOwedMsMax, nowMs) + restMs;
    if (m_restUntilMs > nowMs && restMs > 0)
        return m_restTimer.start(static_cast<int>(m_restUntilMs - nowMs));
    m_isArmed = true;
    m_changes.whenMore(m_passSeq, [post = m_post, weak = std::weak_ptr(m_self)] {
        post([weak] {
            const auto self = weak.lock();
            if (!self)
                return;
            (*self)->m_isArmed = false;
            (*self)->sendChanges();
        });
    });
}

void WatchHub::beat()
{
    // The clients of a node that gets no changes must go on at another node.
    const auto view = m_context.coordinator.clusterView();
    if (view->readiness == core::Readiness::Left || missesChanges(*view)) {
        while (!m_watchers.empty())
            (*m_watchers.begin())->connection.endStream();
    }
    const qint64 nowMs = m_clock.elapsed();
    updateHeld();
    for (Watcher *watcher : m_watchers) {
        if (nowMs >= watcher->nextBeatMs) {
            watcher->nextBeatMs = nowMs + m_beatMs;
            watcher->isBeatDue = true;
            enqueue(*watcher);
        }
        // Half a tick early, so that jitter of the timer does not cost a whole tick.
        if (watcher->heartbeatMs > 0 &&
            nowMs + m_beatTimer.interval() / 2 >= watcher->nextCommentMs) {
            watcher->nextCommentMs = nowMs + watcher->heartbeatMs;
            watcher->isCommentDue = true;
            enqueue(*watcher);
        }
    }
}

/// Sends the next part to \a watcher, unless the last one has not been sent yet.
void WatchHub::serve(Watcher &watcher)
{
    if (!watcher.connection.hasSpace())
        return; // onSent() queues it again.
    QByteArray text = std::exchange(watcher.greeting, {});
    if (!watcher.part && watcher.cursor.seq < m_passSeq)
        watcher.part = partFor(watcher);
    // If it has to wait for values, readEnded() queues it again.
    const bool goesOn = watcher.part && watcher.part->reads == 0;
    if (goesOn)
        appendChanges(text, watcher);
    const bool isBeatDue = std::exchange(watcher.isBeatDue, false);
    const bool isCommentDue = std::exchange(watcher.isCommentDue, false);
    const quint64 unsent = watcher.cursor.seq - watcher.sentSeq;
    const EventId id = idAt(watcher.cursor.seq);
    if (unsent >= kBookmarkChanges || (isBeatDue && (unsent > 0 || id.clock > watcher.sentClock))) {
        watcher.sentSeq = id.seq;
        watcher.sentClock = id.clock;
        appendBookmark(text, id);
    } else if (isBeatDue || isCommentDue) {
        appendComment(text);
    }
    if (goesOn && watcher.cursor.seq < m_passSeq)
        enqueue(watcher);
    // Last, because sendPart() may destroy the watcher.
    m_partsSent += text.isEmpty() ? 0 : 1;
    if (!text.isEmpty())
        watcher.connection.sendPart(text);
}

void WatchHub::appendChanges(QByteArray &text, Watcher &watcher)
{
    const auto taken = std::exchange(watcher.part, {});
    const Part &part = *taken;
    if (part.read == table::ChangeRead::Lost)
        return reset(text, watcher, "too_old");
    watcher.cursor = part.end;
    if (part.text.isEmpty())
        return;
    m_context.metrics->watchResets.add(part.hasGap ? 1 : 0);
    watcher.sentSeq = part.lastSent;
    m_context.metrics->watchEvents.add(part.changes);
    if (text.isEmpty())
        text = part.text; // Shared, not copied.
    else
        text.append(part.text);
}

/// Returns null if too many values are being read.
std::shared_ptr<const WatchHub::Part> WatchHub::partFor(const Watcher &watcher)
{
    const Filter &filter = watcher.filter;
    if (m_part && m_part->from == watcher.cursor.seq && m_part->end.seq > m_part->from &&
        m_part->filter == filter)
        return m_part;
    if (filter.hasValues && m_reads >= kHubReads)
        return nullptr;
    const qint64 wallMs = m_context.wallMs();
    const auto view =
        filter.hasValues && m_followsOthers ? m_context.coordinator.clusterView() : nullptr;
    const auto part =
        std::make_shared<Part>(Part{filter, watcher.cursor.seq, {}, 0, 0, watcher.cursor});
    qsizetype bytes = 0;
    const auto add = [&](quint64 seq, const table::KeyChange &change) {
        const bool isSeen = seq <= filter.seenSeq && change.clock() <= filter.seenClock;
        part->hasGap = change.kind == table::ChangeKind::Gap && (!isSeen || change.clock() == 0);
        if (!part->hasGap && (isSeen || !change.key.startsWith(filter.prefix)))
            return true;
        part->lastSent = seq;
        QByteArray &text = part->reads == 0 ? part->text : part->events.emplace_back();
        if (part->hasGap) {
            appendReset(text, idAt(seq), "gap");
            return false;
        }
        ++part->changes;
        const bool hasValue = filter.hasValues && change.kind == table::ChangeKind::Put &&
                              change.valueBytes <= kWatchValueBytesMax;
        if (hasValue && (change.isForeign ||
                         (view && !view->placement.readable[core::slotOf(change.key).partition]))) {
            readValue(part, idAt(seq), change);
            bytes += change.key.size() + change.valueBytes;
        } else {
            bytes -= text.size();
            const auto record = hasValue ? m_context.table.find(change.key) : std::nullopt;
            appendChange(text, idAt(seq), change, stillCurrent(change, record, wallMs));
            bytes += text.size();
        }
        return bytes < kPartBytes && part->reads < kPartReads;
    };
    part->read = m_changes.read(part->end, kPartChanges, add);
    return m_part = part;
}

/// Adds an event to \a part whose value another member has. If none answers, it has no value.
void WatchHub::readValue(const std::shared_ptr<Part> &part, EventId id,
                         const table::KeyChange &change)
{
    ++m_reads;
    ++part->reads;
    const std::size_t index = part->events.size();
    part->events.emplace_back();
    const QByteArray key = change.key.toByteArray();
    auto done = [part, index, id, key, kept = change, wallMs = m_context.wallMs(), post = m_post,
                 weak = std::weak_ptr(m_self)](const core::ReadOutcome &outcome) mutable {
        kept.key = key;
        QByteArray event;
        appendChange(event, id, kept, stillCurrent(kept, outcome.record, wallMs));
        post([part, index, event, weak] {
            part->events[index] = event;
            if (const auto self = weak.lock())
                (*self)->readEnded(*part);
        });
    };
    m_context.coordinator.submit(core::ReadRequest{key, {}, change.version}, std::move(done));
}

void WatchHub::readEnded(Part &part)
{
    --m_reads;
    if (--part.reads > 0)
        return;
    for (const QByteArray &event : std::exchange(part.events, {}))
        part.text += event;
    for (Watcher *watcher : m_watchers) {
        if (watcher->filter.hasValues)
            enqueue(*watcher);
    }
}

} // namespace dynakv::rest
