// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/placement/planner.h"

#include <QTest>

#include <algorithm>
#include <set>

using namespace dynakv::core;

class TestPlanner : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void placesStayEvenUpToThirtyMembers()
    {
        Offers offers{{1, {}}, {2, {}}, {3, {}}};
        Groups groups(kPartitionCount, Group{{1, 2, 3}});
        for (NodeId added = 4; added <= 30; ++added) {
            offers[added] = {};
            do {
                advanceMoves(groups, offers);
                planMoves(groups, offers, 3);
            } while (std::ranges::any_of(groups, &Group::isMoving));
            std::map<NodeId, int> places;
            for (const Group &group : std::as_const(groups)) {
                QCOMPARE(group.voters.size(), 3U);
                for (const NodeId voter : group.voters)
                    ++places[voter];
            }
            const int least = 3 * kPartitionCount / static_cast<int>(added);
            for (const auto &[id, offer] : offers)
                QVERIFY(places[id] == least || places[id] == least + 1);
        }
    }

    void noZoneGetsMostOfFiveCopies()
    {
        for (const NodeId members : {6U, 9U, 12U}) {
            Offers offers;
            for (NodeId id = 1; id <= members; ++id)
                offers[id].zone = QByteArray::number(id % 3);
            Groups groups(kPartitionCount, Group{{1, 2, 3}});
            for (const int copies : {3, 5, 3}) {
                do {
                    advanceMoves(groups, offers);
                    planMoves(groups, offers, copies);
                } while (std::ranges::any_of(groups, &Group::isMoving));
                for (const Group &group : std::as_const(groups)) {
                    QCOMPARE(std::ssize(group.voters), copies);
                    for (const NodeId zone : {0U, 1U, 2U})
                        QVERIFY(
                            !mayLoseWrites(group, [zone](NodeId id) { return id % 3 == zone; }));
                }
            }
        }
    }

    void voterThatHasJustComeSavesNoWrite()
    {
        const auto mayLose = [](const Group &group, const std::set<NodeId> &lost) {
            return mayLoseWrites(group, [&](NodeId id) { return lost.contains(id); });
        };
        QVERIFY(!mayLose({{1, 2, 3}}, {1}));
        QVERIFY(mayLose({{1, 2, 3}}, {1, 2}));
        const Group moving{{1, 2, 3, 4}, 4, 3};
        QVERIFY(mayLose(moving, {1, 3}));
        QVERIFY(!mayLose(moving, {1, 4}));
    }
};

QTEST_APPLESS_MAIN(TestPlanner)
#include "tst_planner.moc"
