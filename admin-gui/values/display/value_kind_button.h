// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/values/display/value_view.h"

#include <QToolButton>

namespace dynakv::admin {

/// Shows the format of a value and lets the user choose another one.
class ValueKindButton final : public QToolButton
{
    Q_OBJECT
public:
    explicit ValueKindButton(QWidget *parent = nullptr);
    /// Shows that the value is still loading.
    void setWaiting();
    void setView(const ValueView &view, const ValueChoice &choice);

Q_SIGNALS:
    void chosen(const dynakv::admin::ValueChoice &choice);

private:
    QAction *addChoice(const QString &text, const ValueChoice &choice);

    std::vector<std::pair<QAction *, ValueChoice>> m_choices;
    QAction *m_asStored; ///< Available only for compressed values.
};

} // namespace dynakv::admin
