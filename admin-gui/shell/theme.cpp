// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/shell/theme.h"

#include "admin-gui/widgets/tokens.h"

#include <QApplication>
#include <QFile>
#include <QFontDatabase>
#include <QKeyEvent>
#include <QProxyStyle>
#include <QPalette>
#include <QSettings>
#include <QStyleHints>

namespace dynakv::admin {
namespace {

const QString kSetting = QStringLiteral("view/theme");
const QStringList kChoiceNames{QStringLiteral("system"), QStringLiteral("light"),
                               QStringLiteral("dark")}; // In the order of Theme::Choice.

/// Fusion, with mnemonics that are underlined only while the user holds Alt.
class QuietStyle final : public QProxyStyle
{
public:
    QuietStyle()
        : QProxyStyle(QStringLiteral("Fusion"))
    {
        qApp->installEventFilter(this);
    }

    int styleHint(StyleHint hint, const QStyleOption *option, const QWidget *widget,
                  QStyleHintReturn *result) const override
    {
        return hint == SH_UnderlineShortcut ? int(m_underlines)
                                            : QProxyStyle::styleHint(hint, option, widget, result);
    }

protected:
    bool eventFilter(QObject *, QEvent *event) override
    {
        const QEvent::Type type = event->type();
        // A menu that was opened with the keyboard keeps its underlines.
        if (type == QEvent::KeyPress && static_cast<QKeyEvent *>(event)->key() == Qt::Key_Alt)
            setUnderlines(true);
        else if (type == QEvent::MouseButtonPress || type == QEvent::ApplicationDeactivate ||
                 (type == QEvent::KeyRelease && !QApplication::activePopupWidget()))
            setUnderlines(false);
        return false;
    }

private:
    void setUnderlines(bool isOn)
    {
        if (std::exchange(m_underlines, isOn) != isOn)
            for (QWidget *window : QApplication::topLevelWidgets())
                window->update();
    }

    bool m_underlines = false;
};

/// Qt names only a generic family if the desktop has chosen no font.
void preferInter()
{
    const QString inter = QStringLiteral("Inter");
    QFont font = QApplication::font();
    if (font.family() != u"Sans Serif" || !QFontDatabase::hasFamily(inter))
        return;
    font.setFamily(inter);
    QApplication::setFont(font);
}

QPalette paletteOf(const Tokens &colours)
{
    QPalette palette;
    palette.setColor(QPalette::Window, colours.window);
    palette.setColor(QPalette::WindowText, colours.text);
    palette.setColor(QPalette::Base, colours.surface);
    palette.setColor(QPalette::AlternateBase, colours.raised);
    palette.setColor(QPalette::ToolTipBase, colours.raised);
    palette.setColor(QPalette::ToolTipText, colours.text);
    palette.setColor(QPalette::PlaceholderText, colours.muted);
    palette.setColor(QPalette::Text, colours.text);
    palette.setColor(QPalette::Button, colours.raised);
    palette.setColor(QPalette::ButtonText, colours.text);
    palette.setColor(QPalette::BrightText, colours.onAccent);
    palette.setColor(QPalette::Highlight, colours.selection);
    palette.setColor(QPalette::HighlightedText, colours.text);
    palette.setColor(QPalette::Link, colours.accent);
    palette.setColor(QPalette::Light, colours.raised);
    palette.setColor(QPalette::Midlight, colours.hover);
    palette.setColor(QPalette::Mid, colours.border);
    palette.setColor(QPalette::Dark, colours.border);
    palette.setColor(QPalette::Shadow, colours.border);
    QColor faint = colours.muted;
    faint.setAlphaF(0.6F);
    for (const auto role : {QPalette::WindowText, QPalette::Text, QPalette::ButtonText})
        palette.setColor(QPalette::Disabled, role, faint);
    return palette;
}

/// Returns the style sheet. Replaces names of colours such as `@border` by the colours.
QString styleSheetOf(const Tokens &colours)
{
    QFile file(QStringLiteral(":/style/dynakv-admin.qss"));
    if (!file.open(QIODevice::ReadOnly))
        return {};
    QString sheet = QString::fromUtf8(file.readAll());
    const std::pair<const char *, QColor> names[] = {
        {"@window", colours.window},      {"@surface", colours.surface},
        {"@raised", colours.raised},      {"@hover", colours.hover},
        {"@border", colours.border},      {"@text", colours.text},
        {"@muted", colours.muted},        {"@accent", colours.accent},
        {"@on-accent", colours.onAccent}, {"@selection", colours.selection},
        {"@bad-tint", colours.badTint},   {"@bad", colours.bad},
        {"@good-fill", colours.goodFill},
    };
    for (const auto &[name, colour] : names)
        sheet.replace(QLatin1String(name) + QLatin1Char(';'), colour.name() + QLatin1Char(';'));
    const bool hasSvg = QFile::exists(QStringLiteral(":/icons/down.svg"));
    return sheet.replace(QLatin1String("@picture"), QLatin1String(hasSvg ? "svg" : "png"));
}

} // namespace

std::optional<Theme::Choice> themeFromName(const QString &name)
{
    const qsizetype at = kChoiceNames.indexOf(name);
    return at < 0 ? std::nullopt : std::optional(static_cast<Theme::Choice>(at));
}

Theme::Theme(QApplication &application)
    : m_application(application)
    ,
    // Our own palette is not set yet, so this is the palette of the system.
    m_startedDark(application.palette().color(QPalette::Window).lightness() < 128)
{
    application.setStyle(new QuietStyle);
    preferInter();
#if QT_VERSION >= QT_VERSION_CHECK(6, 5, 0)
    connect(QGuiApplication::styleHints(), &QStyleHints::colorSchemeChanged, this, [this] {
        if (m_choice == Choice::System)
            apply(Choice::System);
    });
#endif
}

Theme::Choice Theme::remembered()
{
    return themeFromName(QSettings().value(kSetting).toString()).value_or(Choice::System);
}

void Theme::remember(Choice choice)
{
    QSettings().setValue(kSetting, kChoiceNames[static_cast<qsizetype>(choice)]);
}

bool Theme::systemIsDark() const
{
#if QT_VERSION >= QT_VERSION_CHECK(6, 5, 0)
    return QGuiApplication::styleHints()->colorScheme() == Qt::ColorScheme::Dark;
#elif defined(Q_OS_WIN)
    const QSettings system(
        QStringLiteral(
            "HKEY_CURRENT_USER\\Software\\Microsoft\\Windows\\CurrentVersion\\Themes\\Personalize"),
        QSettings::NativeFormat);
    return system.value(QStringLiteral("AppsUseLightTheme"), 1).toInt() == 0;
#else
    return m_startedDark;
#endif
}

void Theme::apply(Choice choice)
{
    m_choice = choice;
    setTokens(choice == Choice::Dark || (choice == Choice::System && systemIsDark()));
    m_application.setPalette(paletteOf(tokens()));
    m_application.setStyleSheet(styleSheetOf(tokens()));
}

void Theme::attach(MainWindow &window)
{
    window.setThemeChoice(m_choice);
    connect(&window, &MainWindow::themeChosen, this, [this](Choice chosen) {
        remember(chosen);
        apply(chosen);
    });
    connect(&window, &MainWindow::windowRequested, this, [this] {
        auto *next = new MainWindow;
        next->setAttribute(Qt::WA_DeleteOnClose);
        attach(*next);
        next->show();
    });
}

} // namespace dynakv::admin
