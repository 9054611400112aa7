// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/membership/own_address.h"
#include "tests/daemon/core/node_bench.h"

#include <QTest>

#include <algorithm>
#include <array>
#include <functional>

using namespace dynakv;
using namespace dynakv::core;
using testing::kSelf;
using Bench = testing::NodeBench;
using Status = WriteOutcome::Status;
using Kind = ProblemKind;

namespace {

constexpr qint64 kHourMs = 3'600'000;

/// A ready node with two other members.
struct Cluster
{
    Bench bench = {};
    std::array<Bench::Peer, 2> peers = {};
    std::array<Heartbeat, 2> beats = {}; ///< What the next heartbeats of the peers say.
    DiskUse disk = {};
    const qint64 startWallMs = bench.now.wallMs - bench.now.monoMs;
    bool isCutOff = false; ///< From the second peer, which the first one still hears.

    explicit Cluster(WriteConcern concern = NodeConfig().writeConcern)
    {
        bench.config.writeConcern = concern;
        bench.config.memoryBytesMax = 1000;
        bench.start();
        peers = {bench.join(20), bench.join(21)};
        pass(2000);
    }
    void pass(qint64 ms)
    {
        for (qint64 passed = 0; passed < ms; passed += kTickMs) {
            bench.advance(kTickMs);
            for (std::size_t i = 0; i < (isCutOff ? 1 : peers.size()); ++i) {
                beats[i].timing.sequence = ++peers[i].sequence;
                beats[i].clocks.wallMs = startWallMs + bench.now.monoMs; // Their clocks are right.
                beats[i].repair.caughtUp = true;
                bench.receive(peers[i], beats[i]);
            }
            for (const ProbeRequest &probe : bench.sentOn<ProbeRequest>(peers[0].link))
                bench.receive(peers[0], ProbeReply{probe.id, probe.subject, true});
            bench.feed(Tick{disk});
        }
    }
    [[nodiscard]] std::vector<Kind> problemsOf(NodeId id) const
    {
        std::vector<Kind> kinds;
        for (const Problem &problem : bench.row(id).problems)
            kinds.push_back(problem.kind);
        return kinds;
    }
};

using Change = std::function<void(Cluster &)>;

} // namespace

/// A node says what is wrong with the members, and whether it takes writes.
class TestNodeProblems : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void reasonIsShownWhileNodeDoesNotServe();
    void memberWithoutSpaceForDeletesNeedsMoreMemory();
    void hangingDiskIsShown();
    void diskThatIsTooSlowStopsWrites();
    void diskIsProbedOnlyIfWritesSync();
    void writeErrorEndsWithoutAnotherWrite();
    void fullQuotaIsShownUntilItEnds();
    void refusedWritesAreShown_data();
    void refusedWritesAreShown();
    void problemsOfMembersAreShown_data();
    void problemsOfMembersAreShown();
    void peersAreToldAtOnce();
    void ownCertificateNeedsAttention();
    void nodeWithoutLeaseNeedsAttention();
    void ownProblemIsNotShownForMemberWithoutLink();
    void hangingDiskIsShownWithoutOwnClients();
    void hangingSaveOfTheStateIsShown();
    void failingSaveOfTheStateIsShownUntilItWorks();
    void fullLineIsNoClockOffset();
    void clockThatDiffersFromMostIsNamed();
    void wrongClockIsStillNamedWhenVoteIsSplit();
    void tooFewMembersForTheDefaultsAreShown();
    void tooFewDisksAreShown();
    void diskThatRefusesCopiesIsTold();
    void memberWithoutLinkIsNotSaidToLackWrites();
    void memberBehindFirewallIsShown();
    void nodeBehindFirewallStaysWithIpv4();
};

/// The member dials this node from its own address. After its restart, nothing can dial the member.
void TestNodeProblems::memberBehindFirewallIsShown()
{
    Bench bench;
    bench.start();
    for (const bool hasFirewall : {false, true}) {
        Bench::Peer peer = bench.join(1); // Each link of the bench comes from the host of member 1.
        for (int second = 0; second < 20; ++second) {
            bench.beat(peer);
            bench.tick(10);
            for (const Dial &dial : std::exchange(bench.dials, {})) {
                if (hasFirewall)
                    bench.feed(DialFailed{dial.dial, DialFailed::Reason::TimedOut});
                else
                    bench.feed(
                        LinkOpened{++bench.lastLink, true, dial.dial, "10.0.0.10", "10.0.0.1"});
            }
        }
        QCOMPARE(std::ranges::count(bench.row(1).problems, Kind::WrongAddress, &Problem::kind),
                 hasFirewall ? 1 : 0);
        bench.feed(LinkClosed{peer.link});
    }
}

/// One member is linked over IPv4 and one over IPv6. Neither reaches this node at any address.
void TestNodeProblems::nodeBehindFirewallStaysWithIpv4()
{
    Bench bench;
    bench.config.api.host = "::";
    bench.start();
    std::array peers{bench.join(20), Bench::Peer()};
    bench.localHost = "fd00::10";
    peers[1] = bench.join(21);
    QCOMPARE(bench.row(kSelf).address, "10.0.0.10:6660");
    const auto hear = [&bench](Bench::Peer &peer, quint32 problems) {
        Heartbeat beat;
        beat.timing.sequence = ++peer.sequence;
        beat.clocks.wallMs = bench.now.wallMs;
        beat.health.problems = problems;
        bench.receive(peer, beat);
        bench.tick(1);
    };
    bool hasTriedIpv6 = false;
    for (int round = 0; round < 3; ++round) {
        for (Bench::Peer &peer : peers) {
            hear(peer, kAddressFails);
            hasTriedIpv6 |= bench.row(kSelf).address == "[fd00::10]:6660";
            if (round > 0)
                QCOMPARE(bench.row(kSelf).address, "10.0.0.10:6660");
        }
    }
    QVERIFY(hasTriedIpv6);

    // The firewall is open now, but the second member has only IPv6.
    for (qint64 ms = 0; ms < OwnAddress::kRetryMs; ms += 2 * kTickMs) {
        hear(peers[0], 0);
        hear(peers[1], kAddressFails);
    }
    QCOMPARE(bench.row(kSelf).address, "[fd00::10]:6660");
}

void TestNodeProblems::hangingDiskIsShown()
{
    Bench bench;
    bench.start();
    bench.isDiskHeld = true;
    bench.submit(1, {.key = "k", .value = "1"});
    bench.tick(40);
    QVERIFY(bench.row(kSelf).problems.empty());
    bench.tick(20);
    QCOMPARE(bench.row(kSelf).problems.size(), 1U);
    QVERIFY(bench.node->view().writeRefusal() != nullptr);
    QCOMPARE(bench.write("other").status, Status::NotReady); // So the client asks another node.
    bench.isDiskHeld = false;
    bench.releaseDisk();
    QVERIFY(bench.row(kSelf).problems.empty());
    QCOMPARE(bench.write("other").status, Status::Done);
}

void TestNodeProblems::writeErrorEndsWithoutAnotherWrite()
{
    Bench bench;
    bench.start();
    bench.isDiskHeld = true;
    bench.submit(1, {.key = "k", .value = "1"});
    bench.isDiskFull = true; // So the state cannot be stored.
    bench.feed(Committed{bench.appends.at(0).ticket, Committed::Result::Failed, {}, "I/O error"});
    QCOMPARE(bench.row(kSelf).problems.at(0).kind, Kind::FileBroken);
    bench.isDiskFull = false;
    bench.tick(70);
    QVERIFY(bench.row(kSelf).problems.empty());
}

/// The file system reports free space all the time.
void TestNodeProblems::diskThatIsTooSlowStopsWrites()
{
    for (const int ticksPerWrite : {20, 35}) {
        Bench bench;
        bench.start();
        for (RequestId id = 1; id < 10; ++id) {
            bench.isDiskHeld = true;
            bench.submit(id, {.key = "k", .value = "1"});
            bench.tick(ticksPerWrite);
            bench.isDiskHeld = false;
            bench.releaseDisk();
        }
        bench.tick(20);
        QCOMPARE(bench.row(kSelf).problems.at(0).kind, Kind::DiskSlow);
        QCOMPARE(bench.node->view().takesWrites(), ticksPerWrite == 20);
        bench.tick(ticksPerWrite == 20 ? 310 : 110); // The disk is idle until the next probe.
        QVERIFY(bench.row(kSelf).problems.empty());
    }
}

void TestNodeProblems::diskIsProbedOnlyIfWritesSync()
{
    for (const Durability durability : {Durability::Sync, Durability::Os}) {
        Bench bench;
        bench.config.durability = durability;
        bench.start();
        bench.tick(10);
        bench.isDiskHeld = true;
        bench.submit(1, {.key = "k", .value = "1"});
        bench.tick(40);
        bench.isDiskHeld = false;
        bench.releaseDisk();
        bench.isStateHeld = true; // A probe would hang.
        bench.tick(120);
        QCOMPARE(bench.node->view().takesWrites(), durability == Durability::Os);
    }
}

void TestNodeProblems::fullQuotaIsShownUntilItEnds()
{
    Bench bench;
    bench.start();
    bench.isDiskFull = true;
    QCOMPARE(bench.write("k").status, Status::NoSpace);
    for (int second = 0; second < 30; ++second) {
        bench.tick(10);
        QVERIFY(bench.node->view().writeRefusal() != nullptr);
    }
    bench.isDiskFull = false;
    bench.tick(70);
    QVERIFY(bench.row(kSelf).problems.empty());
}

void TestNodeProblems::reasonIsShownWhileNodeDoesNotServe()
{
    testing::NodeBench bench;
    bench.setMembers(2);
    bench.config.memoryBytesMax = 100;
    bench.records.apply(testing::record("k", {1, 1}, QByteArray(100, 'v')));
    bench.start();
    bench.feed(Tick{{.whyFull = "the disk is full"}});
    const std::vector<Problem> problems = bench.row(testing::kSelf).problems;
    QCOMPARE(problems.size(), 3U);
    QCOMPARE(problems[0].kind, Kind::NotReady);
    QCOMPARE(problems[1].kind, Kind::DiskFull);
    QCOMPARE(problems[2].kind, Kind::MemoryFull);
    QVERIFY(problems[2].text.contains("delete keys"));
    for (const char *key : {"a", "b", "c", "d"}) {
        Record deleted = testing::record(key, {2, 1}, {});
        deleted.kind = RecordKind::Tombstone;
        bench.records.apply(deleted);
    }
    bench.feed(Tick{{.whyFull = "the disk is full: 0 MiB are free"}});
    bench.tick(20); // The view is renewed once a second.
    QVERIFY(bench.row(testing::kSelf).problems.at(1).text.endsWith("0 MiB are free"));
    const QByteArray text = bench.row(testing::kSelf).problems.at(2).text;
    QVERIFY(text.contains("196 bytes for deleted keys") && !text.contains("delete keys"));
}

void TestNodeProblems::memberWithoutSpaceForDeletesNeedsMoreMemory()
{
    Cluster cluster;
    for (const char *key : {"a", "b"})
        cluster.bench.records.apply({.key = key, .kind = RecordKind::Tombstone, .version = {2, 1}});
    for (const bool hasNoSpace : {false, true}) {
        cluster.beats[0].space.memoryUsedPermille = hasNoSpace ? 1100 : 960;
        cluster.beats[0].space.memory = {10, 20, 30};
        cluster.pass(2000);
        const QByteArray text = cluster.bench.row(20).problems.at(0).text;
        QCOMPARE(text.contains("lower --purge-after-s"), !hasNoSpace);
        QCOMPARE(text.contains("restart it with a larger --max-memory"), hasNoSpace);
    }
}

void TestNodeProblems::refusedWritesAreShown_data()
{
    QTest::addColumn<Change>("change");
    QTest::addColumn<QList<int>>("kinds");
    const auto row = [](const char *name, std::initializer_list<Kind> kinds, Change change) {
        QList<int> numbers;
        for (const Kind kind : kinds)
            numbers.append(static_cast<int>(kind));
        QTest::newRow(name) << std::move(change) << numbers;
    };
    row("healthy", {}, [](Cluster &) {});
    row("disk full", {Kind::DiskFull}, [](Cluster &cluster) {
        cluster.disk.whyFull = "the disk is full";
        cluster.bench.isDiskFull = true;
    });
    row("wrong clock", {Kind::ClockWrong},
        [](Cluster &cluster) { cluster.bench.now.wallMs += kHourMs; });
    row("memory full", {Kind::MemoryFull}, [](Cluster &cluster) {
        (void)cluster.bench.write("large", RecordKind::Value, QByteArray(900, 'v'));
    });
}

/// The verdict in the view is the one that a client gets.
void TestNodeProblems::refusedWritesAreShown()
{
    QFETCH(const Change, change);
    QFETCH(const QList<int>, kinds);
    Cluster cluster;
    change(cluster);
    cluster.pass(2000);
    QList<int> found;
    for (const Kind kind : cluster.problemsOf(kSelf))
        found.append(static_cast<int>(kind));
    QCOMPARE(found, kinds);
    const ClusterView view = cluster.bench.node->view();
    QCOMPARE(view.writeRefusal() != nullptr, !kinds.isEmpty());
    const Status status = cluster.bench.write("k").status;
    QCOMPARE(status == Status::Done, kinds.isEmpty());
}

void TestNodeProblems::problemsOfMembersAreShown_data()
{
    QTest::addColumn<Change>("change");
    QTest::addColumn<int>("kind");
    QTest::addColumn<QByteArray>("text");
    const auto row = [](const char *name, Kind kind, const QByteArray &text, Change change) {
        QTest::newRow(name) << std::move(change) << static_cast<int>(kind) << text;
    };
    const auto told = [](Kind kind) {
        return [kind](Cluster &cluster) {
            cluster.beats[1].health.problems = 1U << static_cast<quint32>(kind);
        };
    };
    row("disk full", Kind::DiskFull, "refuses values, because its disk is full",
        told(Kind::DiskFull));
    row("file broken", Kind::FileBroken, "refuses writes", told(Kind::FileBroken));
    row("certificate", Kind::CertificateExpiring, "--tls-cert", told(Kind::CertificateExpiring));
    row("token", Kind::TokenExpiring, "has clients with token ab",
        [](Cluster &cluster) { cluster.beats[1].api.tokenWarning = "token ab"; });
    row("limit", Kind::WritesBeyondLimit, "The last one was a batch",
        [](Cluster &cluster) { cluster.beats[1].api.limitWarning = "a batch"; });
    row("connections", Kind::ConnectionsFull, "--max-connections", told(Kind::ConnectionsFull));
    row("pausing", Kind::Pausing, "swaps", told(Kind::Pausing));
    row("not joined", Kind::NotJoined, "another cluster", told(Kind::NotJoined));
    row("no lease", Kind::Behind, "asks other members for each read", told(Kind::Behind));
    row("clock wrong", Kind::ClockWrong, "refuses writes", told(Kind::ClockWrong));
    row("cut off from another member", Kind::ConnectionBroken, "does not reach all members",
        told(Kind::ConnectionBroken));
    row("cut off from this node", Kind::ConnectionBroken, "cannot be reached from 10.0.0.10:6660",
        [](Cluster &cluster) { cluster.isCutOff = true; });
    row("memory nearly full", Kind::MemoryNearlyFull, "uses 91 % of its memory",
        [](Cluster &cluster) { cluster.beats[1].space.memoryUsedPermille = 905; });
    row("disk nearly full", Kind::DiskNearlyFull, "uses 91 % of its disk",
        [](Cluster &cluster) { cluster.beats[1].space.diskUsedPermille = 905; });
    row("repairing", Kind::Repairing, "is being repaired",
        [](Cluster &cluster) { cluster.beats[1].repair.mayLack = true; });
    row("down", Kind::Down, "has been down for", [](Cluster &cluster) {
        auto record = Bench::memberRecord(21, MemberState::Down);
        cluster.isCutOff = true;
        cluster.bench.feed(LinkClosed{cluster.peers[1].link});
        cluster.pass(6000);
        cluster.bench.gossip(cluster.peers[0], {record});
    });
    row("down with another secret", Kind::Down, " (port 16660: it has another secret)",
        [](Cluster &cluster) {
            Bench &bench = cluster.bench;
            cluster.isCutOff = true;
            bench.feed(LinkClosed{cluster.peers[1].link});
            cluster.pass(1000);
            const LinkId link = ++bench.lastLink;
            bench.feed(LinkOpened{link, true, bench.dials.back().dial, "10.0.0.10", "10.0.0.21"});
            bench.feed(LinkClosed{link, "it has another secret"});
            cluster.pass(5000);
            bench.gossip(cluster.peers[0], {Bench::memberRecord(21, MemberState::Down)});
        });
}

/// They do not keep this node from taking writes.
void TestNodeProblems::problemsOfMembersAreShown()
{
    QFETCH(const Change, change);
    QFETCH(const int, kind);
    QFETCH(const QByteArray, text);
    Cluster cluster;
    change(cluster);
    cluster.pass(8000);
    const std::vector<Problem> problems = cluster.bench.row(21).problems;
    QCOMPARE(problems.size(), 1U);
    QCOMPARE(static_cast<int>(problems[0].kind), kind);
    QVERIFY2(problems[0].text.startsWith("10.0.0.21:6660 ") && problems[0].text.contains(text),
             problems[0].text.constData());
    QVERIFY(cluster.problemsOf(kSelf).empty() && cluster.problemsOf(20).empty());
    QCOMPARE(cluster.bench.node->view().writeRefusal(), nullptr);
    QCOMPARE(cluster.bench.write("k").status, Status::Done);
}

/// A peer that seldom gets a heartbeat would show the old state for a minute.
void TestNodeProblems::peersAreToldAtOnce()
{
    Cluster cluster;
    cluster.disk.whyFull = "the disk is full";
    cluster.pass(1200);
    for (const Bench::Peer &peer : cluster.peers)
        QCOMPARE(cluster.bench.sentOn<Heartbeat>(peer.link).back().health.problems, 1U);
}

void TestNodeProblems::ownCertificateNeedsAttention()
{
    Cluster cluster;
    cluster.bench.feed(Tick{.api = {"has expired"}});
    QCOMPARE(cluster.bench.row(kSelf).problems.at(0).text,
             "10.0.0.10:6660 has a --tls-cert that has expired");
    cluster.bench.tick();
    QVERIFY(cluster.problemsOf(kSelf).empty());
}

void TestNodeProblems::nodeWithoutLeaseNeedsAttention()
{
    Cluster cluster;
    for (int step = 0; step < 60; ++step) {
        QVERIFY(step > 45 || cluster.problemsOf(kSelf).empty());
        for (const Bench::Peer &peer : cluster.peers)
            cluster.bench.receive(peer, LeaseStatus{.excluded = {kSelf}});
        cluster.pass(200);
    }
    QCOMPARE(cluster.problemsOf(kSelf), std::vector{Kind::Behind});
}

void TestNodeProblems::ownProblemIsNotShownForMemberWithoutLink()
{
    Cluster cluster;
    cluster.disk.whyFull = "the disk is full";
    cluster.isCutOff = true;
    cluster.pass(8000);
    QCOMPARE(cluster.problemsOf(21), std::vector{Kind::ConnectionBroken});
}

/// The member may have got the writes from the third one.
void TestNodeProblems::memberWithoutLinkIsNotSaidToLackWrites()
{
    Cluster cluster;
    cluster.isCutOff = true;
    cluster.bench.feed(LinkClosed{cluster.peers[1].link});
    (void)cluster.bench.write("key");
    cluster.pass(12'000);
    QVERIFY(cluster.bench.row(21).problems.back().text.contains("has not confirmed writes for"));
}

void TestNodeProblems::hangingDiskIsShownWithoutOwnClients()
{
    Cluster cluster;
    cluster.bench.isDiskHeld = true;
    cluster.bench.receive(cluster.peers[0],
                          Push{1, {testing::record("k", {quint64{testing::kWallMs} << 16, 20})}});
    cluster.pass(6000);
    QCOMPARE(cluster.problemsOf(kSelf), std::vector{Kind::FileBroken});
}

void TestNodeProblems::hangingSaveOfTheStateIsShown()
{
    Cluster cluster;
    cluster.bench.isStateHeld = true;
    cluster.bench.feed(Requested<OperatorRequest>{1, {OperatorRequest::Kind::Revoke, 0, {7, 1}}});
    cluster.pass(4000);
    QVERIFY(cluster.problemsOf(kSelf).empty());
    cluster.pass(2000);
    QCOMPARE(cluster.problemsOf(kSelf), std::vector{Kind::FileBroken});
}

void TestNodeProblems::failingSaveOfTheStateIsShownUntilItWorks()
{
    Cluster cluster;
    cluster.bench.isStateRefused = true;
    cluster.bench.feed(Requested<OperatorRequest>{1, {OperatorRequest::Kind::Revoke, 0, {7, 1}}});
    cluster.pass(2000);
    QCOMPARE(cluster.problemsOf(kSelf), std::vector{Kind::FileBroken});
    cluster.bench.isStateRefused = false;
    cluster.pass(2000);
    QVERIFY(cluster.problemsOf(kSelf).empty());
}

void TestNodeProblems::fullLineIsNoClockOffset()
{
    Cluster cluster;
    cluster.pass(8000);
    Bench &bench = cluster.bench;
    Heartbeat late = cluster.beats[0]; // It was on its way for 8 seconds.
    late.clocks.wallMs -= 8000;
    late.timing.echoMs = bench.now.monoMs - 8000;
    for (const Bench::Peer &peer : cluster.peers)
        bench.receive(peer, late);
    QVERIFY(cluster.problemsOf(kSelf).empty() && cluster.problemsOf(20).empty());
}

void TestNodeProblems::clockThatDiffersFromMostIsNamed()
{
    Cluster cluster;
    cluster.bench.now.wallMs += 40'000;
    cluster.pass(5000);
    QCOMPARE(cluster.problemsOf(kSelf), std::vector{Kind::ClockOffset});
    QVERIFY(cluster.bench.row(kSelf).problems.front().text.endsWith(
        " s ahead, compared with most members"));
    QVERIFY(cluster.problemsOf(20).empty() && cluster.problemsOf(21).empty());
    cluster.bench.now.wallMs -= 40'000;
    cluster.pass(5000);
    QVERIFY(cluster.problemsOf(kSelf).empty());
}

void TestNodeProblems::wrongClockIsStillNamedWhenVoteIsSplit()
{
    Cluster cluster;
    cluster.bench.now.wallMs += 20'000;
    cluster.pass(5000);
    cluster.isCutOff = true;
    cluster.pass(30'000);
    for (int step = 0; step < 50; ++step) { // The clock drifts further.
        cluster.bench.now.wallMs += 20;
        cluster.pass(1000);
    }
    QCOMPARE(std::ranges::count(cluster.problemsOf(kSelf), Kind::ClockOffset), 1);
    QCOMPARE(std::ranges::count(cluster.problemsOf(20), Kind::ClockOffset), 0);
}

void TestNodeProblems::tooFewMembersForTheDefaultsAreShown()
{
    using enum WriteConcern::Kind;
    for (const auto &[isForReads, kind] :
         {std::pair{false, All}, {true, All}, {false, Quorum}, {true, Quorum}}) {
        Bench bench;
        (isForReads ? bench.config.readConcern : bench.config.writeConcern) = {kind};
        bench.start();
        if (kind == All)
            bench.join(20);
        const Bench::Peer lost = bench.join(21);
        QVERIFY(bench.row(kSelf).problems.empty());
        bench.feed(LinkClosed{lost.link});
        QCOMPARE(bench.node->view().readRefusal() != nullptr, isForReads);
        QCOMPARE(bench.node->view().takesWrites(), isForReads);
    }
}

void TestNodeProblems::tooFewDisksAreShown()
{
    for (const bool isQuorumTheDefault : {false, true}) {
        Cluster cluster(isQuorumTheDefault ? WriteConcern{WriteConcern::Kind::Quorum}
                                           : NodeConfig().writeConcern);
        Bench &bench = cluster.bench;
        cluster.beats[0].health.problems = kRefusesCopies;
        cluster.beats[1].health.problems = bitOf(Kind::DiskFull); // It still has its reserve.
        cluster.pass(1000);
        QVERIFY(cluster.problemsOf(kSelf).empty());

        cluster.beats[1].health.problems |= kRefusesCopies;
        cluster.pass(1000);
        QCOMPARE(cluster.problemsOf(kSelf), std::vector{Kind::TooFewDisks});
        QCOMPARE(bench.node->view().takesWrites(), !isQuorumTheDefault);

        cluster.beats[1].health.problems = 0;
        cluster.pass(1000);
        QVERIFY(cluster.problemsOf(kSelf).empty());
    }
}

void TestNodeProblems::diskThatRefusesCopiesIsTold()
{
    Cluster cluster;
    Bench &bench = cluster.bench;
    const auto isTold = [&] {
        cluster.pass(2000);
        return (bench.sentOn<Heartbeat>(cluster.peers[0].link).back().health.problems &
                kRefusesCopies) != 0;
    };
    cluster.disk.whyFull = "the disk is full";
    cluster.disk.refusesCopies = true;
    QVERIFY(isTold());
    cluster.disk.refusesCopies = false;
    QVERIFY(!isTold());
    bench.isDiskFull = true;
    bench.receive(cluster.peers[0], Push{1, {testing::record("k", {1, 20}, "1")}});
    QVERIFY(isTold());
    bench.isDiskFull = false;
    cluster.disk = {};
    cluster.pass(6000);
    QVERIFY(!isTold());
}

QTEST_GUILESS_MAIN(TestNodeProblems)
#include "tst_node_problems.moc"
