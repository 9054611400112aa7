// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/value_kind_button.h"

#include <QMenu>

namespace dynakv::admin {

ValueKindButton::ValueKindButton(QWidget *parent)
    : QToolButton(parent)
{
    setObjectName(QStringLiteral("valueKind"));
    setToolTip(tr("Choose how the value is shown"));
    setPopupMode(QToolButton::InstantPopup);
    auto *menu = new QMenu(this);
    setMenu(menu);
    addChoice(tr("&Automatic"), {});
    menu->addSeparator();
    for (const ValueKind kind : kValueKinds) {
        if (kind != ValueKind::Text)
            addChoice(displayKind(kind), {kind});
        else
            for (const Syntax syntax : kTextSyntaxes)
                addChoice(displaySyntax(syntax), {.kind = kind, .syntax = syntax});
    }
    menu->addSeparator();
    m_asStored = addChoice(tr("Hex, as &stored"), {ValueKind::Hex, true});
    setWaiting();
}

QAction *ValueKindButton::addChoice(const QString &text, const ValueChoice &choice)
{
    QAction *action = menu()->addAction(text);
    action->setCheckable(true);
    m_choices.emplace_back(action, choice);
    connect(action, &QAction::triggered, this, [this, choice] { Q_EMIT chosen(choice); });
    return action;
}

void ValueKindButton::setWaiting()
{
    setText(QStringLiteral("…"));
    setAccessibleName(tr("Format of the value"));
}

void ValueKindButton::setView(const ValueView &view, const ValueChoice &choice)
{
    const QString kind =
        view.kind == ValueKind::Text ? displaySyntax(view.syntax) : displayKind(view.kind);
    if (view.isTable)
        setText(tr("Table"));
    else
        setText(view.packing.isEmpty() ? kind : tr("%1 → %2").arg(view.packing, kind));
    m_choices.front().first->setText(view.isCollection ? tr("&Table") : tr("&Automatic"));
    setAccessibleName(tr("Format of the value: %1").arg(text()));
    for (const auto &[action, actionChoice] : m_choices)
        action->setChecked(actionChoice == choice);
    m_asStored->setVisible(!view.packing.isEmpty() || choice.isAsStored);
}

} // namespace dynakv::admin
