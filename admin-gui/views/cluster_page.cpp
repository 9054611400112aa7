// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/views/cluster_page.h"

#include "admin-gui/models/display_text.h"
#include "admin-gui/session/session.h"
#include "admin-gui/views/node_panel.h"
#include "admin-gui/widgets/icon.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/row_table.h"
#include "admin-gui/widgets/text_label.h"
#include "shared/base/api/data_safety.h"

#include <QAction>
#include <QClipboard>
#include <QGuiApplication>
#include <QHeaderView>
#include <QLabel>
#include <QStyledItemDelegate>

#include <algorithm>

namespace dynakv::admin {
namespace {

using base::api::DataSafety;

constexpr int kRowHeight = 34;
constexpr int kSafetyIconSize = 28;
constexpr QMargins kCardMargins{space::kLarge, space::kMedium, space::kLarge, space::kMedium};

Tone toneOf(DataSafety::Level level)
{
    return level == DataSafety::Level::AtRisk    ? Tone::Warning
           : level == DataSafety::Level::Unknown ? Tone::Muted
                                                 : Tone::Good;
}

/// Paints the state of a member with its icon in its colour, and marks the node in use.
class MemberDelegate final : public QStyledItemDelegate
{
public:
    using QStyledItemDelegate::QStyledItemDelegate;

protected:
    void initStyleOption(QStyleOptionViewItem *option, const QModelIndex &index) const override
    {
        QStyledItemDelegate::initStyleOption(option, index);
        const auto setText = [option](const QColor &colour) {
            option->palette.setColor(QPalette::Text, colour);
            option->palette.setColor(QPalette::HighlightedText, colour);
        };
        if (index.column() == MemberModel::StateColumn) {
            StateMark mark = stateMark(index.data(MemberModel::StateRole).toByteArray());
            if (mark.tone == Tone::Good &&
                !index.data(MemberModel::ProblemsRole).toString().isEmpty())
                mark = {toneIcon(Tone::Warning), Tone::Warning};
            option->features |= QStyleOptionViewItem::HasDecoration;
            option->icon = icon(mark.icon, mark.tone);
            option->decorationSize = QSize(18, 18);
            setText(tokens().of(mark.tone));
        }
        if (index.column() == MemberModel::AddressColumn &&
            index.data(MemberModel::InUseRole).toBool()) {
            option->text += QStringLiteral("   ") + ClusterPage::tr("in use");
            option->font.setBold(true);
        }
    }
};

} // namespace

ClusterPage::ClusterPage(Session &session, QWidget *parent)
    : QScrollArea(parent)
    , m_session(session)
    , m_attention(setRole(new QFrame(this), "card"))
    , m_attentionIcon(new QLabel(m_attention))
    , m_problems(named(newHelpLabel({}, m_attention), "clusterProblems"))
    , m_safetyIcon(new QLabel(this))
    , m_safety(named(newHelpLabel({}, this), "safetyHeadline", "figure"))
    , m_safetyDetails(named(newHelpLabel({}, this), "safetyDetails", "muted"))
    , m_cluster(named(new TextLabel(this), "clusterName", "muted"))
    , m_table(named(new RowTable(kRowHeight, this), "memberTable"))
    , m_node(new NodePanel(session, this))
{
    setObjectName(QStringLiteral("clusterPage"));
    fillBox(new QHBoxLayout(m_attention), kCardMargins, space::kMedium,
            {BoxPart(m_attentionIcon, 0, Qt::AlignTop), {m_problems, 1}});
    m_attention->hide();
    auto *safety = setRole(new QFrame(this), "card");
    fillBox(new QHBoxLayout(safety), kCardMargins, space::kMedium,
            {BoxPart(m_safetyIcon, 0, Qt::AlignTop),
             {fillBox(new QVBoxLayout, {}, 2, {m_safety, m_safetyDetails}), 1}});
    buildTable();
    auto *frame = setRole(new QFrame(this), "card");
    fillBox(new QVBoxLayout(frame), QMargins() + 1, 0, {m_table});
    auto *content = new QWidget(this);
    fillBox(new QVBoxLayout(content), QMargins() + space::kLarge, space::kMedium,
            {m_attention, safety, BoxPart(frame, 1), m_node, m_cluster});
    setWidget(content);
    setWidgetResizable(true);
    setFrameShape(QFrame::NoFrame);
    setFocusPolicy(Qt::NoFocus);
    connect(m_table->selectionModel(), &QItemSelectionModel::currentRowChanged, this,
            &ClusterPage::showNode);
    connect(&m_session, &Session::clusterUpdated, this, &ClusterPage::refresh);
    connect(&m_session, &Session::overdue, this, &ClusterPage::refresh);
    connect(&m_session, &Session::stateChanged, this, &ClusterPage::refresh);
}

void ClusterPage::buildTable()
{
    m_table->setAccessibleName(tr("Members of the cluster"));
    m_table->setModel(&m_model);
    m_table->setItemDelegate(new MemberDelegate(m_table));
    m_table->setContextMenuPolicy(Qt::ActionsContextMenu);
    QHeaderView *header = m_table->horizontalHeader();
    header->setSectionResizeMode(QHeaderView::ResizeToContents);
    header->setStretchLastSection(true);
    m_table->addAction(tr("Use this node"), this, [this] {
        if (const auto node = base::parseEndpoint(
                m_table->currentIndex().data(MemberModel::AddressRole).toByteArray()))
            m_session.useNode(*node);
    });
    m_table->addAction(tr("Copy node ID"), this, [this] {
        QGuiApplication::clipboard()->setText(
            m_table->currentIndex().data(MemberModel::IdRole).toString());
    });
}

void ClusterPage::refresh()
{
    if (m_session.state() == Session::State::Idle)
        return m_model.clear();
    m_model.setMembers(m_session.status().members, m_session.status().timeMs);
    m_table->setColumnHidden(MemberModel::PartitionsColumn,
                             !m_session.status().placement.hasLayout());
    m_table->setColumnHidden(MemberModel::ZoneColumn,
                             std::ranges::all_of(m_model.members(), &QByteArray::isEmpty,
                                                 &base::api::MemberStatus::zone));
    m_table->setMinimumHeight((std::clamp(m_model.rowCount(), 3, 10) + 2) * kRowHeight);
    showProblems();
    showSafety();
    showNode();
}

/// Shows what needs attention. The node in use decides that.
void ClusterPage::showProblems()
{
    const auto problems = problemsOf(m_session.status());
    m_problems->setText(problemText(problems));
    m_attentionIcon->setPixmap(
        iconPixmap(toneIcon(Tone::Warning), Tone::Warning, kSafetyIconSize, devicePixelRatioF()));
    m_attention->setVisible(!problems.empty());
}

/// Says in words on how many nodes the keys are, what is missing, and how much fits.
void ClusterPage::showSafety()
{
    const base::api::ClusterStatus &status = m_session.status();
    const bool isCurrent = m_session.state() == Session::State::Connected && !m_session.isOverdue();
    const DataSafety safety = base::api::dataSafetyOf(status);
    const Tone tone = isCurrent ? toneOf(safety.level) : Tone::Muted;
    QStringList details;
    if (!isCurrent)
        details.append(tr("This page shows the last answer, which may be outdated."));
    if (safety.comparedAgoMs)
        details.append(tr("Compared %1 ago.").arg(displayDuration(*safety.comparedAgoMs / 1000)));
    for (const QByteArray &reason : safety.reasons)
        details.append(displayKey(reason));
    for (const QByteArray &text : {movesText(status), layoutText(status), roomText(status)})
        if (!text.isEmpty())
            details.append(displayKey(text));
    QStringList unaware;
    for (const auto &member : status.members)
        if (member.holdsPurgeBack)
            unaware.append(displayKey(member.address));
    if (!unaware.isEmpty())
        details.append(tr("Deleted keys still take up space, because %1 may not know of the "
                          "deletions.")
                           .arg(unaware.join(QStringLiteral(", "))));
    m_safetyIcon->setPixmap(iconPixmap(toneIcon(tone), tone, kSafetyIconSize, devicePixelRatioF()));
    m_safety->setText(displayKey(safety.headline));
    m_safetyDetails->setText(details.join(QLatin1Char('\n')));
}

/// Shows the panel of the selected member, or else of the node in use.
void ClusterPage::showNode()
{
    const auto &status = m_session.status();
    m_cluster->setFullText(status.state != "ready"
                               ? displayKey(status.state + ": " + status.detail)
                               : tr("Cluster ID %1").arg(displayKey(status.clusterId)));
    const QByteArray id = m_table->currentIndex().data(MemberModel::IdRole).toByteArray();
    for (const auto &member : status.members)
        if (id.isEmpty() ? member.isSelf : member.id == id)
            m_node->showMember(member);
}

} // namespace dynakv::admin
