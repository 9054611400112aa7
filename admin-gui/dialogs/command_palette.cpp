// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/dialogs/command_palette.h"

#include "admin-gui/widgets/parts.h"

#include <QDialog>
#include <QLineEdit>
#include <QMenu>
#include <QShortcut>
#include <QTreeWidget>

namespace dynakv::admin {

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
            // Possible commands come first, and among them those that begin with the text.
            const bool begins = QString(text).remove(u' ').startsWith(typed, Qt::CaseInsensitive);
            const int rank = !action->isEnabled() ? 2 : begins ? 0 : 1;
            row->setData(1, Qt::UserRole, rank);
            int at = list->topLevelItemCount();
            while (at > 0 && list->topLevelItem(at - 1)->data(1, Qt::UserRole).toInt() > rank)
                --at;
            list->insertTopLevelItem(at, row);
        }
    }
}

void openCommandPalette(QWidget *menus)
{
    auto *dialog = new QDialog(menus->window());
    dialog->setAttribute(Qt::WA_DeleteOnClose);
    dialog->setWindowTitle(QDialog::tr("Commands"));
    QLineEdit *field = newField("command", QDialog::tr("Type a command"), dialog);
    QTreeWidget *list =
        newList("commands", {QDialog::tr("Command"), QDialog::tr("Shortcut")}, dialog);
    fillBox(new QVBoxLayout(dialog), QMargins() + space::kMedium, space::kSmall, {field, list});
    const auto fill = [=] {
        list->clear();
        addCommands(list, menus, {}, field->text());
        list->setCurrentItem(list->topLevelItem(0));
    };
    const auto run = [=] {
        if (!dialog->isVisible() || !list->currentItem() || list->currentItem()->isDisabled())
            return;
        dialog->accept();
        list->currentItem()->data(0, Qt::UserRole).value<QAction *>()->trigger();
    };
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
