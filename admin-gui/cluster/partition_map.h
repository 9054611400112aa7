// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/cluster/cluster_state.h"

#include <QWidget>

namespace dynakv::admin {

/// Draws the 256 partitions as squares, with a legend. Each state has a colour and a sign.
class PartitionMap final : public QWidget
{
    Q_OBJECT
public:
    struct Content
    {
        PartitionStates states = {};
        PartitionSet lit = ~PartitionSet(); ///< The others are pale.
        bool isOutdated = false;            ///< All are grey.
        bool operator==(const Content &) const = default;
    };

    explicit PartitionMap(QWidget *parent);

    void setContent(const Content &content);
    [[nodiscard]] const Content &content() const { return m_content; }

protected:
    void paintEvent(QPaintEvent *event) override;

private:
    Content m_content;
};

} // namespace dynakv::admin
