// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/cluster/driver/background_pacer.h"
#include "daemon/cluster/driver/change_follower.h"
#include "daemon/cluster/driver/erasure_compactor.h"
#include "daemon/cluster/driver/listing_worker.h"
#include "daemon/cluster/driver/node_service.h"
#include "daemon/cluster/driver/note_relay.h"
#include "daemon/cluster/transport/transport.h"
#include "daemon/core/node.h"
#include "shared/base/mailbox.h"

#include <QObject>
#include <QTimer>

#include <functional>
#include <memory>
#include <unordered_map>
#include <vector>

namespace dynakv::cluster {

/// The reason for refusing requests during a stop.
inline constexpr char kStopping[] = "the node is stopping";

/// Connects core::Node to the clock, the network and the storage.
///
/// Events wait in one queue. The driver passes them to core one by one and applies all effects of
/// an event, in order, before the next event. It never blocks: the storage thread answers through
/// the inbox.
///
/// Thread: created, used and destroyed on the node thread. Completions of the storage worker use
/// the inbox and this object, so neither may be destroyed before stop() has called back.
class NodeDriver final : public QObject
{
public:
    using Publish = std::function<void(core::ClusterView)>;

    /// The identity and the generation in \a config must be saved already.
    NodeDriver(NodeServiceConfig config, table::Table &table, storage::StorageWorker &storage,
               base::Mailbox &inbox, WriteWindow &window, Publish publish);

    /// Listens on the cluster address, starts core and applies its first effects.
    base::Result<void> start();
    [[nodiscard]] quint16 clusterPort() const { return m_transport.port(); }

    void submit(core::Coordinator::AnyCall call);
    /// Passes \a calls to core in one event, see core::RequestedTogether.
    void submit(std::vector<core::Coordinator::Call<core::WriteRequest>> calls);

    void broadcast(const core::Note &note, core::Broadcaster::TakeAnswers done);
    void listen(core::Broadcaster::Listener listener) { m_listener = std::move(listener); }

    /// Waits up to 2 s for running requests, answers the remaining ones with an unknown outcome and
    /// closes the links. Calls \a stopped after the last completion of the storage worker.
    void stop(std::function<void()> stopped);

private:
    enum class Phase : quint8 { Running, Finishing, Closing, Stopped };
    /// A request that core has not answered yet.
    template <typename Request>
    struct Waiting
    {
        core::Coordinator::Done<Request> done = {};
        std::size_t size = 1; ///< The number of requests in a group.
    };

    template <typename Request>
    core::Requested<Request> awaitOutcome(core::Coordinator::Call<Request> &call);
    void enqueue(core::Event event);
    void tick();
    void handleEvents();
    void passChanges(const core::Received &received);
    void passNotes(const core::Received &received);
    void answerFollowers();
    void withEventsHeld(const std::function<void()> &work);
    void applyEffects(core::Effects effects);
    void apply(core::Dial &dial) { m_transport.dial(dial.dial, dial.target, dial.turn); }
    void apply(core::CloseLink &close) { m_transport.close(close.link); }
    void apply(core::Send &send);
    void apply(core::Append &append);
    void saveDoubtful(core::Append append);
    void apply(core::SaveState &save);
    void apply(core::Resume &resume);
    void apply(core::Compute &compute);
    template <typename Request>
    void apply(core::Answered<Request> &answer);
    void apply(core::AnswerListing &effect);
    void apply(core::AnswerCompaction &effect);
    void apply(core::ViewChanged &) { publishView(); }
    void apply(core::LeaseChanged &);
    void apply(core::ClusterIdChanged &change);
    void apply(core::Purge &purge);
    void apply(core::Log &log);

    /// Sends \a reply on \a link, or passes it to this node for kOwnLink.
    void replyOn(core::LinkId link, const core::Message &reply);
    void purgeSlice(const core::PurgeBound &upTo);
    void defragmentSlice();
    void publishView();
    void throttlePeers();
    void closeLinks();
    void continueStop();

    base::LoopWakes m_wakes; ///< Must be the first member, to collect the wakes of all others.
    table::Table &m_table;
    storage::StorageWorker &m_storage;
    base::Mailbox &m_inbox;
    WriteWindow &m_window; ///< Gets the ticks.
    Publish m_publish;
    core::ClusterView m_view = {}; ///< The view that was published last.
    core::NodeConfig m_config;     ///< Moved into the node by start().
    const quint16 m_advertisedPort;
    core::PersistedState m_state; ///< Moved into the node by start().
    std::function<core::ApiState()> m_apiState;
    SaveDoubtful m_saveDoubtful;
    Transport m_transport;
    std::unique_ptr<core::Node> m_node = {};
    QTimer m_tick;
    qint64 m_lastTickUs = 0; ///< Time of the last tick.
    BackgroundPacer m_background;
    core::DriverCounts m_counts;
    core::CommonClock m_clock = {}; ///< The clock of the last view.

    std::vector<core::Event> m_events = {};
    bool m_isHandlingEvents = false;
    /// The hash tree is being rebuilt for a new cluster id. Until then, core gets no events.
    bool m_isTreeRebuilding = false;

    std::unordered_map<core::RequestId, core::ForEachRequest<Waiting>> m_requests = {};
    core::RequestId m_lastRequest = 0;
    std::optional<core::PurgeBound> m_purge = {}; ///< While a purge is running.
    std::optional<qint64> m_defragmentAtMs = 0;   ///< Empty while it is running.
    qsizetype m_peerBytes = 0;                 ///< Bytes of peers' records that are not stored yet.
    std::optional<qint64> m_diskBehindMs = {}; ///< The time since which they are too many.
    bool m_arePeersPaused = false;
    int m_pendingCompletions = 0; ///< Calls to other threads that have not called back yet.

    Phase m_phase = Phase::Running;
    qint64 m_phaseEndMs = 0; ///< Deadline of the current phase of a stop.
    std::function<void()> m_stopped = {};
    base::TaskThread m_shortUpdates; ///< See core::Effort.
    base::TaskThread m_longUpdates;
    base::TaskThread m_slowScripts;
    ListingWorker m_listingWorker;
    ErasureCompactor m_compactor; ///< Only m_compactorThread uses it.
    base::TaskThread m_compactorThread;
    ChangeSource m_source;
    QTimer m_sourceTimer; ///< Runs only while other members follow.
    ChangeFollower m_follower;
    NoteRelay m_relay;
    core::Broadcaster::Listener m_listener = [](const auto &, const auto &reply) { reply({}); };
};

} // namespace dynakv::cluster
