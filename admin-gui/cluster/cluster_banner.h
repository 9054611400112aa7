// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/cluster/cluster_state.h"
#include "admin-gui/widgets/tokens.h"

#include <QFrame>

class QLabel;
class QProgressBar;

namespace dynakv::admin {

class Session;

/// Returns the verdict on the cluster of \a session. If no status arrives, it says that.
Verdict verdictOf(const Session &session);
Tone toneOf(Verdict::Level level);

/// The top of the Cluster page: one headline, one line for each cause, and the progress of a move.
class ClusterBanner final : public QFrame
{
    Q_OBJECT
public:
    /// \a tools are shown at the right.
    ClusterBanner(QLayout *tools, QWidget *parent);

    void refresh(const Session &session);
    [[nodiscard]] Tone tone() const { return m_tone; }

protected:
    void paintEvent(QPaintEvent *event) override;

private:
    Tone m_tone = Tone::Muted;
    QLabel *m_headline;
    QLabel *m_causes;
    QProgressBar *m_progress;
};

} // namespace dynakv::admin
