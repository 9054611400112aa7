// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/node_list.h"

#include "shared/base/limits.h"
#include "shared/client/credentials.h"

#include <QTest>

using namespace dynakv::client;
using dynakv::base::Endpoint;

namespace {

const Endpoint kA{"a", 1};
const Endpoint kB{"b", 1};
const Endpoint kC{"c", 1};
using Nodes = std::vector<Endpoint>;

} // namespace

class NodeListTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void nodeInUseComesFirst();
    void failedNodeComesLastForTenSeconds();
    void seedsAndNodeInUseAreKept();
    void numberOfNodesIsLimited();
    void singleNodeMayBeBehindForwardedPort();
    void addressInAccessFileNeedsNoPort();
};

void NodeListTest::singleNodeMayBeBehindForwardedPort()
{
    const Endpoint forwarded{"127.0.0.1", 7000};
    dynakv::base::api::ClusterStatus status;
    status.members = {{.address = "127.0.0.1:6660", .state = "alive", .isSelf = true},
                      {.address = "127.0.0.1:6661", .state = "left"}};
    QCOMPARE(addressesOf(status, forwarded), Nodes{forwarded});
    status.members[1].state = "alive"; // Then the port can be that of a load balancer.
    QCOMPARE(addressesOf(status, forwarded), (Nodes{{"127.0.0.1", 6660}, {"127.0.0.1", 6661}}));
}

void NodeListTest::nodeInUseComesFirst()
{
    NodeList list({kA, kB, kA});
    QCOMPARE(list.candidates({}), (Nodes{kA, kB}));
    list.use(kB);
    QCOMPARE(list.candidates({}), (Nodes{kB, kA}));
    list.use(kC); // Not known before.
    QCOMPARE(list.inUse(), kC);
    QCOMPARE(list.candidates({}), (Nodes{kC, kA, kB}));
}

void NodeListTest::failedNodeComesLastForTenSeconds()
{
    NodeList list({kA, kB, kC});
    const NodeList::Time start = NodeList::Time() + std::chrono::hours(1);
    list.markFailed(kB, start);
    QCOMPARE(list.candidates(start), (Nodes{kA, kC, kB}));
    QCOMPARE(list.candidates(start + std::chrono::seconds(10)), (Nodes{kA, kB, kC}));
    list.markFailed(kB, start);
    list.markAnswered(kB);
    QCOMPARE(list.candidates(start), (Nodes{kA, kB, kC}));
}

void NodeListTest::seedsAndNodeInUseAreKept()
{
    NodeList list({kA});
    list.setMembers({kB, kC});
    list.use(kB);
    list.setMembers({kC});
    QCOMPARE(list.candidates({}), (Nodes{kB, kA, kC}));
    list.use(kA);
    list.setMembers({kC});
    QCOMPARE(list.candidates({}), (Nodes{kA, kC}));
}

void NodeListTest::addressInAccessFileNeedsNoPort()
{
    QVERIFY(nodesIn("DynaKV-Nodes: a:1, b\n") == (Nodes{kA, {"b", 6660}}));
}

void NodeListTest::numberOfNodesIsLimited()
{
    NodeList list({kA});
    Nodes many;
    for (int i = 0; i < 5000; ++i)
        many.push_back({"n" + QByteArray::number(i), 1});
    list.setMembers(many);
    QVERIFY(list.candidates({}).size() <= dynakv::base::limits::kMembersMax + 16u);
}

QTEST_APPLESS_MAIN(NodeListTest)
#include "tst_node_list.moc"
