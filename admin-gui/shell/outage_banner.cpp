// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/shell/outage_banner.h"

#include "admin-gui/connection/session.h"
#include "admin-gui/widgets/display_text.h"

#include <algorithm>
#include <utility>

namespace dynakv::admin {

OutageBanner::OutageBanner(Session &session, QWidget *parent)
    : Banner(parent)
    , m_session(session)
{
    connect(&session, &Session::stateChanged, this, &OutageBanner::followState);
    connect(&session, &Session::stillUnreachable, this, &OutageBanner::showUnreachable);
    connect(&session, &Session::nodeChanged, this, &OutageBanner::showNodeChange);
    connect(&session, &Session::clusterUpdated, this, &OutageBanner::hideOutdatedWarning);
    connect(&session, &Session::keysRead, this, [this](bool isStale) {
        m_isStale = isStale;
        showTrouble();
    });
}

void OutageBanner::setPartitionsMissing(qint64 count)
{
    m_partitionsMissing = count;
    showTrouble();
}

void OutageBanner::setQuiet(bool isQuiet)
{
    m_isQuiet = isQuiet;
    showTrouble();
}

void OutageBanner::followState()
{
    if (m_session.state() == Session::State::Unreachable)
        return;
    const bool wasUnreachable = std::exchange(m_isUnreachable, false);
    m_refusal.clear();
    if (!m_session.isOpen()) {
        m_isStale = false;
        setPartitionsMissing(0);
        return hide();
    }
    showTrouble();
    if (!wasUnreachable)
        return;
    if (m_trouble.isEmpty())
        showMessage(Tone::Good,
                    tr("Connected again, through %1.")
                        .arg(QString::fromUtf8(m_session.nodeInUse().toString())),
                    {}, 5);
    Q_EMIT reloadRequested();
}

void OutageBanner::showUnreachable(const QString &why, int status)
{
    m_isUnreachable = true;
    m_whyUnreachable = why;
    m_refusal = status == client::kOtherCluster
                    ? tr("Another cluster runs at this address now, so connect again to use it.")
                : status == 401
                    ? tr("Your access file has expired or was revoked, so save a new one as %1.")
                          .arg(m_accessFile)
                : m_session.isRefused() ? tr("Your access file does not match the nodes, so if "
                                             "their secret has changed, save a new one as %1.")
                                              .arg(m_accessFile)
                                        : QString();
    showTrouble();
}

void OutageBanner::showTrouble()
{
    constexpr qint64 kAll = base::api::kPartitions;
    const QString trouble =
        !m_refusal.isEmpty() ? m_refusal
        : m_isQuiet          ? QString()
        : m_isUnreachable
            ? tr("No node of the cluster answers, so the window keeps your edits and tries again.")
        : m_partitionsMissing > 0
            ? tr("About %1 of the keys are missing here, because all their nodes are down.")
                  .arg(displayShare((1000 * m_partitionsMissing + kAll - 1) / kAll))
        : m_isStale ? tr("Too few nodes are reachable, so keys and values may be out of date.")
                    : QString();
    const QString before = std::exchange(m_trouble, trouble);
    if (before == trouble)
        return;
    if (trouble.isEmpty())
        setHidden(isHidden() || text() == before);
    else if (m_isUnreachable)
        showMessage(Tone::Bad, trouble, {tr("Try now"), [this] { m_session.pollNow(); }}, 0,
                    m_whyUnreachable);
    else
        showMessage(m_partitionsMissing > 0 ? Tone::Bad : Tone::Warning, trouble,
                    {tr("Reload"), [this] { Q_EMIT reloadRequested(); }});
}

void OutageBanner::showNodeChange(const base::Endpoint &from, const base::Endpoint &to,
                                  const QString &reason)
{
    constexpr int kNodeChangeSeconds = 30;
    m_isUnreachable = false;
    m_refusal.clear();
    showTrouble();
    if (m_trouble.isEmpty())
        showMessage(
            Tone::Warning,
            tr("Using %3 instead of %1: %2.")
                .arg(QString::fromUtf8(from.toString()), reason, QString::fromUtf8(to.toString())),
            {}, kNodeChangeSeconds);
}

/// Hides the message about a failed node once all nodes are up again.
void OutageBanner::hideOutdatedWarning()
{
    const bool isAnyDown = std::ranges::contains(m_session.status().members, QByteArray("down"),
                                                 &base::api::MemberStatus::state);
    if (std::exchange(m_wasAnyDown, isAnyDown) && !isAnyDown && tone() == Tone::Warning &&
        m_trouble.isEmpty())
        hide();
}

} // namespace dynakv::admin
