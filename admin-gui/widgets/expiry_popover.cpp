// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/widgets/expiry_popover.h"

#include "admin-gui/widgets/expiry_field.h"
#include "admin-gui/widgets/parts.h"

#include <QGridLayout>
#include <QLabel>
#include <QPushButton>
#include <QScreen>

#include <algorithm>

namespace dynakv::admin {

ExpiryPopover::ExpiryPopover(bool hasExpiry, QWidget *parent, const QWidget &button)
    : QFrame(parent, Qt::Popup)
{
    constexpr int columns = 3;
    named(this, "expiryPopover");
    setAccessibleName(tr("Change the expiry"));
    setAttribute(Qt::WA_DeleteOnClose);
    setAttribute(Qt::WA_NoMouseReplay); // A second click on the button only closes it.
    const auto newButton = [this](const QString &text, const QByteArray &name, const char *role) {
        auto *const added = named(new QPushButton(text, this), name.constData(), role);
        added->setAutoDefault(true); // Enter presses it.
        return added;
    };
    auto *presets = new QGridLayout;
    presets->setSpacing(space::kSmall);
    const std::pair<QString, int> times[] = {{tr("1 minute"), 60},    {tr("15 minutes"), 900},
                                             {tr("1 hour"), 3600},    {tr("1 day"), 86'400},
                                             {tr("7 days"), 604'800}, {tr("30 days"), 2'592'000}};
    for (const auto &time : times) {
        QPushButton *preset =
            newButton(time.first, "expiryPreset" + QByteArray::number(time.second), nullptr);
        connect(preset, &QPushButton::clicked, this, [this, time] { choose(time.second); });
        presets->addWidget(preset, presets->count() / columns, presets->count() % columns);
    }

    auto *field = new ExpiryField(this);
    field->clear();
    field->setPlaceholderText(tr("90s, 45m, 12h or 3d"));
    QPushButton *set = newButton(tr("Set"), "expirySet", "primary");
    set->setEnabled(false);
    const auto chooseTyped = [this, field] { choose(field->seconds()); };
    connect(field, &QLineEdit::textChanged, set,
            [=] { set->setEnabled(field->hasAcceptableInput()); });
    connect(field, &QLineEdit::returnPressed, this, chooseTyped);
    connect(set, &QPushButton::clicked, this, chooseTyped);
    QPushButton *remove = newButton(tr("Remove the expiry"), "expiryRemove", nullptr);
    remove->setEnabled(hasExpiry);
    connect(remove, &QPushButton::clicked, this, [this] { choose(0); });

    fillBox(new QVBoxLayout(this), QMargins() + space::kMedium, space::kSmall,
            {newFieldLabel(tr("From now, the key expires in"), field), presets,
             fillBox(new QHBoxLayout, {}, space::kSmall, {BoxPart(field, 1), set}), remove});
    showBelow(button);
    field->setFocus();
}

void ExpiryPopover::choose(qint64 seconds)
{
    close();
    Q_EMIT chosen(seconds);
}

void ExpiryPopover::showBelow(const QWidget &button)
{
    adjustSize();
    const QRect available = button.screen()->availableGeometry();
    const QPoint wanted = button.mapToGlobal(QPoint(0, button.height() + space::kTiny));
    move(std::min(wanted.x(), available.right() - width()),
         std::min(wanted.y(), available.bottom() - height()));
    show();
}

} // namespace dynakv::admin
