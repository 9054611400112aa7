// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/driver/node_service.h"

#include "daemon/cluster/driver/group_in_parts.h"
#include "daemon/cluster/driver/joined_reads.h"
#include "daemon/cluster/transport/node_clock.h"
#include "daemon/cluster/driver/node_driver.h"
#include "daemon/cluster/wire/persisted_state_codec.h"
#include "daemon/storage/storage_worker.h"
#include "daemon/table/table.h"

#include <QRandomGenerator>

#include <algorithm>
#include <future>
#include <numeric>
#include <span>

namespace dynakv::cluster {
namespace {

template <typename Request>
qsizetype bytesIn(const Request &request)
{
    if constexpr (std::is_same_v<Request, core::WriteGroup>)
        return bytesOf(request.writes);
    else if constexpr (std::is_same_v<Request, core::WriteRequest>)
        return request.key.size() + request.value.size();
    else if constexpr (std::is_same_v<Request, core::ReadGroup>)
        return std::transform_reduce(
            request.keys.begin(), request.keys.end(), qsizetype{0}, std::plus(),
            [](auto &key) { return key.size() + qsizetype{sizeof(core::ReadOutcome)}; });
    else if constexpr (std::is_same_v<Request, core::ListingRequest>)
        return request.query.prefix.size() + request.query.from.size();
    else if constexpr (std::is_same_v<Request, core::TransactionRequest>)
        return std::min(request.bytes + std::ssize(request.keys) * qsizetype{sizeof(core::Record)},
                        core::RequestLimit::kWeightMax / 2);
    else if constexpr (requires { request.key; })
        return request.key.size();
    else
        return 0;
}

/// Returns the writes of \a request. Most kinds have none.
template <typename Request>
std::span<core::WriteRequest> writesIn(Request &request)
{
    if constexpr (std::is_same_v<Request, core::WriteGroup>)
        return request.writes;
    else if constexpr (std::is_same_v<Request, core::WriteRequest>)
        return {&request, 1};
    else
        return {};
}

/// Returns the write that has the concern and the time-out of a request.
core::WriteRequest &firstOf(core::WriteRequest &write)
{
    return write;
}

core::WriteRequest &firstOf(core::WriteGroup &group)
{
    return group.writes.front();
}

} // namespace

quint64 randomId()
{
    quint64 id = 0;
    while (id == 0)
        id = QRandomGenerator::system()->generate64();
    return id;
}

NodeService::NodeService(NodeServiceConfig config, table::Table &table,
                         storage::StorageWorker &storage)
    : m_config(std::move(config))
    , m_table(table)
    , m_storage(storage)
{
    m_thread.setObjectName(QStringLiteral("node"));
    m_inbox.moveToThread(&m_thread);
}

NodeService::~NodeService()
{
    stop();
}

std::shared_ptr<const core::ClusterView> NodeService::clusterView() const
{
    const std::lock_guard lock(m_mutex);
    return m_view;
}

qint64 NodeService::monoMs() const
{
    return monotonicMs();
}

/// Creates an identity if the data directory has none, and chooses a generation that was never used
/// before. Saves both before the node can send its first frame.
base::Result<void> NodeService::prepareIdentity()
{
    core::PersistedState &state = m_config.state;
    if (state.node == 0)
        state.node = randomId();
    if (m_config.node.bootId == 0)
        m_config.node.bootId = randomId();
    if (m_config.node.seed == 0)
        m_config.node.seed = randomId();
    core::beginRun(state, m_config.node.bootId);
    m_storage.makeSpaceForStart();
    storage::CommitRequest request;
    request.metas = metasOf(state);
    if (const auto stored = m_storage.commitAndWait(std::move(request)); !stored)
        return base::Error{stored.error().code,
                           "cannot record this start in the data file: " + stored.error().message};
    m_storage.runAndWait([this, &state] { m_table.setTreeKey(state.clusterId); });
    return {};
}

base::Result<void> NodeService::start()
{
    if (auto identity = prepareIdentity(); !identity)
        return identity;
    m_thread.start();
    if (!m_thread.isRunning())
        return base::Error{base::ErrorCode::Io,
                           "cannot start a thread; raise the limit on processes"};
    auto port = startDriver();
    if (!port) {
        endThread();
        return port.error();
    }
    m_port = *port;
    const std::lock_guard lock(m_mutex);
    m_phase = Phase::Running;
    return {};
}

base::Result<quint16> NodeService::startDriver()
{
    std::promise<base::Result<quint16>> started;
    m_inbox.post([this, &started] {
        m_driver = std::make_unique<NodeDriver>(
            std::move(m_config), m_table, m_storage, m_inbox, m_window,
            [this](core::ClusterView view) { publish(std::move(view)); });
        const auto listening = m_driver->start();
        if (listening)
            return started.set_value(m_driver->clusterPort());
        m_driver.reset();
        started.set_value(listening.error());
    });
    return started.get_future().get();
}

void NodeService::endThread()
{
    m_thread.quit();
    m_thread.wait();
}

void NodeService::stop()
{
    {
        const std::lock_guard lock(m_mutex);
        if (std::exchange(m_phase, Phase::Stopped) != Phase::Running)
            return;
    }
    std::promise<void> stopped;
    m_inbox.post([this, &stopped] {
        m_driver->stop([this, &stopped] {
            // Destroy the driver in a separate task, because this code runs inside the driver.
            m_inbox.post([this, &stopped] {
                m_driver.reset();
                stopped.set_value();
            });
        });
    });
    stopped.get_future().wait();
    {
        // Another thread may have called reserve() just before the stop and not posted yet.
        std::unique_lock lock(m_mutex);
        m_allAnswered.wait(lock, [this] { return m_limit.isEmpty(); });
    }
    endThread();
}

void NodeService::broadcast(core::Note note, TakeAnswers done)
{
    m_inbox.post([this, note = std::move(note), done = std::move(done)]() mutable {
        if (m_driver)
            m_driver->broadcast(note, std::move(done));
        else
            done({});
    });
}

void NodeService::listen(Listener listener)
{
    m_inbox.post([this, listener = std::move(listener)] { m_driver->listen(listener); });
}

void NodeService::publish(core::ClusterView view)
{
    auto next = std::make_shared<const core::ClusterView>(std::move(view));
    const std::lock_guard lock(m_mutex);
    m_view.swap(next); // The old view is destroyed after the mutex is unlocked.
}

/// Counts \a call as waiting until it is answered. Answers it and returns false if it is refused.
template <typename Request>
bool NodeService::reserve(Call<Request> &call, qsizetype weight)
{
    const auto writes = writesIn(call.request);
    std::unique_lock lock(m_mutex);
    const Phase phase = m_phase;
    quint64 client = writes.empty() ? 0 : writes.front().client;
    if constexpr (std::is_same_v<Request, core::TransactionRequest>)
        client = call.request.client;
    client = client == 0 ? ++m_lastClient : client;
    const bool isAdmitted = phase == Phase::Running && m_limit.admit(client, weight);
    lock.unlock();
    if (!isAdmitted) {
        call.done(phase == Phase::Running
                      ? core::overloadOf(call.request, core::RequestLimit::kRefusal)
                      : core::refusalOf(call.request,
                                        phase == Phase::New ? "the node is starting" : kStopping));
        return false;
    }
    for (core::WriteRequest &write : writes)
        write.client = client;
    call.done = [this, client, weight,
                 done = std::move(call.done)](typename Request::Outcome outcome) {
        release(client, weight);
        done(std::move(outcome));
    };
    return true;
}

void NodeService::release(quint64 client, qsizetype weight)
{
    const std::lock_guard lock(m_mutex);
    m_limit.release(client, weight);
    if (m_limit.isEmpty())
        m_allAnswered.notify_all();
}

template <typename Request>
void NodeService::admit(Call<Request> call)
{
    const qsizetype bytes = bytesIn(call.request);
    qsizetype weight = bytes + core::RequestLimit::kRequestWeight;
    if constexpr (std::is_same_v<Request, core::WriteGroup>)
        weight = core::RequestLimit::weightOf(call.request.writes);
    if (!reserve(call, weight))
        return;
    if constexpr (requires { firstOf(call.request); }) {
        // The answer to a write with `w=1` tells nothing about the network. A deletion by prefix
        // sends one group at a time, and would end at a refusal.
        const core::WriteRequest &first = firstOf(call.request);
        if (bytes >= WriteWindow::kLargeBytes && first.concern != core::WriteConcern{} &&
            !first.is<core::PrefixDeletion>() && clusterView()->members.size() > 1)
            return postToWindow(std::move(call), bytes);
    }
    post(std::move(call));
}

template <typename Request>
void NodeService::postToWindow(Call<Request> call, qsizetype bytes)
{
    const auto held = std::make_shared<Call<Request>>(std::move(call));
    WriteWindow::Write write{bytes, firstOf(held->request).timeoutMs};
    write.start = [this, held](WriteWindow::Ticket ticket, int waitedMs) {
        firstOf(held->request).timeoutMs -= waitedMs;
        held->done = [this, ticket, done = std::move(held->done)](auto outcome) {
            m_inbox.post([this, ticket] { m_window.finish(ticket, monotonicMs()); });
            done(std::move(outcome));
        };
        post(std::move(*held));
    };
    write.refuse = [held] {
        held->done(core::overloadOf(held->request,
                                    "the network to the other members is too slow for "
                                    "so many large writes; nothing was changed, try again or give "
                                    "a longer timeout"));
    };
    m_inbox.post([this, write] { m_window.add(write, monotonicMs()); });
}

template <typename Request>
void NodeService::post(Call<Request> call)
{
    m_inbox.post([this, call = std::move(call)]() mutable {
        if (m_driver)
            m_driver->submit(std::move(call));
        else
            call.done(core::refusalOf(call.request, kStopping));
    });
}

/// One task takes all single writes that have arrived until it runs.
void NodeService::post(Call<core::WriteRequest> call)
{
    std::unique_lock lock(m_mutex);
    m_writes.push_back(std::move(call));
    if (m_writes.size() > 1)
        return;
    lock.unlock();
    m_inbox.post([this] { submitWrites(); });
}

void NodeService::submitWrites()
{
    std::unique_lock lock(m_mutex);
    auto calls = std::exchange(m_writes, {});
    lock.unlock();
    if (m_driver)
        return m_driver->submit(std::move(calls));
    for (auto &call : calls)
        call.done(core::refusalOf(call.request, kStopping));
}

/// One task takes all single reads that have arrived until it runs.
void NodeService::post(Call<core::ReadRequest> call)
{
    std::unique_lock lock(m_mutex);
    m_reads.push_back(std::move(call));
    if (m_reads.size() > 1)
        return;
    lock.unlock();
    m_inbox.post([this] { submitReads(); });
}

void NodeService::submitReads()
{
    std::unique_lock lock(m_mutex);
    auto calls = std::exchange(m_reads, {});
    lock.unlock();
    for (ReadCall &call : joinEqualReads(std::move(calls))) {
        if (m_driver)
            m_driver->submit(std::move(call));
        else
            call.done(core::refusalOf(call.request, kStopping));
    }
}

void NodeService::post(Call<core::WriteGroup> call)
{
    auto parts =
        std::make_shared<GroupInParts>(std::move(call.request.writes), std::move(call.done));
    m_inbox.post([this, parts = std::move(parts)] { submitNextPart(parts, monotonicMs()); });
}

/// Submits one part and posts the next one, so that other requests get their turn in between. While
/// this node forwards writes, each part waits for the one before. Otherwise the parts could
/// take different ways, and a later write of a key could get the older version.
void NodeService::submitNextPart(const std::shared_ptr<GroupInParts> &parts, qint64 beganMs)
{
    const auto postNext = [this, parts, beganMs] {
        if (parts->hasPart())
            m_inbox.post([this, parts, beganMs] { submitNextPart(parts, beganMs); });
    };
    const auto view = clusterView();
    const bool isReady = view->readiness == core::Readiness::Ready;
    GroupInParts::Part part = parts->takePart();
    const bool forwards =
        !isReady || !view->placement.hasAllKeys() ||
        std::ranges::any_of(part.writes, &core::WriteRequest::is<core::OrderedWrite>);
    Call<core::WriteGroup> call{{std::move(part.writes)}};
    int &timeoutMs = call.request.writes.front().timeoutMs;
    timeoutMs -= isReady ? 0 : static_cast<int>(monotonicMs() - beganMs);
    call.done = [=, firstIndex = part.firstIndex](std::vector<core::WriteOutcome> outcomes) {
        if (forwards)
            postNext();
        parts->answer(firstIndex, std::move(outcomes));
    };
    if (m_driver && timeoutMs > 0)
        m_driver->submit(std::move(call));
    else
        call.done(core::refusalOf(call.request, m_driver ? "there was no time left" : kStopping));
    if (!forwards)
        postNext();
}

void NodeService::begin(AnyCall call)
{
    std::visit([this](auto &each) { admit(std::move(each)); }, call);
}

} // namespace dynakv::cluster
