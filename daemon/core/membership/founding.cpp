// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/membership/founding.h"

#include "daemon/core/data/key_hash.h"

#include <algorithm>
#include <utility>

namespace dynakv::core {
namespace {

quint64 hashOf(const std::set<NodeId> &ids)
{
    quint64 hash = 0;
    for (const NodeId id : ids)
        hash = hashBytes(toHex16(id), hash);
    return hash;
}

/// Joins \a names as in "a, b and c".
QByteArray listed(const QByteArrayList &names)
{
    if (names.size() <= 1)
        return names.join();
    return names.first(names.size() - 1).join(", ") + " and " + names.last();
}

/// Returns whether this is a host name, not an IP address.
bool isName(const QByteArray &host)
{
    return !host.contains(':') &&
           std::ranges::any_of(host, [](char c) { return c != '.' && (c < '0' || c > '9'); });
}

} // namespace

bool Founding::Answer::isCertain() const
{
    const std::set<QByteArray> distinct(hosts.begin(), hosts.end());
    return isSettled() && distinct.size() == static_cast<std::size_t>(addresses);
}

void Founding::answered(std::size_t join, NodeId node, const QByteArray &host)
{
    Answer &answer = m_answers[join];
    answer.isForeign = answer.isTranslated = false;
    if (answer.node != node) {
        answer.hasChanged = answer.node != 0;
        answer.node = node;
        answer.hosts.clear();
    }
    answer.hosts.append(host);
    while (answer.hosts.size() > answer.addresses)
        answer.hosts.removeFirst();
}

const Founding::Answer *Founding::answerAt(std::size_t join) const
{
    const auto answer = m_answers.find(join);
    return answer == m_answers.end() || answer->second.node == 0 ? nullptr : &answer->second;
}

bool Founding::isSelf(std::size_t join) const
{
    const Answer *const answer = answerAt(join);
    // A name that leads to all founders leads to other nodes too.
    return m_size == 0 && answer != nullptr && answer->node == m_node.state.node &&
           answer->isSettled();
}

base::Endpoint Founding::ownName(const base::Endpoint &last) const
{
    if (isName(m_node.config.listedAs.host))
        return m_node.config.listedAs;
    for (std::size_t join = 0; join < m_join.size(); ++join) {
        const base::Endpoint &name = m_join[join].api;
        if (isSelf(join) && m_answers.at(join).isCertain() && isName(name.host) &&
            !name.isLoopback())
            return name;
    }
    return m_size == 0 && isUnanswered(last) ? last : base::Endpoint();
}

bool Founding::isUnanswered(const base::Endpoint &name) const
{
    for (std::size_t join = 0; join < m_join.size(); ++join) {
        if (m_join[join].api == name)
            return answerAt(join) == nullptr;
    }
    return false;
}

bool Founding::isVacant(std::size_t join) const
{
    const auto at = m_answers.find(join);
    if (at == m_answers.end() || at->second.isForeign)
        return true;
    return !at->second.isTranslated && m_node.members.find(at->second.node) == nullptr;
}

bool Founding::hasOthers() const
{
    for (std::size_t join = 0; join < m_join.size(); ++join) {
        if (!isSelf(join))
            return true;
    }
    return false;
}

bool Founding::mayLeadElsewhere(std::size_t join) const
{
    const Answer *const answer = answerAt(join);
    return m_size > 1 || (answer != nullptr && !answer->isSettled());
}

bool Founding::isForeignEverywhere() const
{
    for (std::size_t join = 0; join < m_join.size(); ++join) {
        if (!isSelf(join) && !m_foreign.contains(m_join[join].cluster.toString()))
            return false;
    }
    return hasOthers();
}

bool Founding::isForeign(std::size_t join) const
{
    const Answer *const answer = answerAt(join);
    return answer != nullptr && answer->isForeign;
}

void Founding::met(NodeId node, const Link &link, std::optional<std::size_t> join, qint64 nowMs)
{
    const Hello &hello = *link.theirs;
    if (!join && hello.clusterId != 0)
        return; // Only the own list leads to a cluster.
    const auto place = join ? std::optional(std::pair(*join, link.peerHost)) : std::nullopt;
    // A machine that was restarted can have another id. Behind a proxy, nodes share an address.
    if (join && (m_size == 0 || m_answers.at(*join).addresses > 1)) {
        std::erase_if(m_others, [&](const auto &each) {
            return each.first != node && each.second.place == place;
        });
    }
    Other &other = m_others[node];
    other = {hello.founders,           hello.hasAgreed, hello.clusterId, hello.hasMembers,
             hello.keysAlone,          hello.bootId,    nowMs,           join ? place : other.place,
             other.hasDialled || !join};
}

/// Returns the listed nodes that name a cluster. A node that has run alone and has no keys counts
/// only if there is no other cluster: a package starts such a node on each new machine.
std::vector<const Founding::Other *> Founding::namingClusters() const
{
    std::vector<const Other *> used;
    std::vector<const Other *> unused;
    for (const auto &[id, other] : m_others) {
        if (other.place && other.clusterId != 0)
            (other.hasMembers || other.keysAlone > 0 ? used : unused).push_back(&other);
    }
    return used.empty() ? unused : used;
}

bool Founding::hasAllAnswers() const
{
    for (std::size_t join = 0; m_size == 0 && join < m_join.size(); ++join) {
        const auto isThere = [join](const auto &each) {
            return each.second.place && each.second.place->first == join;
        };
        if (!isSelf(join) && std::ranges::none_of(m_others, isThere))
            return false;
    }
    return std::ssize(m_others) + 1 >= m_size;
}

/// Returns whether this node is in its own list, or in that of a listed node.
bool Founding::isInList() const
{
    const auto isOwn = [this](const auto &each) { return each.second.node == m_node.state.node; };
    const auto listsThis = [](const auto &each) {
        return each.second.place && each.second.hasDialled;
    };
    return m_node.config.isListed || m_size != 0 || std::ranges::any_of(m_answers, isOwn) ||
           std::ranges::any_of(m_others, listsThis);
}

/// Returns this node as it competes with the others that have run alone.
Founding::Other Founding::ownEntry() const
{
    const bool competes = m_node.state.clusterId != 0 && isInList();
    return {.keysAlone = competes ? m_node.records.liveCount() : -1,
            .bootId = m_node.config.bootId};
}

quint64 Founding::clusterToJoin() const
{
    const std::vector<const Other *> naming = namingClusters();
    const auto differs = [&](const Other *each) { return each->clusterId != naming[0]->clusterId; };
    if (naming.empty() || std::ranges::any_of(naming, differs))
        return 0;
    for (std::size_t join = 0; join < m_join.size(); ++join) {
        if (!m_node.dialer.wasTried({Dialer::Key::Kind::Join, join}))
            return 0;
    }
    if (std::ranges::any_of(naming, &Other::hasMembers))
        return naming[0]->clusterId;
    // A single node must not take this one away from a larger cluster, or from a node with more
    // keys.
    const auto isGreater = [&](const Other &each) { return each.rank() > naming[0]->rank(); };
    const auto isListedGreater = [&](const auto &each) {
        return each.second.place && each.second.clusterId == 0 && isGreater(each.second);
    };
    const bool waits =
        !hasAllAnswers() || isGreater(ownEntry()) || std::ranges::any_of(m_others, isListedGreater);
    return waits ? 0 : naming[0]->clusterId;
}

bool Founding::keepsCluster() const
{
    const Other own = ownEntry();
    const auto isLess = [&own](const auto &each) {
        const Other &other = each.second;
        return !other.hasMembers && other.rank() < own.rank();
    };
    const bool knowsAll = m_size != 0 ? hasAllAnswers() : !ids().empty();
    return own.keysAlone >= 0 &&
           (!hasOthers() || (knowsAll && std::ranges::all_of(m_others, isLess)));
}

void Founding::forgetOldHellos(qint64 nowMs)
{
    const qint64 freshMs = m_size != 0 ? kFreshByNameMs : kFreshMs;
    std::erase_if(m_others,
                  [&](const auto &each) { return nowMs - each.second.heardMs > freshMs; });
}

std::optional<std::size_t> Founding::foreignJoin() const
{
    const auto at =
        std::ranges::find_if(m_answers, [](const auto &each) { return each.second.isForeign; });
    return at != m_answers.end() ? std::optional(at->first) : std::nullopt;
}

const Founding::Other *Founding::otherAt(std::size_t join) const
{
    const Answer *const answer = answerAt(join);
    if (answer == nullptr || !answer->isSettled())
        return nullptr;
    const auto other = m_others.find(answer->node);
    return other == m_others.end() ? nullptr : &other->second;
}

std::set<NodeId> Founding::ids() const
{
    std::set<NodeId> ids{m_node.state.node};
    if (m_size != 0) {
        for (const auto &[id, other] : m_others)
            ids.insert(id);
        return std::ssize(ids) == m_size ? ids : std::set<NodeId>{};
    }
    if (!hasCertainAddress() || isAloneUnderAName())
        return {};
    for (std::size_t join = 0; join < m_join.size(); ++join) {
        if (isSelf(join))
            continue;
        if (otherAt(join) == nullptr)
            return {};
        ids.insert(m_answers.at(join).node);
    }
    return ids;
}

/// Returns whether names are all that this node was given, and all lead to itself. The name of
/// several nodes leads to the first of them alone, until the others have started.
bool Founding::isAloneUnderAName() const
{
    return !hasOthers() &&
           std::ranges::any_of(m_join, [](const auto &target) { return isName(target.api.host); });
}

/// Returns whether a join address can lead only to one machine. Without one, two groups of nodes
/// behind the same names could found two clusters.
bool Founding::hasCertainAddress() const
{
    return !m_node.config.listedAs.isEmpty() ||
           std::ranges::any_of(m_answers, [](const auto &each) { return each.second.isCertain(); });
}

bool Founding::mayJoin(const Hello &hello) const
{
    if (!isBound() || hello.clusterId == clusterIdOf(m_node.state.founders))
        return true;
    // A founder can join another cluster before it agrees. Then the new one is never founded.
    std::set<NodeId> ids{m_node.state.node};
    if (m_size != 0) {
        for (const auto &[id, other] : m_others)
            ids.insert(id);
    } else {
        for (const auto &[join, answer] : m_answers)
            ids.insert(answer.node);
    }
    return hello.hasMembers && ids.contains(hello.node) && hashOf(ids) == m_node.state.founders;
}

bool Founding::isBound() const
{
    return m_node.state.founders != 0 && m_node.state.founders != hashOf({m_node.state.node});
}

quint64 Founding::founders() const
{
    return m_node.state.founders != 0 ? m_node.state.founders : hashOf(ids());
}

Founding::Step Founding::next(quint64 agreed) const
{
    const std::set<NodeId> ids = this->ids();
    const quint64 founders = hashOf(ids);
    if (ids.empty() || founders != this->founders())
        return Step::Wait;
    const auto doAllOthers = [&](const auto &condition) {
        return std::ranges::all_of(
            ids, [&](NodeId id) { return id == m_node.state.node || condition(m_others.at(id)); });
    };
    if (!doAllOthers([&](const Other &other) { return other.founders == founders; }))
        return Step::Wait;
    if (m_node.state.founders == 0)
        return Step::Agree;
    const bool isAgreed =
        agreed == founders && doAllOthers([](const Other &other) { return other.hasAgreed; });
    return isAgreed && m_node.state.node == *ids.begin() ? Step::Found : Step::Wait;
}

bool Founding::hasNews(quint64 agreed)
{
    const std::pair news{founders(), agreed};
    return std::exchange(m_told, news) != news;
}

bool Founding::hasNewDetail()
{
    const QByteArray detail = this->detail();
    return std::exchange(m_toldDetail, detail) != detail;
}

QByteArray Founding::detail() const
{
    const auto namesOf = [this](const auto &condition) {
        QByteArrayList names;
        for (std::size_t join = 0; join < m_join.size(); ++join) {
            if (!isSelf(join) && condition(join))
                names.append(m_join[join].api.toString() +
                             m_node.dialer.faultOf({Dialer::Key::Kind::Join, join}));
        }
        return listed(names);
    };
    const std::vector<const Other *> naming = namingClusters();
    std::map<quint64, QByteArray> clusters;
    for (const Other *const each : naming) {
        clusters[each->clusterId] =
            base::Endpoint{each->place->second, m_join[each->place->first].api.port}.toString();
    }
    if (clusters.size() > 1) {
        return "its join addresses lead to different clusters, at " + clusters.begin()->second +
               " and " + clusters.rbegin()->second +
               "; restart each node that has run alone with the same join addresses, or remove "
               "the address of the wrong cluster";
    }
    const auto isHere = [](const base::JoinTarget &target) { return target.api.isLoopback(); };
    QByteArray hint;
    if (m_node.config.api.isLoopback() && !std::ranges::all_of(m_join, isHere))
        hint = "; this node listens on " + m_node.config.api.host +
               ", which other machines cannot reach";
    for (const auto &[join, answer] : m_answers) {
        if (answer.isTranslated && m_size == 0)
            hint = "; " + m_join[join].api.toString() +
                   " leads back to this node. If that is its address, remove it from JOIN";
    }
    if (m_size != 0 && std::ssize(m_others) >= m_size)
        hint = "; start all of them with the right --cluster-size";
    if (m_size != 0 && m_others.size() + 1 != static_cast<std::size_t>(m_size)) {
        return "waiting to form a cluster of " + QByteArray::number(m_size) +
               " nodes (--cluster-size): found " + QByteArray::number(m_others.size() + 1) + hint;
    }
    const auto missing = namesOf([this](std::size_t join) { return otherAt(join) == nullptr; });
    QByteArrayList unclear;
    for (const auto &[join, answer] : m_answers) {
        const bool isShared = answer.hasChanged && !answer.isSettled();
        if (isShared || (missing.isEmpty() && !hasCertainAddress()))
            unclear.append(m_join[join].api.toString());
    }
    if (m_size == 0 && !unclear.isEmpty()) {
        return "these names have several IP addresses, which can belong to several machines: " +
               listed(unclear) +
               "; to found a new cluster, say how many nodes it has: start all of them with "
               "--cluster-size N";
    }
    if (m_size == 0 && isAloneUnderAName()) {
        return "its join address leads to this node itself: remove it to found a new "
               "cluster, or give --cluster-size N if the name stands for several nodes";
    }
    if (m_size == 0 && !missing.isEmpty())
        return "waiting for " + missing +
               (m_node.state.clusterId == 0 && naming.empty() ? " to found a new cluster" : "") +
               hint;
    const auto singles = namesOf([this](std::size_t join) {
        const Other *const other = otherAt(join);
        return other != nullptr && other->clusterId == 0 && other->keysAlone >= 0;
    });
    if (!singles.isEmpty())
        return "waiting for " + singles + ", which has run alone; see `dynakv health` there";
    if (!naming.empty())
        return "it joins " + clusters.begin()->second + " when all join addresses were tried";
    if (m_node.state.clusterId != 0)
        return "waiting for the nodes at its join addresses; see `dynakv health` there";
    const quint64 founders = this->founders();
    if (hashOf(ids()) != founders) {
        return "this node has agreed to found a cluster with other nodes than those that it "
               "reaches now; if a data directory or an address has changed since, stop this node, "
               "delete its data directory, which holds nothing yet, and start it again";
    }
    const auto others = namesOf([&](std::size_t join) {
        const Other *other = otherAt(join);
        return other != nullptr && other->founders != 0 && other->founders != founders;
    });
    if (!others.isEmpty())
        return others +
               " would found a new cluster with other nodes than this one: start all nodes "
               "with the same addresses";
    return "waiting for the other nodes to found a new cluster";
}

} // namespace dynakv::core
