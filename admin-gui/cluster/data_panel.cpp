// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/cluster/data_panel.h"

#include "admin-gui/cluster/partition_map.h"
#include "admin-gui/connection/session.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/icon.h"
#include "admin-gui/widgets/parts.h"
#include "shared/base/api/data_safety.h"
#include "shared/client/api.h"

#include <QLabel>
#include <QLineEdit>

#include <algorithm>

namespace dynakv::admin {

/// Describes one copy of a key. \a newest is the greatest version of all copies.
static DataPanel::Copy copyOf(const client::Replica &replica, const QByteArray &newest)
{
    using State = client::Replica::State;
    if (replica.state == State::Silent)
        return {DataPanel::tr("No answer"), displaySentence(replica.detail)};
    if (replica.state == State::Missing)
        return {DataPanel::tr("No copy")};
    const QString version = QString::fromUtf8(replica.version);
    const QString word = replica.version != newest           ? DataPanel::tr("Older")
                         : replica.state == State::Tombstone ? DataPanel::tr("Deleted")
                         : replica.state == State::Expired   ? DataPanel::tr("Expired")
                                                             : DataPanel::tr("Version");
    // The end of the clock tells recent versions apart.
    return {DataPanel::tr("%1 …%2").arg(word, version.section(u'-', 0, 0).right(8)),
            DataPanel::tr("Version %1").arg(version)};
}

/// Returns the reasons and facts that the banner of the page does not give.
static QStringList factsOf(const base::api::ClusterStatus &status,
                           const base::api::DataSafety &safety)
{
    QStringList facts;
    for (const auto &reason : safety.reasons)
        if (reason.code != base::api::DataSafety::Reason::Code::Down)
            facts += displayKey(reason.text);
    facts += displayKey(capacityText(status));
    QStringList unaware;
    for (const auto &member : status.members)
        if (member.holdsPurgeBack)
            unaware += displayKey(member.address);
    if (!unaware.isEmpty())
        facts += DataPanel::tr(
                     "Deleted keys still take up space, because %1 may not know of the deletions.")
                     .arg(unaware.join(u", "));
    facts.removeAll(QString());
    return facts;
}

DataPanel::DataPanel(Session &session, QWidget *parent)
    : QFrame(parent)
    , m_session(session)
    , m_map(new PartitionMap(this))
    , m_safety(named(newHelpLabel({}, this), "safetyHeadline"))
    , m_details(named(newHelpLabel({}, this), "safetyDetails", "muted"))
    , m_field(newField("locateKey", tr("Find the nodes of a key"), this))
{
    m_field->setClearButtonEnabled(true);
    m_field->addAction(icon("locate", Tone::Muted), QLineEdit::LeadingPosition);
    // The texts get a fixed space, so that a longer one moves nothing. The tool tip has all of
    // them.
    auto *const texts = new QWidget(this);
    texts->setSizePolicy(QSizePolicy::Ignored, QSizePolicy::Fixed);
    texts->setFixedHeight(5 * fontMetrics().lineSpacing() + space::kTiny);
    m_details->setAlignment(Qt::AlignTop);
    m_details->setSizePolicy(QSizePolicy::Ignored, QSizePolicy::Ignored);
    fillBox(new QVBoxLayout(texts), {}, space::kTiny, {m_safety, {m_details, 1}});
    fillBox(new QVBoxLayout(setRole(this, "card")),
            {space::kMedium, space::kSmall, space::kMedium, space::kMedium}, space::kTiny,
            {newHelpLabel(tr("Partitions"), this, "field"), m_map, texts, m_field});
    connect(m_field, &QLineEdit::returnPressed, this,
            [this] { locate(keyFromDisplay(m_field->text()).value_or(m_field->text().toUtf8())); });
    connect(m_field, &QLineEdit::textEdited, this, [this](const QString &text) {
        if (text.isEmpty())
            locate({});
    });
    connect(&m_session, &Session::clusterUpdated, this, [this] {
        if (isVisible())
            askForCopies();
    });
}

void DataPanel::refresh(const QByteArray &selectedId)
{
    const base::api::ClusterStatus &status = m_session.status();
    PartitionMap::Content content{partitionStatesOf(status)};
    content.isOutdated = !m_session.isCurrent();
    const base::api::DataSafety safety = base::api::dataSafetyOf(status);
    QString text = displayKey(safety.headline);
    if (!m_key.isEmpty()) {
        if (m_partition)
            content.lit = PartitionSet().set(std::size_t(*m_partition));
        text = m_keyText;
    } else if (!selectedId.isEmpty()) {
        content.lit = partitionsOf(status, selectedId);
        text = tr("%1 has %2 of 256 partitions.")
                   .arg(addressOf(status, selectedId))
                   .arg(content.lit.count());
    }
    m_map->setContent(content);
    m_safety->setText(content.isOutdated ? QString() : text);
    const QStringList facts = content.isOutdated ? QStringList() : factsOf(status, safety);
    m_details->setText(facts.mid(0, 2).join(u' '));
    m_details->setToolTip(toolTipOf(facts.join(u'\n')));
}

void DataPanel::locate(const QByteArray &key)
{
    m_key = key;
    m_field->setText(displayKey(key));
    m_copies.clear();
    m_partition.reset();
    m_keyText = tr("Looking for “%1”…").arg(displayKey(key));
    m_isAsking = false;
    askForCopies();
    Q_EMIT copiesChanged();
}

void DataPanel::askForCopies()
{
    if (m_key.isEmpty() || !m_session.client() || std::exchange(m_isAsking, true))
        return;
    const auto done = [this, key = m_key](const client::Result<client::Replicas> &answer) {
        if (key != m_key)
            return;
        m_isAsking = false;
        m_copies.clear();
        if (answer.ok())
            showCopies(*answer.value);
        else
            m_keyText = displaySentence(answer.failure.message);
        Q_EMIT copiesChanged();
    };
    constexpr int timeoutMs = 1000;
    m_session.client()->send(client::replicasRequest(m_key, timeoutMs), client::readReplicas, this,
                             done);
}

void DataPanel::showCopies(const client::Replicas &found)
{
    const std::vector<client::Replica> &replicas = found.replicas;
    m_partition = found.partition;
    QByteArray newest;
    for (const client::Replica &replica : replicas)
        newest = std::max(newest, replica.version);
    for (const client::Replica &replica : replicas)
        m_copies[replica.member] = copyOf(replica, newest);
    const auto current = std::ranges::count(replicas, newest, &client::Replica::version);
    m_keyText = newest.isEmpty()
                    ? tr("None of the reachable nodes has “%1”. It would be in partition %2.")
                          .arg(displayKey(m_key), QString::number(*m_partition))
                    : tr("“%1” is in partition %2. %3 of its %4 nodes have the newest version.")
                          .arg(displayKey(m_key), QString::number(*m_partition),
                               QString::number(current), QString::number(replicas.size()));
}

} // namespace dynakv::admin
