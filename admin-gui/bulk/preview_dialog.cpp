// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/bulk/preview_dialog.h"

#include "admin-gui/bulk/bulk_questions.h"
#include "admin-gui/values/display/difference_view.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/row_table.h"
#include "shared/base/limits.h"

#include <QCheckBox>
#include <QHeaderView>
#include <QKeyEvent>
#include <QLabel>
#include <QLineEdit>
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
    , m_whyInSteps(content.whyInSteps)
    , m_model(new PlanModel(std::move(plan), this))
    , m_table(named(new RowTable(28, this), "previewTable"))
    , m_difference(newDifferenceView("previewDifference", this))
    , m_apply(named(new QPushButton(this), "previewApply"))
    , m_help(named(newHelpLabel({}, this), "previewHelp", "muted"))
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
    auto *const heading =
        fillBox(new QHBoxLayout, {}, space::kLarge,
                {{named(newHelpLabel(content.title, this), "previewTitle", "title"), 1}});
    if (content.canSwap)
        heading->addWidget(newSwapButton(), 0, Qt::AlignTop);
    QLineEdit *const filter = newField("previewFilter", tr("Filter keys"), this);
    filter->setClearButtonEnabled(true);
    filter->setFixedWidth(240);
    filter->installEventFilter(this);
    fillBox(new QVBoxLayout(this), kDialogMargins, space::kSmall,
            {heading,
             newHelpLabel(content.text, this),
             gap(space::kTiny),
             fillBox(new QHBoxLayout, {}, space::kLarge, {filter, {newKindBoxes(), 1}}),
             {splitter, 1},
             gap(space::kTiny),
             fillBox(new QHBoxLayout, {}, space::kSmall, {{m_help, 1}, cancel, m_apply})});
    setTabOrder(m_kinds.back().box, m_table);
    setTabOrder(m_table, m_difference);
    setTabOrder(m_difference, cancel);
    setTabOrder(cancel, m_apply);
    connect(cancel, &QPushButton::clicked, this, &QDialog::reject);
    connect(m_apply, &QPushButton::clicked, this, [this, prefix = content.prefix] {
        const bool deletes = m_model->count(PlanModel::Kind::Delete).chosen > 0;
        refusePartialPrefix(this, deletes ? prefix : QByteArray(), [this] { accept(); });
    });
    connect(filter, &QLineEdit::textChanged, m_model, &PlanModel::setFilter);
    connect(m_model, &PlanModel::dataChanged, this, &PreviewDialog::showCounts);
    connect(m_model, &PlanModel::modelReset, this, &PreviewDialog::showFirstRow);
    m_model->chooseShown(PlanModel::Kind::Delete, content.choosesDeletes);
    showFirstRow();
    m_table->setFocus();
    resize(QSize(940, 560).boundedTo(parent->window()->size()));
}

/// Lets Enter in the filter go to the rows. It would otherwise press Cancel.
bool PreviewDialog::eventFilter(QObject *watched, QEvent *event)
{
    const int key = event->type() == QEvent::KeyPress ? static_cast<QKeyEvent *>(event)->key() : 0;
    if (key != Qt::Key_Return && key != Qt::Key_Enter && key != Qt::Key_Down)
        return QDialog::eventFilter(watched, event);
    m_table->setFocus();
    return true;
}

void PreviewDialog::setUpTable()
{
    m_table->setAccessibleName(tr("Changes"));
    m_table->setModel(m_model);
    m_table->setTextElideMode(Qt::ElideMiddle);
    m_table->setItemDelegateForColumn(PlanModel::ChangeColumn, new PlanDelegate(this));
    QHeaderView *const header = m_table->horizontalHeader();
    header->setDefaultAlignment(Qt::AlignLeft | Qt::AlignVCenter);
    header->setSectionResizeMode(PlanModel::KeyColumn, QHeaderView::Stretch);
    header->setSectionsClickable(true);
    header->setSortIndicator(PlanModel::ChangeColumn, Qt::AscendingOrder);
    m_table->setSortingEnabled(true);
    connect(m_table->selectionModel(), &QItemSelectionModel::currentRowChanged, this,
            &PreviewDialog::showRow);
    // The titles of the columns cannot take the focus, so their menu sorts from the keyboard.
    m_table->setContextMenuPolicy(Qt::ActionsContextMenu);
    m_table->addAction(tr("Sort by &key"), this,
                       [this] { m_table->sortByColumn(PlanModel::KeyColumn, Qt::AscendingOrder); });
    m_table->addAction(tr("Sort by &change"), this, [this] {
        m_table->sortByColumn(PlanModel::ChangeColumn, Qt::AscendingOrder);
    });
}

/// Returns a check box for each kind of change, which chooses all its keys that are shown.
QLayout *PreviewDialog::newKindBoxes()
{
    using Kind = PlanModel::Kind;
    const bulk::Plan &plan = m_model->plan();
    auto *const row = fillBox(new QHBoxLayout, {}, space::kLarge, {});
    for (const auto &[kind, name, text] :
         {std::tuple(Kind::Update, "previewChanged", tr("%1 c&hanged")),
          {Kind::Delete, "previewDeleted", tr("%1 to &delete")},
          {Kind::Create, "previewNew", tr("%1 &new")}}) {
        auto *box = named(new QCheckBox(this), name);
        connect(box, &QCheckBox::clicked, this, [this, each = kind] {
            const PlanModel::Counts counts = m_model->count(each);
            m_model->chooseShown(each, counts.shownAndChosen < counts.shown);
        });
        m_kinds.push_back({kind, text, box});
        row->addWidget(box);
    }
    QString rest = tr("%1 unchanged").arg(displayCount(plan.same));
    if (!plan.leftAlone.empty())
        rest += tr(", %1 left alone").arg(displayCount(std::ssize(plan.leftAlone)));
    row->addWidget(named(newHelpLabel(rest, this), "previewRest", "muted"), 1);
    return row;
}

QPushButton *PreviewDialog::newSwapButton()
{
    auto *const button = named(new QPushButton(tr("&Swap direction"), this), "previewSwap");
    button->setAutoDefault(false);
    connect(button, &QPushButton::clicked, this, [this] {
        done(std::max(Accepted, Rejected) + 1);
        Q_EMIT swapRequested();
    });
    return button;
}

void PreviewDialog::showCounts()
{
    qint64 all = 0;
    qint64 hidden = 0;
    bool losesValues = false;
    for (const auto &[kind, text, box] : m_kinds) {
        const PlanModel::Counts counts = m_model->count(kind);
        box->setText(text.arg(displayCount(counts.shown)));
        box->setEnabled(counts.shown > 0);
        box->setCheckState(counts.shownAndChosen == 0             ? Qt::Unchecked
                           : counts.shownAndChosen < counts.shown ? Qt::PartiallyChecked
                                                                  : Qt::Checked);
        all += counts.chosen;
        hidden += counts.chosen - counts.shownAndChosen;
        losesValues |= counts.chosen > 0 && kind != PlanModel::Kind::Create;
    }
    setRole(m_apply, losesValues ? "destructive" : "primary")
        ->setText(displayCount(all, tr("&Apply 1 change"), tr("&Apply %1 changes")));
    m_apply->setEnabled(all > 0 && !m_isReadOnly);
    // Beyond the limit, any that many changes give the reason.
    const bool isMany = std::cmp_greater(all, base::limits::kBatchLinesMax);
    const QByteArray why = m_whyInSteps(
        isMany ? std::vector<bulk::Change>(base::limits::kBatchLinesMax + 1) : chosen());
    setRole(m_help, hidden > 0 && !m_isReadOnly ? "bad" : "muted")
        ->setText(
            m_isReadOnly ? tr("This connection is read only, so you can only compare.")
            : hidden > 0
                ? displayCount(hidden, tr("The filter hides 1 ticked change. It is applied too."),
                               tr("The filter hides %1 ticked changes. They are applied too."))
            : !why.isEmpty() ? tr("The keys change in steps: %1.").arg(QString::fromUtf8(why))
                             : tr("Red is the current value, and green is the new one."));
}

void PreviewDialog::showFirstRow()
{
    showCounts();
    if (m_model->rowCount() == 0)
        m_difference->setPlainText(tr("No key contains this text."));
    m_table->setCurrentIndex(m_model->index(0, 0));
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
