// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/writes/replicator.h"
#include "tests/daemon/core/context_bench.h"
#include "tests/support/plain_record.h"

#include <QTest>

#include <type_traits>

namespace dynakv::testing {

using namespace core;

constexpr qint64 kHour = 3'600'000;
using Status = WriteOutcome::Status;

/// A replicator and its table. The test acts as disk and network.
struct ReplicatorBench : ContextBench
{
    Acceptor acceptor{node, node.clock, node.links, node.ownMemory, node.promises};
    Replicator replicator{node, node.clock, acceptor, leases};
    Time now{1000, kWallMs};
    std::vector<LinkId> links = {}; ///< Each leads to the member with the same number.
    std::map<Ticket, std::vector<Record>> appends = {};
    std::map<Ticket, std::optional<Durability>> requestedDurability = {};
    std::vector<Answered<WriteRequest>> replies = {};
    std::vector<Answered<WriteGroup>> groupReplies = {};
    std::vector<std::pair<LinkId, Push>> pushes = {};
    std::vector<std::pair<LinkId, PushAck>> acks = {};
    std::vector<Promise> promises = {};
    RequestId lastRequest = 0;

    explicit ReplicatorBench(qint64 memoryBytesMax = 0)
        : ContextBench(kSelf,
                       {.memoryBytesMax = memoryBytesMax, .promiseMs = kHour, .bootId = kSelf})
    {
    }

    void take(Effects effects)
    {
        for (Effect &effect : effects) {
            if (auto *append = std::get_if<Append>(&effect)) {
                requestedDurability[append->ticket] = append->durability;
                appends[append->ticket] = std::move(append->records);
            } else if (auto *send = std::get_if<Send>(&effect)) {
                takeMessage(*send);
            }
        }
    }
    void takeMessage(const Send &send)
    {
        if (const auto *push = std::get_if<Push>(&send.message))
            pushes.emplace_back(send.link, *push);
        else if (const auto *ack = std::get_if<PushAck>(&send.message))
            acks.emplace_back(send.link, *ack);
        else if (const auto *reply = std::get_if<PrepareReply>(&send.message))
            promises.insert(promises.end(), reply->promises.begin(), reply->promises.end());
    }

    /// Calls \a call with a Turn, takes the effects, and returns the result.
    template <typename Call>
    auto run(Call call)
    {
        Effects out;
        const Turn turn{now, out};
        if constexpr (std::is_void_v<decltype(call(turn))>) {
            call(turn);
            acceptor.sendPromises(turn);
            take(std::move(out));
        } else {
            auto result = call(turn);
            acceptor.sendPromises(turn);
            take(std::move(out));
            return result;
        }
    }

    /// @name Writes of clients, in a cluster of \a members
    /// Each returns the ticket of its Append.
    /// @{
    Ticket write(const WriteRequest &request, int members = 1)
    {
        return begin(jobOf(request), members, {});
    }
    /// Refuses the write of the key \a refused.
    Ticket writeGroup(std::vector<WriteRequest> writes, int members = 1,
                      const QByteArray &refused = {})
    {
        const auto answer = [this, request = ++lastRequest](auto outcomes, const Turn &) {
            groupReplies.push_back({request, outcomes});
        };
        return begin({{std::move(writes)}, answer}, members, refused);
    }
    Job<WriteGroup> jobOf(const WriteRequest &write)
    {
        return {{{write}}, [this, request = ++lastRequest](auto outcomes, const Turn &) {
                    replies.push_back({request, outcomes.front()});
                }};
    }
    /// The voters are this node, the members at `links`, and members without a link.
    void setMembers(int members)
    {
        std::vector<NodeId> voters{kSelf};
        voters.insert(voters.end(), links.begin(), links.end());
        while (std::ssize(voters) < members)
            voters.push_back(100 + voters.size());
        voters.resize(static_cast<size_t>(members));
        setVoters(voters);
    }

    Ticket begin(const Job<WriteGroup> &group, int members, const QByteArray &refused)
    {
        setMembers(members);
        const Ticket ticket = node.ids + 1;
        const auto refusal = [&refused](const WriteRequest &write) -> std::optional<WriteOutcome> {
            if (write.key != refused)
                return std::nullopt;
            return WriteOutcome{.status = Status::NoSpace, .detail = "full"};
        };
        run([&](const Turn &turn) { replicator.write(group, true, refusal, turn); });
        return node.ids = ticket;
    }
    Ticket put(const QByteArray &key, WriteConcern concern = {}, int members = 1)
    {
        return write({.key = key, .value = "1", .concern = concern}, members);
    }
    Ticket remove(const QByteArray &key)
    {
        return write({.key = key, .kind = RecordKind::Tombstone});
    }
    /// @}

    bool propose(const Record &record, const std::optional<Record> &judged, const Turn &turn,
                 WriteConcern concern = {})
    {
        const auto answer = [this, request = ++lastRequest](WriteOutcome outcome, const Turn &) {
            replies.push_back({request, std::move(outcome)});
        };
        return replicator.propose({{.key = record.key, .concern = concern}, answer}, record, judged,
                                  false, {}, turn);
    }

    /// Ends an Append.
    void commit(Ticket ticket, Committed::Result result = Committed::Result::Done,
                Durability durability = Durability::Sync)
    {
        if (result == Committed::Result::Done) {
            for (const Record &each : appends[ticket])
                records.apply(each);
        }
        QVERIFY(run([&](const Turn &turn) {
            const Committed event{ticket, result, durability, "reason"};
            std::vector<Recipient> recipients;
            for (const LinkId link : links)
                recipients.push_back({link, link});
            return acceptor.committed(event, turn) || replicator.committed(event, recipients, turn);
        }));
    }
    void commit(Ticket ticket, Durability durability)
    {
        commit(ticket, Committed::Result::Done, durability);
    }
    /// A peer pushes records. Returns the ticket of their Append.
    Ticket receive(LinkId link, const Push &push)
    {
        const Ticket ticket = node.ids + 1;
        run([&](const Turn &turn) { acceptor.receive(link, push, turn); });
        return node.ids = ticket;
    }
    /// The receiver of the push with the index \a push answers it.
    void acknowledge(size_t push, bool isStored = true, Durability durability = Durability::Sync)
    {
        acknowledgeOn(pushes.at(push).first, push, isStored, durability);
    }
    void acknowledgeOn(LinkId link, size_t push, bool isStored = true,
                       Durability durability = Durability::Sync, bool isIntact = true)
    {
        answerPush(link, {pushes.at(push).second.id, isStored, durability}, isIntact);
    }
    void answerPush(LinkId link, const PushAck &ack, bool isIntact = true)
    {
        run([&](const Turn &turn) { replicator.acknowledged(link, ack, isIntact, turn); });
    }
    /// This node and all members at `links` exclude \a members.
    void exclude(const std::vector<NodeId> &members)
    {
        run([&](const Turn &turn) {
            for (const LinkId link : links) {
                addLink(link, link);
                leases.receive(node.links.at(link), LeaseStatus{0, members, members}, turn);
            }
            replicator.reviewAll(turn);
        });
    }

    void loseLink(LinkId link)
    {
        acceptor.linkLost(link);
        run([&](const Turn &turn) { replicator.linkLost(link, turn); });
    }
    void expire(qint64 afterMs)
    {
        Effects out;
        replicator.expire({{now.monoMs + afterMs, now.wallMs + afterMs}, out});
        take(std::move(out));
    }
    /// Returns the answer to a client's write, in the order of the answers.
    [[nodiscard]] const WriteOutcome &outcome(size_t reply = 0) const
    {
        return replies.at(reply).outcome;
    }
    [[nodiscard]] Version versionOf(Ticket ticket) const
    {
        return appends.at(ticket).at(0).version;
    }
};

} // namespace dynakv::testing
