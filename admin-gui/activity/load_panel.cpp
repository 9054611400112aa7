// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/activity/load_panel.h"

#include "admin-gui/connection/session.h"
#include "admin-gui/widgets/chart.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/parts.h"
#include "shared/client/activity.h"

#include <QComboBox>
#include <QGridLayout>

namespace dynakv::admin {

using base::api::LoadSample;

LoadPanel::LoadPanel(Session &session, QWidget *parent)
    : LivePanel(session, LoadSample::kEveryMs, parent)
    , m_span(named(new QComboBox(this), "loadSpan"))
    , m_legend(named(newHelpLabel({}, this), "loadLegend"))
    , m_state(named(newHelpLabel({}, this), "loadState", "muted"))
    , m_rate(named(new Chart(LoadSample::kKeptMs, this), "loadRate"))
    , m_latency(named(new Chart(LoadSample::kKeptMs, this), "loadLatency"))
    , m_errors(named(new Chart(LoadSample::kKeptMs, this), "loadErrors"))
    , m_memory(named(new Chart(LoadSample::kKeptMs, this), "loadMemory"))
{
    m_span->setAccessibleName(tr("Period"));
    for (const qint64 minutes : {5, 15, 60})
        m_span->addItem(tr("Last %1 minutes").arg(minutes), minutes * 60'000);
    m_legend->setTextFormat(Qt::RichText);
    auto *charts = new QGridLayout;
    charts->setSpacing(space::kMedium);
    for (int i = 0; Chart *chart : {m_rate, m_latency, m_errors, m_memory}) {
        auto *card = setRole(new QFrame(this), "card");
        fillBox(new QVBoxLayout(card), QMargins() + space::kMedium, 0, {chart});
        charts->addWidget(card, i / 2, i % 2);
        ++i;
    }
    fillBox(new QVBoxLayout(this), {}, space::kSmall,
            {fillBox(new QHBoxLayout, {}, space::kMedium, {{m_legend, 1}, m_span}),
             {charts, 1},
             m_state});
    connect(m_span, &QComboBox::currentIndexChanged, this, &LoadPanel::showSamples);
    showSamples();
}

void LoadPanel::forget()
{
    m_samples.clear();
    showSamples();
}

void LoadPanel::ask(QObject *context)
{
    const auto &members = m_session.status().members;
    std::erase_if(m_samples, [&members](const auto &each) {
        const auto member =
            std::ranges::find(members, each.first, &base::api::MemberStatus::address);
        return member == members.end() || member->state == "left";
    });
    m_state->setText(tr("Each node keeps its last hour, until it stops."));
    for (const base::api::MemberStatus &member : members) {
        const auto own = base::parseEndpoint(member.address);
        if (member.state == "left" || member.state == "down" || !own)
            continue;
        client::Request request = client::loadHistoryRequest();
        request.member = member.id;
        // The node in use can be a forwarded port or a load balancer.
        request.nodes =
            member.isSelf ? std::vector{m_session.nodeInUse(), *own} : std::vector{*own};
        m_session.client()->send(request, client::readLoadHistory, context,
                                 [this, address = member.address](const auto &result) {
                                     if (!result.value)
                                         return m_state->setText(
                                             displaySentence(result.failure.message));
                                     m_samples[address] = *result.value;
                                     showSamples();
                                 });
    }
    answered();
}

void LoadPanel::showSamples()
{
    const qint64 spanMs = m_span->currentData().toLongLong();
    const auto show =
        [this, spanMs](Chart *chart, const QString &title,
                       const std::function<std::optional<double>(const LoadSample &)> &valueOf) {
            QList<Chart::Line> lines;
            for (const auto &[address, samples] : m_samples) {
                Chart::Line &line = lines.emplace_back(Chart::Line{displayKey(address)});
                for (const LoadSample &sample : samples) {
                    const qint64 ageMs = std::max<qint64>(m_session.nowMs() - sample.atMs, 0);
                    if (const auto value = valueOf(sample); value && ageMs <= spanMs)
                        line.points.append({static_cast<double>(ageMs), *value});
                }
            }
            chart->setSpan(spanMs, LoadSample::kEveryMs * 3 / 2);
            chart->setLines(title, lines);
        };
    show(m_rate, tr("Requests per second"), &LoadSample::requestsPerSecond);
    show(m_latency, tr("Latency in ms (99th percentile)"), [](const LoadSample &sample) {
        return sample.requestsPerSecond > 0
                   ? std::optional(static_cast<double>(sample.p99Us) / 1000)
                   : std::nullopt;
    });
    show(m_errors, tr("Errors per second"), &LoadSample::errorsPerSecond);
    show(m_memory, tr("Memory of the data in MiB"), [](const LoadSample &sample) {
        return static_cast<double>(sample.memoryBytes) / (1 << 20);
    });
    QStringList legend;
    for (const auto &[address, samples] : m_samples)
        legend +=
            QStringLiteral("<span style='color:%1'>●</span>&nbsp;%2")
                .arg(Chart::colourOf(legend.size()).name(), displayKey(address).toHtmlEscaped());
    m_legend->setText(legend.join(QLatin1String(" &nbsp;&nbsp; ")));
}

} // namespace dynakv::admin
