// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/widgets/banner.h"

#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/icon.h"
#include "admin-gui/widgets/parts.h"

#include <QLabel>
#include <QPainter>
#include <QPushButton>
#include <QToolButton>

namespace dynakv::admin {

Banner::Banner(QWidget *parent)
    : QFrame(parent)
    , m_text(newHelpLabel({}, this))
    , m_action(named(new QPushButton(this), "bannerAction"))
{
    setObjectName(QStringLiteral("banner"));
    m_text->setObjectName(QStringLiteral("bannerText"));
    auto *close = newTool("bannerClose", icon("close", Tone::Muted), tr("Hide this message"), this);
    fillBox(new QHBoxLayout(this), {3 * space::kLarge, space::kSmall, space::kSmall, space::kSmall},
            space::kMedium, {{m_text, 1}, m_action, close});
    m_timer.setSingleShot(true);
    connect(m_action, &QPushButton::clicked, this, [this] {
        const auto run = m_run; // A copy, because the action may show another message.
        run();
    });
    connect(close, &QToolButton::clicked, this, &Banner::hide);
    connect(&m_timer, &QTimer::timeout, this, &Banner::hide);
    hide();
}

void Banner::showMessage(Tone tone, const QString &text, const BannerAction &action, int seconds,
                         const QString &detail)
{
    m_tone = tone;
    m_text->setText(text);
    setAccessibleName(text);
    setToolTip(toolTipOf(detail));
    m_action->setText(action.text);
    m_action->setVisible(!action.text.isEmpty());
    m_run = action.run;
    m_timer.stop();
    if (seconds > 0)
        m_timer.start(seconds * 1000);
    show();
    update();
}

void Banner::setClosable(bool isClosable)
{
    findChild<QToolButton *>()->setVisible(isClosable);
}

QString Banner::text() const
{
    return m_text->text();
}

void Banner::paintEvent(QPaintEvent *)
{
    QPainter painter(this);
    painter.fillRect(rect(), tokens().tintOf(m_tone));
    painter.fillRect(QRect(0, 0, 4, height()), tokens().of(m_tone));
    painter.fillRect(QRect(0, height() - 1, width(), 1), tokens().border);
    icon(toneIcon(m_tone), m_tone).paint(&painter, space::kLarge, height() / 2 - 10, 20, 20);
}

} // namespace dynakv::admin
