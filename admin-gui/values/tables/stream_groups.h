// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/redis_request.h"

#include <QWidget>

class QTreeWidget;

namespace dynakv::admin {

/// Lists the consumer groups of a stream with their lag, and the pending entries of the selected
/// one. It hides without groups.
class StreamGroups final : public QWidget
{
    Q_OBJECT

public:
    explicit StreamGroups(QWidget *parent);

    void clear() { showReplies({}); }
    /// Returns the commands whose replies it needs for the stream \a name.
    [[nodiscard]] std::vector<QByteArrayList> commandsFor(const QByteArray &name) const;
    void showReplies(const client::RedisReplies &replies);

Q_SIGNALS:
    /// The commands have changed.
    void groupChosen();
    /// See LengthChart::setBacklog().
    void backlogChanged(std::optional<qint64> backlog);

private:
    QTreeWidget *m_groups;
    QTreeWidget *m_pending;
    QByteArrayList m_names;
    std::optional<QByteArray> m_chosen;
};

} // namespace dynakv::admin
