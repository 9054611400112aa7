// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/random.h"
#include "daemon/core/node.h"
#include "daemon/updates/functions.h"
#include "tests/sim/support/node_store.h"
#include "tests/support/map_records.h"

#include <array>
#include <deque>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <variant>
#include <vector>

namespace dynakv::sim {

inline constexpr core::WriteConcern kQuorum{core::WriteConcern::Kind::Quorum};
inline constexpr core::WriteConcern kAll{core::WriteConcern::Kind::All};

using WriteStatus = core::WriteOutcome::Status;
using ReadStatus = core::ReadOutcome::Status;
using OperatorStatus = core::OperatorOutcome::Status;

/// One write of a client, and its answer.
struct WriteResult
{
    int node = 0;
    QByteArray key = {};
    core::RecordKind kind = core::RecordKind::Value;
    QByteArray value = {};
    core::Version floor = {}; ///< Version that the node held when the write arrived.
    int diskLosses = 0;       ///< Value of m_diskLosses when the write arrived.
    bool mayExpire = false;
    bool isComputed = false; ///< By an update function, so `value` is not what it stores.
    bool isAnswered = false;
    core::WriteOutcome outcome{WriteStatus::Failed}; ///< Failed until the answer.
};

/// Says what is wrong if a node holds \a record, and \a newest is the newest acknowledged write of
/// that key. Empty if nothing is.
QByteArray errorOf(const core::Record &record, const WriteResult &newest);

/// Answer to one read.
struct ReadResult
{
    bool isAnswered = false;
    core::ReadOutcome outcome{ReadStatus::NotReady}; ///< NotReady until the answer.
};

/// Answer to one listing.
struct ListingResult
{
    bool isAnswered = false;
    core::ListingOutcome outcome = {};
};

/// A whole cluster in one thread and in virtual time. Real core::Nodes run on a simulated network,
/// simulated disks and simulated clocks. Links are ordered streams that can stall, break, stay
/// half-open or be refused. A crash loses what the disk has not synced. The same seed always gives
/// the same run.
class SimCluster
{
public:
    /// A state, records, or the number of a partition that is dropped.
    using DiskWrite = std::variant<core::PersistedState, std::vector<core::Record>, quint8>;
    /// The content of a disk at one moment.
    struct DiskSnapshot
    {
        core::PersistedState state = {};
        std::map<QByteArray, core::Record> records = {};
        std::vector<DiskWrite> journal = {};
    };

    explicit SimCluster(quint64 seed);
    ~SimCluster();

    /// Adds a machine with an empty disk and returns its index. It listens on port 6660 of its own
    /// address and joins through the machines in \a join. Does not start it.
    int addNode(const std::vector<int> &join, bool isWildcard = false);
    void start(int node);
    /// Starts every machine that does not run, and resumes every paused one.
    void startAll();
    /// Adds and starts \a nodes machines, which join through the first one. Returns whether they
    /// became one cluster and ready.
    bool form(int nodes);
    /// Adds \a nodes machines whose disks say that they were one cluster before, and starts them,
    /// one of them first. Returns whether they became one cluster again.
    bool formFromDisks(int nodes);
    /// Kills the process. What the disk has not synced is lost, and the kernel resets the links.
    void crash(int node);
    void crashAll();
    /// Cuts the power. Links stay half-open, and the host does not answer until the next start().
    void powerOff(int node);
    /// Tells the node that its process will end soon. Call crash() to end it.
    void beginStop(int node) { deliver(node, m_nodes[at(node)].boot, core::Stopping{}); }
    /// Ends a stopping process like the daemon, which first sends all its messages. Returns false
    /// while writes of other members are still under way there.
    bool finishStop(int node);
    void setPaused(int node, bool isPaused);
    void setWallOffset(int node, qint64 offsetMs) { m_nodes[at(node)].wallOffsetMs = offsetMs; }
    /// Makes a machine's clocks too fast, by \a ppm millionths. Call it before the first start().
    void setDrift(int node, qint64 ppm) { m_nodes[at(node)].driftPpm = ppm; }
    /// See core::DiskUse.
    void setDiskSpace(int node, qint64 bytes, qint64 heldBytes = -1)
    {
        m_nodes[at(node)].diskFreeBytes = bytes;
        m_nodes[at(node)].diskHeldBytes = heldBytes;
    }
    void setDiskUsed(int node, quint32 permille) { m_nodes[at(node)].diskUsedPermille = permille; }
    /// Makes all appends fail, as after an I/O error.
    void setDiskBroken(int node, bool isBroken) { m_nodes[at(node)].isDiskBroken = isBroken; }
    /// While the disk is full, every write to it fails.
    void setDiskFull(int node, bool isFull) { m_nodes[at(node)].isDiskFull = isFull; }
    /// The same, and the node knows it before it writes: another program has filled the disk.
    void setDiskFilled(int node, bool isFilled)
    {
        m_nodes[at(node)].isDiskFull = m_nodes[at(node)].isDiskFilled = isFilled;
    }
    /// The node is told that only its reserve is left. Writes to the disk still work.
    void setDiskShort(int node, bool isShort) { m_nodes[at(node)].isDiskShort = isShort; }
    /// Even while its disk is full, \a node can store its state and deletes, and drop partitions.
    void keepSpaceForState(int node) { m_nodes[at(node)].hasSpaceForState = true; }
    /// Each write to the disk takes \a ms from now on. 0: 1 to 5 ms.
    void setSyncMs(int node, qint64 ms) { m_nodes[at(node)].syncMs = ms; }
    /// Encodes and decodes a message. Nothing means an error, which becomes a violation().
    using Codec = std::function<std::optional<core::Message>(core::LinkId, const core::Message &)>;
    void setCodec(Codec codec) { m_codec = std::move(codec); }
    /// Returns by how many ms a message is held back, so that others overtake it. Nothing: it is
    /// lost.
    using Delay = std::function<std::optional<int>(int from, int to, const core::Message &)>;
    void setDelay(Delay delay) { m_delay = std::move(delay); }
    /// Sets how long update functions take that do not run on the node thread.
    void setComputeMs(std::function<qint64(core::Effort)> msOf) { m_computeMs = std::move(msOf); }
    /// Without this, the time for update functions is sometimes over between two of them.
    void neverInterruptUpdates() { m_interruptsUpdates = false; }
    /// How often a send queue overflowed.
    [[nodiscard]] int overflows() const { return m_overflows; }
    /// Resets every link between two nodes. Messages in flight are lost, and both nodes notice.
    void resetLinks(int one, int other);
    /// Gives a stopped node a store to use instead of the plain map.
    void setStore(int node, std::unique_ptr<NodeStore> store);
    /// Checks that the store of each running node holds exactly what was stored and not purged. A
    /// difference becomes a violation().
    void checkStores();
    /// Takes effect at the next start().
    void setMemoryMax(int node, qint64 bytes) { m_nodes[at(node)].config.memoryBytesMax = bytes; }
    void setKnownLevel(int node, core::FeatureLevel level)
    {
        m_nodes[at(node)].config.knownLevel = level;
    }
    void forbidRetiring(int node) { m_nodes[at(node)].config.mayRetire = false; }
    void setZone(int node, const QByteArray &zone) { m_nodes[at(node)].config.zone = zone; }
    void setJoin(int node, const std::vector<int> &join);
    /// Does the same with the names of the machines.
    void setJoinNames(int node, const std::vector<int> &join);
    /// Gives the machines \a nodes new addresses, in this order. Their links stay half-open.
    void moveTo(const std::vector<int> &nodes, const std::vector<QByteArray> &hosts);
    /// Makes the names of all machines lead to their present addresses.
    void updateNames();
    /// Tells a node that it is in the list of join addresses, although it is not.
    void setListed(int node) { m_nodes[at(node)].config.listedAs = {nameOf(node), 6660}; }
    /// Gives a machine one more address.
    void addAddress(int node, const QByteArray &host) { m_indexByHost[host] = node; }
    /// Makes the name of a machine lead to these addresses.
    void setAddressesOfName(int node, std::vector<QByteArray> hosts)
    {
        m_hostsByName[nameOf(node)] = std::move(hosts);
    }
    /// Returns the present address of a machine.
    [[nodiscard]] QByteArray hostOf(int node) const { return m_nodes[at(node)].host; }
    /// From its next start on: \a node joins by a name that leads to several machines, and founds a
    /// cluster of \a size nodes with them.
    void setJoinByName(int node, int size);
    /// Sets to how many machines that name leads.
    void setHostsOfName(int machines) { m_hostsOfName = machines; }
    /// Replaces the disk of a stopped node by an empty one.
    void wipe(int node);
    /// Stores a record on one running node without sending it to the others.
    void storeLocally(int node, const core::Record &record);
    /// Rewrites the file of a node, so that it holds only what the table holds.
    void compact(int node);
    /// Makes a stopped node's disk lose all records of \a key, as a bad block does.
    void loseKey(int node, const QByteArray &key);
    /// Returns the values that \a node has saved as doubtful, by key.
    [[nodiscard]] const std::map<QByteArray, QByteArray> &doubtful(int node) const
    {
        return m_nodes[at(node)].doubtful;
    }
    /// Number of writes in the disk's journal.
    [[nodiscard]] size_t diskWrites(int node) const { return m_nodes[at(node)].journal.size(); }
    /// Keeps only the first \a writes of a stopped node's disk. The next start knows that data may
    /// be missing.
    void truncateDisk(int node, size_t writes);
    [[nodiscard]] const core::PersistedState &diskState(int node) const
    {
        return m_nodes[at(node)].disk;
    }
    /// Saves memory in long runs. truncateDisk() cannot be used afterwards.
    void disableJournals() { m_keepsJournals = false; }
    /// Copies the disk of \a from to \a to.
    void copyDisk(int from, int to);
    [[nodiscard]] DiskSnapshot diskSnapshot(int node) const;
    void restoreDisk(int node, const DiskSnapshot &kept);
    /// Cuts or heals the path from \a from to \a to, in this direction only.
    /// Sends \a message as if the node \a from had made it. The two nodes must have a link.
    void forge(int from, int to, core::Message message);
    void setCut(int from, int to, bool isCut);
    void setCutBothWays(int one, int two, bool isCut);
    void healAll();
    /// Loses \a permille of a thousand segments. A retransmission follows after 200 ms, and after
    /// twice as long each time that it is lost again. Later segments of the stream wait for it.
    void setLoss(int permille) { m_lossPermille = permille; }

    /// A node gets its writes up to \a ms later, and together. Call this before the first write.
    void setGatherMs(int ms) { m_gatherMs = ms; }
    /// Sends a write to a node and returns the number to pass to result().
    size_t put(int node, const QByteArray &key, const QByteArray &value,
               core::WriteConcern concern = {}, std::optional<core::Durability> durability = {});
    size_t remove(int node, const QByteArray &key, core::WriteConcern concern = {});
    size_t write(int node, const core::WriteRequest &request);
    /// Sends a group to a node and returns the number to pass to groupOutcome().
    size_t writeGroup(int node, const core::WriteGroup &group);
    /// Empty until the answer.
    [[nodiscard]] const core::WriteGroup::Outcome &groupOutcome(size_t group) const
    {
        return m_groupsWritten[group];
    }
    /// Sends a group to a node and runs until its answer. Empty if there is none within 5 s.
    core::WriteGroup::Outcome outcomesOf(int node, const core::WriteGroup &group);
    core::ReadGroup::Outcome outcomesOf(int node, const core::ReadGroup &group);
    /// Sends a transaction to a node and returns the number to pass to transactionOutcome().
    size_t transact(int node, const core::TransactionRequest &request);
    [[nodiscard]] const std::optional<core::TransactionOutcome> &
    transactionOutcome(size_t transaction) const
    {
        return m_transactions[transaction];
    }
    /// Asks a node to wait for its missing writes. Returns whether it says that it has them.
    bool waitsForWrites(int node);
    /// Runs an operator request that the node answers at once.
    core::OperatorOutcome operate(int node, const core::OperatorRequest &request);
    /// Says how far a node is with the compaction after an erasure.
    std::function<core::CompactionReply(int node, quint64 erasure)> compactionAt = {};
    /// Starts an operator request and returns the number to pass to operationOutcome().
    size_t beginOperation(int node, const core::OperatorRequest &request);
    [[nodiscard]] const std::optional<core::OperatorOutcome> &
    operationOutcome(size_t operation) const
    {
        return m_operations[operation];
    }
    /// Returns the outcome of the latest operator request.
    [[nodiscard]] const std::optional<core::OperatorOutcome> &operationOutcome() const
    {
        return m_operations.back();
    }
    /// Sends a read to a node and returns the number to pass to readResult().
    size_t read(int node, const core::ReadRequest &request);
    [[nodiscard]] const ReadResult &readResult(size_t read) const { return m_reads[read]; }
    /// Each node keeps its last published view, as the REST layer does. The next three need that.
    void publishViews() { m_publishesViews = true; }
    [[nodiscard]] bool readsAlone(int node, const QByteArray &key) const
    {
        return isRunning(node) && m_nodes[at(node)].published.readsAlone(key, monoMs(node));
    }
    /// Like read(), but from the node's table if its view allows that.
    size_t plainRead(int node, const QByteArray &key);
    /// The same for list(). The page has values.
    size_t plainList(int node, const QByteArray &prefix);
    /// Each sends a request to a node. The result has the outcome when the node has answered.
    std::shared_ptr<std::optional<core::SnapshotOutcome>>
    openSnapshot(int node, const core::SnapshotRequest &request);
    std::shared_ptr<std::optional<core::CutOutcome>> cut(int node);
    void endSnapshot(int node, const core::EndSnapshot &request);
    /// Sends a listing to a node and returns the number to pass to listingResult().
    size_t list(int node, const core::ListingRequest &request);
    [[nodiscard]] const ListingResult &listingResult(size_t listing) const
    {
        return m_listingResults[listing];
    }
    [[nodiscard]] const WriteResult &result(size_t write) const { return m_writeResults[write]; }
    [[nodiscard]] const std::vector<WriteResult> &allWrites() const { return m_writeResults; }
    /// Returns for each key the acknowledged write with the greatest version.
    [[nodiscard]] std::map<QByteArray, const WriteResult *> newestWrites() const;

    void run(qint64 ms);
    /// Runs until \a condition holds, for at most \a maxMs. Returns whether it holds.
    bool runUntil(qint64 maxMs, const std::function<bool()> &condition);

    [[nodiscard]] qint64 nowMs() const { return m_nowMs; }
    [[nodiscard]] qint64 wallMs(int node) const { return timeAt(m_nodes[at(node)]).wallMs; }
    [[nodiscard]] qint64 monoMs(int node) const { return timeAt(m_nodes[at(node)]).monoMs; }
    [[nodiscard]] int count() const { return static_cast<int>(m_nodes.size()); }
    [[nodiscard]] bool isRunning(int node) const;
    [[nodiscard]] core::Readiness readiness(int node) const
    {
        return m_nodes[at(node)].node->readiness();
    }
    [[nodiscard]] core::ClusterView view(int node) const { return m_nodes[at(node)].node->view(); }
    [[nodiscard]] core::NodeId idOf(int node) const { return m_nodes[at(node)].disk.node; }
    [[nodiscard]] const testing::MapRecords &records(int node) const;
    /// Returns whether \a node has an open link with each other running node.
    [[nodiscard]] bool isLinkedWithAll(int node) const;
    /// Returns the state of \a subject in the member table of \a node, or nothing if it is not
    /// there.
    [[nodiscard]] std::optional<core::MemberState> stateSeenBy(int node, int subject) const;
    /// Returns the machines that \a node sees as alive, including itself.
    [[nodiscard]] std::vector<int> aliveSeenBy(int node) const;
    /// @name Questions about all running nodes
    /// @{
    [[nodiscard]] bool allReady() const;
    /// Returns whether each sees exactly the running nodes as alive.
    [[nodiscard]] bool membershipsAgree() const;
    /// Returns whether they are ready and see each other.
    [[nodiscard]] bool isFormed() const { return allReady() && membershipsAgree(); }
    /// Returns whether they hold the same records. That is so if nothing moves, and each
    /// record is on exactly the running voters of its partition.
    [[nodiscard]] bool recordsAgree() const;
    /// Returns whether they are ready, see each other and hold the same records.
    [[nodiscard]] bool isConverged() const { return isFormed() && recordsAgree(); }
    /// @}
    /// Describes a key on which running nodes differ. Empty if there is none.
    [[nodiscard]] QByteArray difference() const;
    /// Describes the latest broken rule, or is empty. Rules that are checked all the time:
    /// - an acknowledged write is on enough disks, with a version above what its node held before;
    /// - each request has one answer;
    /// - a node never accepts an older version than it once held, even if that was purged;
    /// - a node whose disk lost data is ready only after it has been repaired.
    [[nodiscard]] const QByteArray &violation() const { return m_violation; }
    /// Hash of all events and their results. Equal runs have equal hashes.
    [[nodiscard]] quint64 traceHash() const { return m_trace; }
    /// How often a node saw a running, reachable node as Down (a paused one counts as running).
    /// Counts only after watchDowns().
    [[nodiscard]] int falseDowns() const { return m_falseDowns; }
    /// Applies to nodes that are added afterwards.
    void setPurgeDelay(qint64 ms) { m_purgeDelayMs = ms; }
    /// Without this, up to seven members have every key.
    void setCopies(int copies) { m_copies = copies; }
    void setPromiseMs(qint64 ms) { m_promiseMs = ms; }
    void watchDowns() { m_watchesDowns = true; }
    /// Returns how many messages of type \a T were sent since the last resetSent().
    template <typename T>
    [[nodiscard]] qint64 sent() const
    {
        return m_sent[core::Message(T{}).index()];
    }
    void resetSent() { m_sent = {}; }
    /// Calls \a sizeOf with every message that is sent. bytesSent() is the sum of its results.
    void onSend(std::function<qint64(const core::Message &)> sizeOf)
    {
        m_onSend = std::move(sizeOf);
    }
    /// Calls \a call with every record that a node stores.
    void onStore(std::function<void(const core::Record &)> call) { m_onStore = std::move(call); }
    [[nodiscard]] qint64 bytesSent() const { return m_bytesSent; }
    /// Number of records that nodes have purged.
    [[nodiscard]] qint64 purged() const { return m_purged; }
    /// Number of records that \a node has written to its disk since it was added.
    [[nodiscard]] qint64 recordsAppended(int node) const { return m_nodes[at(node)].appended; }
    [[nodiscard]] core::Random &random() { return m_random; }
    /// Returns a random number from 0 to \a bound - 1.
    int randomBelow(int bound)
    {
        return static_cast<int>(m_random.below(static_cast<quint64>(bound)));
    }
    [[nodiscard]] const std::vector<QByteArray> &log() const { return m_log; }

private:
    struct Machine
    {
        int index = 0;
        QByteArray host = {};
        core::NodeConfig config = {};
        core::PersistedState disk = {};                      ///< State on the disk.
        std::map<QByteArray, core::Record> diskRecords = {}; ///< Records on the disk.
        std::map<QByteArray, core::Version> handedOver = {}; ///< Dropped with their partition.
        std::map<QByteArray, QByteArray> doubtful = {};
        std::vector<DiskWrite> journal = {}; ///< All writes to the disk, in order.
        /// If this process started with missing data, or has ended its fence: the records that
        /// every other running machine held then, by its index and boot. This node needs them
        /// before it is ready.
        std::map<std::pair<int, quint64>, testing::MapRecords> toRepair = {};
        std::unique_ptr<testing::MapRecords> records = {};
        /// If set, the node uses this store, and `records` holds what it should contain.
        std::unique_ptr<NodeStore> store = {};
        std::deque<std::vector<core::Record>> unfinished = {}; ///< Appends that are not yet synced.
        /// Newest stamp that the node ever held for each key, unless its disk lost data.
        std::map<QByteArray, core::Stamp> newestStamps = {};
        std::unique_ptr<core::Node> node = {};
        core::ClusterView published = {};
        quint64 boot = 0; ///< Number of starts and stops. Events for an older one are dropped.
        bool isPaused = false;
        bool beganRetired = false; ///< This process has started with the repair of a retirement.
        bool isHostUp = true;
        bool isDiskFull = false;
        bool isDiskFilled = false;
        bool isDiskShort = false;
        bool isDiskBroken = false;
        bool hasSpaceForState = false;
        qint64 diskFreeBytes = -1;    ///< What the node is told. Writes do not change it.
        qint64 diskHeldBytes = -1;    ///< The same.
        quint32 diskUsedPermille = 0; ///< The same.
        qint64 wallOffsetMs = 0;
        qint64 driftPpm = 0;
        qint64 appended = 0;
        qint64 syncMs = 0;
        qint64 diskFreeMs = 0; ///< When the disk has finished its queue.
        std::map<core::LinkId, size_t> wires = {};
        std::vector<std::function<void()>> heldBack = {}; ///< Events during a pause.
    };
    struct Wire
    {
        int end[2] = {0, 0};
        quint64 boot[2] = {0, 0};
        core::LinkId link[2] = {0, 0};
        bool isOpen[2] = {true, true};
        bool isLost[2] = {false, false}; ///< Messages to that end are lost.
        bool isDead = false;             ///< One end has another address now.
        bool isOverflowing[2] = {false, false};
        qint64 freeMs[2] = {0, 0}; ///< Earliest next arrival, which keeps the stream in order.
        std::vector<std::function<void()>> stalled[2] = {}; ///< Messages held back by a cut.
    };

    static size_t at(int node) { return static_cast<size_t>(node); }
    static QByteArray firstHostOf(int node);
    static QByteArray nameOf(int node) { return "machine" + QByteArray::number(node); }
    void schedule(qint64 delayMs, std::function<void()> task);
    void tick(int node, quint64 boot);
    void trace(std::initializer_list<quint64> what);
    void deliver(int node, quint64 boot, core::Event event);
    void applyEffects(Machine &machine, core::Effects effects);
    void answered(const core::Answered<core::WriteRequest> &reply);
    void countFalseDowns(const Machine &machine);
    [[nodiscard]] bool partitionsAgree(const core::Layout &layout) const;
    void setAside(Machine &machine);
    void noteWhatToRepair(Machine &machine);
    void checkRepair(Machine &machine);
    void dial(Machine &machine, const core::Dial &dial);
    void connect(int from, int to, const QByteArray &farHost, core::LinkOpened opened);
    void transmit(Machine &machine, core::LinkId link, core::Message message);
    void scheduleArrival(size_t wire, int end, std::function<void()> task);
    void closeEnd(Machine &machine, core::LinkId link, bool notifiesPeer);
    void breakWires(Machine &machine, bool notifiesPeer);
    static void fillStore(Machine &machine);
    bool openStore(Machine &machine);
    void checkStore(const Machine &machine);
    bool dropsMessage(Machine &machine, core::LinkId link, size_t wire,
                      const core::Message &message);
    void dropInFlight(size_t wire, int end);
    void append(Machine &machine, core::Append append);
    void apply(Machine &machine, const core::Record &record);
    void drop(Machine &machine, quint8 partition);
    void writeDisk(Machine &machine, DiskWrite write) const;
    /// Adds a write to the queue of the disk. Returns the time until it is stored.
    qint64 queueWrite(Machine &machine);
    void save(Machine &machine, core::SaveState save);
    void note(QByteArray line);
    [[nodiscard]] core::Time timeAt(const Machine &machine) const;
    [[nodiscard]] bool isCut(int from, int to) const;

    core::Random m_random;
    int m_hostsOfName = 1;
    qint64 m_nowMs = 0;
    std::map<qint64, std::vector<std::function<void()>>> m_queue; ///< Tasks by due time.
    std::vector<Machine> m_nodes;
    std::map<QByteArray, int> m_indexByHost;
    std::map<QByteArray, std::vector<QByteArray>> m_hostsByName;
    std::vector<Wire> m_wires;
    core::LinkId m_lastLink = 0;
    std::set<std::pair<int, int>> m_cuts;
    int m_lossPermille = 0;
    Codec m_codec = {};
    Delay m_delay = {};
    qint64 m_promiseMs = core::NodeConfig().promiseMs;
    int m_copies = 7;
    int m_overflows = 0;
    std::function<qint64(core::Effort)> m_computeMs = [](core::Effort) { return 1; };
    bool m_interruptsUpdates = true;
    bool m_keepsJournals = true;
    std::vector<WriteResult> m_writeResults;
    int m_gatherMs = 0;
    std::map<std::pair<int, quint64>, core::RequestedTogether> m_gathered; ///< By node and boot.
    std::vector<ReadResult> m_reads;
    std::vector<core::WriteGroup::Outcome> m_groupsWritten;
    core::ReadGroup::Outcome m_groupRead;
    std::optional<bool> m_hasWrites;
    std::vector<ListingResult> m_listingResults;
    std::vector<std::shared_ptr<std::optional<core::SnapshotOutcome>>> m_snapshots;
    std::vector<std::shared_ptr<std::optional<core::CutOutcome>>> m_clockCuts;
    std::vector<std::optional<core::OperatorOutcome>> m_operations;
    std::vector<std::optional<core::TransactionOutcome>> m_transactions;
    std::vector<QByteArray> m_log;
    QByteArray m_violation;
    quint64 m_trace = 0;
    mutable int m_disagreed = 0; ///< Node that disagreed when membershipsAgree() last failed.
    int m_falseDowns = 0;
    int m_diskLosses = 0;
    bool m_watchesDowns = false;
    bool m_publishesViews = false;
    std::function<qint64(const core::Message &)> m_onSend = {};
    std::array<qint64, core::kMessageKinds> m_sent = {};
    std::function<void(const core::Record &)> m_onStore = {};
    qint64 m_bytesSent = 0;
    qint64 m_purged = 0;
    qint64 m_purgeDelayMs = 300'000;
};

} // namespace dynakv::sim
