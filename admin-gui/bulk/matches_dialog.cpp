// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/bulk/matches_dialog.h"

#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/parts.h"

#include <QHeaderView>
#include <QLabel>
#include <QPushButton>
#include <QSplitter>
#include <QTreeWidget>

namespace dynakv::admin {

static QByteArray folderInRow(const QTreeWidgetItem *row)
{
    return row->data(0, Qt::UserRole).toByteArray();
}

MatchesDialog::MatchesDialog(const QString &cluster, const KeyFilter &filter,
                             std::shared_ptr<bulk::Matches> matches, QWidget *parent)
    : QDialog(parent)
    , m_place(filter.place())
    , m_matches(std::move(matches))
    , m_folders(newList("matchFolders", {tr("Folder"), tr("Matches")}, this))
    , m_keys(newList("matchKeys", {tr("Keys")}, this))
    , m_delete(named(new QPushButton(this), "matchDelete", "destructive"))
{
    setObjectName(QStringLiteral("matchesDialog"));
    setWindowTitle(tr("Delete all matches"));
    auto *const splitter = setRole(new QSplitter(this), "input");
    splitter->setChildrenCollapsible(false);
    splitter->setHandleWidth(1);
    for (QTreeWidget *const list : {m_folders, m_keys}) {
        list->setFrameShape(QFrame::NoFrame);
        list->setTextElideMode(Qt::ElideMiddle);
        splitter->addWidget(list);
    }
    auto *const cancel = named(new QPushButton(tr("Cancel"), this), "matchCancel");
    cancel->setDefault(true); // An accidental Enter must do no harm.
    const QString title =
        tr("Delete %1 from %2?").arg(displayKeyCount(m_matches->count()), cluster);
    const QString help = tr("Keys that are written from now on stay. This cannot be undone.");
    fillBox(
        new QVBoxLayout(this), kDialogMargins, space::kSmall,
        {named(newHelpLabel(title, this), "matchTitle", "title"),
         named(newHelpLabel(
                   tr("%1, with the pattern %2").arg(m_place.title(), filter.description()), this),
               "matchSearch"),
         gap(space::kTiny),
         {splitter, 1},
         gap(space::kTiny),
         fillBox(new QHBoxLayout, {}, space::kSmall,
                 {{newHelpLabel(help, this, "muted"), 1}, cancel, m_delete})});
    connect(cancel, &QPushButton::clicked, this, &QDialog::reject);
    connect(m_delete, &QPushButton::clicked, this, &QDialog::accept);
    connect(m_folders, &QTreeWidget::currentItemChanged, this, &MatchesDialog::showKeysOf);
    listFolders();
    connect(m_folders, &QTreeWidget::itemChanged, this, [this](const QTreeWidgetItem *row) {
        m_matches->choose(folderInRow(row), row->checkState(0) == Qt::Checked);
        showCount();
    });
    showCount();
    setTabOrder(m_keys, cancel);
    setTabOrder(cancel, m_delete);
    m_folders->setFocus();
    resize(QSize(760, 480).boundedTo(parent->window()->size()));
    splitter->setSizes({width() / 2, width() / 2});
}

void MatchesDialog::listFolders()
{
    const Qt::Alignment right = Qt::AlignRight | Qt::AlignVCenter;
    m_folders->headerItem()->setTextAlignment(1, right);
    m_folders->header()->resizeSection(1, 110);
    const QString root = m_matches->folders().size() > 1 ? tr("In no folder") : tr("All matches");
    for (const auto &[prefix, folder] : m_matches->folders()) {
        const QString name = prefix == m_place.prefix() ? root : displayKey(m_place.nameOf(prefix));
        auto *const row = new QTreeWidgetItem(m_folders, {name, displayCount(folder.count)});
        row->setData(0, Qt::UserRole, prefix);
        row->setToolTip(0, toolTipOf(name));
        row->setCheckState(0, Qt::Checked);
        row->setTextAlignment(1, right);
    }
    m_folders->setCurrentItem(m_folders->topLevelItem(0));
}

void MatchesDialog::showKeysOf(const QTreeWidgetItem *row)
{
    m_keys->clear();
    if (!row)
        return;
    const bulk::Matches::Folder &folder = m_matches->folders().at(folderInRow(row));
    for (const QByteArray &key : folder.examples)
        (new QTreeWidgetItem(m_keys, {displayName(key)}))
            ->setToolTip(0, toolTipOf(displayName(key)));
    m_keys->setHeaderLabel(
        folder.count == folder.examples.size()
            ? displayKeyCount(folder.count)
            : tr("The first %1 of %2")
                  .arg(displayCount(folder.examples.size()), displayKeyCount(folder.count)));
}

void MatchesDialog::showCount()
{
    const qint64 count = m_matches->countChosen();
    m_delete->setText(tr("&Delete %1").arg(displayKeyCount(count)));
    m_delete->setEnabled(count > 0);
}

} // namespace dynakv::admin
