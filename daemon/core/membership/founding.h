// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/event.h"
#include "daemon/core/state/node_context.h"

#include <QByteArrayList>

#include <array>
#include <map>
#include <optional>
#include <set>
#include <vector>

namespace dynakv::core {

/// Finds the cluster of a node that has join addresses, and has never had another member. See
/// docs/decisions/0037-identity.md.
///
/// Such a node first asks each join address. It joins if the answers name one cluster
/// (clusterToJoin()). If it has run alone, it may keep its own cluster instead (keepsCluster()).
///
/// If no answer names a cluster, empty nodes with the same list found one:
/// 1. Each dials all its join addresses.
/// 2. Once each address has answered, it proposes to found a cluster of exactly these nodes.
/// 3. Once each of them proposes the same, it agrees: it stores this, and never agrees to other
///    founders.
/// 4. Once each of them has agreed, the one with the smallest id founds the cluster, and the others
///    join it.
///
/// So there are never two new clusters with a founder in common, whatever is cut off or crashes.
/// For names with several IP addresses, see docs/decisions/0020-names-with-several-addresses.md.
///
/// Nodes tell each other in each Hello what they propose or have agreed to, and dial again until
/// they have a cluster.
class Founding : Part
{
public:
    /// What another node said more than this time ago does not count.
    static constexpr qint64 kFreshMs = 15'000;
    /// The same if one name leads to all founders. It takes a while to meet all of them by chance.
    static constexpr qint64 kFreshByNameMs = 60'000;
    /// How often that name is tried at least.
    static constexpr qint64 kDialByNameMs = 1000;

    using Part::Part;

    /// Notes how many IP addresses the join address with this index has. They may belong to as many
    /// machines.
    void setAddresses(std::size_t join, int addresses) { m_answers[join].addresses = addresses; }
    /// \a node, which may be this one, has answered there. \a host: the IP address.
    void answered(std::size_t join, NodeId node, const QByteArray &host);
    /// Notes that this join address leads back to this node through NAT or a proxy.
    void markTranslated(std::size_t join) { m_answers[join].isTranslated = true; }
    /// Whether this join address leads to this node itself.
    [[nodiscard]] bool isSelf(std::size_t join) const;
    /// Returns the host name in the list that leads to this machine alone. Empty: none is known.
    /// \a last: the name before. It is kept until something answers there.
    [[nodiscard]] base::Endpoint ownName(const base::Endpoint &last) const;
    /// Whether \a name is in the list, and nothing has answered there yet.
    [[nodiscard]] bool isUnanswered(const base::Endpoint &name) const;
    /// Whether this join address has last led to no member, or was never answered.
    [[nodiscard]] bool isVacant(std::size_t join) const;
    /// Whether a join address may lead to another node.
    [[nodiscard]] bool hasOthers() const;
    /// Whether the next dial of this join address may reach another node than the last one.
    [[nodiscard]] bool mayLeadElsewhere(std::size_t join) const;

    /// A node of another cluster has answered at \a address.
    void markForeign(const base::Endpoint &address) { m_foreign.insert(address.toString()); }
    void forgetForeign() { m_foreign.clear(); }
    /// Whether another cluster runs at all join addresses of other nodes.
    [[nodiscard]] bool isForeignEverywhere() const;
    /// Notes whether the last dial of this join address has reached another cluster.
    void setForeign(std::size_t join, bool isForeign) { m_answers[join].isForeign = isForeign; }
    [[nodiscard]] bool isForeign(std::size_t join) const;
    /// Returns the first such address, if there is one.
    [[nodiscard]] std::optional<std::size_t> foreignJoin() const;

    /// The peer on \a link has sent its Hello. \a node: its id. \a join: the index of the join
    /// address, if this node has opened the link.
    void met(NodeId node, const Link &link, std::optional<std::size_t> join, qint64 nowMs);
    void forgetOldHellos(qint64 nowMs);

    /// Returns the cluster that the join addresses name. 0: there is none, or there are several, or
    /// an answer is missing that could change the result.
    [[nodiscard]] quint64 clusterToJoin() const;
    /// Whether this node, which has run alone, keeps its cluster: it is in the list, no node there
    /// has members, and it has the most keys.
    [[nodiscard]] bool keepsCluster() const;

    enum class Step : quint8 { Wait, Agree, Found };
    /// Returns what to do now. \a agreed: the founders in the last stored state.
    [[nodiscard]] Step next(quint64 agreed) const;
    /// Returns the founders that this node has agreed to, else those that it proposes: the hash of
    /// their ids. 0: it does not know all of them yet.
    [[nodiscard]] quint64 founders() const;

    /// Whether the others should hear from this node soon: it proposes or has \a agreed to
    /// something else than at the last call.
    bool hasNews(quint64 agreed);

    /// The id of the cluster that \a founders found.
    static quint64 clusterIdOf(quint64 founders) { return founders | 1; }
    /// Whether this node has agreed to found a cluster with others, which join no other one.
    [[nodiscard]] bool isBound() const;
    /// Whether this node, which has no cluster yet, may join that of the sender of \a hello.
    [[nodiscard]] bool mayJoin(const Hello &hello) const;

    /// Says what this node waits for, for an operator.
    [[nodiscard]] QByteArray detail() const;
    /// Whether detail() has changed since the last call.
    bool hasNewDetail();

private:
    /// What has answered at a join address.
    struct Answer
    {
        int addresses = 1;
        NodeId node = 0;
        /// Where the last dials have reached this node, at most `addresses` of them.
        QByteArrayList hosts = {};
        bool hasChanged = false; ///< Another node has answered before.
        bool isForeign = false;
        bool isTranslated = false;

        /// Whether this node alone has answered since each IP address was tried.
        [[nodiscard]] bool isSettled() const { return hosts.size() == addresses; }
        /// Whether each IP address leads to this node.
        [[nodiscard]] bool isCertain() const;
    };
    struct Other
    {
        quint64 founders = 0;
        bool hasAgreed = false;
        quint64 clusterId = 0;
        bool hasMembers = false;
        qint64 keysAlone = -1;
        quint64 bootId = 0;
        qint64 heardMs = 0;
        /// The join address and the IP address where it has answered. Nothing: it has only dialled.
        std::optional<std::pair<std::size_t, QByteArray>> place = {};
        bool hasDialled = false; ///< This node is in its list.

        /// Of the nodes that have run alone, the greatest keeps its cluster.
        [[nodiscard]] auto rank() const { return std::tuple(keysAlone, clusterId != 0, bootId); }
    };

    [[nodiscard]] std::vector<const Other *> namingClusters() const;
    [[nodiscard]] bool hasAllAnswers() const;
    [[nodiscard]] bool isInList() const;
    [[nodiscard]] Other ownEntry() const;
    /// Returns the ids of all founders, this node's too. Empty if it does not know all of them yet.
    [[nodiscard]] std::set<NodeId> ids() const;
    [[nodiscard]] bool isAloneUnderAName() const;
    [[nodiscard]] bool hasCertainAddress() const;
    [[nodiscard]] const Answer *answerAt(std::size_t join) const;
    [[nodiscard]] const Other *otherAt(std::size_t join) const;

    const std::vector<base::JoinTarget> &m_join = m_node.config.join;
    const int m_size = m_node.config.clusterSize;
    std::set<QByteArray> m_foreign = {};
    /// The answers by the index of their join address.
    std::map<std::size_t, Answer> m_answers = {};
    std::map<NodeId, Other> m_others = {};   ///< What each node has said last.
    std::pair<quint64, quint64> m_told = {}; ///< Proposed and agreed at the last hasNews().
    QByteArray m_toldDetail = {};
};

} // namespace dynakv::core
