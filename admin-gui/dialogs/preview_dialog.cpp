// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/dialogs/preview_dialog.h"

#include "admin-gui/models/display_text.h"
#include "admin-gui/values/difference_view.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/row_table.h"

#include <QCheckBox>
#include <QHeaderView>
#include <QLabel>
#include <QPushButton>
#include <QSplitter>
#include <QStyledItemDelegate>

namespace dynakv::admin {
namespace {

/// Paints the kind of each change in its colour.
class PlanDelegate final : public QStyledItemDelegate
{
public:
    using QStyledItemDelegate::QStyledItemDelegate;

protected:
    void initStyleOption(QStyleOptionViewItem *option, const QModelIndex &index) const override
    {
        QStyledItemDelegate::initStyleOption(option, index);
        const auto *change = static_cast<const PlanModel *>(index.model())->changeAt(index.row());
        const Tone tone = !change           ? Tone::Muted
                          : !change->before ? Tone::Good
                          : change->after   ? Tone::Warning
                                            : Tone::Bad;
        option->palette.setColor(QPalette::Text, tokens().of(tone));
    }
};

/// Returns \a value for the difference, with the type and the expiry if \a other has different
/// ones.
QString previewTextOf(const std::optional<client::Value> &value,
                      const std::optional<client::Value> &other)
{
    if (!value)
        return {};
    QString text = comparedTextOf(*value);
    if (other && value->contentType != other->contentType)
        text += tr("\n(type: %1)").arg(value->isRaw ? displayKey(value->contentType) : tr("JSON"));
    if (value->keepsExpiry || (other && other->keepsExpiry))
        return text;
    if (value->expiresAtMs != 0)
        text += tr("\n(expires at %1)").arg(displayTime(value->expiresAtMs));
    else if (value->ttlSeconds != 0)
        text += tr("\n(expires in %1)").arg(displayDuration(value->ttlSeconds));
    return text;
}

} // namespace

PreviewDialog::PreviewDialog(const Content &content, bulk::Plan plan, QWidget *parent)
    : QDialog(parent)
    , m_isReadOnly(content.isReadOnly)
    , m_model(new PlanModel(std::move(plan), this))
    , m_table(named(new RowTable(28, this), "previewTable"))
    , m_difference(newDifferenceView("previewDifference", this))
    , m_apply(named(new QPushButton(this), "previewApply"))
{
    setObjectName(QStringLiteral("previewDialog"));
    setWindowTitle(content.title);
    setUpTable();
    m_difference->setWrapping(true);
    auto *splitter = setRole(new QSplitter(this), "input");
    splitter->setChildrenCollapsible(false);
    splitter->setHandleWidth(1);
    splitter->addWidget(m_table);
    splitter->addWidget(m_difference);
    splitter->setSizes({420, 480});
    auto *cancel =
        named(new QPushButton(m_isReadOnly ? tr("Close") : tr("Cancel"), this), "previewCancel");
    cancel->setDefault(true); // An accidental Enter must do no harm.
    const QString help = m_isReadOnly ? tr("This connection is read only, so you can only compare.")
                                      : tr("Red is the current value, and green is the new one.");
    fillBox(new QVBoxLayout(this), kDialogMargins, space::kSmall,
            {named(newHelpLabel(content.title, this), "previewTitle", "title"),
             newHelpLabel(content.text, this),
             gap(space::kTiny),
             newKindBoxes(),
             {splitter, 1},
             gap(space::kTiny),
             fillBox(new QHBoxLayout, {}, space::kSmall,
                     {{newHelpLabel(help, this, "muted"), 1}, cancel, m_apply})});
    connect(cancel, &QPushButton::clicked, this, &QDialog::reject);
    connect(m_apply, &QPushButton::clicked, this, &QDialog::accept);
    connect(m_model, &PlanModel::dataChanged, this, &PreviewDialog::showCounts);
    m_model->chooseAll(PlanModel::Kind::Delete, content.choosesDeletes);
    m_table->setCurrentIndex(m_model->index(0, 0));
    m_table->setFocus();
    resize(QSize(940, 560).boundedTo(parent->window()->size()));
}

void PreviewDialog::setUpTable()
{
    m_table->setAccessibleName(tr("Changes"));
    m_table->setModel(m_model);
    m_table->setTextElideMode(Qt::ElideMiddle);
    m_table->setItemDelegateForColumn(PlanModel::ChangeColumn, new PlanDelegate(this));
    m_table->horizontalHeader()->setDefaultAlignment(Qt::AlignLeft);
    m_table->horizontalHeader()->setSectionResizeMode(PlanModel::KeyColumn, QHeaderView::Stretch);
    connect(m_table->selectionModel(), &QItemSelectionModel::currentRowChanged, this,
            &PreviewDialog::showRow);
}

/// Returns a check box for each kind of change, which chooses all its keys.
QLayout *PreviewDialog::newKindBoxes()
{
    using Kind = PlanModel::Kind;
    const bulk::Plan &plan = m_model->plan();
    auto *const row = fillBox(new QHBoxLayout, {}, space::kLarge, {});
    for (const auto &[kind, name, text] : {std::tuple(Kind::Create, "previewNew", tr("%1 &new")),
                                           {Kind::Update, "previewChanged", tr("%1 c&hanged")},
                                           {Kind::Delete, "previewDeleted", tr("%1 to &delete")}}) {
        auto *box = named(new QCheckBox(text.arg(displayCount(plan.count(kind))), this), name);
        box->setEnabled(plan.count(kind) > 0);
        connect(box, &QCheckBox::clicked, this, [this, each = kind] {
            m_model->chooseAll(each, m_model->countChosen(each) < m_model->plan().count(each));
        });
        m_kinds.emplace_back(kind, box);
        row->addWidget(box);
    }
    QString rest = tr("%1 unchanged").arg(displayCount(plan.same));
    if (!plan.leftAlone.empty())
        rest += tr(", %1 left alone").arg(displayCount(std::ssize(plan.leftAlone)));
    row->addWidget(named(newHelpLabel(rest, this), "previewRest", "muted"), 1);
    return row;
}

void PreviewDialog::showCounts()
{
    qint64 all = 0;
    for (const auto &[kind, box] : m_kinds) {
        const qint64 count = m_model->countChosen(kind);
        box->setCheckState(count == 0                            ? Qt::Unchecked
                           : count < m_model->plan().count(kind) ? Qt::PartiallyChecked
                                                                 : Qt::Checked);
        all += count;
    }
    const bool losesValues = all > m_model->countChosen(PlanModel::Kind::Create);
    setRole(m_apply, losesValues ? "destructive" : "primary")
        ->setText(displayCount(all, tr("&Apply 1 change"), tr("&Apply %1 changes")));
    m_apply->setEnabled(all > 0 && !m_isReadOnly);
}

void PreviewDialog::showRow(const QModelIndex &row)
{
    if (!row.isValid())
        return;
    if (const bulk::Change *const change = m_model->changeAt(row.row()))
        showDifference(*m_difference, previewTextOf(change->before, change->after),
                       previewTextOf(change->after, change->before));
    else
        m_difference->setPlainText(m_model->reasonAt(row.row()));
}

} // namespace dynakv::admin
