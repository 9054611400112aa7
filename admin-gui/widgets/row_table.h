// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QTableView>

namespace dynakv::admin {

/// A table that selects whole rows. Home and End go to the first and the last row.
class RowTable final : public QTableView
{
    Q_OBJECT
public:
    explicit RowTable(int rowHeight, QWidget *parent = nullptr);

protected:
    QModelIndex moveCursor(CursorAction action, Qt::KeyboardModifiers modifiers) override;
};

} // namespace dynakv::admin
