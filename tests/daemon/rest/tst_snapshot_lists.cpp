// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/daemon/rest/api_test.h"

#include <QJsonArray>
#include <QJsonObject>
#include <QTest>

using namespace dynakv;
using http::HttpResponse;
using http::Method;
using test::headerOf;
using test::objectOf;
using Opened = core::SnapshotOutcome::Status;

/// Tests `DynaKV-Snapshot` and `/v1/snapshots`.
class TestSnapshotLists : public test::ApiTest
{
    Q_OBJECT

    HttpResponse list(const QByteArray &parameters, const QByteArray &snapshot = "true")
    {
        http::HttpRequest asked = request(Method::Get, "/v1/keys?values=true&" + parameters);
        asked.snapshot = snapshot;
        return response(asked);
    }
    /// Returns the keys and values of \a member in a row.
    static QString rowsOf(const HttpResponse &page, QStringView member = u"keys")
    {
        QString rows;
        for (const QJsonValue row : objectOf(page)[member].toArray())
            rows += row[u"key"].toString() + row[u"value"].toVariant().toString() + u' ';
        return rows.trimmed();
    }
    static QByteArray textOf(const HttpResponse &answer, QStringView member)
    {
        return objectOf(answer)[member].toString().toUtf8();
    }
    void storeAll(const QByteArray &value)
    {
        for (const char *key : {"p/a", "p/b", "p/c", "q"})
            store(key, value);
    }

private Q_SLOTS:
    void allPagesAreOneMoment()
    {
        storeAll("1");
        const HttpResponse first = list("prefix=p/&limit=2");
        QCOMPARE(rowsOf(first), u"p/a1 p/b1");
        storeAll("2");
        const QByteArray next = "prefix=p/&limit=2&after=" + textOf(first, u"next");
        const HttpResponse last = list(next, {});
        QCOMPARE(rowsOf(last), u"p/c1");
        QCOMPARE(headerOf(last, "DynaKV-Snapshot"), headerOf(first, "DynaKV-Snapshot"));
        QCOMPARE(m_api->coordinator.openSnapshots(), 0U);
        const HttpResponse late = list(next);
        QVERIFY(late.status == 410 && late.body.contains("snapshot_ended"));
    }

    void oneSnapshotServesSeveralLists()
    {
        storeAll("1");
        const HttpResponse opened = response(request(Method::Post, "/v1/snapshots?prefix=p/"));
        const QByteArray id = textOf(opened, u"snapshot");
        QVERIFY(objectOf(opened).contains(u"at"));
        storeAll("2");
        QCOMPARE(rowsOf(list("prefix=p/a", id)), u"p/a1");
        QCOMPARE(rowsOf(list("prefix=p/&value_search=1&reverse=true", id)), u"p/c1 p/b1 p/a1");
        const QJsonObject backup = objectOf(list("prefix=p/&majority=true", id));
        QVERIFY(backup[u"partitions_without_majority"] == 0 && !backup.contains(u"keys_differing"));
        QCOMPARE(list("prefix=q", id).status, 400);
        QCOMPARE(list("prefix=p/", id.chopped(3)).status, 400);
        QCOMPARE(response(request(Method::Delete, "/v1/snapshots/" + id)).status, 200);
        QCOMPARE(list("prefix=p/", id).status, 410);
    }

    void changedSinceListsOnlyTheChanges()
    {
        m_api->table.startChanges(1, kNowMs);
        storeAll("1");
        const QByteArray since =
            "prefix=p/&changed_since=" + headerOf(list("prefix=p/"), "DynaKV-Snapshot");
        store("p/a", "2");
        store("q", "2");
        m_api->table.apply(core::Record{"p/b", core::RecordKind::Tombstone, {~quint64{0} >> 2, 1}});
        const HttpResponse changes = list(since);
        QVERIFY(objectOf(changes)[u"changes_only"].toBool());
        QCOMPARE(rowsOf(changes), u"p/a2");
        QCOMPARE(rowsOf(changes, u"deleted"), u"p/b");
        QCOMPARE(m_api->coordinator.openSnapshots(), 0U);
        const HttpResponse tooMany = list(since + "&limit=1");
        QVERIFY(objectOf(tooMany).contains(u"next") &&
                !objectOf(tooMany).contains(u"changes_only"));
        QCOMPARE(list(since + "&delimiter=/").status, 400);
    }

    void answerSaysIfItIsNoSnapshot()
    {
        storeAll("1");
        for (const auto &[status, reason] : {std::pair{Opened::LowLevel, "feature_level"},
                                             {Opened::SlowNetwork, "slow_network"},
                                             {Opened::NoMajority, "no_majority"}}) {
            m_api->coordinator.answerSnapshotsWith(status);
            const HttpResponse page = list("prefix=q");
            QCOMPARE(rowsOf(page), u"q1");
            QVERIFY(headerOf(page, "DynaKV-Snapshot").isEmpty());
            QCOMPARE(headerOf(page, "DynaKV-Stale") == "true", status == Opened::NoMajority);
            QCOMPARE(textOf(response(request(Method::Post, "/v1/snapshots")), u"reason"), reason);
        }
        m_api->coordinator.answerSnapshotsWith(Opened::Refused);
        QCOMPARE(list("prefix=q").status, 503);
    }
};

QTEST_GUILESS_MAIN(TestSnapshotLists)
#include "tst_snapshot_lists.moc"
