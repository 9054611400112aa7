// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/widgets/tokens.h"

#include <QBoxLayout>
#include <QStyle>
#include <QVariant>
#include <QWidget>

#include <functional>
#include <initializer_list>

class QIcon;
class QLabel;
class QLineEdit;
class QPushButton;
class QToolButton;
class QTreeWidget;

/// Functions that create widgets and arrange them in layouts.
namespace dynakv::admin {

/// A widget, a layout or empty space in a row or column.
struct BoxPart
{
    BoxPart(QWidget *widget, int stretch = 0, Qt::Alignment alignment = {});
    BoxPart(QLayout *layout, int stretch = 0);
    explicit BoxPart(std::function<void(QBoxLayout &)> add);

    std::function<void(QBoxLayout &)> addTo;
};
/// Returns empty space of a fixed size.
BoxPart gap(int pixels);
/// Returns a part that makes a row at least so high, also while its tallest widgets are hidden.
BoxPart strut(int pixels);
/// Returns empty space that grows.
BoxPart spring(int stretch = 0);

/// Adds \a parts to \a box and returns it.
QBoxLayout *fillBox(QBoxLayout *box, const QMargins &margins, int spacing,
                    std::initializer_list<BoxPart> parts);

inline constexpr QMargins kDialogMargins{space::kHuge, space::kHuge, space::kHuge, space::kLarge};

/// Sets the role of a widget, which selects its style in the style sheet. Returns the widget.
template <typename Widget>
Widget *setRole(Widget *widget, const char *role)
{
    widget->setProperty("role", QLatin1String(role));
    widget->style()->unpolish(widget);
    widget->style()->polish(widget);
    return widget;
}

/// Sets the object name of a new widget, and its role if there is one. Returns the widget.
template <typename Widget>
Widget *named(Widget *widget, const char *objectName, const char *role = nullptr)
{
    widget->setObjectName(QLatin1String(objectName));
    if (role)
        setRole(widget, role);
    return widget;
}

/// Returns a wrapped label with selectable text. It may contain data, because it is plain text.
QLabel *newHelpLabel(const QString &text, QWidget *parent, const char *role = nullptr);
/// Returns the label of an input field. Its shortcut moves the focus to the field.
QLabel *newFieldLabel(const QString &text, QWidget *field);
/// Returns a low button, for a card. With \a isFinal, it looks like an action that cannot be
/// undone.
QPushButton *newSmallButton(const char *objectName, const QString &text, bool isFinal,
                            QWidget *parent);
/// Returns a text field. \a help is its placeholder and accessible name.
QLineEdit *newField(const char *objectName, const QString &help, QWidget *parent);
/// Returns a flat list whose first column takes the free space.
QTreeWidget *newList(const char *objectName, const QStringList &titles, QWidget *parent);
/// Sets the widths of the columns after the first.
void setColumnWidths(QTreeWidget &list, std::initializer_list<int> widths);
/// Gives \a list these \a rows. Its items stay, and so do the selection and the place in sight.
void setRows(QTreeWidget &list, const QList<QStringList> &rows);
/// Returns a flat button with an icon. \a help is its tool tip and accessible name.
QToolButton *newTool(const char *objectName, const QIcon &icon, const QString &help,
                     QWidget *parent);

} // namespace dynakv::admin
