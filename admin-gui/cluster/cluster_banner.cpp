// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/cluster/cluster_banner.h"

#include "admin-gui/connection/session.h"
#include "admin-gui/widgets/icon.h"
#include "admin-gui/widgets/parts.h"

#include <QLabel>
#include <QPainter>
#include <QProgressBar>

namespace dynakv::admin {

constexpr int kMarkSize = 30;

Verdict verdictOf(const Session &session)
{
    const QString outdated = ClusterBanner::tr("This page shows the last known state.");
    if (session.state() == Session::State::Unreachable)
        return {Verdict::Level::Outage,
                session.isRefused() ? ClusterBanner::tr("Access refused")
                                    : ClusterBanner::tr("No node answers"),
                {outdated}};
    if (session.isOverdue())
        return {Verdict::Level::Warning, ClusterBanner::tr("Waiting for an answer"), {outdated}};
    return verdictOf(session.status());
}

Tone toneOf(Verdict::Level level)
{
    // In the order of the levels.
    constexpr Tone tones[] = {Tone::Good, Tone::Accent, Tone::Warning, Tone::Bad};
    return tones[static_cast<std::size_t>(level)];
}

ClusterBanner::ClusterBanner(QLayout *tools, QWidget *parent)
    : QFrame(parent)
    , m_headline(named(newHelpLabel({}, this), "clusterHeadline", "figure"))
    , m_causes(named(newHelpLabel({}, this), "clusterCauses"))
    , m_progress(named(new QProgressBar(this), "moveProgress"))
{
    setObjectName(QStringLiteral("clusterBanner"));
    m_progress->setAccessibleName(tr("Progress of the move"));
    m_progress->setFormat(tr("about %p %"));
    m_progress->setFixedWidth(140);
    m_progress->hide();
    // There is always space for one cause, so that the picture stays in place when a node fails.
    setMinimumHeight(64);
    fillBox(new QHBoxLayout(this),
            {kMarkSize + 2 * space::kMedium, space::kSmall, space::kMedium, space::kSmall - 2},
            space::kMedium,
            {{fillBox(new QVBoxLayout, {}, 2,
                      {m_headline,
                       fillBox(new QHBoxLayout, {}, space::kSmall, {{m_causes, 1}, m_progress})}),
              1},
             tools});
}

void ClusterBanner::refresh(const Session &session)
{
    const Verdict verdict = verdictOf(session);
    if (std::exchange(m_tone, toneOf(verdict.level)) != toneOf(verdict.level))
        update();
    m_headline->setText(verdict.headline);
    m_causes->setText(verdict.causes.isEmpty() && verdict.level == Verdict::Level::Good
                          ? tr("Every key has all its copies.")
                          : verdict.causes.join(u'\n'));
    const bool isMoving = session.isCurrent() && session.status().placement.moving > 0;
    m_progress->setVisible(isMoving);
    if (isMoving)
        m_progress->setValue(movedPercentOf(session.status()));
}

void ClusterBanner::paintEvent(QPaintEvent *)
{
    QPainter painter(this);
    painter.setRenderHint(QPainter::Antialiasing);
    painter.setPen(m_tone == Tone::Bad ? QPen(tokens().badFill, 2) : QPen(Qt::NoPen));
    painter.setBrush(tokens().tintOf(m_tone));
    painter.drawRoundedRect(rect().adjusted(1, 1, -1, -1), 8, 8);
    icon(toneIcon(m_tone), m_tone)
        .paint(&painter, space::kMedium, (height() - kMarkSize) / 2, kMarkSize, kMarkSize);
}

} // namespace dynakv::admin
