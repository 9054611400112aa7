// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/shell/command_palette.h"

#include "admin-gui/connection/session.h"
#include "admin-gui/keys/key_suggestions.h"
#include "admin-gui/widgets/parts.h"

#include <QDialog>
#include <QLabel>
#include <QLineEdit>
#include <QMenu>
#include <QShortcut>
#include <QTreeWidget>

#include <memory>

namespace dynakv::admin {

namespace {

/// The order of the rows.
enum class PaletteRank : quint8 { CommandThatBegins, Command, Key, DisabledCommand };
constexpr int kPaletteKeyRole = Qt::UserRole + 1;

} // namespace

static void insertByRank(QTreeWidget *list, QTreeWidgetItem *row, PaletteRank rank)
{
    row->setData(1, Qt::UserRole, static_cast<int>(rank));
    int at = list->topLevelItemCount();
    while (at > 0 &&
           list->topLevelItem(at - 1)->data(1, Qt::UserRole).toInt() > static_cast<int>(rank))
        --at;
    list->insertTopLevelItem(at, row);
}

/// Adds those of \a keys that have no row yet. The user's choice of a row stays.
static void addKeyRows(QTreeWidget *list, const QByteArrayList &keys)
{
    qsizetype shown = 0;
    for (int i = 0; i < list->topLevelItemCount(); ++i)
        shown += list->topLevelItem(i)->data(0, kPaletteKeyRole).isValid() ? 1 : 0;
    for (const QByteArray &key : keys.mid(shown)) {
        auto *row = new QTreeWidgetItem({displayName(key), Place::of(key).title()});
        row->setData(0, kPaletteKeyRole, key);
        insertByRank(list, row, PaletteRank::Key);
    }
    if (!list->currentItem() || list->currentItem()->isDisabled())
        list->setCurrentItem(list->topLevelItem(0));
}

/// Adds the commands that match \a typed. Those that are not possible now come last, in grey.
static void addCommands(QTreeWidget *list, const QWidget *menu, const QString &title, QString typed)
{
    for (QAction *action : menu->actions()) {
        const QString text = action->text().remove(u'&');
        if (QMenu *inner = action->menu()) {
            Q_EMIT inner->aboutToShow(); // Disables commands that are not possible now.
            addCommands(list, inner, text + QLatin1String(": "), typed);
            Q_EMIT inner->aboutToHide();
        } else if (!action->isSeparator() &&
                   QString(title + text)
                       .remove(u' ')
                       .contains(typed.remove(u' '), Qt::CaseInsensitive)) {
            auto *row =
                new QTreeWidgetItem(QString(title + text).split(u'\t')
                                    << action->shortcut().toString(QKeySequence::NativeText));
            row->setData(0, Qt::UserRole, QVariant::fromValue(action));
            row->setDisabled(!action->isEnabled());
            const bool begins = QString(text).remove(u' ').startsWith(typed, Qt::CaseInsensitive);
            const PaletteRank rank = begins ? PaletteRank::CommandThatBegins : PaletteRank::Command;
            insertByRank(list, row, action->isEnabled() ? rank : PaletteRank::DisabledCommand);
        }
    }
}

void openCommandPalette(QWidget *menus, Session &session,
                        const std::function<void(const QByteArray &)> &openKey)
{
    auto *dialog = new QDialog(menus->window());
    dialog->setAttribute(Qt::WA_DeleteOnClose);
    dialog->setWindowTitle(QDialog::tr("Commands and keys"));
    QLineEdit *field =
        newField("command", QDialog::tr("Type a command or the name of a key"), dialog);
    QTreeWidget *list = newList(
        "commands", {QDialog::tr("Command or key"), QDialog::tr("Shortcut or place")}, dialog);
    list->setTextElideMode(Qt::ElideMiddle);
    QLabel *remark = named(newHelpLabel({}, dialog), "commandRemark", "muted");
    fillBox(new QVBoxLayout(dialog), QMargins() + space::kMedium, space::kSmall,
            {field, list, remark});
    auto *suggestions = new KeySuggestions(session, dialog);
    // Enter was pressed while there was no row, so it is meant for the first key.
    const auto isEnterPending = std::make_shared<bool>(false);
    const auto fill = [=, &session] {
        *isEnterPending = false;
        remark->hide();
        list->clear();
        addCommands(list, menus, {}, field->text());
        list->setCurrentItem(list->topLevelItem(0));
        suggestions->find(session.place(), session.isOpen() ? field->text() : QString());
    };
    const auto run = [=] {
        const QTreeWidgetItem *row = list->currentItem();
        *isEnterPending = list->topLevelItemCount() == 0;
        if (!dialog->isVisible() || !row || row->isDisabled())
            return;
        dialog->accept();
        if (const QVariant key = row->data(0, kPaletteKeyRole); key.isValid())
            openKey(key.toByteArray());
        else
            row->data(0, Qt::UserRole).value<QAction *>()->trigger();
    };
    QObject::connect(suggestions, &KeySuggestions::grew, dialog, [=] {
        addKeyRows(list, suggestions->keys());
        remark->setText(suggestions->remark());
        remark->setVisible(!suggestions->remark().isEmpty());
        if (*isEnterPending)
            run();
    });
    for (const int step : {-1, 1})
        new QShortcut(step < 0 ? Qt::Key_Up : Qt::Key_Down, dialog, dialog, [=] {
            if (QTreeWidgetItem *item = list->topLevelItem(list->currentIndex().row() + step))
                list->setCurrentItem(item);
        });
    QObject::connect(field, &QLineEdit::textChanged, dialog, fill);
    QObject::connect(field, &QLineEdit::returnPressed, dialog, run);
    QObject::connect(list, &QTreeWidget::itemActivated, dialog, run);
    fill();
    dialog->resize(520, 440);
    dialog->open();
}

} // namespace dynakv::admin
