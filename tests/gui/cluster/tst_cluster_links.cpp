// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/cluster/node_picture.h"
#include "tests/gui/support/window_driver.h"
#include "tests/support/network_cluster.h"
#include "tests/support/own_namespaces.h"

#include <QApplication>

using namespace dynakv::admin;
using namespace dynakv::test;

/// The window shows a fault between two other nodes. Each node has a network namespace.
class ClusterLinksTest final : public QObject
{
    Q_OBJECT
public:
    QString setupError;

private Q_SLOTS:
    void brokenLinkStandsOut();
};

void ClusterLinksTest::brokenLinkStandsOut()
{
    const QString error = setupError.isEmpty() ? LocalNetwork(1).failure() : setupError;
    if (!error.isEmpty())
        QSKIP(qPrintable(QStringLiteral("needs network namespaces. ") + error));
    NetworkCluster cluster(3);
    QVERIFY(cluster.start(3));
    cluster.network().blockFromTo(1, 2);
    cluster.network().blockFromTo(2, 1);
    const LocalNetwork::OnMachine here(cluster.network(), 0);
    WindowDriver driver;
    QVERIFY(driver.connectTo({LocalNetwork::hostOf(0), 6660}));
    driver.press("page1");
    const auto &links = driver.find<NodePicture>("nodePicture").links();
    const auto count = [&links](NodeLink::State state) {
        return std::ranges::count(links, state, &NodeLink::state);
    };
    VERIFY_SOON(count(NodeLink::State::Broken) == 1 && count(NodeLink::State::Good) == 2);
    const QString causes = driver.find<QLabel>("clusterCauses").text();
    QVERIFY2(causes.contains(u"broken") && causes.contains(u"10.89.0.2") &&
                 causes.contains(u"10.89.0.3"),
             qPrintable(causes));
}

int main(int argc, char **argv)
{
    ClusterLinksTest test;
    test.setupError = isolateNetwork();
    const QApplication application(argc, argv);
    return QTest::qExec(&test, argc, argv);
}
#include "tst_cluster_links.moc"
