// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/cluster/node_panel.h"

#include "admin-gui/connection/session.h"
#include "admin-gui/widgets/chart.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/question_dialog.h"
#include "shared/client/api.h"
#include "shared/client/node_job.h"

#include <QLabel>
#include <QLocale>
#include <QPushButton>

#include <algorithm>
#include <utility>

namespace dynakv::admin {

NodePanel::NodePanel(Session &session, QWidget *parent)
    : QFrame(parent)
    , m_session(session)
    , m_title(named(newHelpLabel({}, this), "nodeTitle", "title"))
    , m_fullness(named(newHelpLabel({}, this), "nodeFullness", "muted"))
    , m_rate(named(new Chart(ClusterHistory::kSpanMs, this), "nodeRate"))
    , m_latency(named(new Chart(ClusterHistory::kSpanMs, this), "nodeLatency"))
    , m_result(named(newHelpLabel({}, this), "nodeResult"))
{
    struct Button
    {
        Operation operation;
        const char *name;
        QString title, help;
        bool isFinal = false;
    };
    const Button operations[] = {
        {Operation::Compact, "compact", tr("Compact"),
         tr("Rewrites its data file without deleted data.")},
        {Operation::Repair, "repair", tr("Repair"),
         tr("Compares its keys with the other nodes, and fixes differences.")},
        {Operation::Leave, "leave", tr("Remove node"),
         tr("The node hands over its data and leaves permanently."), true},
        {Operation::Forget, "forget", tr("Remove dead node"),
         tr("Removes a dead node permanently. Writes that only this node had are lost."), true}};
    auto *buttons = new QHBoxLayout;
    for (const Button &each : operations) {
        auto *button = newSmallButton(each.name, each.title, each.isFinal, this);
        button->setToolTip(each.help);
        buttons->addWidget(button);
        connect(button, &QPushButton::clicked, this, [this, each] {
            if (!each.isFinal)
                return run(each.title, each.operation, m_member);
            const QString title =
                tr("Remove %1 from the cluster?").arg(displayKey(m_member.address));
            confirm(parentWidget(),
                    {Tone::Bad, title, each.help, {{each.title, Question::Kind::Destructive}}},
                    [this, each, member = m_member] {
                        m_session.writes().begin();
                        run(each.title, each.operation, member);
                    });
        });
    }
    m_result->setAlignment(Qt::AlignRight);
    buttons->setSpacing(space::kTiny);
    fillBox(new QVBoxLayout(setRole(this, "card")), QMargins() + space::kMedium, space::kTiny,
            {fillBox(new QHBoxLayout, {}, space::kMedium, {{m_title, 1}, buttons}),
             fillBox(new QHBoxLayout, {}, space::kMedium, {{m_fullness, 1}, {m_result, 1}}),
             gap(space::kTiny),
             {fillBox(new QHBoxLayout, {}, space::kHuge, {{m_rate, 1}, {m_latency, 1}}), 1}});
    connect(&session, &Session::stateChanged, this, [this](Session::State state) {
        if (state == Session::State::Idle)
            m_result->clear();
    });
}

void NodePanel::showMember(const base::api::MemberStatus &member,
                           const QList<ClusterHistory::Sample> &samples, qint64 nowMs)
{
    const bool isOther = std::exchange(m_member, member).id != member.id;
    const QString name = tr("Node %1").arg(displayKey(member.address));
    m_title->setText(member.redisPort == 0
                         ? name
                         : tr("%1  ·  Redis port %2").arg(name, QString::number(member.redisPort)));
    const bool isDown = member.state == "down";
    m_fullness->setText(isDown ? tr("Down since %1").arg(displayTime(member.sinceMs))
                               : tr("Memory used: %1  ·  Disk used: %2")
                                     .arg(displayShare(member.memoryUsedPermille),
                                          displayShare(member.diskUsedPermille)));
    for (QPushButton *button : findChildren<QPushButton *>()) {
        if (isOther) // It loses the focus, so that a space cannot act on another node.
            button->setEnabled(false);
        const bool isForDown = button->objectName() == u"forget";
        button->setEnabled(m_session.rights().isUnlimited &&
                           member.state == (isForDown ? "down" : "alive"));
        button->setVisible(isForDown == isDown);
    }
    QList<QPointF> rates;
    QList<QPointF> latencies;
    for (const ClusterHistory::Sample &sample : samples) {
        const auto ageMs = static_cast<double>(nowMs - sample.atMs);
        rates.append({ageMs, static_cast<double>(sample.requestsPerSecond)});
        if (sample.requestsPerSecond > 0) // Otherwise there is no latency.
            latencies.append({ageMs, static_cast<double>(sample.meanLatencyUs) / 1000});
    }
    const auto show = [](Chart *chart, const QString &title, const QList<QPointF> &points,
                         auto display) {
        const bool hasNow = !points.isEmpty() && points.last().x() <= Chart::kGapMs;
        chart->setPoints(title.arg(hasNow ? display(points.last().y()) : QStringLiteral("–")),
                         points);
    };
    show(m_rate, tr("Requests per second: %1"), rates,
         [](double rate) { return QLocale().toString(rate, 'f', 0); });
    show(m_latency, tr("Mean latency in ms: %1"), latencies, displayLatency);
}

void NodePanel::askToForget()
{
    findChild<QPushButton *>(QStringLiteral("forget"))->click();
}

client::Request NodePanel::requestFor(Operation operation,
                                      const base::api::MemberStatus &member) const
{
    client::Request request = operation == Operation::Compact  ? client::compactRequest()
                              : operation == Operation::Repair ? client::repairRequest()
                              : operation == Operation::Leave
                                  ? client::leaveRequest(member.id)
                                  : client::forgetRequest(member.id, false);
    const base::api::MemberStatus target =
        operation == Operation::Forget ? m_session.status().self() : member;
    request.member = target.id;
    // This machine may reach the member only through a load balancer or a forwarded port.
    request.nodes = {m_session.nodeInUse()};
    if (const auto own = base::parseEndpoint(target.address))
        request.nodes.push_back(*own);
    request.extraWaitMs = std::max(request.extraWaitMs, 10'000);
    return request;
}

void NodePanel::run(const QString &title, Operation operation,
                    const base::api::MemberStatus &member)
{
    client::RestClient *node = m_session.clientFor(m_session.nodeInUse()).release();
    node->setParent(this);
    const QString what = tr("%1 (%2): ").arg(title, displayKey(member.address));
    setRole(m_result, "muted")->setText(what + tr("running…"));
    runToEnd(*node, requestFor(operation, member), this, [=, this](const client::Response &end) {
        const QString state = operation == Operation::Repair ? tr("started") : tr("done");
        const QString why = displaySentence(end.failure.message);
        node->deleteLater();
        if (m_result->text().isEmpty()) // The window has left that cluster.
            return;
        if (end.failure.problem.code == "still_moving")
            return run(title, operation, member);
        setRole(m_result, why.isEmpty() ? "muted" : "bad")
            ->setText(what + (why.isEmpty() ? state : why));
    });
}

} // namespace dynakv::admin
