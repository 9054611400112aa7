// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/wire/message_codec.h"
#include "daemon/core/repair/sync_responder.h"
#include "daemon/core/repair/sync_session.h"
#include "daemon/table/table.h"

#include <QTest>

#include <deque>

using namespace dynakv;
using namespace dynakv::core;

namespace {

constexpr int kKeys = 1'000'000;
constexpr qint64 kBytesMax = qint64{10} << 10;

Record recordAt(int number, quint64 clock, const QByteArray &value = "v")
{
    Record record;
    record.key = "user/" + QByteArray::number(number).rightJustified(10, '0');
    record.version = {clock, 1};
    record.value = value;
    return record;
}

Message resultOf(const Message &message, table::Table &theirs)
{
    if (const auto *roots = std::get_if<RootsRequest>(&message))
        return RootsReply{roots->id, theirs.treeRoots(), true};
    if (const auto *leaves = std::get_if<LeavesRequest>(&message))
        return answer(*leaves, theirs);
    if (const auto *stamps = std::get_if<StampsRequest>(&message))
        return answer(*stamps, theirs, 0);
    if (const auto *fetch = std::get_if<FetchRequest>(&message))
        return answer(*fetch, theirs);
    const auto &push = std::get<Push>(message);
    for (const Record &each : push.records)
        theirs.apply(each);
    return PushAck{push.id, true, Durability::Sync};
}

void deliver(const Message &message, SyncSession &session, Effects &out)
{
    if (const auto *roots = std::get_if<RootsReply>(&message))
        session.handle(*roots, {{}, out});
    else if (const auto *leaves = std::get_if<LeavesReply>(&message))
        session.handle(*leaves, {{}, out});
    else if (const auto *stamps = std::get_if<StampsReply>(&message))
        session.handle(*stamps, {{}, out});
    else if (const auto *fetch = std::get_if<FetchReply>(&message))
        session.handle(*fetch, {{}, out});
    else if (const auto *ack = std::get_if<PushAck>(&message))
        session.handle(*ack, {{}, out});
}

/// Synchronises two tables. Returns the bytes sent in both directions, or -1 if the tables still
/// differ.
qint64 trafficOfSync(table::Table &mine, table::Table &theirs)
{
    NodeContext node{{}, mine, StateSaver({.node = 1, .layout = {1, 0, 1, Groups(256, {{1, 2}})}})};
    std::set<Ticket> tickets;
    SyncSession session(node, node.links, 1, {.peer = 2}, tickets);
    qint64 bytes = 0;
    Effects first;
    session.start({{}, first});
    std::deque<Effect> waiting(first.begin(), first.end());
    while (!waiting.empty()) {
        const Effect effect = std::move(waiting.front());
        waiting.pop_front();
        Effects out;
        if (const auto *append = std::get_if<Append>(&effect)) {
            for (const Record &each : append->records)
                mine.apply(each);
            session.committed({append->ticket}, {{}, out});
        } else if (const auto *resume = std::get_if<Resume>(&effect)) {
            session.resumed({resume->ticket}, {{}, out});
        } else {
            const Message &asked = std::get<Send>(effect).message;
            const Message reply = resultOf(asked, theirs);
            bytes += cluster::encodeMessage(asked).size() + cluster::encodeMessage(reply).size();
            deliver(reply, session, out);
        }
        waiting.insert(waiting.end(), out.begin(), out.end());
    }
    const bool isEqual = mine.treeRoots() == theirs.treeRoots();
    return session.state() == SyncSession::State::Complete && isEqual ? bytes : -1;
}

} // namespace

/// Measures the network traffic of repairing one key among a million.
class TestRepairTraffic : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void repairingOneKeyInAMillionTakesTenKibibytes()
    {
        table::Table mine;
        table::Table theirs;
        mine.setTreeKey(0xc1);
        theirs.setTreeKey(0xc1);
        for (int i = 0; i < kKeys; ++i) {
            mine.apply(recordAt(i, 1));
            theirs.apply(recordAt(i, 1));
        }
        qint64 most = 0;
        const auto compare = [&](const char *what) {
            const qint64 bytes = trafficOfSync(mine, theirs);
            most = std::max(most, bytes);
            QVERIFY2(bytes >= 0 && bytes <= kBytesMax,
                     (what + QByteArray(": ") + QByteArray::number(bytes)).constData());
        };
        for (int i = 0; i < 20; ++i) {
            theirs.apply(recordAt(i * 7919 + 1, 2, "newer there"));
            compare("newer there");
            mine.apply(recordAt(i * 7919 + 2, 2, "newer here"));
            compare("newer here");
            theirs.apply(recordAt(kKeys + 2 * i, 1));
            compare("only there");
            mine.apply(recordAt(kKeys + 2 * i + 1, 1));
            compare("only here");
        }
        QVERIFY(trafficOfSync(mine, theirs) < 2200); // Equal tables exchange only their roots.
        qInfo("at most %lld bytes", most);
    }
};

QTEST_APPLESS_MAIN(TestRepairTraffic)
#include "tst_repair_traffic.moc"
