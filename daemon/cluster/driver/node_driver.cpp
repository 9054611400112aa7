// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/driver/node_driver.h"

#include "daemon/cluster/transport/node_clock.h"
#include "daemon/cluster/wire/persisted_state_codec.h"
#include "daemon/core/replication/replica/acceptor.h"
#include "daemon/storage/storage_worker.h"
#include "daemon/table/table.h"

#include <QLoggingCategory>

#include <algorithm>
#include <span>
#include <type_traits>

Q_LOGGING_CATEGORY(lcNode, "dynakv.cluster.node")

namespace dynakv::cluster {
namespace {

/// Time that a stop waits for running requests.
constexpr int kFinishMs = 2000;
/// Time that a stop then waits until all links are closed.
constexpr int kCloseMs = 1500;
/// Limit of expired values to report per tick. This many take well below a millisecond.
constexpr int kExpiriesPerTick = 4096;
/// Reading from peers pauses while more than this many bytes of their records are not stored yet.
constexpr qsizetype kPeerBytesPause = qsizetype{16} << 20;
/// Reading from peers continues when fewer than this many bytes remain.
constexpr qsizetype kPeerBytesResume = qsizetype{8} << 20;
/// Above this many bytes, the pause has no time limit. The pushes that core accepts and one
/// anti-entropy session stay below it, unless the values are very large.
constexpr qsizetype kPeerBytesMax = qsizetype{128} << 20;

/// Returns the number of outcomes.
template <typename Request>
std::size_t sizeOf(const Request &request)
{
    if constexpr (std::is_same_v<Request, core::WriteGroup>)
        return request.writes.size();
    else if constexpr (std::is_same_v<Request, core::ReadGroup>)
        return request.keys.size();
    else
        return 1;
}

} // namespace

NodeDriver::NodeDriver(NodeServiceConfig config, table::Table &table,
                       storage::StorageWorker &storage, base::Mailbox &inbox, WriteWindow &window,
                       Publish publish)
    : m_table(table)
    , m_storage(storage)
    , m_inbox(inbox)
    , m_window(window)
    , m_publish(std::move(publish))
    , m_config(std::move(config.node))
    , m_advertisedPort(config.advertisedPort)
    , m_state(std::move(config.state))
    , m_apiState(std::move(config.apiState))
    , m_saveDoubtful(std::move(config.saveDoubtful))
    , m_transport([this](core::Event event) { enqueue(std::move(event)); },
                  std::move(config.linkKeys), config.backlogPool)
    , m_background(inbox)
    , m_listingWorker(table)
    , m_compactor(m_config.durability == core::Durability::Memory ? nullptr : &storage.keeper(),
                  std::move(config.eraseFromOtherFiles))
    , m_source(table.changes(), [this](core::LinkId link,
                                       const core::Message &sent) { m_transport.send(link, sent); })
    , m_follower(
          table, [this](core::NodeId member) { return m_node->linkTo(member); },
          [this](core::LinkId link, const core::Message &sent) { m_transport.send(link, sent); })
    , m_relay(
          [this](core::NodeId member) { return m_node->linkTo(member); },
          [this](core::LinkId link, const core::Message &sent) { m_transport.send(link, sent); })
{
    connect(&m_sourceTimer, &QTimer::timeout, this, &NodeDriver::answerFollowers);
    m_tick.setTimerType(Qt::PreciseTimer);
    connect(&m_tick, &QTimer::timeout, this, &NodeDriver::tick);
}

base::Result<void> NodeDriver::start()
{
    if (auto listening = m_transport.listen(m_config.cluster); !listening)
        return listening;
    m_config.cluster.port = m_advertisedPort != 0 ? m_advertisedPort : m_transport.port();
    m_node = std::make_unique<core::Node>(std::move(m_config), std::move(m_state), m_table);
    m_tick.start(core::kTickMs);
    m_isHandlingEvents = true; // Events caused by these effects wait until all are applied.
    applyEffects(m_node->start(currentTime(), m_table.newestClock()));
    m_isHandlingEvents = false;
    publishView();
    handleEvents();
    return {};
}

void NodeDriver::enqueue(core::Event event)
{
    if (m_phase != Phase::Stopped)
        m_events.push_back(std::move(event));
    if (!m_isHandlingEvents)
        handleEvents();
}

void NodeDriver::tick()
{
    // For the metrics. If this thread is late, the failure detector suspects healthy peers.
    const qint64 nowUs = monotonicUs();
    if (m_lastTickUs != 0)
        m_counts.tickLateUs.add(nowUs - m_lastTickUs - qint64{core::kTickMs} * 1000);
    m_lastTickUs = nowUs;
    m_table.tellExpired(m_clock.at(currentTime()), kExpiriesPerTick);
    if (m_phase == Phase::Running && m_defragmentAtMs && monotonicMs() >= *m_defragmentAtMs)
        defragmentSlice();
    throttlePeers();
    std::vector<core::LinkId> busyLinks = m_transport.busyLinks();
    m_window.tick(!busyLinks.empty(), monotonicMs());
    if (!m_isTreeRebuilding) {
        withEventsHeld([this] {
            m_follower.tick();
            m_relay.tick(monotonicMs());
        });
        storage::FileStatus file = m_storage.keeper().status();
        enqueue(core::Tick{{file.diskUsedPermille, std::move(file.whyFull), std::move(file.broken),
                            std::move(file.whyNotCompacted), file.diskFreeBytes, file.refusesCopies,
                            file.heldBytes},
                           std::move(busyLinks),
                           m_apiState(),
                           m_transport.takeReceivingLinks()});
    }
    continueStop();
}

void NodeDriver::handleEvents()
{
    m_isHandlingEvents = true;
    const qint64 startUs = m_events.empty() ? 0 : monotonicUs();
    std::size_t handled = 0;
    while (handled < m_events.size() && !m_isTreeRebuilding && m_phase != Phase::Stopped) {
        core::Event event = std::move(m_events[handled++]); // Handling it may append to the list.
        if (const auto *const received = std::get_if<core::Received>(&event)) {
            passChanges(*received);
            passNotes(*received);
        }
        applyEffects(m_node->handle(std::move(event), currentTime()));
    }
    m_events.erase(m_events.begin(), m_events.begin() + static_cast<std::ptrdiff_t>(handled));
    if (startUs != 0)
        m_counts.turnUs.add(monotonicUs() - startUs);
    m_isHandlingEvents = false;
    continueStop();
}

/// Handles the messages for clients that watch. Core only takes them as a sign of life.
void NodeDriver::passChanges(const core::Received &received)
{
    if (const auto *const reply = std::get_if<core::ChangesReply>(&received.message))
        return m_follower.receive(m_node->peerAt(received.link), *reply);
    const auto *const request = std::get_if<core::ChangesRequest>(&received.message);
    if (!request || m_node->peerAt(received.link) == 0)
        return;
    m_source.receive(received.link, *request);
    if (!m_sourceTimer.isActive())
        m_sourceTimer.start(ChangeSource::kAnswerMs);
}

void NodeDriver::broadcast(const core::Note &note, core::Broadcaster::TakeAnswers done)
{
    withEventsHeld([&] { m_relay.add(note, std::move(done), monotonicMs()); });
}

/// Handles the messages of core::Broadcaster. Core only takes them as a sign of life.
void NodeDriver::passNotes(const core::Received &received)
{
    if (const auto *const reply = std::get_if<core::NotesReply>(&received.message))
        return m_relay.receive(m_node->peerAt(received.link), *reply, monotonicMs());
    const auto *const request = std::get_if<core::NotesRequest>(&received.message);
    if (!request || m_node->peerAt(received.link) == 0)
        return;
    core::HeardNotes heard{.hasMissedOthers = request->hasMissedOthers};
    for (const core::Opaque &body : request->bodies)
        heard.bodies.push_back(body.bytes);
    for (const core::Opaque &topic : request->missedTopics)
        heard.missedTopics.push_back(topic.bytes);
    ++m_pendingCompletions;
    m_listener(std::move(heard),
               [this, link = received.link, id = request->id](const auto &answers) {
                   core::NotesReply reply{id};
                   for (const QByteArray &answer : answers)
                       reply.answers.push_back({answer});
                   m_inbox.post([this, link, reply = std::move(reply)] {
                       --m_pendingCompletions;
                       m_transport.send(link, reply);
                       continueStop();
                   });
               });
}

void NodeDriver::answerFollowers()
{
    withEventsHeld([this] { m_source.answerWaiting(); });
    if (!m_source.hasWaiting())
        m_sourceTimer.stop();
}

/// Runs \a work, which sends messages. A send can cause an event, which has to wait until the end.
void NodeDriver::withEventsHeld(const std::function<void()> &work)
{
    m_isHandlingEvents = true;
    work();
    handleEvents();
}

void NodeDriver::applyEffects(core::Effects effects)
{
    for (core::Effect &effect : effects)
        std::visit([this](auto &each) { apply(each); }, effect);
}

/// Saves the doubtful values of \a append, and then applies the rest.
void NodeDriver::saveDoubtful(core::Append append)
{
    ++m_pendingCompletions;
    m_storage.runBetweenCommits([this, append = std::move(append)]() mutable {
        const base::Result<void> saved = m_saveDoubtful(std::exchange(append.doubtful, {}));
        m_inbox.post([this, saved, append = std::move(append)]() mutable {
            --m_pendingCompletions;
            if (saved)
                return apply(append);
            using Result = core::Committed::Result;
            const bool isFull = saved.error().code == base::ErrorCode::NoSpace;
            enqueue(core::Committed{append.ticket, isFull ? Result::NoSpace : Result::Failed,
                                    core::Durability::Sync, saved.error().message});
        });
    });
}

void NodeDriver::apply(core::Append &append)
{
    if (!append.doubtful.empty())
        return saveDoubtful(std::move(append));
    // Nearly all records that may use the reserve come from peers.
    const qsizetype peerBytes = append.mayUseReserve ? core::waitingBytesOf(append.records) : 0;
    m_peerBytes += peerBytes;
    throttlePeers();
    ++m_pendingCompletions;
    auto done = [this, ticket = append.ticket, peerBytes](storage::CommitResult result) {
        m_inbox.post([this, ticket, peerBytes, result = std::move(result)] {
            --m_pendingCompletions;
            m_peerBytes -= peerBytes;
            throttlePeers();
            enqueue(core::Committed{ticket, result.status, result.durability, result.detail});
        });
    };
    m_storage.commit(
        {std::move(append.records), {}, append.durability, append.mayUseReserve, append.dropped},
        std::move(done));
}

void NodeDriver::apply(core::SaveState &save)
{
    ++m_pendingCompletions;
    storage::CommitRequest request;
    // Always sync, whatever the durability mode: the node tells its peers what this state says, so
    // it must still be true after a crash.
    request.durability = core::Durability::Sync;
    request.metas = metasOf(save.state);
    m_storage.commit(std::move(request),
                     [this, revision = save.revision](const storage::CommitResult &result) {
                         using Status = storage::CommitResult::Status;
                         const bool isSaved = result.status == Status::Done;
                         const bool isDiskFull = result.status == Status::NoSpace;
                         m_inbox.post([this, revision, isSaved, isDiskFull] {
                             --m_pendingCompletions;
                             enqueue(core::StateSaved{revision, isSaved, isDiskFull});
                         });
                     });
}

void NodeDriver::apply(core::Resume &resume)
{
    ++m_pendingCompletions;
    m_background.add([this, ticket = resume.ticket] {
        --m_pendingCompletions;
        enqueue(core::Resumed{ticket});
    });
}

/// Core limits the number of these effects.
void NodeDriver::apply(core::Compute &compute)
{
    ++m_pendingCompletions;
    const auto task = [this, compute] {
        constexpr qint64 kSliceUs = 2000; // Then the updates of the next key get their turn.
        compute.work([endUs = monotonicUs() + kSliceUs] { return monotonicUs() < endUs; });
        m_inbox.post([this, ticket = compute.ticket] {
            --m_pendingCompletions;
            enqueue(core::Computed{ticket});
        });
    };
    base::TaskThread &thread = compute.effort == core::Effort::Slow   ? m_slowScripts
                               : compute.effort == core::Effort::Long ? m_longUpdates
                                                                      : m_shortUpdates;
    if (!thread.post(task))
        task(); // The system gives this process no more threads.
}

template <typename Request>
void NodeDriver::apply(core::Answered<Request> &answer)
{
    const auto count = [this](const core::WriteOutcome &outcome) {
        ++m_counts.writes.at(static_cast<std::size_t>(outcome.status));
    };
    if constexpr (std::is_same_v<Request, core::WriteRequest>)
        count(answer.outcome);
    else if constexpr (std::is_same_v<Request, core::WriteGroup>)
        std::ranges::for_each(answer.outcome, count);
    // closeLinks() may have answered it already.
    if (auto waiting = m_requests.extract(answer.request))
        std::get<Waiting<Request>>(waiting.mapped()).done(std::move(answer.outcome));
}

void NodeDriver::apply(core::Send &send)
{
    if (send.link == core::kOwnLink)
        enqueue(core::Received{send.link, std::move(send.message)});
    else
        m_transport.send(send.link, send.message, send.waitMs);
}

void NodeDriver::replyOn(core::LinkId link, const core::Message &reply)
{
    if (link == core::kOwnLink)
        enqueue(core::Received{link, reply});
    else
        m_transport.send(link, reply);
}

void NodeDriver::apply(core::AnswerCompaction &effect)
{
    constexpr std::size_t kWaitingMax = 64; // The member asks again.
    const auto task = [this, effect] {
        m_inbox.post([this, link = effect.link, reply = m_compactor.proceed(effect.request)] {
            --m_pendingCompletions;
            replyOn(link, reply);
            continueStop();
        });
    };
    if (m_compactorThread.post(task, kWaitingMax))
        ++m_pendingCompletions;
}

void NodeDriver::apply(core::AnswerListing &effect)
{
    const quint64 id = effect.request.id;
    const core::LinkId link = effect.link;
    const auto done = [this, link](core::ListReply reply) {
        m_inbox.post([this, link, reply = std::move(reply)] {
            --m_pendingCompletions;
            replyOn(link, reply);
            continueStop();
        });
    };
    const bool isTaken = m_listingWorker.list(std::move(effect.request), done, effect.view);
    if (isTaken)
        ++m_pendingCompletions;
    else
        replyOn(link, core::ListReply{id});
}

void NodeDriver::apply(core::ClusterIdChanged &change)
{
    m_isTreeRebuilding = true;
    throttlePeers();
    ++m_pendingCompletions;
    m_storage.runBetweenCommits([this, clusterId = change.clusterId] {
        m_table.setTreeKey(clusterId);
        m_inbox.post([this] {
            --m_pendingCompletions;
            m_isTreeRebuilding = false;
            throttlePeers();
            handleEvents();
        });
    });
}

void NodeDriver::apply(core::Purge &purge)
{
    const bool isRunning = m_purge.has_value();
    m_purge = purge.upTo;
    if (!isRunning)
        purgeSlice(purge.upTo);
}

/// Purges one slice of the table, then the next one, so that a commit never waits long.
void NodeDriver::purgeSlice(const core::PurgeBound &upTo)
{
    constexpr int sliceRecords = 1000;
    ++m_pendingCompletions;
    m_storage.runBetweenCommits([this, upTo] {
        const bool hasMore = m_table.purge(upTo, sliceRecords);
        m_inbox.post([this, upTo, hasMore] {
            --m_pendingCompletions;
            const bool isStopping = m_phase != Phase::Running;
            if (!isStopping && (hasMore || *m_purge != upTo))
                return purgeSlice(*m_purge);
            m_purge.reset();
            handleEvents();
        });
    });
}

/// Works in slices too. The first slice only checks whether there is anything to do.
void NodeDriver::defragmentSlice()
{
    constexpr int kSliceRecords = 1000;
    constexpr qint64 kPauseMs = 1000;
    m_defragmentAtMs.reset();
    ++m_pendingCompletions;
    m_storage.runBetweenCommits([this] {
        m_inbox.post([this, hasMore = m_table.defragment(kSliceRecords)] {
            --m_pendingCompletions;
            if (hasMore && m_phase == Phase::Running)
                return defragmentSlice();
            m_defragmentAtMs = monotonicMs() + kPauseMs;
            handleEvents();
        });
    });
}

void NodeDriver::apply(core::Log &log)
{
    const QString text = QString::fromUtf8(log.text);
    switch (log.level) {
    case core::Log::Level::Debug:
        qCDebug(lcNode).noquote() << text;
        break;
    case core::Log::Level::Info:
        qCInfo(lcNode).noquote() << text;
        break;
    case core::Log::Level::Warning:
        qCWarning(lcNode).noquote() << text;
        break;
    }
}

void NodeDriver::publishView()
{
    core::ClusterView view = m_node->view();
    m_clock = view.clock;
    m_source.setReadiness(view.readiness);
    m_follower.setView(view);
    m_relay.setView(view);
    m_counts.traffic = m_transport.counts();
    static_cast<core::DriverCounts &>(view.counts) = m_counts;
    if (m_phase != Phase::Running)
        view.setStopping(kStopping);
    m_publish(m_view = std::move(view));
}

void NodeDriver::apply(core::LeaseChanged &)
{
    if (m_phase != Phase::Running)
        return; // stop() has ended the lease.
    m_view.lease = m_node->lease();
    m_publish(m_view);
}

/// Pauses reading from peers while too many of their records wait for the disk, or while the hash
/// tree is being rebuilt. Otherwise they would fill the memory. Heartbeats have to wait too, so a
/// pause for the disk ends as soon as core may refuse the records.
void NodeDriver::throttlePeers()
{
    if (m_peerBytes <= kPeerBytesResume)
        m_diskBehindMs.reset();
    else if (m_peerBytes > kPeerBytesPause && !m_diskBehindMs)
        m_diskBehindMs = monotonicMs();
    const bool pause =
        m_isTreeRebuilding || m_peerBytes > kPeerBytesMax ||
        (m_diskBehindMs && monotonicMs() - *m_diskBehindMs <= core::Acceptor::kSlowMs);
    if (pause == m_arePeersPaused)
        return;
    m_arePeersPaused = pause;
    m_transport.setPaused(pause);
}

/// Keeps the callback of \a call until core answers. Returns the request for core.
template <typename Request>
core::Requested<Request> NodeDriver::awaitOutcome(core::Coordinator::Call<Request> &call)
{
    m_requests.emplace(++m_lastRequest,
                       Waiting<Request>{std::move(call.done), sizeOf(call.request)});
    return {m_lastRequest, std::move(call.request)};
}

void NodeDriver::submit(std::vector<core::Coordinator::Call<core::WriteRequest>> calls)
{
    core::RequestedTogether event;
    event.writes.reserve(calls.size());
    for (auto &call : calls) {
        if (m_phase == Phase::Running)
            event.writes.push_back(awaitOutcome(call));
        else
            call.done(core::refusalOf(call.request, kStopping));
    }
    enqueue(std::move(event));
}

void NodeDriver::submit(core::Coordinator::AnyCall call)
{
    const auto begin = [this]<typename Request>(core::Coordinator::Call<Request> &typed) {
        if (m_phase != Phase::Running)
            return typed.done(core::refusalOf(typed.request, kStopping));
        // The member that answers first may not have the change yet that a watch has seen.
        if constexpr (std::is_same_v<Request, core::ReadRequest>) {
            typed.request.announced = m_follower.announced(typed.request.key);
        } else if constexpr (std::is_same_v<Request, core::ReadGroup>) {
            for (std::size_t i = 0; i < typed.request.keys.size(); ++i) {
                if (const auto version = m_follower.announced(typed.request.keys[i]))
                    typed.request.announced[i] = *version;
            }
        } else if constexpr (std::is_same_v<Request, core::TransactionRequest>) {
            for (const auto *const keys : {&typed.request.keys, &typed.request.likelyKeys}) {
                for (const QByteArray &key :
                     typed.request.reads ? *keys : std::span<const QByteArray>()) {
                    if (const auto version = m_follower.announced(key))
                        typed.request.announced[key] = *version;
                }
            }
        }
        if constexpr (std::is_same_v<Request, core::WriteRequest>)
            submit(std::vector{std::move(typed)});
        else
            enqueue(awaitOutcome(typed));
    };
    std::visit(begin, call);
}

void NodeDriver::stop(std::function<void()> stopped)
{
    m_phase = Phase::Finishing;
    m_phaseEndMs = monotonicMs() + kFinishMs;
    m_stopped = std::move(stopped);
    m_transport.stopConnecting();
    m_background.skipRests();
    publishView();
    enqueue(core::Stopping{}); // It also continues the stop.
}

void NodeDriver::closeLinks()
{
    const core::WriteOutcome unknown{
        .status = core::WriteOutcome::Status::TooFewReplicas,
        .detail = "the node stopped before the write was confirmed; it may still take effect"};
    const auto end = [&unknown]<typename Request>(const Waiting<Request> &waiting) {
        if constexpr (std::is_same_v<Request, core::WriteRequest>)
            waiting.done(unknown);
        else if constexpr (std::is_same_v<Request, core::TransactionRequest>)
            waiting.done({unknown});
        else if constexpr (std::is_same_v<Request, core::WriteGroup>)
            waiting.done(std::vector(waiting.size, unknown));
        else if constexpr (std::is_same_v<Request, core::ReadGroup>)
            waiting.done(
                std::vector(waiting.size, core::refusalOf(core::ReadRequest(), kStopping)));
        else
            waiting.done(core::refusalOf(Request(), kStopping));
    };
    for (const auto &[id, waiting] : std::exchange(m_requests, {}))
        std::visit(end, waiting);
    m_transport.closeAll();
}

/// Moves a stop to its next phase when possible: all requests answered, all links closed, all
/// completions received. Called at each tick and after each event.
void NodeDriver::continueStop()
{
    if (m_phase == Phase::Running || m_isHandlingEvents)
        return;
    const qint64 nowMs = monotonicMs();
    const bool isWriting =
        m_node->hasWritesOfPeers() || std::ranges::any_of(m_requests, [](const auto &each) {
            return std::holds_alternative<Waiting<core::WriteRequest>>(each.second) ||
                   std::holds_alternative<Waiting<core::WriteGroup>>(each.second) ||
                   std::holds_alternative<Waiting<core::TransactionRequest>>(each.second);
        });
    if (m_phase == Phase::Finishing && (!isWriting || nowMs >= m_phaseEndMs)) {
        m_phase = Phase::Closing;
        m_phaseEndMs = nowMs + kCloseMs;
        closeLinks();
    }
    if (m_phase == Phase::Closing && (m_transport.linkCount() == 0 || nowMs >= m_phaseEndMs))
        m_phase = Phase::Stopped;
    if (m_phase == Phase::Stopped && m_pendingCompletions == 0 && m_stopped)
        std::exchange(m_stopped, {})();
}

} // namespace dynakv::cluster
