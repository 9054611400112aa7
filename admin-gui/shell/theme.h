// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/shell/main_window.h"

#include <QObject>

class QApplication;

namespace dynakv::admin {

/// Applies the light or dark theme: Qt's Fusion style with our own palette and a small style sheet.
/// The user chooses a theme or follows the system. The choice is saved in the settings.
class Theme final : public QObject
{
    Q_OBJECT
public:
    using Choice = MainWindow::ThemeChoice;

    explicit Theme(QApplication &application);

    /// Returns the saved choice.
    [[nodiscard]] static Choice remembered();
    void remember(Choice choice);
    void apply(Choice choice);
    /// Lets \a window choose the theme, and open further windows that do the same.
    void attach(MainWindow &window);

private:
    [[nodiscard]] bool systemIsDark() const;

    QApplication &m_application;
    bool m_startedDark;
    Choice m_choice = Choice::System;
};

/// Converts `system`, `light` or `dark`. Returns nothing for another name.
std::optional<Theme::Choice> themeFromName(const QString &name);

} // namespace dynakv::admin
