// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/session.h"
#include "tests/shared/client/fake_cluster.h"

#include <QTest>

using namespace dynakv;

/// Tests how `exec` and `pull` read their keys.
class TestSessionValues : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void allPrefixesShowOneDeployment()
    {
        test::FakeCluster cluster(1);
        const auto deploy = [&] {
            for (const char *key : {"web/user", "common/host", "other"})
                cluster.putJson(key, QByteArray::number(cluster.listings()));
        };
        deploy();
        cluster.offerSnapshots();
        cluster.afterEachListing(deploy);
        cli::Session session({.nodes = {cluster.endpoint(0)}});
        const auto read = session.readValues({"web/", "common/"});
        QVERIFY(read.ok());
        QCOMPARE(read.value->size(), 2U);
        QCOMPARE(cli::valuesBelow(*read.value, "web/").at("user").bytes, "0");
        QCOMPARE(cli::valuesBelow(*read.value, "common/").at("host").bytes, "0");
        QTRY_COMPARE(cluster.openSnapshots(), 0);
    }
};

QTEST_GUILESS_MAIN(TestSessionValues)
#include "tst_session_values.moc"
