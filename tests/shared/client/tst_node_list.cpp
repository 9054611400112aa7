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
    void givenAddressesComeBeforeEachMember();
    void failedNodeGoesToTheEnd();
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
    QCOMPARE(addressesOf(status, forwarded), (Nodes{{"127.0.0.1", 6661}, {"127.0.0.1", 6660}}));
}

void NodeListTest::givenAddressesComeBeforeEachMember()
{
    NodeList list({kA});
    list.setMembers({kB, kA, kC});
    QCOMPARE(list.route(), (Nodes{kA, kB, kA, kC}));
    list.use(kB);
    QCOMPARE(list.route(), (Nodes{kB, kA, kC}));
    list.setMembers({});
    QCOMPARE(list.route(), (Nodes{kB, kA}));
}

void NodeListTest::failedNodeGoesToTheEnd()
{
    NodeList list({kA});
    list.setMembers({kB, kC});
    list.markFailed(kB);
    list.setMembers({kB, kC});
    QCOMPARE(list.route(), (Nodes{kA, kC, kA, kB}));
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
    QVERIFY(list.all().size() <= dynakv::base::limits::kMembersMax + 16u);
}

QTEST_APPLESS_MAIN(NodeListTest)
#include "tst_node_list.moc"
