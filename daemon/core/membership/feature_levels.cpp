// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/membership/feature_levels.h"

#include <QByteArrayList>

#include <algorithm>

namespace dynakv::core {

FeatureLevel FeatureLevels::common() const
{
    const FeatureLevel present = m_node.state.featureLevel;
    FeatureLevel lowest = m_node.config.knownLevel;
    if (lowest == present || m_node.readiness != Readiness::Ready)
        return present;
    // An old table can lack a member, or the last start of one.
    int agreeing = 1;
    for (const auto &[peer, link] : m_node.links.byPeer()) {
        agreeing += link->last.membership.tableHash == m_node.members.hash() ? 1 : 0;
        lowest = std::min(lowest, link->theirs->knownLevel);
    }
    for (const auto &[id, member] : m_node.members.all())
        lowest = std::min(lowest, member.knownLevel);
    return agreeing >= majorityOf(m_node.members.memberCount()) ? std::max(lowest, present)
                                                                : present;
}

bool FeatureLevels::raise(FeatureLevel level)
{
    if (level <= m_node.state.featureLevel || level > m_node.config.knownLevel)
        return false;
    m_saver.edit().featureLevel = level;
    return true;
}

bool FeatureLevels::saved(const Turn &turn)
{
    if (m_saver.stored().featureLevel <= m_inUse)
        return false;
    m_inUse = m_saver.stored().featureLevel;
    turn.info("the cluster has feature level " + QByteArray::number(m_inUse));
    return true;
}

QByteArray FeatureLevels::refusalOf(const Hello &theirs) const
{
    const auto text = [](FeatureLevel level, NodeId older, FeatureLevel known) -> QByteArray {
        return "the cluster has feature level " + QByteArray::number(level) + ", but node " +
               toHex16(older) + " knows only level " + QByteArray::number(known) +
               "; upgrade that node";
    };
    if (theirs.knownLevel < m_node.state.featureLevel)
        return text(m_node.state.featureLevel, theirs.node, theirs.knownLevel);
    if (m_node.config.knownLevel < theirs.featureLevel)
        return text(theirs.featureLevel, m_node.state.node, m_node.config.knownLevel);
    if (theirs.knownLevel + 1 < m_node.config.knownLevel)
        return "node " + toHex16(theirs.node) + " knows only feature level " +
               QByteArray::number(theirs.knownLevel) +
               ", and an upgrade cannot skip a release; upgrade that node";
    return {};
}

QByteArray whyBelow(const NodeContext &node, FeatureLevel level)
{
    constexpr qsizetype kNamedMax = 10;
    if (node.featureLevel >= level)
        return {};
    QByteArrayList older;
    for (const auto &[id, member] : node.members.all()) {
        if (member.knownLevel < level)
            older += member.api.toString();
    }
    const QByteArray need = "that needs feature level " + QByteArray::number(level);
    if (older.isEmpty())
        return need + ", which begins when most members are connected";
    const qsizetype more = older.size() - kNamedMax;
    return need + "; upgrade " + older.mid(0, kNamedMax).join(", ") +
           (more > 0 ? " and " + QByteArray::number(more) + " more" : QByteArray());
}

} // namespace dynakv::core
