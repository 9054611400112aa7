// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/http/connection.h"
#include "daemon/rest/api_context.h"
#include "daemon/rest/watch/watch_event.h"
#include "daemon/table/change_ring.h"

#include <QElapsedTimer>
#include <QTimer>

#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <tuple>
#include <vector>

namespace dynakv::rest {

/// Sends changes to the watching clients of one HTTP thread. For each client it keeps only a cursor
/// in the node's ring of changes, and at most one unsent part. A client gets the next part when the
/// last one has been sent. If the ring no longer holds its place, it gets a reset.
///
/// Clients with the same filter and the same place share the text of a part. So a change costs
/// little more than one write for each client. Values that only other members have are read
/// from them, and the part waits for that.
///
/// Thread: the HTTP thread's; the ring wakes it through \a post.
class WatchHub
{
public:
    using Post = std::function<void(std::function<void()>)>;

    /// \a context outlives the hub. \a post runs a task on this thread until that ends.
    WatchHub(const ApiContext &context, int beatMs, Post post);
    Q_DISABLE_COPY_MOVE(WatchHub)

    /// Turns \a connection into an event stream. Only while Qt is routing its request.
    void watch(const PendingWatch &request, http::Connection &connection);
    /// Sends all changes that are in the ring now. The ring triggers this by itself; call it before
    /// closing, so that clients get the last changes.
    void sendChanges();

private:
    class Watcher;
    /// Which changes a client gets.
    struct Filter
    {
        QByteArray prefix = {};
        bool hasValues = false;
        /// For a client that comes from another node. It has seen a change there if the change has
        /// a clock up to `seenClock` and is at or before `seenSeq` in the ring of this node.
        quint64 seenClock = 0;
        quint64 seenSeq = 0;

        [[nodiscard]] auto fields() const
        {
            return std::tie(prefix, hasValues, seenClock, seenSeq);
        }
        bool operator==(const Filter &) const = default;
        bool operator<(const Filter &other) const { return fields() < other.fields(); }
    };
    /// All changes up to `clock` are at or before `seq` in the ring.
    struct Held
    {
        quint64 seq = 0;
        quint64 clock = 0;
    };
    struct InOrder
    {
        bool operator()(const Watcher *left, const Watcher *right) const;
    };
    /// The changes after a place in the ring that match a filter.
    struct Part
    {
        Filter filter = {};
        quint64 from = 0;
        QByteArray text = {};
        int changes = 0;
        quint64 lastSent = 0; ///< The last change in the text.
        table::ChangeCursor end = {};
        table::ChangeRead read = table::ChangeRead::Lost;
        bool hasGap = false;                 ///< It ends with a reset.
        std::vector<QByteArray> events = {}; ///< They follow the text when all reads have ended.
        int reads = 0;                       ///< Reads of values that are under way.
    };

    void enqueue(Watcher &watcher);
    void remove(Watcher &watcher);
    void turn();
    void beat();
    void wakeWhenMore();
    void serve(Watcher &watcher);
    void begin(Watcher &watcher, const PendingWatch &request);
    void appendChanges(QByteArray &text, Watcher &watcher);
    void updateHeld();
    [[nodiscard]] EventId idAt(quint64 seq) const;
    void reset(QByteArray &text, Watcher &watcher, QByteArrayView reason);
    [[nodiscard]] std::shared_ptr<const Part> partFor(const Watcher &watcher);
    void readValue(const std::shared_ptr<Part> &part, EventId id, const table::KeyChange &change);
    void readEnded(Part &part);

    const ApiContext &m_context;
    const table::ChangeRing &m_changes;
    const int m_beatMs;
    Post m_post;
    /// Lets the ring's wake-ups see whether the hub still exists.
    std::shared_ptr<WatchHub *> m_self = std::make_shared<WatchHub *>(this);
    QElapsedTimer m_clock;
    QTimer m_turnTimer;
    QTimer m_beatTimer;
    QTimer m_restTimer;
    qint64 m_restUntilMs = 0;
    qint64 m_partsSent = 0;                       ///< Since the last rest.
    std::set<Watcher *, InOrder> m_watchers = {}; ///< Sorted by filter.
    std::deque<Watcher *> m_queue = {};           ///< Null for a client that has left.
    quint64 m_passSeq = 0;                        ///< Every client gets the changes up to here.
    bool m_isArmed = false;                       ///< The ring will wake us.
    std::shared_ptr<const Part> m_part = {};      ///< The last one that was made.
    int m_reads = 0;                              ///< The reads of all parts.
    bool m_followsOthers = false;
    qint64 m_sinceNs = 0;         ///< See EventId.
    std::deque<Held> m_held = {}; ///< The latest ones, the oldest first.
};

} // namespace dynakv::rest
