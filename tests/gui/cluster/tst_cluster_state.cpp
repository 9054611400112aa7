// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/cluster/cluster_history.h"
#include "admin-gui/cluster/cluster_state.h"
#include "admin-gui/cluster/node_layout.h"

#include <QTest>

using namespace dynakv::admin;
using dynakv::base::api::ClusterStatus;
using dynakv::base::api::GroupStatus;

namespace {

/// Returns a cluster with one member for each letter: up, down, joining or left. Their ids are
/// a, b, c and so on. With more than three, partition i is on the three members from i on.
ClusterStatus statusOf(const QByteArray &letters)
{
    ClusterStatus status{.state = "ready", .placement = {.copies = 3}};
    const auto idOf = [&](qsizetype i) { return QByteArray(1, char('a' + i % letters.size())); };
    for (qsizetype i = 0; i < letters.size(); ++i) {
        const char *const states[] = {"alive", "down", "joining", "left"};
        status.members.push_back({.id = idOf(i),
                                  .address = idOf(i) + ":1",
                                  .state = states[QByteArray("udjl").indexOf(letters[i])],
                                  .partitions = 192});
    }
    status.groups.emplace();
    for (int i = 0; i < kPartitions && letters.size() > 3; ++i)
        status.groups->append({{idOf(i), idOf(i + 1), idOf(i + 2)}});
    return status;
}

} // namespace

class ClusterStateTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void headlineNamesTheWorst_data();
    void headlineNamesTheWorst();
    void outageNamesRedisClients();
    void eachCauseHasOneLine();
    void progressFollowsTheCopiedKeys();
    void historyListsChangesAndLeavesGaps();
    void cardsStayApartAndInsideTheirZones();
};

void ClusterStateTest::headlineNamesTheWorst_data()
{
    QTest::addColumn<QString>("headline");
    QTest::addColumn<QByteArray>("counts"); // Of the partitions, in the order of Copies.
    const auto row = [](const char *members, const char *headline, const QByteArray &counts) {
        QTest::newRow(members) << QString::fromUtf8(headline) << counts;
    };
    row("u", "All is well. 1 node is up", "256 0 0 0 0");
    row("uul", "All is well. 2 nodes are up", "256 0 0 0 0");
    row("uud", "1 node is down. All data is available", "0 0 256 0 0");
    row("ud", "Outage: locks, counters and conditional writes fail for all data", "0 0 0 256 0");
    row("uuud", "1 node is down. All data is available", "64 0 192 0 0");
    row("uudd", "Outage: locks, counters and conditional writes fail for 50 % of the data",
        "0 0 128 128 0");
    row("uddd", "Outage: 25 % of the data cannot be reached", "0 0 0 192 64");
}

void ClusterStateTest::headlineNamesTheWorst()
{
    const ClusterStatus status = statusOf(QTest::currentDataTag());
    QTEST(verdictOf(status).headline, "headline");
    QByteArrayList counts;
    for (int state = 0; state <= int(Copies::None); ++state)
        counts += QByteArray::number(
            qint64(std::ranges::count(partitionStatesOf(status), Copies(state))));
    QTEST(counts.join(' '), "counts");
}

void ClusterStateTest::outageNamesRedisClients()
{
    const auto cause = [](const char *members) { return verdictOf(statusOf(members)).causes[0]; };
    for (const char *members : {"ud", "udd", "uudd", "uddd"})
        QVERIFY2(cause(members).contains(u"Redis clients are not served."), members);
    QVERIFY(cause("uuuudd").startsWith(u"Redis clients are not served for these keys."));
    QVERIFY(!cause("uud").contains(u"Redis"));
}

void ClusterStateTest::eachCauseHasOneLine()
{
    ClusterStatus status = statusOf("uuuuudddddd");
    for (auto &member : status.members) {
        member.problems = {{member.state == "down" ? "down" : "no_majority", "a consequence"}};
        if (member.id < "c")
            member.problems.push_back({"disk_slow", member.address + " has a slow disk"});
    }
    status.members[0].unreached = {"b", "f"}; // The second one is down.
    status.members[1].unreached = {"a"};
    status.members[3].slow = {"c"};
    QCOMPARE(verdictOf(status).causes.join(u'\n').toUtf8(),
             "Locks, counters and conditional writes fail for another 18 %. "
             "Redis clients are not served.\n"
             "f:1, g:1, h:1 and 3 more are down. Start them again.\n"
             "The connection is broken: a:1 ↔ b:1. Check the network.\n"
             "The connection is slow: c:1 ↔ d:1. Check the network.\n"
             "a:1 has a slow disk. This also affects 1 other node.");
    QCOMPARE(linksOf(status, true).size(), 10U);
    QCOMPARE(linksOf(status, false), (std::vector<NodeLink>{{"a", "b", NodeLink::State::Broken},
                                                            {"c", "d", NodeLink::State::Slow}}));
}

void ClusterStateTest::progressFollowsTheCopiedKeys()
{
    ClusterStatus status = statusOf("uuuu");
    for (int i = 0; i < kPartitions; ++i)
        (*status.groups)[i] =
            i < 100 ? GroupStatus{{"a", "b", "c"}, "d", "a"} : GroupStatus{{"a", "b", "c"}};
    for (auto &member : status.members) {
        member.partitions = member.id == "d" ? 0 : 256;
        member.keys = member.partitions * 10;
    }
    QCOMPARE(movedPercentOf(status), 0);
    status.members[3].keys = 400;
    QCOMPARE(movedPercentOf(status), 38);
    status.members[3].keys = 5000;
    QCOMPARE(movedPercentOf(status), 95);
    QCOMPARE(partitionsOf(status, "d").count(), 100U);
    QCOMPARE(std::ranges::count(partitionStatesOf(status), Copies::Moving), 100);
}

void ClusterStateTest::historyListsChangesAndLeavesGaps()
{
    ClusterHistory history;
    QStringList texts;
    qint64 nowMs = 0;
    for (const char *members : {"uu", "uuj", "udu", "udu", "uul"}) {
        ClusterStatus status = statusOf(members);
        status.members[1].requestsPerSecond = 7;
        for (const ClusterHistory::Event &event : history.add(status, nowMs += 1000))
            texts += event.text;
    }
    QCOMPARE(texts.join(u", ").toUtf8(), "b:1 went down, c:1 joined, b:1 is back, c:1 was removed");
    QCOMPARE(history.samplesOf("b").size(), 3);
    history.add(statusOf("uu"), ClusterHistory::kSpanMs + 4000);
    QCOMPARE(history.samplesOf("b").size(), 1);
}

void ClusterStateTest::cardsStayApartAndInsideTheirZones()
{
    const QList<int> clusters[] = {{1},          {2},  {3},       {4},
                                   {5},          {6},  {1, 1, 1}, {2, 2, 2},
                                   {10, 10, 10}, {30}, {1, 29},   QList<int>(30, 1)};
    for (const QList<int> &counts : clusters) {
        for (int width = 230; width < 2000; width += 59) {
            const NodeLayout layout = layOutNodes(counts, {width, 300});
            const QRect area(0, 0, width, std::max(300, layout.heightMin));
            qsizetype card = 0;
            for (qsizetype zone = 0; zone < counts.size(); ++zone)
                for (int i = 0; i < counts[zone]; ++i, ++card)
                    QVERIFY((layout.zones[zone] & area).contains(layout.cards[card]));
            for (const QRect &one : layout.cards)
                QCOMPARE(std::ranges::count_if(layout.cards,
                                               [&](QRect other) { return one.intersects(other); }),
                         1);
        }
    }
}

QTEST_GUILESS_MAIN(ClusterStateTest)
#include "tst_cluster_state.moc"
