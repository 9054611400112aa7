// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/driver/note_relay.h"

#include <QRandomGenerator>
#include <QTest>

using namespace dynakv;
using cluster::NoteRelay;

namespace {

/// A member on a simulated link. It answers each note with its body.
struct NoteReceiver
{
    core::LinkId link = 0;
    std::deque<core::NotesRequest> underWay = {};
    std::vector<int> heard = {};
    std::set<QByteArray> missed = {};
    bool hasMissedOthers = false;
};

/// A node with the members 1 and 2. Note N has the topic N.
struct RelayWorld
{
    RelayWorld()
    {
        relay.setView({.members = {{.id = 1}, {.id = 2}, {.id = 3, .isSelf = true}}});
        connect(1);
        connect(2);
    }
    void connect(core::NodeId id) { members[id].link = id + 10 * ++links; }
    void cut(core::NodeId id)
    {
        members[id].link = 0;
        members[id].underWay.clear();
    }
    void add(qsizetype bytes = 0)
    {
        const int number = added++;
        const QByteArray topic = QByteArray::number(number);
        relay.add(
            {topic.leftJustified(bytes), {topic}},
            [this, number](const auto &answers) { answered[number].push_back(answers.size()); },
            nowMs);
    }
    void deliver(core::NodeId id)
    {
        NoteReceiver &member = members[id];
        for (const core::NotesRequest &request : std::exchange(member.underWay, {})) {
            for (const core::Opaque &body : request.bodies)
                member.heard.push_back(body.bytes.left(10).toInt());
            for (const core::Opaque &topic : request.missedTopics)
                member.missed.insert(topic.bytes);
            member.hasMissedOthers |= request.hasMissedOthers;
            relay.receive(id, {request.id, request.bodies}, nowMs);
        }
    }
    void pass(qint64 ms) { relay.tick(nowMs += ms); }
    void heal()
    {
        for (int round = 0; round < 100; ++round) {
            for (auto &[id, member] : members) {
                if (member.link == 0)
                    connect(id);
                deliver(id);
            }
            pass(100);
        }
    }

    std::map<core::NodeId, NoteReceiver> members = {};
    std::map<int, std::vector<std::size_t>> answered = {}; ///< The size of each call of `done`.
    quint64 links = 0;
    qint64 nowMs = 0;
    int added = 0;
    NoteRelay relay{[this](core::NodeId id) { return members[id].link; },
                    [this](core::LinkId link, const core::Message &message) {
                        members[link % 10].underWay.push_back(
                            std::get<core::NotesRequest>(message));
                    }};
};

} // namespace

class TestNoteRelay : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void senderWaitsForEachMemberThatKeepsUp();
    void floodPutsOneBatchOnALink();
    void eachNoteArrivesOnceOrIsReported();
};

void TestNoteRelay::senderWaitsForEachMemberThatKeepsUp()
{
    RelayWorld world;
    world.add();
    world.deliver(1);
    world.pass(NoteRelay::kPatienceMs - 1);
    QVERIFY(world.answered.empty());
    world.pass(1);
    QCOMPARE(world.answered[0], std::vector<std::size_t>{1});
    world.add();
    world.deliver(1);
    QCOMPARE(world.answered[1], std::vector<std::size_t>{1});
    world.deliver(2);
    world.add();
    world.heal();
    QCOMPARE(world.answered[2], std::vector<std::size_t>{2});
    QCOMPARE(world.members[2].heard, (std::vector{0, 1, 2}));
    QVERIFY(world.members[2].missed.empty());
}

void TestNoteRelay::floodPutsOneBatchOnALink()
{
    RelayWorld world;
    for (int i = 0; i < 4000; ++i) {
        world.add(8192);
        world.deliver(1);
    }
    QCOMPARE(world.members[2].underWay.size(), 1U);
    world.heal();
    QCOMPARE(world.members[1].heard.size(), 4000U);
    QVERIFY(world.members[1].missed.empty());
    QVERIFY(std::ssize(world.members[2].heard) * 8192 <= NoteRelay::kBytesMax);
    QVERIFY(world.members[2].hasMissedOthers);
}

void TestNoteRelay::eachNoteArrivesOnceOrIsReported()
{
    std::size_t lost = 0;
    for (quint32 seed = 1; seed <= 100; ++seed) {
        QRandomGenerator random(seed);
        RelayWorld world;
        for (int step = 0; step < 400; ++step) {
            const core::NodeId id = 1 + random.bounded(2U);
            const int choice = random.bounded(100);
            if (choice < 45)
                world.add();
            else if (choice < 70)
                world.deliver(id);
            else if (choice < 74)
                world.cut(id);
            else if (choice < 82 && world.members[id].link == 0)
                world.connect(id);
            else
                world.pass(choice < 98 ? 100 : 3000);
        }
        world.heal();
        for (const auto &[id, member] : world.members) {
            QVERIFY(std::ranges::adjacent_find(member.heard, std::greater_equal()) ==
                    member.heard.end());
            for (int number = 0; number < world.added; ++number) {
                QCOMPARE(world.answered[number].size(), 1U);
                QVERIFY(std::ranges::binary_search(member.heard, number) ||
                        member.missed.contains(QByteArray::number(number)));
            }
            lost += static_cast<std::size_t>(world.added) - member.heard.size();
        }
    }
    QVERIFY(lost > 0);
}

QTEST_GUILESS_MAIN(TestNoteRelay)
#include "tst_note_relay.moc"
