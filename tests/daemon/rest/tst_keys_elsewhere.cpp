// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/watch/watch_event.h"
#include "daemon/table/watch_demand.h"
#include "tests/daemon/rest/server_fixture.h"
#include "tests/support/event_stream.h"

#include <QTest>

#include <memory>

using namespace dynakv;

/// Tests the REST API of a node that has no partition. Its own table has only an outdated key.
class TestKeysElsewhere : public QObject
{
    Q_OBJECT

private:
    /// \a line is the method and the target.
    static QByteArray request(const QByteArray &line, const QByteArray &body = {})
    {
        return line + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: " +
               QByteArray::number(body.size()) + "\r\n\r\n" + body;
    }
    test::RawResponse ask(const QByteArray &line, const QByteArray &body = {}) const
    {
        return m_node->ask(request(line, body));
    }
    void fill(const QByteArray &prefix, int count)
    {
        for (int i = 0; i < count; ++i) {
            m_others->apply(core::Record{
                prefix + QByteArray::number(i), core::RecordKind::Value, {1, 7}, 0, {}, {}, "1"});
        }
    }
    bool isJob(const QByteArray &state) const
    {
        return ask("GET /v1/jobs/d1").body.contains("\"state\":\"" + state);
    }

    std::unique_ptr<table::Table> m_others;
    std::unique_ptr<test::ServerFixture> m_node;

private Q_SLOTS:
    void init()
    {
        m_others = std::make_unique<table::Table>();
        m_node = std::make_unique<test::ServerFixture>();
        m_node->put("a-outdated", "0");
        m_node->coordinator.moveKeysTo(*m_others);
        m_node->coordinator.setMembers(std::vector<core::MemberView>(6));
    }
    void cleanup() { m_node.reset(); }

    void batchReadsAtOtherMembers()
    {
        fill("a", 1);
        const QByteArray gets = "{\"op\":\"get\",\"key\":\"a0\"}"
                                "\n"
                                "{\"op\":\"get\",\"key\":\"a-outdated\"}";
        const auto lines = m_node->ask(test::batchRequest(gets)).body.split('\n');
        QVERIFY(lines.value(0).contains("\"status\":200"));
        QVERIFY(lines.value(1).contains("\"status\":404"));
    }

    void listingHasKeysOfOthersAndOwnEventId()
    {
        fill("a", 12);
        m_node->coordinator.setHeldUpTo(5); // It says nothing about the keys of others.
        const test::RawResponse page = ask("GET /v1/keys");
        QCOMPARE(page.body.count("\"key\":"), 12);
        const auto id = rest::EventId::fromText(page.header("dynakv-event-id"));
        QVERIFY(id && id->boot == test::ServerFixture::kBoot && id->clock == 0);
        QCOMPARE(ask("GET /v1/keys?search=A1").body.count("\"key\":"), 3);
    }

    void deletionUsesListingOfCluster()
    {
        fill("a", 2500);
        fill("b", 3);
        m_node->coordinator.setBehind(true);
        QCOMPARE(ask("DELETE /v1/keys?prefix=b&dry_run=true").body, "{\"count\":3}");
        QCOMPARE(ask("DELETE /v1/keys?prefix=b").body, "{\"deleted\":3}");
        QCOMPARE(ask("DELETE /v1/keys?prefix=a").status, 202);
        QTRY_VERIFY_WITH_TIMEOUT(isJob("done"), 60'000);
        QCOMPARE(m_others->liveCount(), 0);
    }

    void deletionFailsWithoutListing()
    {
        fill("a", 1001);
        m_node->coordinator.hold();
        test::RawClient first(m_node->server.port());
        first.send(request("DELETE /v1/keys?prefix=a"));
        QTRY_COMPARE_WITH_TIMEOUT(m_node->coordinator.submittedCount(), 1, 60'000);
        m_node->coordinator.answerListingsWith({{}, "no member answered"});
        m_node->coordinator.release();
        QCOMPARE(first.answer().status, 202);
        QTRY_VERIFY_WITH_TIMEOUT(isJob("failed"), 60'000);
        QCOMPARE(ask("DELETE /v1/keys?prefix=a").status, 503);
        QCOMPARE(ask("DELETE /v1/keys?prefix=a&dry_run=true").status, 503);
    }

    void staleAnswersHaveTheMark()
    {
        fill("a", 3);
        m_node->coordinator.answerListingsWith({core::ListedPage{m_others->list({})}, {}, true});
        QCOMPARE(ask("DELETE /v1/keys?prefix=a&dry_run=true").body,
                 "{\"count\":3,\"estimated\":true}");
        QCOMPARE(ask("DELETE /v1/keys?prefix=a").status, 503);
        QCOMPARE(m_others->liveCount(), 3);
        const auto isMarked = [](const auto &response) {
            return response.header("dynakv-stale") == "true";
        };
        QVERIFY(isMarked(ask("GET /v1/keys")) && !isMarked(ask("GET /key/missing")));
        m_node->coordinator.answerReadsWith({.isStale = true});
        QVERIFY(isMarked(ask("GET /key/missing")));
    }

    void deletionReportsItsWorstKey()
    {
        fill("a", 3);
        m_node->coordinator.answerWith("a1", {.acked = 1, .replicas = 3});
        QVERIFY(ask("DELETE /v1/keys?prefix=a").header("dynakv-durability").contains("=1/3"));
        fill("b", 3);
        m_node->coordinator.answerWith("b0", {.status = core::WriteOutcome::Status::NotReady});
        QVERIFY(ask("DELETE /v1/keys?prefix=b").body.contains("\"outcome\":\"unknown\""));
    }

    void watchReadsValuesAtOtherMembers()
    {
        test::EventStream stream({"127.0.0.1", m_node->server.port()},
                                 "/v1/watch?prefix=a&values=true");
        QCOMPARE(stream.next().value().name, "bookmark");
        QVERIFY(m_node->table.watchDemand().period(table::steadyNs()).isActive);
        fill("a", 200);
        for (int i = 0; i < 200; ++i) {
            const QByteArray key = 'a' + QByteArray::number(i);
            m_node->table.addChanges({{.version = {1, 7}, .key = key, .isForeign = true},
                                      {.version = {1, 7}, .key = "b", .isForeign = true},
                                      {.version = {0, 7}, .key = key, .isForeign = true}});
        }
        m_node->table.addChanges({{.kind = table::ChangeKind::Gap, .isForeign = true}});
        for (int i = 0; i < 400; ++i) {
            const test::StreamEvent event = stream.next().value();
            QCOMPARE(event.key(), 'a' + QByteArray::number(i / 2));
            QCOMPARE(event.data.contains("\"value\":1"), i % 2 == 0); // The others are outdated.
        }
        QCOMPARE(stream.next().value().name, "reset");
    }

    void watchResetsIfChangesOfOthersAreNotKnown()
    {
        const auto firstAfter = [this](const QByteArray &id) {
            return test::EventStream({"127.0.0.1", m_node->server.port()}, "/v1/watch?after=" + id)
                .next()
                .value()
                .name;
        };
        QCOMPARE(firstAfter(ask("GET /v1/keys").header("dynakv-event-id")), "bookmark");
        QCOMPARE(firstAfter(rest::EventId{0xe15e, 1, ~quint64{0}}.toText()), "reset");
    }

    void watchBeforeListingStartsEarlier()
    {
        const auto startOf = [this](const QByteArray &target) {
            test::EventStream stream({"127.0.0.1", m_node->server.port()}, target);
            const test::StreamEvent first = stream.next().value();
            return first.name == "bookmark" ? rest::EventId::fromText(first.id) : std::nullopt;
        };
        // The listing may come from a member that lacks this change.
        const qint64 beforeNs = table::steadyNs();
        m_node->table.addChanges({{.version = {1, 7}, .key = "a", .isForeign = true}});
        const rest::EventId early = startOf("/v1/watch?after=list").value();
        QVERIFY(early.sinceNs <= table::steadyNs() - 2'000'000'000);
        QCOMPARE(m_node->table.watchDemand().listedNs(), early.sinceNs);
        const quint64 last = m_node->table.changes().lastSeq();
        QVERIFY(early.seq < last || early.sinceNs > beforeNs); // The latter on a slow machine.
        QCOMPARE(startOf("/v1/watch").value().seq, last);
    }

    void replicasGoUpToNumberOfCopies()
    {
        QCOMPARE(ask("PUT /key/a?w=3", "{\"value\":1}").status, 200);
        QCOMPARE(ask("PUT /key/a?w=4", "{\"value\":1}").status, 400);
        QCOMPARE(ask("GET /key/a?r=3").status, 200);
        QCOMPARE(ask("GET /key/a?r=4").status, 400);
    }
};

QTEST_GUILESS_MAIN(TestKeysElsewhere)
#include "tst_keys_elsewhere.moc"
