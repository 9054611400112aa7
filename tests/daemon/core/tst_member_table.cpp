// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/random.h"
#include "daemon/core/state/member_table.h"

#include <QTest>

#include <limits>

using namespace dynakv;
using namespace dynakv::core;

namespace {

constexpr NodeId kSelf = 100;

/// Uses few values for each field, so that records with equal rank and different addresses occur. A
/// rolled back directory creates such records.
MemberRecord randomMember(Random &random)
{
    MemberRecord record;
    record.id = 1 + random.below(3);
    record.generation = random.below(3);
    record.incarnation = static_cast<quint32>(random.below(3));
    record.state = static_cast<MemberState>(random.below(5));
    record.api = {"10.0.0.1", static_cast<quint16>(6660 + random.below(2))};
    record.cluster = {"10.0.0.1", static_cast<quint16>(16660 + random.below(2))};
    record.programVersion = random.below(2) == 0 ? "1" : "2";
    return record;
}

MemberTable tableOf(const std::vector<MemberRecord> &records)
{
    MemberTable table(kSelf);
    for (const MemberRecord &record : records)
        table.merge(record);
    return table;
}

std::vector<MemberRecord> randomMembers(Random &random)
{
    std::vector<MemberRecord> records;
    for (quint64 count = random.below(12); count > 0; --count)
        records.push_back(randomMember(random));
    return records;
}

MemberRecord member(quint64 generation, quint32 incarnation, MemberState state,
                    const QByteArray &host = "10.0.0.1")
{
    return {kSelf, generation, incarnation, state, {host, 6660}, {host, 16660}, "1"};
}

} // namespace

class TestMemberTable : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void mergeIsCommutative();
    void mergeIsAssociative();
    void mergeIsIdempotent();
    void newerRecordWins_data();
    void newerRecordWins();
    void oneOfTwoDifferentRecordsIsNewer();
    void equalTablesHaveEqualHashes();
    void hashDependsOnEveryField_data();
    void hashDependsOnEveryField();
    void wrongRecordOfThisNodeIsRefuted_data();
    void wrongRecordOfThisNodeIsRefuted();
    void equalOrOlderRecordIsNotRefuted_data();
    void equalOrOlderRecordIsNotRefuted();
    void membersOfAllStatesAreReplicas();
    void newMembersAreNotReplicas();
};

void TestMemberTable::mergeIsCommutative()
{
    Random random(11);
    for (int run = 0; run < 2000; ++run) {
        std::vector<MemberRecord> records = randomMembers(random);
        const MemberTable forward = tableOf(records);
        for (size_t i = records.size(); i > 1; --i)
            std::swap(records[i - 1], records[random.below(i)]);
        const MemberTable shuffled = tableOf(records);
        QVERIFY(forward.all() == shuffled.all());
        QCOMPARE(forward.hash(), shuffled.hash());
    }
}

void TestMemberTable::mergeIsAssociative()
{
    Random random(12);
    for (int run = 0; run < 2000; ++run) {
        const std::vector<MemberRecord> parts[3] = {randomMembers(random), randomMembers(random),
                                                    randomMembers(random)};
        const auto joined = [](const std::vector<MemberRecord> &left,
                               const std::vector<MemberRecord> &right) {
            MemberTable table = tableOf(left);
            for (const MemberRecord &record : tableOf(right).records())
                table.merge(record);
            return table.records();
        };
        QVERIFY(joined(joined(parts[0], parts[1]), parts[2]) ==
                joined(parts[0], joined(parts[1], parts[2])));
    }
}

void TestMemberTable::mergeIsIdempotent()
{
    Random random(13);
    for (int run = 0; run < 500; ++run) {
        MemberTable table = tableOf(randomMembers(random));
        const auto before = table.all();
        for (const MemberRecord &record : table.records())
            QVERIFY(!table.merge(record));
        QVERIFY(table.all() == before);
    }
}

void TestMemberTable::newerRecordWins_data()
{
    QTest::addColumn<MemberRecord>("older");
    QTest::addColumn<MemberRecord>("newer");
    using enum MemberState;
    QTest::newRow("restart after down") << member(1, 9, Down) << member(2, 0, Joining);
    QTest::newRow("refutation after down") << member(1, 0, Down) << member(1, 1, Alive);
    QTest::newRow("suspect after alive") << member(1, 1, Alive) << member(1, 1, Suspect);
    QTest::newRow("down after suspect") << member(1, 1, Suspect) << member(1, 1, Down);
    QTest::newRow("leaving after down") << member(1, 1, Down) << member(1, 1, Leaving);
    QTest::newRow("left after leaving") << member(1, 1, Leaving) << member(1, 1, Left);
    QTest::newRow("alive after joining") << member(1, 1, Joining) << member(1, 1, Alive);
    QTest::newRow("generation before incarnation") << member(1, 7, Alive) << member(2, 0, Alive);
}

void TestMemberTable::newerRecordWins()
{
    QFETCH(const MemberRecord, older);
    QFETCH(const MemberRecord, newer);
    QVERIFY(isNewer(newer, older));
    QVERIFY(!isNewer(older, newer));
    MemberTable table(1);
    QVERIFY(table.merge(older));
    QVERIFY(table.merge(newer));
    QVERIFY(!table.merge(older));
    QVERIFY(*table.find(kSelf) == newer);
}

void TestMemberTable::oneOfTwoDifferentRecordsIsNewer()
{
    Random random(14);
    for (int run = 0; run < 5000; ++run) {
        MemberRecord left = randomMember(random);
        MemberRecord right = randomMember(random);
        right.id = left.id;
        QCOMPARE(isNewer(left, right) || isNewer(right, left), left != right);
        QVERIFY(!(isNewer(left, right) && isNewer(right, left)));
    }
}

void TestMemberTable::equalTablesHaveEqualHashes()
{
    Random random(15);
    int equal = 0;
    for (int run = 0; run < 20'000; ++run) {
        const MemberTable left = tableOf({randomMember(random)});
        const MemberTable right = tableOf({randomMember(random)});
        QCOMPARE(left.hash() == right.hash(), left.all() == right.all());
        equal += left.all() == right.all() ? 1 : 0;
    }
    QVERIFY(equal > 5); // Some tables were equal.
}

void TestMemberTable::hashDependsOnEveryField_data()
{
    QTest::addColumn<MemberRecord>("other");
    const auto row = [](const char *name, auto change) {
        MemberRecord record = member(1, 1, MemberState::Alive);
        change(record);
        QTest::newRow(name) << record;
    };
    row("id", [](MemberRecord &r) { r.id = 7; });
    row("generation", [](MemberRecord &r) { r.generation = 2; });
    row("incarnation", [](MemberRecord &r) { r.incarnation = 2; });
    row("state", [](MemberRecord &r) { r.state = MemberState::Suspect; });
    row("api address", [](MemberRecord &r) { r.api.host = "10.0.0.2"; });
    row("api port", [](MemberRecord &r) { r.api.port = 1; });
    row("cluster address", [](MemberRecord &r) { r.cluster.host = "10.0.0.2"; });
    row("program version", [](MemberRecord &r) { r.programVersion = "2"; });
    row("name", [](MemberRecord &r) { r.name = {"a", 6660}; });
}

void TestMemberTable::hashDependsOnEveryField()
{
    QFETCH(const MemberRecord, other);
    MemberTable left(1);
    MemberTable right(1);
    left.merge(member(1, 1, MemberState::Alive));
    right.merge(other);
    QVERIFY(left.hash() != right.hash());
}

void TestMemberTable::wrongRecordOfThisNodeIsRefuted_data()
{
    QTest::addColumn<MemberRecord>("received");
    constexpr quint32 greatest = std::numeric_limits<quint32>::max();
    using enum MemberState;
    QTest::newRow("suspected") << member(5, 3, Suspect);
    QTest::newRow("declared down") << member(5, 3, Down);
    QTest::newRow("declared down later") << member(5, 8, Down);
    QTest::newRow("declared left") << member(5, 3, Left);
    QTest::newRow("from before a rollback") << member(9, 2, Alive);
    QTest::newRow("greatest incarnation") << member(5, greatest, Down);
    QTest::newRow("greatest incarnation of a later generation") << member(9, greatest, Down);
    QTest::newRow("same rank, other address") << member(5, 3, Alive, "10.0.0.9");
}

void TestMemberTable::wrongRecordOfThisNodeIsRefuted()
{
    QFETCH(const MemberRecord, received);
    MemberTable table(kSelf);
    table.setSelf(member(5, 3, MemberState::Alive));
    QVERIFY(table.refute(received));
    QVERIFY(isNewer(table.self(), received));
    QCOMPARE(table.self().state, MemberState::Alive);
    QCOMPARE(table.self().api.host, "10.0.0.1");
    QVERIFY(!table.refute(received)); // Only once, or two nodes would send refutations forever.
}

void TestMemberTable::equalOrOlderRecordIsNotRefuted_data()
{
    QTest::addColumn<MemberRecord>("received");
    using enum MemberState;
    QTest::newRow("the same") << member(5, 3, Alive);
    QTest::newRow("older incarnation") << member(5, 2, Down);
    QTest::newRow("older generation") << member(4, 9, Left);
    QTest::newRow("lower state") << member(5, 3, Joining);
}

void TestMemberTable::equalOrOlderRecordIsNotRefuted()
{
    QFETCH(const MemberRecord, received);
    MemberTable table(kSelf);
    const MemberRecord mine = member(5, 3, MemberState::Alive);
    table.setSelf(mine);
    QVERIFY(!table.refute(received));
    QVERIFY(table.self() == mine);
}

void TestMemberTable::membersOfAllStatesAreReplicas()
{
    MemberTable table(kSelf);
    table.setSelf(member(1, 0, MemberState::Alive));
    QCOMPARE(table.replicaCount(), 1);
    NodeId id = 1;
    for (const MemberState state : {MemberState::Joining, MemberState::Alive, MemberState::Suspect,
                                    MemberState::Down, MemberState::Leaving}) {
        MemberRecord record = member(1, 0, state);
        record.id = id++;
        table.merge(record);
    }
    QCOMPARE(table.replicaCount(), 6);
    QCOMPARE(table.memberCount(), 6);
}

void TestMemberTable::newMembersAreNotReplicas()
{
    MemberTable table(kSelf);
    table.setSelf(member(1, 0, MemberState::Alive));
    MemberRecord record = member(1, 0, MemberState::Joining);
    record.id = 2;
    record.standing = Standing::New;
    table.merge(record);
    QCOMPARE(table.replicaCount(), 1);
    QCOMPARE(table.memberCount(), 2);
    ++record.incarnation;
    record.standing = Standing::Intact;
    table.merge(record);
    QCOMPARE(table.replicaCount(), 2);
    QVERIFY(table.forget(record.id) && !table.forget(record.id));
    ++record.generation;
    QVERIFY(!table.merge(record));
    QCOMPARE(table.replicaCount(), 1);
    QCOMPARE(table.memberCount(), 1);

    MemberTable late(kSelf); // It has never known that member.
    late.setSelf(table.self());
    QVERIFY(late.hash() != table.hash());
    late.forget(record.id);
    QCOMPARE(late.hash(), table.hash());
}

QTEST_GUILESS_MAIN(TestMemberTable)
#include "tst_member_table.moc"
