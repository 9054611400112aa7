// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/app/addresses.h"

#include <QTcpServer>
#include <QTest>

#include <future>

using namespace dynakv;
using base::Endpoint;

namespace {

std::vector<base::JoinTarget> targets(const QList<QByteArray> &texts)
{
    std::vector<base::JoinTarget> list;
    for (const QByteArray &text : texts)
        list.push_back(base::parseJoinTarget(text).value());
    return list;
}

} // namespace

class TestAddresses : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void ownAddressIsNotJoined_data();
    void ownAddressIsNotJoined();
    void ownAddressIsRemembered_data();
    void ownAddressIsRemembered();
    void advertisedAddressIsNotJoined();
    void portInUseIsReportedWithRemedy();
    void foreignAddressIsReported();
    void namesResolve();
    void wrongAdvertisedHostGivesWarning();
    void silentNameServerDoesNotStopStart();
};

void TestAddresses::ownAddressIsNotJoined_data()
{
    QTest::addColumn<QByteArray>("listen");
    QTest::addColumn<QList<QByteArray>>("join");
    QTest::addColumn<QList<QByteArray>>("dialled");
    QTest::addColumn<int>("remarks");
    using List = QList<QByteArray>;
    const auto row = [](const char *name, const char *listen, const List &join, const List &dialled,
                        int remarks) {
        QTest::newRow(name) << QByteArray(listen) << join << dialled << remarks;
    };
    row("another port", "127.0.0.1:6661", {"127.0.0.1:6660"}, {"127.0.0.1:6660"}, 0);
    row("itself", "127.0.0.1:6660", {"127.0.0.1:6660"}, {}, 1);
    row("itself by name", "127.0.0.1:6660", {"localhost:6660"}, {}, 1);
    row("the seed's container", "0.0.0.0:6660", {"0.0.0.0:6660", "node1:6660"}, {"node1:6660"}, 0);
    row("own interface", "0.0.0.0:6660", {"10.0.0.5:6660"}, {}, 1);
    row("own name", "0.0.0.0:6660", {"me:6660"}, {}, 1);
    row("own loopback", "0.0.0.0:6660", {"127.0.0.1:6660"}, {}, 1);
    row("another container", "0.0.0.0:6660", {"10.0.0.6:6660"}, {"10.0.0.6:6660"}, 0);
    row("another address of this machine", "127.0.0.2:6660", {"10.0.0.5:6660"}, {"10.0.0.5:6660"},
        0);
    row("another node here", "0.0.0.0:6661", {"0.0.0.0:6660"}, {"127.0.0.1:6660"}, 1);
    row("another node here, IPv6", "[::]:6661", {"[::]:6660"}, {"[::1]:6660"}, 1);
    row("other machines, from the loopback", "127.0.1.1:6660", {"a:6660", "b:6660"},
        {"a:6660", "b:6660"}, 1);
    row("twice", "10.0.0.5:1", {"a:6660", "a:6660"}, {"a:6660"}, 0);
}

void TestAddresses::ownAddressIsNotJoined()
{
    QFETCH(const QByteArray, listen);
    QFETCH(const QList<QByteArray>, join);
    QFETCH(const QList<QByteArray>, dialled);
    QFETCH(const int, remarks);
    const app::JoinPlan plan = app::planJoin(targets(join), base::parseEndpoint(listen).value(),
                                             {"localhost", "me", "127.0.0.1", "10.0.0.5"});
    QCOMPARE(plan.targets, targets(dialled));
    QCOMPARE(static_cast<int>(plan.remarks.size()), remarks);
}

void TestAddresses::ownAddressIsRemembered_data()
{
    QTest::addColumn<QByteArray>("own");
    QTest::addColumn<bool>("isListed");
    QTest::newRow("host name") << QByteArray("me:6660") << true;
    QTest::newRow("IP address") << QByteArray("10.0.0.5:6660") << true;
    // These mean another machine on each machine.
    QTest::newRow("localhost") << QByteArray("localhost:6660") << false;
    QTest::newRow("wildcard") << QByteArray("0.0.0.0:6660") << false;
}

void TestAddresses::ownAddressIsRemembered()
{
    QFETCH(const QByteArray, own);
    QFETCH(const bool, isListed);
    const app::JoinPlan plan = app::planJoin(targets({own, "a:6660"}), {"0.0.0.0", 6660},
                                             {"localhost", "me", "127.0.0.1", "10.0.0.5"});
    QCOMPARE(plan.targets, targets({"a:6660"}));
    QCOMPARE(!plan.listedAs.isEmpty(), isListed);
}

void TestAddresses::advertisedAddressIsNotJoined()
{
    const auto list = targets({"a:6660", "nat:6660", "nat:7000"});
    const Endpoint listen{"0.0.0.0", 6660};
    QCOMPARE(app::planJoin(list, listen, {}, {"nat", 0}).targets, targets({"a:6660", "nat:7000"}));
    const app::JoinPlan plan = app::planJoin(list, listen, {}, {"nat", 7000});
    QCOMPARE(plan.targets, targets({"a:6660", "nat:6660"}));
    QCOMPARE(plan.listedAs, (Endpoint{"nat", 7000}));
    QCOMPARE(app::planJoin(targets({"a:6660"}), listen, {}, {"a", 0}).targets.size(), 1U);
    QCOMPARE(app::planJoin(list, listen, {"a"}, {"nat", 0}).targets.size(), 2U);
}

void TestAddresses::portInUseIsReportedWithRemedy()
{
    QTcpServer taken;
    QTcpServer free;
    QVERIFY(taken.listen(QHostAddress::LocalHost));
    QVERIFY(free.listen(QHostAddress::LocalHost));
    const Endpoint busy{"127.0.0.1", taken.serverPort()};
    const Endpoint idle{"127.0.0.1", free.serverPort()};
    free.close();

    QVERIFY(!app::probeAddresses(idle, idle));
    const auto api = app::probeAddresses(busy, idle);
    QVERIFY(api);
    QCOMPARE(api->code, app::ExitCode::Unavailable);
    QVERIFY2(api->message.contains(busy.toString()), api->message.constData());
    QVERIFY2(api->message.contains("choose another LISTEN port"), api->message.constData());
    const auto cluster = app::probeAddresses(idle, busy);
    QVERIFY(cluster);
    QVERIFY2(cluster->message.contains("choose another --cluster-port"),
             cluster->message.constData());
}

void TestAddresses::foreignAddressIsReported()
{
    // TEST-NET-1 (RFC 5737) belongs to no machine.
    const auto failure = app::probeAddresses({"192.0.2.1", 6660}, {"192.0.2.1", 16660});
    QVERIFY(failure);
    QVERIFY2(failure->message.contains("does not have that address"), failure->message.constData());
}

void TestAddresses::namesResolve()
{
    QCOMPARE(app::resolveListen({"localhost", 1}).value(), (Endpoint{"127.0.0.1", 1}));
    QCOMPARE(app::resolveListen({"::1", 1}).value(), (Endpoint{"::1", 1}));
    QVERIFY(!app::resolveListen({"no-such-host.invalid", 1}));
}

void TestAddresses::wrongAdvertisedHostGivesWarning()
{
    const auto warning = [](const char *host, const char *join) {
        const auto resolve = [](const QByteArray &name) {
            return QList<QHostAddress>(name == "alias" ? 1 : 0,
                                       QHostAddress(QStringLiteral("10.0.0.5")));
        };
        return app::advertiseWarning({host, 0}, targets({join}), {"localhost", "me", "10.0.0.5"},
                                     resolve, 600'000)
            .value_or(QByteArray());
    };
    for (const char *host : {"", "me", "alias", "10.0.0.5"})
        QCOMPARE(warning(host, "a:6660"), QByteArray());
    QVERIFY(warning("10.0.0.6", "a:6660").contains("not an address of this machine"));
    QVERIFY(warning("no-such-host.invalid", "a:6660").contains("has no address"));
    QVERIFY(warning("127.0.0.1", "a:6660").contains("If a:6660 is on another machine"));
    QCOMPARE(warning("127.0.0.1", "me:6661"), QByteArray());
}

void TestAddresses::silentNameServerDoesNotStopStart()
{
    std::promise<net::NameLookup::Addresses> answer;
    const auto resolve = [late = answer.get_future().share()](const QByteArray &) {
        return late.get();
    };
    const auto warning = app::advertiseWarning({"db1", 0}, {}, {}, resolve, 1);
    answer.set_value({});
    QVERIFY(warning && warning->contains("the name server is slow or down"));
}

QTEST_GUILESS_MAIN(TestAddresses)
#include "tst_addresses.moc"
