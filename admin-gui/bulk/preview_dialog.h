// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/bulk/plan_model.h"

#include <QDialog>

class QCheckBox;
class QLabel;
class QPushButton;

namespace dynakv::admin {

class RowTable;
class ValueEditor;

/// Shows what a bulk change would do, and lets the user choose the keys. It writes nothing itself.
class PreviewDialog final : public QDialog
{
    Q_OBJECT
public:
    /// See bulk::whyInSteps().
    using WhyInSteps = std::function<QByteArray(const std::vector<bulk::Change> &)>;
    struct Content
    {
        QString title = {}; ///< The action and its target, such as `Import into Production`.
        QString text = {};
        bool choosesDeletes = false; ///< Otherwise the user has to tick the keys to delete.
        bool isReadOnly = false;     ///< The user can only look.
        bool canSwap = false; ///< It compares two clusters, and the other one can be the target.
        WhyInSteps whyInSteps = [](const auto &) { return QByteArray(); };
        QByteArray prefix = {}; ///< The prefix by which the keys to delete were found.
    };

    PreviewDialog(const Content &content, bulk::Plan plan, QWidget *parent);

    [[nodiscard]] std::vector<bulk::Change> chosen() const { return m_model->chosen(); }

Q_SIGNALS:
    /// The dialog has closed, and was neither accepted nor rejected.
    void swapRequested();

protected:
    bool eventFilter(QObject *watched, QEvent *event) override;

private:
    struct KindBox
    {
        PlanModel::Kind kind;
        QString text; ///< `%1` is the number of shown changes.
        QCheckBox *box;
    };

    QLayout *newKindBoxes();
    QPushButton *newSwapButton();
    void setUpTable();
    void showCounts();
    void showFirstRow();
    void showRow(const QModelIndex &row);

    bool m_isReadOnly;
    WhyInSteps m_whyInSteps;
    PlanModel *m_model;
    RowTable *m_table;
    ValueEditor *m_difference;
    QPushButton *m_apply;
    QLabel *m_help;
    std::vector<KindBox> m_kinds;
};

} // namespace dynakv::admin
