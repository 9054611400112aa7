// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/driver/change_follower.h"
#include "daemon/cluster/wire/message_codec.h"
#include "daemon/table/table.h"
#include "daemon/table/watch_demand.h"

#include <QTest>

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <utility>

using namespace dynakv;

namespace {

constexpr core::NodeId kFollower = 9;

/// A node that follows four members. A link has the number of its member.
class Following
{
public:
    Following()
    {
        table.startChanges(1, 0);
        for (core::NodeId id = 1; id <= 4; ++id)
            restart(id);
        setGroup({{1, 2, 3}});
    }

    /// Gives all partitions to \a group.
    void setGroup(const core::Group &group, quint64 watchResets = 0)
    {
        core::ClusterView view{.self = kFollower, .readiness = core::Readiness::Ready};
        for (core::NodeId id = 1; id <= 4; ++id)
            view.members.push_back({.id = id});
        view.watchResets = watchResets;
        view.placement.step = 1;
        view.placement.groups.fill(group, core::kPartitionCount);
        view.placement.readable.reset();
        m_follower.setView(view);
    }
    void watch() { QVERIFY(table.watchDemand().begin(table::steadyNs(), table::steadyNs())); }
    void restart(core::NodeId id)
    {
        m_members[id] = std::make_unique<Member>(*this, id);
        links[id] = id + 10 * ++m_restarts;
    }
    void put(std::initializer_list<core::NodeId> members, const QByteArray &key, quint64 clock,
             qint64 expiresAtMs = 0)
    {
        for (const core::NodeId id : members)
            tableOf(id).apply(
                core::Record{key, core::RecordKind::Value, {clock, 1}, expiresAtMs, {}, {}, "1"});
    }
    table::Table &tableOf(core::NodeId id)
    {
        return id == kFollower ? table : m_members.at(id)->table;
    }

    /// Delivers the messages. Returns the new changes of the follower, as in `put:a gap:`.
    QByteArray run()
    {
        for (int round = 0; round < 3; ++round) {
            m_follower.tick();
            for (const auto &[id, member] : m_members)
                member->source.answerWaiting();
            for (; !m_network.empty(); m_network.pop_front())
                m_network.front()();
        }
        QByteArrayList changes;
        table.changes().read(m_cursor, 100'000, [&](quint64, const table::KeyChange &change) {
            const QByteArrayList names{"put:", "delete:", "expire:", "gap:"};
            changes += names.at(static_cast<int>(change.kind)) + change.key.toByteArray();
            return true;
        });
        return changes.join(' ');
    }

    table::Table table;
    std::map<core::NodeId, core::LinkId> links; ///< 0: it is not reached.
    int requests = 0;
    std::function<void(core::NodeId, const core::ChangesReply &)> afterReply = {};

private:
    struct Member
    {
        Member(Following &all, core::NodeId id)
            : source(table.changes(), [&all, id](core::LinkId link, const core::Message &reply) {
                all.m_network.emplace_back([&all, id, link, reply] {
                    if (all.links[id] != link)
                        return;
                    all.m_follower.receive(id, std::get<core::ChangesReply>(reply));
                    if (all.afterReply)
                        all.afterReply(id, std::get<core::ChangesReply>(reply));
                });
            })
        {
            table.startChanges(id, 0);
            source.setReadiness(core::Readiness::Ready);
        }
        table::Table table;
        cluster::ChangeSource source;
    };

    void send(core::LinkId link, const core::Message &message)
    {
        ++requests;
        m_network.emplace_back([this, link, message] {
            if (links[link % 10] == link)
                m_members.at(link % 10)->source.receive(link,
                                                        std::get<core::ChangesRequest>(message));
        });
    }

    std::map<core::NodeId, std::unique_ptr<Member>> m_members;
    core::LinkId m_restarts = 0;
    std::deque<std::function<void()>> m_network;
    table::ChangeCursor m_cursor;
    cluster::ChangeFollower m_follower{table, [this](core::NodeId id) { return links[id]; },
                                       std::bind_front(&Following::send, this)};
};

} // namespace

class TestChangeFollower : public QObject
{
    Q_OBJECT

private:
    /// Starts to follow. Members that have only just caught up cause a gap, which is skipped.
    void follow()
    {
        m_node->watch();
        m_node->run();
    }

    std::unique_ptr<Following> m_node;

private Q_SLOTS:
    void init() { m_node = std::make_unique<Following>(); }

    void nothingIsSentWithoutWatch()
    {
        m_node->put({1, 2, 3}, "a", 1);
        QCOMPARE(m_node->run(), "");
        QCOMPARE(m_node->requests, 0);
    }

    void eachChangeComesOnce()
    {
        follow();
        m_node->put({1, 2, 3}, "a", 1);
        m_node->put({1, 2}, "a", 2, 500);
        QCOMPARE(m_node->run(), "put:a put:a");
        m_node->tableOf(1).tellExpired(500, 10);
        QCOMPARE(m_node->run(), "expire:a");
        m_node->put({3}, "a", 2, 500);
        m_node->tableOf(2).tellExpired(500, 10);
        m_node->tableOf(3).tellExpired(500, 10);
        QCOMPARE(m_node->run(), "");
    }

    /// Members 2 and 3 lag, so they may have answered the list without these keys.
    void lateChangeComesAgainAfterList()
    {
        follow();
        m_node->put({1}, "late", 1);
        m_node->put({1}, "replaced", 1);
        m_node->put({1}, "replaced", 2);
        QCOMPARE(m_node->run(), "put:late put:replaced put:replaced");
        const qint64 listedNs = table::steadyNs() + 1;
        m_node->table.watchDemand().listed(listedNs);
        QTRY_VERIFY(table::steadyNs() > listedNs);
        m_node->put({2, 3}, "late", 1);
        m_node->put({2, 3}, "replaced", 1);
        m_node->put({1, 2, 3}, "new", 1);
        QCOMPARE(m_node->run(), "put:new put:late");
    }

    void nodeCanAskForOneReset()
    {
        follow();
        m_node->setGroup({{1, 2, 3}}, 1);
        m_node->setGroup({{1, 2, 3}}, 1);
        QCOMPARE(m_node->run(), "gap:");
    }

    void anyMemberTakesAnExpiryBack()
    {
        follow();
        m_node->put({1, 2, 3}, "a", 1, 5000);
        QCOMPARE(m_node->run(), "put:a");
        const auto tellAt = [this](std::initializer_list<core::NodeId> members, qint64 wallMs) {
            for (const core::NodeId id : members)
                m_node->tableOf(id).tellExpired(wallMs, 10);
            return m_node->run();
        };
        QCOMPARE(tellAt({1}, 6000), "expire:a");
        QCOMPARE(tellAt({2, 3}, 6000), "");
        m_node->links[1] = 0;
        QCOMPARE(tellAt({2, 3}, 100), "put:a");
    }

    void manyChangesComeAfterLostLinks()
    {
        follow();
        const auto links = std::exchange(m_node->links, {});
        for (int i = 0; i < 5000; ++i)
            m_node->put({1, 2, 3}, QByteArray::number(i), 1);
        QCOMPARE(m_node->run(), "");
        m_node->links = links;
        const QByteArray changes = m_node->run();
        QCOMPARE(changes.count("put:"), 5000);
        QVERIFY(!changes.contains("gap"));
    }

    void restartsOneAfterAnotherLeaveNoGap()
    {
        follow();
        for (const core::NodeId id : {1U, 2U, 3U, 1U}) {
            m_node->put({1, 2, 3}, "a", m_node->table.changes().lastSeq() + 1);
            m_node->restart(id);
            QCOMPARE(m_node->run(), "put:a");
        }
    }

    void lossOfAllRingsIsReported()
    {
        follow();
        m_node->put({1, 2}, "a", 1);
        m_node->restart(1);
        m_node->restart(2);
        m_node->links[3] = 0;
        QCOMPARE(m_node->run(), "gap:");
        m_node->put({1, 2}, "b", 1);
        QCOMPARE(m_node->run(), "put:b");
    }

    void newVoterDoesNotHideGap()
    {
        follow();
        m_node->links[1] = m_node->links[2] = m_node->links[3] = 0;
        m_node->put({1, 2, 3}, "a", 1);
        m_node->setGroup({{2, 3, 4}});
        QCOMPARE(m_node->run(), "gap:");
    }

    void copiesOfMoveAreNoChanges()
    {
        follow();
        m_node->setGroup({{1, 2, 3}, kFollower, 3});
        m_node->put({kFollower}, "old", 1, 500);
        m_node->table.tellExpired(500, 10);
        m_node->put({1, 2, 3, kFollower}, "a", 1);
        QCOMPARE(m_node->run(), "put:a");
        m_node->setGroup({{1, 2, 3, kFollower}, kFollower, 3});
        m_node->setGroup({{1, 2, kFollower}});
        QCOMPARE(m_node->run(), "");
        m_node->put({1, 2, kFollower}, "b", 1);
        QCOMPARE(m_node->run(), "put:b");
    }

    void oldChangeDoesNotFollowOwnNewerOne()
    {
        follow();
        m_node->put({1, 2, 3}, "a", 1);
        m_node->setGroup({{1, 2, 3, kFollower}, kFollower, 3});
        m_node->put({kFollower}, "a", 2);
        QCOMPARE(m_node->run(), "put:a");
    }

    void oldChangeOfStreamThatEndsIsFollowedByGap()
    {
        follow();
        const core::LinkId link = std::exchange(m_node->links[3], 0);
        m_node->put({3}, "a", 1);
        for (int i = 0; i < 5000; ++i)
            m_node->put({3}, "filler", static_cast<quint64>(i) + 1);
        m_node->put({1, 2, 3}, "a", 2);
        for (int i = 0; i < 140'000; ++i) { // The follower forgets the key.
            m_node->put({1}, QByteArray::number(i), 1);
            if (i % 20'000 == 0)
                QVERIFY(!m_node->run().contains("gap"));
        }
        QVERIFY(!m_node->run().contains("gap"));
        m_node->links[3] = link;
        m_node->afterReply = [this](core::NodeId id, const core::ChangesReply &reply) {
            if (id == 3 && reply.hasMore)
                m_node->links[3] = 0;
        };
        const QByteArray changes = m_node->run();
        QVERIFY(changes.startsWith("put:a "));
        QVERIFY(changes.endsWith(" gap:"));
    }

    void peerCannotSendUnknownKindOfChange()
    {
        const auto isAccepted = [](table::ChangeKind kind) {
            const core::ChangesReply reply{.run = 1,
                                           .changes = {{"a", {}, static_cast<quint8>(kind)}}};
            const QByteArray body = cluster::encodeMessage(reply).sliced(cluster::kFrameHeadBytes);
            return cluster::decodeMessage(
                       {static_cast<quint8>(cluster::MessageType::ChangesReply), 0, body})
                .has_value();
        };
        QVERIFY(isAccepted(table::ChangeKind::Expire));
        QVERIFY(!isAccepted(table::ChangeKind::Gap));
    }

    void demandKnowsWhichChangesItCanGet()
    {
        constexpr qint64 kHour = 3600'000'000'000;
        table::WatchDemand demand;
        constexpr qint64 kStep = 10'000'000'000;
        const qint64 start = (table::steadyNs() / kHour + 2) * kHour;
        QVERIFY(!demand.period(start).isActive);
        QVERIFY(demand.begin(start, start + 5));
        QVERIFY(demand.begin(start - 1, start + 6)); // Another client has listed earlier.
        QVERIFY(demand.begin(start - 2, start + 6)); // This causes no second rewind.
        for (int i = 0; i < 3; ++i)
            demand.end(start + 7);
        QVERIFY(demand.period(start + 8).isActive && !demand.period(start + kHour).isActive);
        QVERIFY(demand.begin(start - 1, start + kHour)); // It goes on where it has stopped.
        QCOMPARE(demand.period(start + kHour).sinceNs, start - kStep);
        demand.end(start + kHour);
        QVERIFY(demand.begin(start + 2 * kHour, start + 2 * kHour));
        QVERIFY(!demand.begin(start - 1, start + 2 * kHour));
        QCOMPARE(demand.period(start + 2 * kHour).sinceNs, start + 2 * kHour);
    }
};

QTEST_GUILESS_MAIN(TestChangeFollower)
#include "tst_change_follower.moc"
