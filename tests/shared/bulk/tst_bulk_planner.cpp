// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/planner.h"
#include "tests/shared/client/fake_node.h"

#include <QTest>
#include <QUrlQuery>

using namespace dynakv;
using Kind = bulk::Change::Kind;
using test::FakeNode;
using test::FakeRequest;

namespace {

constexpr int kStoredKeys = 10'000;
constexpr char kTimes[] = R"("version":"v","updated_at":"2026-01-01T00:00:00.000Z")";

QByteArray keyAt(int number)
{
    return QByteArray::number(number).rightJustified(5, '0');
}

/// A cluster that has the keys with even numbers below kStoredKeys, each with the value 1.
struct EvenKeys
{
    QByteArray coverage = {}; ///< The last members of a page. Empty: a majority cannot be listed.
    int keysRead = 0;         ///< By their names.

    QByteArray answer(const FakeRequest &request)
    {
        QByteArrayList rows;
        if (request.method == "POST") {
            for (const QByteArray &line : request.body.trimmed().split('\n'))
                rows += line.chopped(2).right(5).toInt() % 2 == 0
                            ? QByteArray(R"({"status":200,"value":1,)") + kTimes + '}'
                            : QByteArray(R"({"status":404})");
            keysRead += static_cast<int>(rows.size());
            return FakeNode::response(200, rows.join('\n'));
        }
        if (request.target.contains("majority") && coverage.isEmpty())
            return FakeNode::response(403, R"({"status":403})", "X-Request-Id: 1\r\n");
        const QUrlQuery query(QUrl::fromEncoded(request.target));
        const int limit = std::min(query.queryItemValue(QStringLiteral("limit")).toInt(), 300);
        int number = (query.queryItemValue(QStringLiteral("from")).toInt() + 1) / 2 * 2;
        for (; number < kStoredKeys && rows.size() < limit; number += 2)
            rows += R"({"size":1,"value":1,"key":")" + keyAt(number) + "\"," + kTimes + '}';
        return FakeNode::response(200, R"({"total_estimate":1,"keys":[)" + rows.join(',') + ']' +
                                           (number < kStoredKeys ? R"(,"next":"n")" : "") +
                                           coverage + '}');
    }
};

} // namespace

/// Tests how the planner learns what the cluster has.
class TestBulkPlanner : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void planIsTheSameHoweverKeysAreRead_data()
    {
        QTest::addColumn<int>("first");
        QTest::addColumn<int>("step");
        QTest::addColumn<QByteArray>("coverage");
        QTest::addColumn<int>("keysRead");
        const QByteArray equal = R"(,"keys_differing":0)";
        QTest::newRow("ascending keys are listed") << 1 << 1 << equal << 0;
        QTest::newRow("also at the end") << kStoredKeys - 900 << 1 << equal << 0;
        QTest::newRow("descending keys") << 900 << -1 << equal << 900;
        QTest::newRow("few among many") << 1 << 11 << equal << 845;
        QTest::newRow("members differ") << 1 << 1 << QByteArray(R"(,"keys_differing":1)") << 900;
        QTest::newRow("no listing") << 1 << 1 << QByteArray() << 900;
    }

    void planIsTheSameHoweverKeysAreRead()
    {
        QFETCH(int, first);
        QFETCH(int, step);
        QFETCH(QByteArray, coverage);
        EvenKeys cluster{coverage};
        const FakeNode node([&](const FakeRequest &request) { return cluster.answer(request); });
        client::RestClient client({node.endpoint()});
        bulk::Page source{.isLast = true};
        for (int i = 0; i < 900; ++i)
            source.add({keyAt(first + i * step), client::Value{.bytes = i % 3 == 0 ? "2" : "1"}});
        bulk::Planner planner(client, {}, [&](const auto &done) { done({source}); });
        client::Result<bulk::Page> planned;
        planner.next([&](const auto &page) { planned = page; });
        QTRY_VERIFY_WITH_TIMEOUT(planned.ok(), 20'000);
        QCOMPARE(planned.value->changes.size(), 900U);
        for (const bulk::Change &change : planned.value->changes) {
            const bool exists = change.key.toInt() % 2 == 0;
            QCOMPARE(change.kind, !exists                      ? Kind::Create
                                  : change.after->bytes == "1" ? Kind::Same
                                                               : Kind::Update);
            QCOMPARE(change.before.value_or(client::Value()).version, exists ? "v" : "");
        }
        QTEST(cluster.keysRead, "keysRead");
    }
};

QTEST_GUILESS_MAIN(TestBulkPlanner)
#include "tst_bulk_planner.moc"
