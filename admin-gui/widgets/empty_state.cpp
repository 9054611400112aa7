// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/widgets/empty_state.h"

#include "admin-gui/widgets/icon.h"
#include "admin-gui/widgets/parts.h"

#include <QLabel>
#include <QPainter>
#include <QPushButton>

#include <algorithm>

namespace dynakv::admin {

constexpr int kEmptyStateIconSize = 48;
constexpr int kTextWidthMax = 380;

EmptyState::EmptyState(QWidget *parent)
    : QWidget(parent)
    , m_title(newHelpLabel({}, this, "title"))
    , m_help(newHelpLabel({}, this, "muted"))
    , m_action(named(new QPushButton(this), "emptyAction"))
{
    for (QLabel *label : {m_title, m_help})
        label->setAlignment(Qt::AlignCenter);
    fillBox(new QVBoxLayout(this), QMargins() + space::kHuge, space::kSmall,
            {spring(2), gap(kEmptyStateIconSize + space::kSmall),
             BoxPart(m_title, 0, Qt::AlignHCenter), BoxPart(m_help, 0, Qt::AlignHCenter),
             gap(space::kSmall), BoxPart(m_action, 0, Qt::AlignHCenter), spring(3)});
    m_action->setAutoDefault(true); // Enter presses the focused button.
    connect(m_action, &QPushButton::clicked, this, &EmptyState::actionTriggered);
}

void EmptyState::setContent(const QByteArray &iconName, const QString &title, const QString &help,
                            const QString &action)
{
    m_iconName = iconName;
    m_title->setText(title);
    m_help->setText(help);
    m_help->setVisible(!help.isEmpty());
    m_action->setText(action);
    m_action->setVisible(!action.isEmpty());
    setFocusProxy(action.isEmpty() ? nullptr : m_action); // The Tab key stops at a hidden proxy.
    resizeEvent(nullptr);
    update();
}

/// Sets fixed sizes, because Qt gives a wrapped and centred label too little height.
void EmptyState::resizeEvent(QResizeEvent *)
{
    const int width = std::clamp(this->width() - 2 * space::kHuge, 80, kTextWidthMax);
    for (QLabel *label : {m_title, m_help}) {
        label->setMinimumHeight(0); // heightForWidth() is never below the minimum.
        label->setFixedSize(width, std::max(label->heightForWidth(width), 0));
    }
}

void EmptyState::paintEvent(QPaintEvent *)
{
    QPainter painter(this);
    icon(m_iconName.constData(), Tone::Muted)
        .paint(&painter, (width() - kEmptyStateIconSize) / 2,
               m_title->y() - kEmptyStateIconSize - space::kSmall, kEmptyStateIconSize,
               kEmptyStateIconSize);
}

} // namespace dynakv::admin
