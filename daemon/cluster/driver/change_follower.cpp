// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/driver/change_follower.h"

#include "daemon/table/table.h"
#include "daemon/table/watch_demand.h"

#include <algorithm>
#include <utility>

namespace dynakv::cluster {

void ChangeFollower::setView(const core::ClusterView &view)
{
    m_self = view.self;
    if (std::exchange(m_watchResets, view.watchResets) != view.watchResets)
        addGap();
    if (!hasCaughtUp(view.readiness))
        m_caughtUpNs.reset();
    else if (!m_caughtUpNs)
        m_caughtUpNs = table::steadyNs();
    // A node with all keys has nothing to follow. Neither has one without a layout.
    const bool follows = view.placement.step > 0 && !view.placement.hasAllKeys();
    m_members.clear();
    for (const core::MemberView &member : view.members) {
        if (follows && !member.isSelf && member.state != core::MemberState::Left)
            m_members[member.id] = member.state;
    }
    // The table has all changes now, but the ring may lack the last ones of the others.
    if (!follows && !m_groups.isEmpty())
        addGap(std::max<quint64>(m_table.newestClock(), 1));
    if (const core::Groups groups = follows ? view.placement.groups : core::Groups();
        groups != m_groups)
        setGroups(groups);
}

void ChangeFollower::setGroups(const core::Groups &groups)
{
    cover();
    const qint64 sinceNs = m_groups.isEmpty() ? 0 : table::steadyNs();
    m_groups = groups;
    core::PartitionSet unreported;
    for (std::size_t i = 0; i < m_holders.size(); ++i) {
        const core::Group group = groups.value(static_cast<qsizetype>(i));
        const auto before = std::exchange(m_holders[i], {});
        for (const core::NodeId voter : group.voters) {
            if (voter != group.incoming)
                m_holders[i][voter] = before.contains(voter) ? before.at(voter) : sinceNs;
        }
        unreported[i] = !groups.isEmpty() && !group.isVoter(m_self);
    }
    m_table.setUnreported(unreported);
    askAll();
}

void ChangeFollower::tick()
{
    constexpr qint64 kRepeatNs = 5'000'000'000; // A full send queue drops messages.
    const qint64 nowNs = table::steadyNs();
    if (m_groups.isEmpty() && m_caughtUpNs)
        m_table.watchDemand().setComplete(nowNs);
    const auto period = m_table.watchDemand().period(nowNs);
    m_isActive = period.isActive && !m_groups.isEmpty();
    if (!m_isActive) {
        m_added = AddedKeys();
        m_addedBefore = AddedKeys();
        return;
    }
    if (std::exchange(m_sinceNs, period.sinceNs) != period.sinceNs) {
        m_streams.clear();
        m_coveredNs.fill(m_sinceNs);
    }
    if (const core::PartitionSet lost = cover(); lost.any()) {
        addGap();
        for (std::size_t i = 0; i < lost.size(); ++i)
            m_coveredNs[i] = lost[i] ? table::steadyNs() : m_coveredNs[i];
    }
    for (auto &[member, stream] : m_streams) {
        if (!m_members.contains(member) || stream.link != m_linkTo(member))
            interrupt(stream);
    }
    std::erase_if(m_streams, [this](const auto &each) { return !m_members.contains(each.first); });
    for (const auto &[member, state] : m_members) {
        Stream &stream =
            m_streams.try_emplace(member, Stream{m_sinceNs, m_sinceNs, ++m_ids}).first->second;
        if (stream.link != m_linkTo(member)) {
            ask(member, stream, false);
        } else if (stream.link != 0 && nowNs - stream.sentNs > kRepeatNs) {
            stream.sentNs = nowNs;
            m_send(stream.link, stream.request);
        }
    }
}

void ChangeFollower::ask(core::NodeId member, Stream &stream, bool mayWait)
{
    const core::LinkId link = m_isActive ? m_linkTo(member) : 0;
    if (std::exchange(stream.link, link) != link)
        stream.request.sinceNs = 0; // It may be another machine, with another clock.
    stream.request.id = ++m_ids;
    if (link == 0)
        return;
    for (std::size_t i = 0; i < m_holders.size(); ++i) {
        // This node applies the changes of its own partitions itself.
        const auto own = m_holders[i].find(m_self);
        stream.request.partitions[i] =
            own == m_holders[i].end() || !m_caughtUpNs ||
            std::max(own->second, *m_caughtUpNs) > stream.untilNs ||
            m_groups.at(static_cast<qsizetype>(i)).roleOf(m_self) != core::Role::Reader;
    }
    stream.request.mayWait = mayWait;
    stream.askedNs = stream.sentNs = table::steadyNs();
    m_send(link, stream.request);
}

/// Asks all members for an answer immediately, so that they cover the time up to now.
void ChangeFollower::askAll()
{
    for (auto &[member, stream] : m_streams)
        ask(member, stream, false);
}

/// A stream that goes on corrects its old changes. If it does not, the clients have to list again.
void ChangeFollower::interrupt(Stream &stream)
{
    if (std::exchange(stream.isFarBehind, false))
        addGap();
}

/// \a clock: the missing changes are not newer. 0: that is not known.
void ChangeFollower::addGap(quint64 clock)
{
    m_table.addChanges(
        {{.kind = table::ChangeKind::Gap, .version = {clock, 0}, .isForeign = true}});
}

void ChangeFollower::receive(core::NodeId member, const core::ChangesReply &reply)
{
    const auto at = m_streams.find(member);
    if (at == m_streams.end() || at->second.request.id != reply.id)
        return;
    Stream &stream = at->second;
    core::ChangesRequest &request = stream.request;
    if (request.run == 0 && request.sinceNs == 0) {
        // The result is a little too early: by the way of the reply, and for clocks that drift.
        const qint64 agoNs = table::steadyNs() - stream.untilNs;
        request.sinceNs =
            std::max<qint64>(1, std::max<qint64>(reply.nowNs, 0) - agoNs - agoNs / 1000);
        return ask(member, stream, false);
    }
    std::vector<table::KeyChange> changes;
    for (qsizetype index = 0; const core::ChangedKey &each : reply.changes) {
        const char effect = index < reply.effects.size() ? reply.effects.at(index++) : '\0';
        const table::KeyChange change{static_cast<table::ChangeKind>(each.kind),
                                      each.version,
                                      each.valueBytes,
                                      each.key,
                                      each.laterS,
                                      each.aheadS,
                                      true,
                                      static_cast<quint8>(effect)};
        if (isNew(change, stream.number))
            changes.push_back(change);
    }
    m_table.addChanges(changes);
    stream.isFarBehind |= !changes.empty() && stream.untilNs < m_forgottenNs;
    request.run = reply.run;
    request.seq = reply.seq;
    if (reply.isLost) {
        interrupt(stream);
        cover();
        stream.fromNs = stream.untilNs = table::steadyNs();
        return askAll();
    }
    if (!reply.hasMore) {
        stream.untilNs = stream.askedNs;
        stream.isFarBehind = false;
    }
    ask(member, stream, !reply.hasMore);
}

/// Returns false for a change that another member has reported, or has replaced by a later one.
/// A late report counts again if a client has listed in between: the late member may have answered
/// the list without the change, and the watch of the client begins after the first report.
bool ChangeFollower::isNew(const table::KeyChange &change, quint64 stream)
{
    // A voter reports its own changes, and those are not in m_added.
    const qsizetype partition = core::slotOf(change.key).partition;
    if (partition < m_groups.size() && m_groups.at(partition).isVoter(m_self)) {
        if (const auto own = m_table.stampOf(change.key); own && change.version < own->version)
            return false;
    }
    constexpr std::size_t kAddedMax = 65'536;
    if (m_added.size() == kAddedMax) {
        m_addedBefore = std::exchange(m_added, {});
        m_forgottenNs = std::exchange(m_addedFromNs, table::steadyNs());
    }
    const quint64 hash = core::hashBytes(change.key, m_seed);
    const auto [at, isFirst] = m_added.try_emplace(hash);
    Added &last = at->second;
    if (isFirst && m_addedBefore.contains(hash))
        last = m_addedBefore.at(hash);
    const bool isExpiry = change.kind == table::ChangeKind::Expire;
    // A version comes again when it expires, when that is taken back, and when it is taken over.
    const bool isSame = change.version == last.version;
    const bool takesBack = isSame && last.isExpiry && change.clock() == last.clock;
    const bool isLater =
        isExpiry ? isSame && !last.isExpiry : takesBack || change.clock() > last.clock;
    const bool mayBeUnlisted = isSame && !isExpiry && !last.isExpiry &&
                               change.clock() == last.clock &&
                               last.atNs < m_table.watchDemand().listedNs();
    if (stream != last.stream && change.version <= last.version && !isLater && !mayBeUnlisted)
        return false;
    last = {change.version, change.clock(), stream, isExpiry, table::steadyNs()};
    return true;
}

std::optional<core::Version> ChangeFollower::announced(QByteArrayView key) const
{
    const quint64 hash = core::hashBytes(key, m_seed);
    for (const AddedKeys *const added : {&m_added, &m_addedBefore}) {
        if (const auto at = added->find(hash); at != added->end())
            return at->second.version;
    }
    return std::nullopt;
}

core::PartitionSet ChangeFollower::cover()
{
    const qint64 nowNs = table::steadyNs();
    core::PartitionSet lost;
    for (std::size_t i = 0; i < m_holders.size(); ++i) {
        bool isReached = false;
        bool goesOn = false;
        for (const auto &[member, sinceNs] : m_holders[i]) {
            Stream stream{m_sinceNs, m_sinceNs};
            bool isUp = m_caughtUpNs.has_value();
            if (member == m_self) {
                stream = {m_caughtUpNs.value_or(nowNs), nowNs};
            } else {
                stream = m_streams.contains(member) ? m_streams.at(member) : stream;
                isUp = m_members.contains(member) &&
                       m_members.at(member) != core::MemberState::Joining && m_linkTo(member) != 0;
            }
            isReached |= isUp;
            if (std::max(sinceNs, stream.fromNs) > m_coveredNs[i])
                continue;
            m_coveredNs[i] = std::max(m_coveredNs[i], stream.untilNs);
            goesOn |= isUp;
        }
        lost[i] = isReached && !goesOn;
    }
    return lost;
}

} // namespace dynakv::cluster
