// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/connection_dialog.h"

#include "admin-gui/widgets/cluster_colour.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/text_label.h"

#include <QCheckBox>
#include <QComboBox>
#include <QDialog>
#include <QLineEdit>
#include <QPushButton>

namespace dynakv::admin {

constexpr int kNameMax = 40;

void openConnectionDialog(QWidget *parent, const Connection &connection,
                          std::function<void(const Connection &)> save)
{
    auto *dialog = named(new QDialog(parent), "connectionDialog");
    dialog->setAttribute(Qt::WA_DeleteOnClose);
    dialog->setWindowTitle(tr("Connection"));
    dialog->setWindowModality(Qt::WindowModal);
    dialog->setMinimumWidth(380);
    auto *name = named(new QLineEdit(connection.name, dialog), "connectionName");
    name->setAccessibleName(tr("Name"));
    name->setMaxLength(kNameMax);
    name->setPlaceholderText(tr("for example Production"));
    auto *colour = named(new QComboBox(dialog), "connectionColour");
    colour->setAccessibleName(tr("Colour"));
    for (const ClusterColour &each : clusterColours()) {
        const QIcon mark = each.id.isEmpty() ? QIcon() : clusterIcon(each.id);
        colour->addItem(mark, each.word, each.id);
        if (each.id == connection.colour)
            colour->setCurrentIndex(colour->count() - 1);
    }
    auto *readOnly = named(new QCheckBox(tr("&Read only: this window changes nothing"), dialog),
                           "connectionReadOnly");
    readOnly->setChecked(connection.isReadOnly);
    auto *address = setRole(new TextLabel(dialog), "muted");
    address->setFullText(connection.address);
    auto *cancel = new QPushButton(tr("Cancel"), dialog);
    auto *accept = named(new QPushButton(tr("Save"), dialog), "connectionSave", "primary");
    accept->setDefault(true);
    fillBox(new QVBoxLayout(dialog), kDialogMargins, space::kSmall,
            {address, newFieldLabel(tr("&Name"), name), name, newFieldLabel(tr("&Colour"), colour),
             colour, gap(space::kSmall), readOnly, gap(space::kMedium),
             fillBox(new QHBoxLayout, {}, space::kSmall, {spring(), cancel, accept})});

    QObject::connect(accept, &QPushButton::clicked, dialog, &QDialog::accept);
    QObject::connect(cancel, &QPushButton::clicked, dialog, &QDialog::reject);
    QObject::connect(dialog, &QDialog::accepted, parent, [=, save = std::move(save)] {
        Connection changed = connection;
        changed.name = name->text().trimmed();
        changed.colour = colour->currentData().toString();
        changed.isReadOnly = readOnly->isChecked();
        save(changed);
    });
    dialog->open();
}

} // namespace dynakv::admin
