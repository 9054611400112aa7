// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/views/node_panel.h"

#include "admin-gui/dialogs/question_dialog.h"
#include "admin-gui/models/display_text.h"
#include "admin-gui/session/session.h"
#include "admin-gui/widgets/parts.h"
#include "shared/client/node_job.h"

#include <QLabel>
#include <QPainter>
#include <QPushButton>

#include <algorithm>
#include <utility>

namespace dynakv::admin {

/// A label with a line of the last 60 values below its text.
class Chart final : public QLabel
{
public:
    using QLabel::QLabel;
    void add(const QString &text, double value)
    {
        values = values.mid(values.size() - kSteps) << value;
        setText(text.arg(value, 0, 'f', 0));
        update();
    }
    QList<double> values;

private:
    static constexpr int kSteps = 59;
    void paintEvent(QPaintEvent *event) override
    {
        QLabel::paintEvent(event);
        const QRectF box = rect().adjusted(0, fontMetrics().height() + space::kSmall, 0, -2);
        QPolygonF line;
        for (int i = 0; i < values.size(); ++i)
            line << box.bottomLeft() + QPointF(box.width() * i / kSteps,
                                               -box.height() * values[i] /
                                                   std::max(std::ranges::max(values), 1.0));
        QPainter painter(this);
        painter.fillRect(box, tokens().window);
        painter.setRenderHint(QPainter::Antialiasing);
        painter.setPen(QPen(tokens().accent, 2));
        painter.drawPolyline(line);
    }
};

NodePanel::NodePanel(Session &session, QWidget *parent)
    : QFrame(parent)
    , m_session(session)
    , m_title(named(newHelpLabel({}, this), "nodeTitle", "title"))
    , m_fullness(named(newHelpLabel({}, this), "nodeFullness"))
    , m_rate(named(new Chart(this), "nodeRate"))
    , m_latency(named(new Chart(this), "nodeLatency"))
    , m_result(named(newHelpLabel({}, this), "nodeResult"))
{
    struct Operation
    {
        const char *name;
        QString title, help;
        bool isFinal = false;
    };
    const Operation operations[] = {
        {"backup", tr("Back up"), tr("Copies the data of this node into its folder backups.")},
        {"compact", tr("Compact"), tr("Rewrites its data file without deleted data.")},
        {"repair", tr("Repair"), tr("Starts to compare its keys with all other nodes.")},
        {"leave", tr("Leave"), tr("The node hands over its data and leaves for ever."), true},
        {"forget", tr("Forget"), tr("Removes a dead node for ever, with writes that only it has."),
         true}};
    auto *buttons = new QVBoxLayout;
    for (const Operation &each : operations) {
        auto *button = named(new QPushButton(each.title, this), each.name);
        buttons->addLayout(fillBox(new QHBoxLayout, {}, space::kSmall,
                                   {button, {newHelpLabel(each.help, this, "muted"), 1}}));
        connect(button, &QPushButton::clicked, this, [this, each] {
            if (!each.isFinal)
                return run(each.title, each.name, m_member);
            const QString title =
                tr("Remove %1 from the cluster?").arg(displayKey(m_member.address));
            confirm(parentWidget(),
                    {Tone::Bad, title, each.help, {{each.title, Question::Kind::Destructive}}},
                    [this, each, member = m_member] { run(each.title, each.name, member); });
        });
    }
    for (Chart *chart : {m_rate, m_latency})
        chart->setAlignment(Qt::AlignTop);
    buttons->setSpacing(space::kTiny);
    fillBox(new QVBoxLayout(setRole(this, "card")), QMargins() + space::kLarge, space::kSmall,
            {fillBox(new QHBoxLayout, {}, space::kHuge, {{m_title, 1}, {m_result, 1}}),
             fillBox(new QHBoxLayout, {}, space::kHuge,
                     {{fillBox(new QVBoxLayout, {}, space::kSmall,
                               {m_fullness, {m_rate, 1}, {m_latency, 1}}),
                       1},
                      {buttons, 1}})});
    connect(&session, &Session::rightsChanged, this, [this] { m_member = {}; });
    connect(&session, &Session::stateChanged, this, [this](Session::State state) {
        if (state == Session::State::Idle)
            m_result->clear();
    });
}

base::Endpoint NodePanel::routeTo(const base::api::MemberStatus &member, bool hasRefused) const
{
    const base::Endpoint inUse = m_session.nodeInUse();
    const client::RestClient *const client = m_session.client();
    const bool mayLeadThere =
        member.isSelf || (client && !client->isOwnAddress(inUse, m_session.status().self()));
    const auto own = base::parseEndpoint(member.address);
    return own && (hasRefused || !mayLeadThere) ? *own : inUse;
}

void NodePanel::showMember(const base::api::MemberStatus &member)
{
    if (member.address != m_member.address) {
        m_client = m_session.clientFor(routeTo(member, false));
        addSample({});
    }
    m_member = member;
    m_title->setText(tr("Node %1").arg(displayKey(member.address)));
    m_fullness->setText(
        tr("Memory used: %1  ·  Disk used: %2")
            .arg(displayShare(member.memoryUsedPermille), displayShare(member.diskUsedPermille)));
    for (QPushButton *button : findChildren<QPushButton *>())
        button->setEnabled(m_session.rights().isUnlimited &&
                           member.state == (button->objectName() == u"forget" ? "down" : "alive"));
    const bool mayMonitor = m_session.rights().isUnlimited || m_session.rights().canMonitor;
    if (m_client && mayMonitor && isVisible() && !std::exchange(m_isAsking, true))
        m_client->ask({.target = "/metrics", .member = member.id, .mayFailOver = false}, this,
                      [this](const auto &metrics) { addSample(metrics); });
}

/// Counts requests for single keys and batches. Without an answer, the charts start again.
void NodePanel::addSample(const client::Exchange &metrics)
{
    const auto total = [lines = metrics.body.split('\n')](const QByteArray &part) {
        double sum = 0;
        for (const QByteArray &line : lines)
            if (line.startsWith("dynakv_http_request_duration_seconds_" + part) &&
                (line.contains("\"/key") || line.contains("/batch")))
                sum += line.mid(line.lastIndexOf(' ')).toDouble();
        return sum;
    };
    const double requests = total("count") - std::exchange(m_requests, total("count"));
    const double seconds = total("sum") - std::exchange(m_seconds, total("sum"));
    m_isAsking = false;
    if (metrics.status != 200 && !metrics.node.isEmpty()) // Try both routes in turn.
        m_client->use(routeTo(m_member, metrics.node == routeTo(m_member, false)));
    if (metrics.status != 200 || requests < 0) {
        for (Chart *chart : {m_rate, m_latency}) {
            chart->values.clear();
            chart->setText(tr("No figures"));
        }
        return m_sinceSample.invalidate();
    }
    if (!m_sinceSample.isValid())
        return m_sinceSample.start();
    m_rate->add(tr("%1 operations per second"),
                requests * 1000 / double(m_sinceSample.restart() + 1));
    m_latency->add(tr("%1 µs mean latency"), seconds * 1e6 / std::max(requests, 1.0));
}

void NodePanel::run(const QString &title, const QByteArray &operation,
                    const base::api::MemberStatus &member, bool hasRefused)
{
    const base::api::MemberStatus asked =
        operation == "forget" ? m_session.status().self() : member;
    client::RestClient *node = m_session.clientFor(routeTo(asked, hasRefused)).release();
    node->setParent(this);
    node->setSilenceTimeoutMs(130'000); // A node that leaves can need two minutes to answer.
    const QString what = tr("%1 (%2): ").arg(title, displayKey(member.address));
    setRole(m_result, "muted")->setText(what + tr("running…"));
    client::Request request{client::Method::Post, "/v1/admin/" + operation};
    if (operation == "forget")
        client::addParameter(request.target, "member", member.id);
    request.member = asked.id;
    runToEnd(*node, request, this, [=, this](const client::Exchange &end) {
        const QString state = operation == "repair" ? tr("started") : tr("done");
        const QString why = displaySentence(end.failure.message);
        node->deleteLater();
        if (m_result->text().isEmpty()) // The window has left that cluster.
            return;
        if (end.failure.problem.code == "still_moving")
            return run(title, operation, member, hasRefused);
        if (end.failure.problem.code == "other_node" && !hasRefused)
            return run(title, operation, member, true);
        setRole(m_result, why.isEmpty() ? "muted" : "bad")
            ->setText(what + (why.isEmpty() ? state : why));
    });
}

} // namespace dynakv::admin
