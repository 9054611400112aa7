// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/values/editing/comparison_model.h"

#include <QDialog>

class QLabel;
class QPushButton;

namespace dynakv::admin {

class RowTable;

/// Shows the stored and the edited value side by side. The user chooses a side for each difference.
class CompareDialog final : public QDialog
{
    Q_OBJECT
public:
    /// Three versions of the value, see ComparisonModel.
    struct Values
    {
        QByteArray base = {};
        QByteArray theirs = {};
        QByteArray mine = {};
        bool isText = false;
    };

    CompareDialog(const QString &title, const QString &text, const Values &values, QWidget *parent);

Q_SIGNALS:
    /// \a json is the merged value, which is valid.
    void saveRequested(const QByteArray &json);
    void discardRequested();

protected:
    bool eventFilter(QObject *watched, QEvent *event) override;

private:
    void buildTable();
    void moveByDifferences(int step);
    void choose(ComparisonModel::Side side);
    [[nodiscard]] int current() const; ///< The difference of the current row, or -1.
    void update();
    void save();

    ComparisonModel m_model;
    RowTable *m_table;
    QLabel *m_position;
    QPushButton *m_theirs;
    QPushButton *m_mine;
    QPushButton *m_save;
    int m_difference = 0; ///< The difference that the buttons change.
};

} // namespace dynakv::admin
