// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/node.h"
#include "tests/support/map_records.h"
#include "tests/support/plain_record.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

namespace dynakv::testing {

/// One node. The test acts as its disk, its network and all other members.
struct NodeBench
{
    MapRecords records = {};
    core::NodeConfig config = {};
    core::PersistedState state = {};
    std::unique_ptr<core::Node> node = {};
    core::Time now{1000, kWallMs};
    bool isDiskFull = false;
    bool isDiskHeld = false; ///< Appends wait in `appends` until releaseDisk().
    std::vector<core::Append> appends = {};
    bool isStateHeld = false;      ///< Saves of the state never end.
    bool isStateRefused = false;   ///< They fail, although the disk has space.
    bool isBackgroundHeld = false; ///< Resume effects wait in `resumes`.
    std::vector<core::Resume> resumes = {};
    std::vector<core::Send> sent = {};
    std::vector<core::Dial> dials = {};
    std::vector<core::LinkId> closed = {};
    std::vector<core::Answered<core::WriteRequest>> replies = {};
    std::vector<core::Answered<core::WriteGroup>> groupReplies = {};
    std::vector<core::Log> logs = {};
    std::vector<core::Answered<core::OperatorRequest>> operated = {};
    core::LinkId lastLink = 0;
    QByteArray localHost = "10.0.0.10"; ///< The node's address on the links that open() makes.
    struct Peer
    {
        core::LinkId link = 0;
        core::Hello hello = {};
        quint64 sequence = 0;
        quint32 memoryUsedPermille = 0;
        quint64 answered = 0; ///< Id of the last RootsRequest that was answered.
    };

    NodeBench()
    {
        config.api = {"10.0.0.10", 6660};
        config.cluster = {"10.0.0.10", 16660};
        config.bootId = 77;
        config.seed = 1;
        state.node = kSelf;
        beginRun(state, config.bootId);
    }
    void start()
    {
        node = std::make_unique<core::Node>(config, state, records);
        apply(node->start(now, records.newestClock()));
    }
    void feed(core::Event event) { apply(node->handle(std::move(event), now)); }
    void apply(core::Effects effects)
    {
        for (core::Effect &effect : effects) {
            if (const auto *save = std::get_if<core::SaveState>(&effect); save && !isStateHeld)
                feed(core::StateSaved{save->revision, !isDiskFull && !isStateRefused, isDiskFull});
            else if (auto *append = std::get_if<core::Append>(&effect))
                take(std::move(*append));
            else if (auto *send = std::get_if<core::Send>(&effect))
                sent.push_back(std::move(*send));
            else if (const auto *dial = std::get_if<core::Dial>(&effect))
                dials.push_back(*dial);
            else if (const auto *close = std::get_if<core::CloseLink>(&effect))
                closed.push_back(close->link);
            else if (const auto *reply = std::get_if<core::Answered<core::WriteRequest>>(&effect))
                replies.push_back(*reply);
            else if (const auto *group = std::get_if<core::Answered<core::WriteGroup>>(&effect))
                groupReplies.push_back(*group);
            else if (const auto *done = std::get_if<core::Answered<core::OperatorRequest>>(&effect))
                operated.push_back(*done);
            else if (const auto *resume = std::get_if<core::Resume>(&effect))
                take(*resume);
            else if (const auto *purge = std::get_if<core::Purge>(&effect))
                records.purge(purge->upTo);
            else if (const auto *log = std::get_if<core::Log>(&effect))
                logs.push_back(*log);
        }
    }
    void take(const core::Resume &resume)
    {
        if (isBackgroundHeld)
            resumes.push_back(resume);
        else
            feed(core::Resumed{resume.ticket});
    }
    void take(core::Append append)
    {
        appends.push_back(std::move(append));
        if (!isDiskHeld)
            releaseDisk();
    }
    void releaseDisk()
    {
        for (const core::Append &append : std::exchange(appends, {})) {
            if (isDiskFull) {
                feed(core::Committed{append.ticket, core::Committed::Result::NoSpace,
                                     core::Durability::Sync, "the disk is full"});
                continue;
            }
            for (const core::Record &each : append.records)
                records.apply(each);
            feed(core::Committed{append.ticket});
        }
    }

    Peer open(core::NodeId id, quint32 memberCount, quint64 clusterId, bool isOutgoing = false)
    {
        Peer peer;
        peer.link = ++lastLink;
        peer.hello.clusterId = clusterId;
        peer.hello.node = id;
        peer.hello.generation = 1;
        peer.hello.knownLevel = core::kKnownLevel;
        peer.hello.bootId = id;
        peer.hello.apiPort = 6660;
        peer.hello.clusterPort = 16660;
        peer.hello.hasMembers = memberCount > 1;
        peer.hello.joins = clusterId == 0 ? this->clusterId() : 0;
        feed(core::LinkOpened{peer.link, isOutgoing, 0, localHost, "10.0.0.1"});
        return peer;
    }
    void receive(const Peer &peer, core::Message message)
    {
        feed(core::Received{peer.link, std::move(message)});
    }
    void greet(const Peer &peer) { receive(peer, peer.hello); }
    /// Opens a link and sends the Hello of node \a id.
    Peer connect(core::NodeId id, quint32 memberCount, quint64 clusterId)
    {
        const Peer peer = open(id, memberCount, clusterId);
        greet(peer);
        return peer;
    }
    /// Connects member \a id of this node's cluster, which is known to be alive, and makes it a
    /// voter.
    Peer join(core::NodeId id)
    {
        const Peer peer = connect(id, 3, clusterId());
        gossip(peer, {memberRecord(id, core::MemberState::Alive)});
        core::Layout layout = node->persistedState().layout;
        if (!layout.groups.isEmpty() && !layout.groups.front().isVoter(id)) {
            std::vector<core::NodeId> voters = layout.groups.front().voters;
            voters.insert(std::ranges::lower_bound(voters, id), id);
            receive(peer, layoutOf(layout.step + 1, voters));
        }
        return peer;
    }
    void gossip(const Peer &peer, const std::vector<core::MemberRecord> &members)
    {
        receive(peer, core::Gossip{members, false});
    }
    void beat(Peer &peer, qint64 echoMs = 0, qint64 wallOffsetMs = 0)
    {
        core::Heartbeat beat;
        beat.space.memoryUsedPermille = peer.memoryUsedPermille;
        beat.timing.sequence = ++peer.sequence;
        beat.clocks.wallMs = now.wallMs + wallOffsetMs;
        beat.timing.sentMs = 1;
        beat.timing.echoMs = echoMs;
        receive(peer, beat);
    }
    void advance(qint64 ms)
    {
        now.monoMs += ms;
        now.wallMs += ms;
    }

    void tick(int times = 1)
    {
        for (; times > 0; --times) {
            advance(core::kTickMs);
            feed(core::Tick{});
        }
    }
    void submit(core::RequestId request, core::WriteRequest what)
    {
        core::RequestedTogether event;
        event.writes.push_back({request, std::move(what)});
        feed(std::move(event));
    }
    /// Writes \a key and returns the answer.
    core::WriteOutcome write(const QByteArray &key, core::RecordKind kind = core::RecordKind::Value,
                             const QByteArray &value = "1")
    {
        submit(1, {.key = key, .kind = kind, .value = value});
        return replies.back().outcome;
    }
    /// Makes this node an old member of cluster 0xabc. The \a others have ids from 20 on.
    void setMembers(int others)
    {
        state.clusterId = 0xabc;
        state.caughtUpOnce = true;
        state.members = {memberRecord(kSelf, core::MemberState::Alive)};
        for (core::NodeId id = 20; id < 20 + static_cast<core::NodeId>(others); ++id)
            state.members.push_back(memberRecord(id, core::MemberState::Alive));
        std::vector<core::NodeId> voters;
        for (const core::MemberRecord &member : state.members)
            voters.push_back(member.id);
        state.layout = layoutOf(1, voters);
    }

    /// Returns a layout in which the \a voters have every key.
    static core::Layout layoutOf(quint64 step, const std::vector<core::NodeId> &voters)
    {
        return {step,
                0,
                voters.front(),
                core::Groups(core::kPartitionCount, {voters}),
                std::max(static_cast<int>(voters.size()), core::kCopiesDefault),
                step};
    }
    /// Answers all anti-entropy session requests to \a peer, as if it held exactly what this node
    /// holds.
    void answerComparisons(Peer &peer, bool isCaughtUp)
    {
        for (const core::RootsRequest &roots : sentOn<core::RootsRequest>(peer.link)) {
            if (std::exchange(peer.answered, std::max(peer.answered, roots.id)) < roots.id)
                receive(peer, core::RootsReply{.id = roots.id,
                                               .roots = records.treeRoots(),
                                               .caughtUp = isCaughtUp,
                                               .promise = 1});
        }
    }
    void beatCaughtUp(Peer &peer)
    {
        receive(peer, core::Heartbeat{.timing = {.sequence = ++peer.sequence},
                                      .clocks = {.wallMs = now.wallMs},
                                      .repair = {.caughtUp = true}});
    }
    /// Counts log lines of \a level that contain \a part.
    [[nodiscard]] qsizetype logged(core::Log::Level level, const QByteArray &part) const
    {
        return std::count_if(logs.begin(), logs.end(), [&](const core::Log &each) {
            return each.level == level && each.text.contains(part);
        });
    }

    static core::MemberRecord memberRecord(core::NodeId id, core::MemberState state,
                                           quint32 incarnation = 0)
    {
        const QByteArray host = "10.0.0." + QByteArray::number(id);
        return {id, 1, incarnation, state, {host, 6660}, {host, 16660}, "1"};
    }
    [[nodiscard]] quint64 clusterId() const { return node->view().clusterId; }
    [[nodiscard]] core::Readiness readiness() const { return node->readiness(); }
    [[nodiscard]] const core::MemberView row(core::NodeId id) const
    {
        for (const core::MemberView &each : node->view().members) {
            if (each.id == id)
                return each;
        }
        return {};
    }
    [[nodiscard]] bool knows(core::NodeId id) const { return row(id).id == id; }
    [[nodiscard]] bool isClosed(const Peer &peer) const
    {
        return std::find(closed.begin(), closed.end(), peer.link) != closed.end();
    }
    template <typename T>
    [[nodiscard]] std::vector<T> sentOn(core::LinkId link) const
    {
        std::vector<T> result;
        for (const core::Send &each : sent) {
            const auto *message = std::get_if<T>(&each.message);
            if (each.link == link && message != nullptr)
                result.push_back(*message);
        }
        return result;
    }
};

} // namespace dynakv::testing
