// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/cluster/cluster_page.h"

#include "admin-gui/bulk/export_dialog.h"
#include "admin-gui/cluster/add_node_dialog.h"
#include "admin-gui/cluster/busiest_panel.h"
#include "admin-gui/cluster/cluster_banner.h"
#include "admin-gui/cluster/data_panel.h"
#include "admin-gui/cluster/member_table.h"
#include "admin-gui/cluster/node_panel.h"
#include "admin-gui/cluster/node_picture.h"
#include "admin-gui/cluster/totals_row.h"
#include "admin-gui/connection/sample_cluster.h"
#include "admin-gui/connection/session.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/icon.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/question_dialog.h"

#include <QHeaderView>
#include <QLabel>
#include <QPushButton>
#include <QTime>
#include <QTreeWidget>

#include <algorithm>

namespace dynakv::admin {

using base::api::MemberStatus;

constexpr int kSideWidth = 314;
constexpr int kEventsMax = 200;
/// Up to this many nodes need only one row of cards, and leave the free space to the charts.
constexpr int kOneRowMax = 3;

ClusterPage::ClusterPage(Session &session, SampleCluster &sample, QWidget *parent)
    : QScrollArea(parent)
    , m_session(session)
    , m_sample(sample)
    , m_banner(new ClusterBanner(newTools(), this))
    , m_totals(new TotalsRow(this))
    , m_column(new QVBoxLayout)
    , m_views(setRole(new QFrame(this), "card"))
    , m_picture(new NodePicture(this))
    , m_table(new MemberTable(session, this))
    , m_side(new QWidget(this))
    , m_busiest(new BusiestPanel(session, this))
    , m_data(new DataPanel(session, this))
    , m_node(new NodePanel(session, this))
{
    setObjectName(QStringLiteral("clusterPage"));
    m_clock.start();
    m_table->hide();
    fillBox(new QVBoxLayout(m_views), QMargins() + space::kSmall, 0, {m_picture, m_table});
    fillBox(m_column, {}, space::kSmall, {m_totals, m_views, {m_node, 1}});
    m_side->setFixedWidth(kSideWidth);
    fillBox(new QVBoxLayout(m_side), {}, space::kSmall, {{m_busiest, 1}, m_data});
    auto *content = new QWidget(this);
    fillBox(new QVBoxLayout(content), QMargins() + space::kMedium, space::kSmall,
            {m_banner,
             {fillBox(new QHBoxLayout, {}, space::kSmall, {{m_column, 1}, m_side}), 5},
             {newTimeline(), 1}});
    setWidget(content);
    setWidgetResizable(true);
    setFrameShape(QFrame::NoFrame);
    setFocusPolicy(Qt::NoFocus); // It gets the focus only from MainWindow::focusPage().
    connectParts();
}

QLayout *ClusterPage::newTools()
{
    m_tableView = named(new QPushButton(icon("list"), tr("&Table"), this), "tableView");
    m_tableView->setCheckable(true);
    m_tableView->setToolTip(tr("Show all figures as a table instead of the picture"));
    m_add = named(new QPushButton(icon("add"), tr("&Add a node"), this), "addNode");
    m_backup = named(new QPushButton(icon("download"), tr("&Back up…"), this), "backup");
    m_backup->setToolTip(tr("Save the whole cluster to one file on this computer"));
    return fillBox(new QHBoxLayout, {}, space::kSmall, {m_tableView, m_backup, m_add});
}

QWidget *ClusterPage::newTimeline()
{
    auto *frame = setRole(new QFrame(this), "card");
    m_timeline = newList("timeline", {tr("Events"), {}}, frame);
    m_timeline->setHeaderHidden(true);
    m_timeline->setColumnWidth(1, 64);
    m_timeline->setSizePolicy(QSizePolicy::Preferred, QSizePolicy::Ignored);
    m_timeline->setMinimumHeight(60);
    fillBox(new QVBoxLayout(frame), {space::kMedium, space::kSmall, space::kMedium, space::kTiny},
            2, {newHelpLabel(m_timeline->accessibleName(), frame, "field"), {m_timeline, 1}});
    return frame;
}

void ClusterPage::connectParts()
{
    connect(m_tableView, &QPushButton::toggled, this, [this](bool isOn) {
        m_picture->setVisible(!isOn);
        m_table->setVisible(isOn);
        m_side->setVisible(!isOn); // The table needs the whole width.
    });
    connect(m_backup, &QPushButton::clicked, this, [this] {
        const QString name = QDate::currentDate().toString(Qt::ISODate) + QLatin1String(".backup");
        askForFile(this, tr("Back up the cluster"), name, [this](const QString &path) {
            new ExportDialog(m_session, {.path = path, .isBackup = true}, this);
        });
    });
    connect(m_add, &QPushButton::clicked, this, &ClusterPage::addNode);
    connect(m_busiest, &BusiestPanel::keyRequested, this, &ClusterPage::keyRequested);
    connect(m_picture, &NodePicture::selected, this, &ClusterPage::select);
    connect(m_table, &MemberTable::selected, this, &ClusterPage::select);
    connect(m_picture, &NodePicture::forgetRequested, this, [this](const QByteArray &id) {
        select(id);
        m_node->askToForget();
    });
    connect(m_picture, &NodePicture::powerRequested, this, [this](const QByteArray &address) {
        if (m_sample.isRunning(address))
            m_sample.stopNode(address);
        else
            m_sample.startNode(address);
    });
    connect(m_data, &DataPanel::copiesChanged, this, [this] {
        if (!m_data->copies().isEmpty()) // A selected node would look like one that has the key.
            m_selected.clear();
        refresh();
    });
    connect(&m_sample, &SampleCluster::changed, this, &ClusterPage::refresh);
    connect(&m_session, &Session::clusterUpdated, this, &ClusterPage::noteStatus);
    connect(&m_session, &Session::overdue, this, &ClusterPage::refresh);
    connect(&m_session, &Session::stillUnreachable, this,
            [this] { addEvents(m_history.addOutage(verdictOf(m_session).headline)); });
    connect(&m_session, &Session::stateChanged, this, [this](Session::State state) {
        if (state != Session::State::Idle)
            return;
        m_history = {};
        m_selected.clear();
        m_timeline->clear();
        m_data->locate({});
    });
}

QList<QPushButton *> ClusterPage::commands() const
{
    return m_node->findChildren<QPushButton *>() << m_backup << m_add;
}

void ClusterPage::addEvents(const QList<ClusterHistory::Event> &events)
{
    using Kind = ClusterHistory::Event::Kind;
    for (const auto &[kind, text] : events) {
        const StateMark mark = kind == Kind::Connected
                                   ? StateMark{"connect", Tone::Muted}
                                   : stateMark(kind == Kind::Down     ? "down"
                                               : kind == Kind::Left   ? "left"
                                               : kind == Kind::Moving ? "joining"
                                                                      : "alive");
        auto *row = new QTreeWidgetItem({text, QTime::currentTime().toString()});
        row->setToolTip(0, toolTipOf(text));
        row->setIcon(0, icon(mark.icon, mark.tone));
        m_timeline->insertTopLevelItem(0, row);
        delete m_timeline->topLevelItem(kEventsMax);
    }
    refresh();
}

void ClusterPage::noteStatus()
{
    using Event = ClusterHistory::Event;
    QList<Event> events;
    if (m_timeline->topLevelItemCount() == 0)
        events += Event{Event::Kind::Connected, tr("Connected")};
    addEvents(events + m_history.add(m_session.status(), m_clock.elapsed()));
}

void ClusterPage::select(const QByteArray &id)
{
    m_selected = id;
    m_data->locate({}); // This refreshes the page.
}

void ClusterPage::locate(const QByteArray &key)
{
    m_tableView->setChecked(false);
    m_data->locate(key);
}

NodeFace ClusterPage::faceOf(const MemberStatus &member, const QByteArrayList &receivers) const
{
    using Process = NodeFace::Process;
    NodeFace face{member.id, member.address, displayKey(member.zone)};
    if (m_sample.hasNode(member.address))
        face.process = m_sample.isRunning(member.address) ? Process::Running : Process::Stopped;
    const bool isDown = member.state == "down";
    const bool isUp = member.state == "alive";
    StateMark mark = stateMark(member.state);
    face.state = displayState(member.isGivingAway && isUp ? "leaving" : member.state);
    if (!m_session.isCurrent() || (face.process == Process::Stopped && isUp)) {
        mark = {"suspect", Tone::Muted};
        face.state = face.process == Process::Stopped ? tr("Stopped") : tr("Unknown");
    } else if (isDown) {
        face.mayForget = m_session.rights().isUnlimited;
    } else {
        // Each survivor reports these two, but the fault is at the nodes that are down.
        const auto isOwn = [](const base::api::MemberProblem &problem) {
            return problem.code != "no_majority" && problem.code != "copies_missing";
        };
        if (isUp && std::ranges::any_of(member.problems, isOwn)) {
            mark = {toneIcon(Tone::Warning), Tone::Warning};
            face.state = tr("Needs attention");
        } else if (isUp && receivers.contains(member.id)) {
            mark = stateMark("joining");
            face.state = tr("Receiving data");
        }
        face.memoryPermille = member.memoryUsedPermille;
        face.requestsPerSecond = member.requestsPerSecond;
        face.keys = member.keys;
        face.partitions = member.partitions;
        const QList<ClusterHistory::Sample> samples = m_history.samplesOf(member.id);
        for (const auto &sample : samples.last(std::min(samples.size(), NodeFace::kRatesMax)))
            face.recentRates += sample.requestsPerSecond;
    }
    face.icon = mark.icon;
    face.tone = mark.tone;
    const DataPanel::Copy copy = m_data->copies().value(member.id);
    face.copy = copy.text;
    face.detail = copy.detail.isEmpty() ? problemText(member.problems) : copy.detail;
    face.isDimmed = copy.text.isEmpty() && !m_data->copies().isEmpty();
    return face;
}

void ClusterPage::refresh()
{
    const base::api::ClusterStatus &status = m_session.status();
    const QByteArrayList receivers = receiversOf(status);
    const auto selected = std::ranges::find(status.members, m_selected, &MemberStatus::id);
    // A member that has left has a row in the table, but no card to end the selection with.
    if (selected == status.members.end() ||
        (selected->state == "left" && !m_tableView->isChecked()))
        m_selected.clear();
    QList<NodeFace> faces;
    for (const MemberStatus &member : status.members) {
        if (member.state != "left")
            faces += faceOf(member, receivers);
        if (m_selected.isEmpty() ? member.isSelf : member.id == m_selected)
            m_node->showMember(member, m_history.samplesOf(member.id), m_clock.elapsed());
    }
    m_column->setStretchFactor(m_views, faces.size() > kOneRowMax ? 2 : 0);
    m_picture->setNodes(faces,
                        m_session.isCurrent() ? linksOf(status, faces.size() <= kLargeCardsMax)
                                              : std::vector<NodeLink>(),
                        m_session.isCurrent() ? m_history.moves() : QList<NodeMove>());
    m_picture->select(m_selected);
    m_table->refresh();
    m_table->select(m_selected);
    m_backup->setEnabled(m_session.mayBackUp());
    m_banner->refresh(m_session);
    m_totals->refresh(m_session);
    m_data->refresh(m_selected);
}

void ClusterPage::addNode()
{
    const base::api::ClusterStatus &status = m_session.status();
    if (m_sample.hasNode(status.self().address) && countAll(status.members) < kLargeCardsMax)
        return m_sample.addNode();
    openAddNodeDialog(m_session, this);
}

} // namespace dynakv::admin
