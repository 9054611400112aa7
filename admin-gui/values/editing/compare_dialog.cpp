// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/editing/compare_dialog.h"

#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/row_table.h"

#include <QFontDatabase>
#include <QHeaderView>
#include <QKeyEvent>
#include <QLabel>
#include <QPainter>
#include <QPushButton>
#include <QScreen>
#include <QStyledItemDelegate>

#include <algorithm>

namespace dynakv::admin {
namespace {

using Side = ComparisonModel::Side;

constexpr int kRowHeight = 22;

/// Tints the chosen side of each difference. Marks the current row with a bar beside the tint.
class SideDelegate final : public QStyledItemDelegate
{
public:
    using QStyledItemDelegate::QStyledItemDelegate;

    void paint(QPainter *painter, const QStyleOptionViewItem &option,
               const QModelIndex &index) const override
    {
        if (isDifference(index))
            painter->fillRect(option.rect, index.data(ComparisonModel::IsChosenRole).toBool()
                                               ? tokens().goodTint
                                               : tokens().badTint);
        if ((option.state & QStyle::State_Selected) != 0)
            painter->fillRect(QRect(option.rect.topLeft(), QSize(kBarWidth, option.rect.height())),
                              tokens().accent);
        QStyledItemDelegate::paint(painter, option, index);
    }

protected:
    void initStyleOption(QStyleOptionViewItem *option, const QModelIndex &index) const override
    {
        QStyledItemDelegate::initStyleOption(option, index);
        option->state &= ~(QStyle::State_Selected | QStyle::State_HasFocus);
        if (!isDifference(index) || index.data(ComparisonModel::IsChosenRole).toBool())
            return;
        option->font.setStrikeOut(true);
        option->palette.setColor(QPalette::Text, tokens().muted);
    }

private:
    static constexpr int kBarWidth = 3;

    static bool isDifference(const QModelIndex &index)
    {
        return index.data(ComparisonModel::DifferenceRole).toInt() >= 0;
    }
};

} // namespace

CompareDialog::CompareDialog(const QString &title, const QString &text, const Values &values,
                             QWidget *parent)
    : QDialog(parent)
    , m_model(values.base, values.theirs, values.mine, values.isText)
    , m_table(new RowTable(kRowHeight, this))
    , m_position(named(new QLabel(this), "comparePosition", "muted"))
    , m_theirs(named(new QPushButton(tr("Keep s&tored"), this), "compareTheirs"))
    , m_mine(named(new QPushButton(tr("Keep &mine"), this), "compareMine"))
    , m_save(named(new QPushButton(tr("&Save merged"), this), "compareSave", "primary"))
{
    setObjectName(QStringLiteral("compareDialog"));
    setWindowTitle(tr("Compare"));
    setWindowModality(Qt::WindowModal);
    buildTable();
    auto *discard = named(new QPushButton(tr("&Discard all my changes"), this), "compareDiscard",
                          "destructive");
    auto *edit = named(new QPushButton(tr("Keep &editing"), this), "compareEdit");
    auto *previous = named(new QPushButton(tr("&Previous"), this), "comparePrevious");
    auto *next = named(new QPushButton(tr("&Next"), this), "compareNext");
    for (QPushButton *button : {previous, next, m_theirs, m_mine})
        button->setAutoDefault(false);
    fillBox(new QVBoxLayout(this), kDialogMargins, space::kMedium,
            {named(newHelpLabel(title, this, "title"), "compareTitle"),
             newHelpLabel(text, this, "muted"),
             fillBox(new QHBoxLayout, {}, space::kSmall,
                     {m_theirs, m_mine, spring(), m_position, previous, next}),
             {m_table, 1},
             fillBox(new QHBoxLayout, {}, space::kSmall, {spring(), discard, edit, m_save})});
    resize(QSize(900, 560).boundedTo(screen()->availableSize() * 0.9));

    connect(previous, &QPushButton::clicked, this, [this] { moveByDifferences(-1); });
    connect(next, &QPushButton::clicked, this, [this] { moveByDifferences(1); });
    connect(m_theirs, &QPushButton::clicked, this, [this] { choose(Side::Theirs); });
    connect(m_mine, &QPushButton::clicked, this, [this] { choose(Side::Mine); });
    connect(m_save, &QPushButton::clicked, this, &CompareDialog::save);
    connect(edit, &QPushButton::clicked, this, &CompareDialog::reject);
    connect(discard, &QPushButton::clicked, this, [this] {
        Q_EMIT discardRequested();
        accept();
    });
    edit->setDefault(true);
    m_table->setFocus();
    moveByDifferences(m_model.conflicts().value(0));
}

void CompareDialog::buildTable()
{
    m_table->setObjectName(QStringLiteral("compareTable"));
    m_table->setAccessibleName(tr("Both values, line by line"));
    m_table->setFont(QFontDatabase::systemFont(QFontDatabase::FixedFont));
    m_table->setModel(&m_model);
    m_table->setItemDelegate(new SideDelegate(m_table));
    m_table->horizontalHeader()->setSectionResizeMode(QHeaderView::Stretch);
    m_table->horizontalHeader()->setDefaultAlignment(Qt::AlignLeft | Qt::AlignVCenter);
    m_table->verticalHeader()->setVisible(!m_model.conflicts().isEmpty());
    m_table->verticalHeader()->setMinimumWidth(18 * fontMetrics().averageCharWidth());
    m_table->installEventFilter(this);
    connect(m_table, &QTableView::clicked, this, [this](const QModelIndex &index) {
        if (current() < 0)
            return;
        m_difference = current();
        choose(static_cast<Side>(index.column()));
    });
}

bool CompareDialog::eventFilter(QObject *watched, QEvent *event)
{
    if (event->type() != QEvent::KeyPress)
        return QDialog::eventFilter(watched, event);
    const int key = static_cast<QKeyEvent *>(event)->key();
    if (key != Qt::Key_Left && key != Qt::Key_Right)
        return QDialog::eventFilter(watched, event);
    if (current() >= 0)
        m_difference = current();
    choose(key == Qt::Key_Left ? Side::Theirs : Side::Mine);
    return true;
}

int CompareDialog::current() const
{
    const QModelIndex index = m_table->currentIndex();
    return index.isValid() ? index.data(ComparisonModel::DifferenceRole).toInt() : -1;
}

/// Moves to the difference that is \a step places after the current one.
void CompareDialog::moveByDifferences(int step)
{
    if (m_model.differenceCount() > 0) {
        m_difference = std::clamp(m_difference + step, 0, m_model.differenceCount() - 1);
        const QModelIndex row = m_model.index(m_model.rowOf(m_difference), 0);
        m_table->setCurrentIndex(row);
        m_table->scrollTo(row, QAbstractItemView::PositionAtCenter);
    }
    update();
}

void CompareDialog::choose(Side side)
{
    m_model.choose(m_difference, side);
    m_table->setFocus(); // The pressed button is disabled now, and Qt would move on to Save.
    update();
}

void CompareDialog::update()
{
    const int count = m_model.differenceCount();
    m_position->setText(count == 0 ? tr("No differences")
                                   : tr("Difference %1 of %2").arg(m_difference + 1).arg(count));
    if (const qsizetype both = m_model.conflicts().size())
        m_position->setText(tr("%1 (%2 changed by both)").arg(m_position->text()).arg(both));
    m_theirs->setEnabled(count > 0 && m_model.chosen(m_difference) != Side::Theirs);
    m_mine->setEnabled(count > 0 && m_model.chosen(m_difference) != Side::Mine);
}

void CompareDialog::save()
{
    Q_EMIT saveRequested(m_model.result());
    accept();
}

} // namespace dynakv::admin
