// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QWidget>

class QLabel;

namespace dynakv::admin {

class Session;

/// The figures of the whole cluster: keys, data, requests a second and mean latency.
class TotalsRow final : public QWidget
{
    Q_OBJECT
public:
    explicit TotalsRow(QWidget *parent);

    void refresh(const Session &session);

private:
    QLabel *addTile(const char *objectName, const QString &title);

    QLabel *m_keys = nullptr;
    QLabel *m_data = nullptr;
    QLabel *m_rate = nullptr;
    QLabel *m_latency = nullptr;
};

} // namespace dynakv::admin
