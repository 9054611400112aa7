// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/sim_cluster.h"

#include "daemon/core/data/view_page.h"
#include "daemon/core/data/key_hash.h"
#include "daemon/core/placement/planner.h"
#include "daemon/pages/parts.h"
#include "daemon/redis/programs/program.h"

#include <algorithm>

namespace dynakv::sim {
namespace {

constexpr qint64 kEpochMs = 1'800'000'000'000; ///< Any date: only differences matter.

core::ListReply answerTo(const core::AnswerListing &asked, const testing::MapRecords &records)
{
    const core::ListRequest &request = asked.request;
    if (!request.query.part.root.isEmpty())
        return asked.view ? pages::partReply(request, *asked.view)
                          : pages::partReply(request,
                                             std::bind_front(&testing::MapRecords::find, &records));
    return asked.view
               ? core::pageOf(request, *asked.view)
               : core::ListReply{request.id, true, records.list(request.query, request.hasValues)};
}

} // namespace

SimCluster::SimCluster(quint64 seed)
    : m_random(seed)
{
}

SimCluster::~SimCluster() = default;

int SimCluster::addNode(const std::vector<int> &join, bool isWildcard)
{
    const int index = count();
    Machine machine;
    machine.index = index;
    const QByteArray host = firstHostOf(index);
    machine.host = host;
    machine.config.api = {isWildcard ? QByteArray("0.0.0.0") : host, 6660};
    machine.config.cluster = {machine.config.api.host, 16660};
    machine.config.purgeDelayMs = m_purgeDelayMs;
    machine.config.promiseMs = m_promiseMs;
    machine.config.copies = m_copies;
    m_indexByHost[host] = index;
    m_nodes.push_back(std::move(machine));
    setJoin(index, join);
    wipe(index);
    return index;
}

void SimCluster::setJoin(int node, const std::vector<int> &join)
{
    core::NodeConfig &config = m_nodes[at(node)].config;
    config.join.clear();
    for (const int target : join) {
        const QByteArray host = firstHostOf(target);
        config.join.push_back({{host, 6660}, {host, 16660}});
    }
}

void SimCluster::setJoinNames(int node, const std::vector<int> &join)
{
    core::NodeConfig &config = m_nodes[at(node)].config;
    config.join.clear();
    for (const int target : join)
        config.join.push_back({{nameOf(target), 6660}, {nameOf(target), 16660}});
    updateNames();
}

void SimCluster::setJoinByName(int node, int size)
{
    core::NodeConfig &config = m_nodes[at(node)].config;
    config.join = {{{"nodes", 6660}, {"nodes", 16660}}};
    config.clusterSize = size;
}

core::Time SimCluster::timeAt(const Machine &machine) const
{
    const qint64 passedMs = m_nowMs + m_nowMs * machine.driftPpm / 1'000'000;
    return {passedMs + 1000 * machine.index, kEpochMs + passedMs + machine.wallOffsetMs};
}

void SimCluster::start(int node)
{
    Machine &machine = m_nodes[at(node)];
    ++machine.boot;
    machine.isPaused = false;
    machine.isHostUp = true;
    machine.heldBack.clear();
    machine.unfinished.clear();
    if (machine.store && !openStore(machine))
        m_violation = "a node cannot start from its file, or its file lacks something";
    machine.records = std::make_unique<testing::MapRecords>();
    for (const auto &[key, record] : machine.diskRecords)
        machine.records->apply(record);
    machine.records->setTime(timeAt(machine).wallMs);
    core::PersistedState state = machine.disk;
    machine.config.bootId = m_random.next();
    core::beginRun(state, machine.config.bootId);
    writeDisk(machine, state); // Before the first message, like the daemon.
    if (machine.store)
        machine.store->save(state);
    machine.config.seed = m_random.next();
    machine.config.functions = updates::functions();
    machine.config.functions[redis::kUpdateFunction] = redis::updateFunction({});
    machine.records->setTreeKey(machine.disk.clusterId);
    const core::RecordSource &source = machine.store ? machine.store->source() : *machine.records;
    machine.node = std::make_unique<core::Node>(machine.config, machine.disk, source);
    machine.diskFreeMs = m_nowMs;
    machine.beganRetired = state.wasRetired;
    noteWhatToRepair(machine);
    note("start " + QByteArray::number(node));
    applyEffects(machine, machine.node->start(timeAt(machine), machine.records->newestClock()));
    tick(node, machine.boot);
}

bool SimCluster::form(int nodes)
{
    addNode({});
    for (int node = 1; node < nodes; ++node)
        addNode({0});
    for (int node = 0; node < nodes; ++node)
        start(node);
    return runUntil(30'000, [this] { return isConverged(); });
}

bool SimCluster::formFromDisks(int nodes)
{
    for (int node = 0; node < nodes; ++node)
        addNode({});
    core::PersistedState state;
    for (const Machine &machine : m_nodes) {
        core::MemberRecord member;
        member.id = machine.disk.node;
        member.generation = 1;
        member.state = core::MemberState::Alive;
        member.api = machine.config.api;
        member.cluster = machine.config.cluster;
        state.members.push_back(member);
    }
    std::sort(state.members.begin(), state.members.end(),
              [](const auto &left, const auto &right) { return left.id < right.id; });
    state.generation = 1;
    state.clusterId = m_random.next() | 1;
    state.caughtUpOnce = true;
    core::Offers offers;
    for (const core::MemberRecord &member : state.members)
        offers[member.id] = {};
    state.layout = {1, 0, state.members.front().id, core::Groups(core::kPartitionCount)};
    for (core::Groups before; before != state.layout.groups;) {
        before = state.layout.groups;
        core::advanceMoves(state.layout.groups, offers);
        core::planMoves(state.layout.groups, offers, m_copies);
    }
    for (Machine &machine : m_nodes) {
        state.node = machine.disk.node;
        writeDisk(machine, state);
    }
    start(0);
    if (!runUntil(20'000, [this] { return allReady(); }))
        return false;
    for (int node = 1; node < nodes; ++node)
        start(node);
    return runUntil(60'000, [this] { return isFormed(); });
}

void SimCluster::startAll()
{
    for (int node = 0; node < count(); ++node) {
        setPaused(node, false);
        if (!isRunning(node))
            start(node);
    }
}

void SimCluster::crashAll()
{
    for (int node = 0; node < count(); ++node) {
        if (isRunning(node))
            crash(node);
    }
}

void SimCluster::crash(int node)
{
    Machine &machine = m_nodes[at(node)];
    note("crash " + QByteArray::number(node));
    breakWires(machine, true);
    checkStore(machine);
    machine.node.reset();
    if (machine.store)
        machine.store->kill();
    ++machine.boot;
}

bool SimCluster::finishStop(int node)
{
    Machine &machine = m_nodes[at(node)];
    if (!machine.node)
        return true;
    if (machine.node->hasWritesOfPeers())
        return false;
    while (!machine.wires.empty())
        closeEnd(machine, machine.wires.begin()->first, true);
    crash(node);
    return true;
}

void SimCluster::powerOff(int node)
{
    Machine &machine = m_nodes[at(node)];
    note("power off " + QByteArray::number(node));
    breakWires(machine, false);
    checkStore(machine);
    machine.node.reset();
    if (machine.store) {
        machine.store->losePower(machine.unfinished.empty() ? std::vector<core::Record>()
                                                            : machine.unfinished.front(),
                                 m_random);
    }
    machine.isHostUp = false;
    ++machine.boot;
}

void SimCluster::breakWires(Machine &machine, bool notifiesPeer)
{
    const auto wires = machine.wires;
    for (const auto &[link, wire] : wires) {
        // Messages in flight are sometimes lost: a process that dies with unread data resets its
        // links, and a power cut drops what the kernel has not sent.
        if (m_random.below(2) == 0)
            dropInFlight(wire, m_wires[wire].link[0] == link ? 1 : 0);
        closeEnd(machine, link, notifiesPeer);
    }
    machine.wires.clear();
}

void SimCluster::setPaused(int node, bool isPaused)
{
    Machine &machine = m_nodes[at(node)];
    if (machine.isPaused == isPaused)
        return;
    machine.isPaused = isPaused;
    note((isPaused ? "pause " : "resume ") + QByteArray::number(node));
    if (isPaused)
        return;
    for (auto &task : std::exchange(machine.heldBack, {}))
        schedule(0, std::move(task));
}

size_t SimCluster::put(int node, const QByteArray &key, const QByteArray &value,
                       core::WriteConcern concern, std::optional<core::Durability> durability)
{
    core::WriteRequest request{key, core::RecordKind::Value, value};
    request.concern = concern;
    request.durability = durability;
    return write(node, request);
}

size_t SimCluster::remove(int node, const QByteArray &key, core::WriteConcern concern)
{
    core::WriteRequest request{key, core::RecordKind::Tombstone};
    request.concern = concern;
    return write(node, request);
}

size_t SimCluster::write(int node, const core::WriteRequest &request)
{
    const size_t index = m_writeResults.size();
    WriteResult &result =
        m_writeResults.emplace_back(WriteResult{node, request.key, request.kind, request.value});
    result.diskLosses = m_diskLosses;
    result.mayExpire = request.ttlMs.has_value();
    result.isComputed = !request.function.isEmpty();
    if (!isRunning(node))
        return index;
    if (const auto stamp = records(node).stampOf(request.key))
        result.floor = stamp->version;
    const std::pair process(node, m_nodes[at(node)].boot);
    const auto deliverAll = [this, process] {
        deliver(process.first, process.second, std::move(m_gathered.extract(process).mapped()));
    };
    auto &writes = m_gathered[process].writes;
    writes.push_back({index, request});
    if (m_gatherMs == 0)
        deliverAll();
    else if (writes.size() == 1)
        schedule(m_gatherMs, deliverAll);
    return index;
}

size_t SimCluster::writeGroup(int node, const core::WriteGroup &group)
{
    const size_t index = m_groupsWritten.size();
    m_groupsWritten.emplace_back();
    deliver(node, m_nodes[at(node)].boot, core::Requested<core::WriteGroup>{index, group});
    return index;
}

core::WriteGroup::Outcome SimCluster::outcomesOf(int node, const core::WriteGroup &group)
{
    const size_t index = writeGroup(node, group);
    runUntil(5000, [&] { return !groupOutcome(index).empty(); });
    return std::exchange(m_groupsWritten[index], {});
}

core::ReadGroup::Outcome SimCluster::outcomesOf(int node, const core::ReadGroup &group)
{
    deliver(node, m_nodes[at(node)].boot, core::Requested<core::ReadGroup>{0, group});
    runUntil(5000, [this] { return !m_groupRead.empty(); });
    return std::exchange(m_groupRead, {});
}

core::OperatorOutcome SimCluster::operate(int node, const core::OperatorRequest &request)
{
    return m_operations[beginOperation(node, request)].value();
}

size_t SimCluster::beginOperation(int node, const core::OperatorRequest &request)
{
    const size_t index = m_operations.size();
    m_operations.emplace_back();
    deliver(node, m_nodes[at(node)].boot, core::Requested<core::OperatorRequest>{index, request});
    return index;
}

size_t SimCluster::read(int node, const core::ReadRequest &request)
{
    const size_t index = m_reads.size();
    m_reads.emplace_back();
    if (isRunning(node))
        deliver(node, m_nodes[at(node)].boot, core::Requested<core::ReadRequest>{index, request});
    return index;
}

size_t SimCluster::transact(int node, const core::TransactionRequest &request)
{
    const size_t index = m_transactions.size();
    m_transactions.emplace_back();
    deliver(node, m_nodes[at(node)].boot,
            core::Requested<core::TransactionRequest>{index, request});
    return index;
}

bool SimCluster::waitsForWrites(int node)
{
    deliver(node, m_nodes[at(node)].boot, core::Requested<core::WaitForWrites>{0, {}});
    for (int ms = 0; ms < 5000 && !m_hasWrites; ++ms)
        run(1);
    return std::exchange(m_hasWrites, {}).value_or(false);
}

size_t SimCluster::list(int node, const core::ListingRequest &request)
{
    const size_t index = m_listingResults.size();
    m_listingResults.emplace_back();
    if (isRunning(node))
        deliver(node, m_nodes[at(node)].boot,
                core::Requested<core::ListingRequest>{index, request});
    return index;
}

std::shared_ptr<std::optional<core::SnapshotOutcome>>
SimCluster::openSnapshot(int node, const core::SnapshotRequest &request)
{
    auto result = std::make_shared<std::optional<core::SnapshotOutcome>>();
    m_snapshots.push_back(result);
    deliver(node, m_nodes[at(node)].boot,
            core::Requested<core::SnapshotRequest>{m_snapshots.size() - 1, request});
    return result;
}

std::shared_ptr<std::optional<core::CutOutcome>> SimCluster::cut(int node)
{
    auto result = std::make_shared<std::optional<core::CutOutcome>>();
    m_clockCuts.push_back(result);
    deliver(node, m_nodes[at(node)].boot,
            core::Requested<core::CutRequest>{m_clockCuts.size() - 1, {}});
    return result;
}

void SimCluster::endSnapshot(int node, const core::EndSnapshot &request)
{
    deliver(node, m_nodes[at(node)].boot, core::Requested<core::EndSnapshot>{0, request});
}

size_t SimCluster::plainRead(int node, const QByteArray &key)
{
    const auto record = readsAlone(node, key) ? records(node).find(key) : std::nullopt;
    if (!readsAlone(node, key) || (record && core::isLocked(*record)))
        return read(node, {key});
    m_reads.push_back({true, {.record = record}});
    return m_reads.size() - 1;
}

size_t SimCluster::plainList(int node, const QByteArray &prefix)
{
    const core::ClusterView &view = m_nodes[at(node)].published;
    const core::ListQuery query{.prefix = prefix, .wallMs = wallMs(node)};
    if (isRunning(node) && view.listsAlone(monoMs(node)))
        m_listingResults.push_back({true, {records(node).list(query, true)}});
    else
        list(node, {query, true});
    return m_listingResults.size() - 1;
}

void SimCluster::run(qint64 ms)
{
    const qint64 end = m_nowMs + ms;
    while (!m_queue.empty() && m_queue.begin()->first <= end) {
        const auto next = m_queue.begin();
        m_nowMs = next->first;
        for (size_t i = 0; i < next->second.size(); ++i) {
            const auto task = std::move(next->second[i]); // The task may extend this vector.
            task();
        }
        m_queue.erase(next);
    }
    m_nowMs = end;
}

bool SimCluster::runUntil(qint64 maxMs, const std::function<bool()> &condition)
{
    for (const qint64 end = m_nowMs + maxMs; m_nowMs < end;) {
        if (condition())
            return true;
        run(std::min<qint64>(50, end - m_nowMs));
    }
    return condition();
}

void SimCluster::schedule(qint64 delayMs, std::function<void()> task)
{
    m_queue[m_nowMs + delayMs].push_back(std::move(task));
}

void SimCluster::trace(std::initializer_list<quint64> what)
{
    for (const quint64 each : what)
        m_trace = (m_trace ^ each) * 0x100000001b3U;
}

void SimCluster::tick(int node, quint64 boot)
{
    schedule(core::kTickMs, [this, node, boot] {
        if (m_nodes[at(node)].boot != boot)
            return;
        m_nodes[at(node)].records->setTime(timeAt(m_nodes[at(node)]).wallMs);
        deliver(
            node, boot,
            core::Tick{{.usedPermille = m_nodes[at(node)].diskUsedPermille,
                        .whyFull = m_nodes[at(node)].isDiskFilled || m_nodes[at(node)].isDiskShort
                                       ? "the disk is full"
                                       : "",
                        .broken = m_nodes[at(node)].isDiskBroken ? "I/O error" : "",
                        .freeBytes = m_nodes[at(node)].diskFreeBytes,
                        .refusesCopies = m_nodes[at(node)].isDiskFilled,
                        .heldBytes = m_nodes[at(node)].diskHeldBytes}});
        tick(node, boot);
    });
}

void SimCluster::forge(int from, int to, core::Message message)
{
    Machine &machine = m_nodes[at(from)];
    transmit(machine, machine.node->linkTo(idOf(to)), std::move(message));
}

void SimCluster::deliver(int node, quint64 boot, core::Event event)
{
    Machine &machine = m_nodes[at(node)];
    if (machine.boot != boot || !machine.node)
        return;
    if (machine.isPaused) {
        // A paused process misses its ticks. The kernel keeps everything else until it continues.
        if (!std::holds_alternative<core::Tick>(event))
            machine.heldBack.push_back([this, node, boot, event] { deliver(node, boot, event); });
        return;
    }
    const auto *const received = std::get_if<core::Received>(&event);
    trace({static_cast<quint64>(m_nowMs), static_cast<quint64>(node),
           received ? core::hashBytes(core::kindName(received->message.index()), received->link)
                    : 0});
    applyEffects(machine, machine.node->handle(std::move(event), timeAt(machine)));
}

void SimCluster::applyEffects(Machine &machine, core::Effects effects)
{
    bool isViewNew = false;
    for (core::Effect &effect : effects) {
        if (auto *send = std::get_if<core::Send>(&effect); send && send->link == core::kOwnLink) {
            schedule(0, [this, node = machine.index, boot = machine.boot, sent = send->message] {
                deliver(node, boot, core::Received{core::kOwnLink, sent});
            });
        } else if (send) {
            transmit(machine, send->link, std::move(send->message));
        } else if (auto *dialled = std::get_if<core::Dial>(&effect)) {
            dial(machine, *dialled);
        } else if (auto *close = std::get_if<core::CloseLink>(&effect)) {
            closeEnd(machine, close->link, true);
        } else if (auto *appended = std::get_if<core::Append>(&effect)) {
            append(machine, std::move(*appended));
        } else if (const auto *resume = std::get_if<core::Resume>(&effect)) {
            schedule(0, [this, node = machine.index, boot = machine.boot, ticket = resume->ticket] {
                deliver(node, boot, core::Resumed{ticket});
            });
        } else if (const auto *compute = std::get_if<core::Compute>(&effect)) {
            compute->work([this] { return m_random.below(8) != 0 || !m_interruptsUpdates; });
            schedule(m_computeMs(compute->effort),
                     [this, node = machine.index, boot = machine.boot, ticket = compute->ticket] {
                         deliver(node, boot, core::Computed{ticket});
                     });
        } else if (auto *saved = std::get_if<core::SaveState>(&effect)) {
            save(machine, std::move(*saved));
        } else if (auto *reply = std::get_if<core::Answered<core::WriteRequest>>(&effect)) {
            answered(*reply);
        } else if (auto *written = std::get_if<core::Answered<core::WriteGroup>>(&effect)) {
            m_groupsWritten[written->request] = std::move(written->outcome);
        } else if (auto *found = std::get_if<core::Answered<core::ReadGroup>>(&effect)) {
            m_groupRead = std::move(found->outcome);
        } else if (auto *ended = std::get_if<core::Answered<core::TransactionRequest>>(&effect)) {
            if (std::exchange(m_transactions[ended->request], std::move(ended->outcome)))
                m_violation = "a transaction was answered twice";
        } else if (auto *waited = std::get_if<core::Answered<core::WaitForWrites>>(&effect)) {
            m_hasWrites = waited->outcome;
        } else if (auto *operated = std::get_if<core::Answered<core::OperatorRequest>>(&effect)) {
            m_operations[operated->request] = operated->outcome;
        } else if (auto *readReply = std::get_if<core::Answered<core::ReadRequest>>(&effect)) {
            if (m_reads[readReply->request].isAnswered)
                m_violation = "a read was answered twice";
            if (const auto &record = readReply->outcome.record)
                trace({record->version.clock, record->version.writer});
            m_reads[readReply->request] = {true, std::move(readReply->outcome)};
        } else if (auto *listing = std::get_if<core::Answered<core::ListingRequest>>(&effect)) {
            if (m_listingResults[listing->request].isAnswered)
                m_violation = "a listing was answered twice";
            m_listingResults[listing->request].isAnswered = true;
            m_listingResults[listing->request].outcome = std::move(listing->outcome);
        } else if (auto *opened = std::get_if<core::Answered<core::SnapshotRequest>>(&effect)) {
            if (std::exchange(*m_snapshots[opened->request], opened->outcome))
                m_violation = "a snapshot was answered twice";
        } else if (auto *clock = std::get_if<core::Answered<core::CutRequest>>(&effect)) {
            *m_clockCuts[clock->request] = clock->outcome;
        } else if (auto *asked = std::get_if<core::AnswerListing>(&effect)) {
            const core::ListReply page = answerTo(*asked, *machine.records);
            if (asked->link != core::kOwnLink)
                transmit(machine, asked->link, page);
            else
                schedule(1, [this, node = machine.index, boot = machine.boot, page] {
                    deliver(node, boot, core::Received{core::kOwnLink, page});
                });
        } else if (auto *compaction = std::get_if<core::AnswerCompaction>(&effect)) {
            const core::CompactionReply progress =
                compactionAt(machine.index, compaction->request.erasure);
            if (compaction->link != core::kOwnLink)
                transmit(machine, compaction->link, progress);
            else
                schedule(1, [this, node = machine.index, boot = machine.boot, progress] {
                    deliver(node, boot, core::Received{core::kOwnLink, progress});
                });
        } else if (auto *changed = std::get_if<core::ClusterIdChanged>(&effect)) {
            machine.records->setTreeKey(changed->clusterId);
            if (machine.store)
                machine.store->setTreeKey(changed->clusterId);
            machine.newestStamps.clear();
        } else if (auto *purge = std::get_if<core::Purge>(&effect)) {
            const qint64 before = machine.records->recordCount();
            machine.records->purge(purge->upTo);
            if (machine.store)
                machine.store->purge(purge->upTo);
            m_purged += before - machine.records->recordCount();
        } else if (auto *log = std::get_if<core::Log>(&effect)) {
            note(QByteArray::number(machine.index) + ": " + log->text);
        } else if (std::holds_alternative<core::ViewChanged>(effect)) {
            isViewNew = true;
        } else if (std::holds_alternative<core::LeaseChanged>(effect)) {
            machine.published.lease = machine.node->lease();
        }
    }
    if (m_publishesViews && isViewNew)
        machine.published = machine.node->view();
    if (m_watchesDowns && isViewNew)
        countFalseDowns(machine);
    if (isViewNew && machine.node->readiness() == core::Readiness::Joining &&
        machine.node->view().needsEmptyFile)
        setAside(machine);
    checkRepair(machine);
}

/// Restarts the node with an empty disk, like the daemon. The import of its keys is not simulated.
void SimCluster::setAside(Machine &machine)
{
    schedule(core::kTickMs, [this, node = machine.index, boot = machine.boot] {
        if (m_nodes[at(node)].boot != boot)
            return;
        crash(node);
        note("set the file of " + QByteArray::number(node) + " aside");
        wipe(node);
        start(node);
    });
}

bool SimCluster::isRunning(int node) const
{
    return m_nodes[at(node)].node != nullptr;
}

const testing::MapRecords &SimCluster::records(int node) const
{
    return *m_nodes[at(node)].records;
}

bool SimCluster::recordsAgree() const
{
    const auto first =
        std::ranges::find_if(m_nodes, [](auto &each) { return each.node != nullptr; });
    return first == m_nodes.end() ||
           (!first->disk.layout.groups.isEmpty() && partitionsAgree(first->disk.layout));
}

void SimCluster::note(QByteArray line)
{
    m_log.push_back(QByteArray::number(m_nowMs) + " " + std::move(line));
}

} // namespace dynakv::sim
