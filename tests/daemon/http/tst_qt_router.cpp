// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/http/qt_router.h"

#include <QTest>

using namespace dynakv::http;

class TestQtRouter : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void initTestCase();
    void init() { m_served.clear(); }
    void qtRoutesByMethodAndPath_data();
    void qtRoutesByMethodAndPath();
    void unknownPathsAreNotFound_data();
    void unknownPathsAreNotFound();

private:
    void dispatch(Method method, const QByteArray &path)
    {
        const auto [isMade, rule] = m_router->choose(method, path);
        QVERIFY(isMade);
        m_served += rule ? m_names.at(*rule) : "missing";
    }

    std::unique_ptr<Router> m_router;
    std::vector<QByteArray> m_names = {};
    QByteArray m_served = {};
};

void TestQtRouter::initTestCase()
{
    std::vector<RoutingRule> rules;
    for (const auto &[method, path] : std::initializer_list<std::pair<Method, const char *>>{
             {Method::Get, "/a"}, {Method::Put, "/a"}, {Method::Get, "/b"}}) {
        m_names.push_back(toText(method).toByteArray() + ' ' + path);
        rules.push_back(
            {method, path, [path = path](QByteArrayView sent) { return sent == path; }});
    }
    m_router = Router::make(rules);
    QVERIFY(m_router);
}

void TestQtRouter::qtRoutesByMethodAndPath_data()
{
    QTest::addColumn<int>("method");
    QTest::addColumn<QByteArray>("path");
    QTest::addColumn<QByteArray>("served");
    const auto row = [](Method method, const char *path, const char *served) {
        QTest::addRow("%s %s", toText(method).data(), path)
            << static_cast<int>(method) << QByteArray(path) << QByteArray(served);
    };
    row(Method::Get, "/a", "GET /a");
    row(Method::Head, "/a", "GET /a");
    row(Method::Put, "/a", "PUT /a");
    row(Method::Post, "/a", "missing");
    row(Method::Delete, "/a", "missing");
    row(Method::Options, "/a", "missing");
    row(Method::Patch, "/a", "missing");
    row(Method::Get, "/b", "GET /b");
    row(Method::Put, "/b", "missing");
    row(Method::Get, "/%61", "missing");
    row(Method::Options, "*", "missing");
}

void TestQtRouter::qtRoutesByMethodAndPath()
{
    QFETCH(int, method);
    QFETCH(QByteArray, path);
    dispatch(static_cast<Method>(method), path);
    QTEST(m_served, "served");
}

void TestQtRouter::unknownPathsAreNotFound_data()
{
    QTest::addColumn<QByteArray>("path");
    for (int c = 0x21; c < 0x7f; ++c)
        QTest::addRow("0x%x", c) << "/k" + QByteArray(2, static_cast<char>(c)) + "/x";
    for (const char *path :
         {"//host/a", "//", "/../..", "/%", "/%00%zz", "/http://h:x/", "/ HTTP/1.1"})
        QTest::addRow("%s", path) << QByteArray(path);
    QTest::newRow("long") << "/" + QByteArray(8000, 'a');
}

void TestQtRouter::unknownPathsAreNotFound()
{
    QFETCH(QByteArray, path);
    dispatch(Method::Get, path);
    QCOMPARE(m_served, "missing");
    dispatch(Method::Get, "/a"); // The next request is not affected.
    QCOMPARE(m_served, "missingGET /a");
}

QTEST_GUILESS_MAIN(TestQtRouter)
#include "tst_qt_router.moc"
