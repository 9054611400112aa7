// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/activity/live_panel.h"
#include "shared/base/api/activity_report.h"

#include <map>

class QComboBox;
class QLabel;

namespace dynakv::admin {

class Chart;

/// The rate, the latency, the errors and the memory of each node in the last hour.
class LoadPanel final : public LivePanel
{
    Q_OBJECT
public:
    LoadPanel(Session &session, QWidget *parent);

private:
    void ask(QObject *context) override;
    void forget() override;
    void showSamples();

    QComboBox *m_span;
    QLabel *m_legend;
    QLabel *m_state;
    Chart *m_rate;
    Chart *m_latency;
    Chart *m_errors;
    Chart *m_memory;
    std::map<QByteArray, std::vector<base::api::LoadSample>>
        m_samples; ///< By the address of the node.
};

} // namespace dynakv::admin
