// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/random.h"
#include "daemon/core/repair/sync_responder.h"
#include "daemon/core/repair/sync_session.h"
#include "tests/daemon/core/context_bench.h"
#include "tests/support/plain_record.h"

#include <QTest>

#include <deque>
#include <functional>

namespace dynakv::testing {

using namespace core;

constexpr LinkId kLink = 3;
constexpr quint64 kCluster = 0xc1;

using State = SyncSession::State;

/// Two tables with a session on one side. The test carries its messages to the answering functions
/// on the other side.
struct SyncPair : ContextBench
{
    MapRecords &mine = records;
    MapRecords theirs = {};
    std::set<Ticket> tickets = {};
    SyncSession session;
    std::deque<Effect> waiting = {};
    qint64 nowMs = 0;
    size_t waitingMax = 0;
    size_t recordsMax = 0; ///< Most records or keys in one message.
    int fetches = 0;
    qint64 pushes = 0;
    qint64 pushesAfterPause = 0; ///< Pushes that followed a Resumed event.
    qint64 visitedMax = 0;       ///< Most records that one side visited in one step.
    int turns = 0;
    int appends = 0;
    bool isPeerFull = false;
    Committed::Result diskResult = Committed::Result::Done;
    /// Can change an answer of the peer, or drop it by returning false.
    std::function<bool(Message &)> tamper = {};

    explicit SyncPair(qint64 memoryBytesMax = 0, SyncSession::Terms terms = {})
        : ContextBench(1, {.memoryBytesMax = memoryBytesMax, .bootId = 9})
        , session(node, node.links, kLink, withPeer(terms), tickets)
    {
        setVoters({1, 2});
        mine.setTreeKey(kCluster);
        theirs.setTreeKey(kCluster);
    }

    static SyncSession::Terms withPeer(SyncSession::Terms &terms)
    {
        terms.peer = 2;
        return terms;
    }

    static bool isPush(const Effect &effect)
    {
        const auto *send = std::get_if<Send>(&effect);
        return send != nullptr && std::holds_alternative<Push>(send->message);
    }
    void take(Effects effects)
    {
        pushes += std::count_if(effects.begin(), effects.end(), isPush);
        for (Effect &effect : effects)
            waiting.push_back(std::move(effect));
        waitingMax = std::max(waitingMax, waiting.size());
    }
    State run()
    {
        Effects out;
        session.start({{nowMs}, out});
        take(std::move(out));
        for (; !waiting.empty() && session.state() == State::Running && turns < 100'000; ++turns)
            step();
        return session.state();
    }
    void tick(qint64 atMs)
    {
        Effects out;
        session.tick({{atMs}, out});
    }
    void step()
    {
        const Effect effect = std::move(waiting.front());
        waiting.pop_front();
        const qint64 visitedHere = mine.visited();
        const qint64 visitedThere = theirs.visited();
        handle(effect);
        visitedMax =
            std::max({visitedMax, mine.visited() - visitedHere, theirs.visited() - visitedThere});
    }
    void handle(const Effect &effect)
    {
        nowMs += 1;
        if (const auto *append = std::get_if<Append>(&effect)) {
            ++appends;
            QVERIFY(append->mayUseReserve && tickets.contains(append->ticket));
            if (diskResult == Committed::Result::Done) {
                for (const Record &each : append->records)
                    mine.apply(each);
            }
            Effects out;
            QVERIFY(session.committed({append->ticket, diskResult}, {{nowMs}, out}));
            take(std::move(out));
            return;
        }
        if (const auto *resume = std::get_if<Resume>(&effect)) {
            Effects out;
            QVERIFY(session.resumed({resume->ticket}, {{nowMs}, out}));
            pushesAfterPause += std::count_if(out.begin(), out.end(), isPush);
            take(std::move(out));
            return;
        }
        const auto &send = std::get<Send>(effect);
        QCOMPARE(send.link, kLink);
        if (const auto *fetch = std::get_if<FetchRequest>(&send.message))
            recordsMax = std::max(recordsMax, fetch->keys.size()), ++fetches;
        else if (const auto *push = std::get_if<Push>(&send.message))
            recordsMax = std::max(recordsMax, push->records.size());
        auto reply = resultOf(send.message);
        if (const auto *stamps = std::get_if<StampsReply>(&reply))
            recordsMax = std::max(recordsMax, stamps->records.size());
        if (!tamper || tamper(reply))
            deliver(reply);
    }
    Message resultOf(const Message &message)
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
        for (const Record &each : push.records) {
            if (!isPeerFull)
                theirs.apply(each);
        }
        return PushAck{push.id, !isPeerFull, Durability::Sync};
    }
    void deliver(const Message &message)
    {
        Effects out;
        if (const auto *roots = std::get_if<RootsReply>(&message))
            session.handle(*roots, {{nowMs}, out});
        else if (const auto *leaves = std::get_if<LeavesReply>(&message))
            session.handle(*leaves, {{nowMs}, out});
        else if (const auto *stamps = std::get_if<StampsReply>(&message))
            session.handle(*stamps, {{nowMs}, out});
        else if (const auto *fetch = std::get_if<FetchReply>(&message))
            session.handle(*fetch, {{nowMs}, out});
        else if (const auto *ack = std::get_if<PushAck>(&message))
            session.handle(*ack, {{nowMs}, out});
        take(std::move(out));
    }

    /// Fills both sides with keys that are on one side or on both, with equal or different stamps.
    void fillRandomly(quint64 seed, int keys)
    {
        Random random(seed);
        for (int i = 0; i < keys; ++i) {
            const QByteArray key = "key/" + QByteArray::number(random.below(1'000'000));
            const auto make = [&] {
                const bool isTombstone = random.below(4) == 0;
                return record(key, {1 + random.below(3), 1 + random.below(2)},
                              isTombstone ? QByteArray() : QByteArray::number(random.below(3)),
                              isTombstone ? RecordKind::Tombstone : RecordKind::Value);
            };
            const quint64 where = random.below(4);
            if (where == 3) {
                const Record same = make();
                mine.apply(same);
                theirs.apply(same);
                continue;
            }
            if (where != 0)
                mine.apply(make());
            if (where != 1)
                theirs.apply(make());
        }
    }
    /// Returns how many keys are newer in \a one than in \a other.
    static qint64 newerIn(const MapRecords &one, const MapRecords &other)
    {
        qint64 count = 0;
        for (const auto &[key, each] : one.all()) {
            const auto held = other.stampOf(key);
            count += !held || *held < stampOf(each) ? 1 : 0;
        }
        return count;
    }
};

/// Returns \a count keys of one partition, in order.
inline std::vector<QByteArray> keysOf(quint8 partition, int count)
{
    std::vector<QByteArray> keys;
    for (int i = 0; static_cast<int>(keys.size()) < count; ++i) {
        const QByteArray key = QByteArray::number(i);
        if (slotOf(key).partition == partition)
            keys.push_back(key);
    }
    std::sort(keys.begin(), keys.end());
    return keys;
}

/// Returns a function for SyncPair::tamper that changes each \a Reply.
template <typename Reply>
std::function<bool(Message &)> changing(std::function<void(Reply &)> change)
{
    return [change](Message &message) {
        if (auto *reply = std::get_if<Reply>(&message))
            change(*reply);
        return true;
    };
}

inline KeyStamp stampIn(quint8 partition, bool isInside, int skip = 0)
{
    for (int i = 0;; ++i) {
        const QByteArray key = "zz/" + QByteArray::number(i);
        if ((slotOf(key).partition == partition) == isInside && skip-- == 0)
            return {key, {{9, 9}, 9}};
    }
}

} // namespace dynakv::testing
