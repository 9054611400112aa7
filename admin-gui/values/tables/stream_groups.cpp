// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/tables/stream_groups.h"

#include "admin-gui/values/tables/cell_text.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/parts.h"

#include <QHeaderView>
#include <QTreeWidget>

namespace dynakv::admin {
namespace {

/// Returns the value of a field in a reply of XINFO, or null.
client::RedisReply groupField(const client::RedisReply &group, const char *name)
{
    for (std::size_t i = 0; i + 1 < group.elements.size(); i += 2) {
        if (group.elements[i].bytes == name)
            return group.elements[i + 1];
    }
    return {};
}

} // namespace

StreamGroups::StreamGroups(QWidget *parent)
    : QWidget(parent)
    , m_groups(
          newList("streamGroups", {tr("Group"), tr("Consumers"), tr("Pending"), tr("Lag")}, this))
    , m_pending(newList("pendingEntries",
                        {tr("Pending entry"), tr("Consumer"), tr("Idle"), tr("Tries")}, this))
{
    m_groups->setAccessibleName(tr("Consumer groups"));
    m_pending->setAccessibleName(tr("The oldest pending entries of the selected group"));
    m_groups->setMinimumHeight(0);
    fillBox(new QVBoxLayout(this), {}, 0, {m_groups, m_pending});
    connect(m_groups, &QTreeWidget::itemSelectionChanged, this, [this] {
        const QModelIndexList rows = m_groups->selectionModel()->selectedRows();
        m_chosen = rows.isEmpty() ? std::nullopt : std::optional(m_names.value(rows[0].row()));
        Q_EMIT groupChosen();
    });
    hide();
}

std::vector<QByteArrayList> StreamGroups::commandsFor(const QByteArray &name) const
{
    std::vector<QByteArrayList> commands{{"XINFO", "GROUPS", name}};
    if (m_chosen)
        commands.push_back({"XPENDING", name, *m_chosen, "-", "+", "100"});
    return commands;
}

void StreamGroups::showReplies(const client::RedisReplies &replies)
{
    const client::RedisReplies none;
    QList<QStringList> rows;
    std::optional<qint64> backlog;
    m_names.clear();
    for (const client::RedisReply &group : replies.empty() ? none : replies[0].elements) {
        const client::RedisReply lag = groupField(group, "lag");
        const qint64 pending = groupField(group, "pending").integer;
        m_names += groupField(group, "name").bytes;
        rows.append({excerptOf(m_names.last()),
                     displayCount(groupField(group, "consumers").integer), displayCount(pending),
                     lag.type == client::RedisReply::Type::Null ? tr("unknown")
                                                                : displayCount(lag.integer)});
        backlog = std::max(backlog.value_or(0), pending + lag.integer);
    }
    setRows(*m_groups, rows);
    rows.clear();
    for (client::RedisReply entry : replies.size() < 2 ? none : replies[1].elements) {
        entry.elements.resize(4);
        rows.append({excerptOf(entry.elements[0].bytes), excerptOf(entry.elements[1].bytes),
                     displayDuration(entry.elements[2].integer / 1000),
                     displayCount(entry.elements[3].integer)});
    }
    setRows(*m_pending, rows);
    for (QTreeWidget *list : {m_groups, m_pending})
        list->setFixedHeight(list->header()->sizeHint().height() + 2 +
                             std::min(list->topLevelItemCount(), 3) * list->sizeHintForRow(0));
    m_pending->setVisible(!rows.isEmpty());
    setVisible(!m_names.isEmpty());
    Q_EMIT backlogChanged(backlog);
}

} // namespace dynakv::admin
