// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/widgets/tokens.h"

#include <QFrame>
#include <QTimer>

#include <functional>

class QLabel;
class QPushButton;

namespace dynakv::admin {

/// The button of a banner. If the text is empty, there is no button.
struct BannerAction
{
    QString text = {};
    std::function<void()> run = {};
};

/// A message across the window in the colour of its tone, with at most one button.
class Banner : public QFrame
{
    Q_OBJECT
public:
    explicit Banner(QWidget *parent = nullptr);

    /// Shows a message with the tool tip \a detail. Hides it after \a seconds, unless that is 0.
    void showMessage(Tone tone, const QString &text, const BannerAction &action = {},
                     int seconds = 0, const QString &detail = {});
    /// Sets whether the user can hide the message, which is the default.
    void setClosable(bool isClosable);
    [[nodiscard]] QString text() const;
    [[nodiscard]] Tone tone() const { return m_tone; }

protected:
    void paintEvent(QPaintEvent *event) override;

private:
    Tone m_tone = Tone::Text;
    QLabel *m_text;
    QPushButton *m_action;
    std::function<void()> m_run;
    QTimer m_timer;
};

} // namespace dynakv::admin
