// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/widgets/parts.h"

#include "admin-gui/widgets/display_text.h"

#include <QHeaderView>
#include <QIcon>
#include <QLabel>
#include <QLineEdit>
#include <QPushButton>
#include <QToolButton>
#include <QTreeWidget>

namespace dynakv::admin {

BoxPart::BoxPart(std::function<void(QBoxLayout &)> add)
    : addTo(std::move(add))
{
}

BoxPart::BoxPart(QWidget *widget, int stretch, Qt::Alignment alignment)
    : BoxPart([=](QBoxLayout &box) { box.addWidget(widget, stretch, alignment); })
{
}

BoxPart::BoxPart(QLayout *layout, int stretch)
    : BoxPart([=](QBoxLayout &box) { box.addLayout(layout, stretch); })
{
}

BoxPart gap(int pixels)
{
    return BoxPart([=](QBoxLayout &box) { box.addSpacing(pixels); });
}

BoxPart strut(int pixels)
{
    return BoxPart([=](QBoxLayout &box) { box.addStrut(pixels); });
}

BoxPart spring(int stretch)
{
    return BoxPart([=](QBoxLayout &box) { box.addStretch(stretch); });
}

QBoxLayout *fillBox(QBoxLayout *box, const QMargins &margins, int spacing,
                    std::initializer_list<BoxPart> parts)
{
    box->setContentsMargins(margins);
    box->setSpacing(spacing);
    for (const BoxPart &part : parts)
        part.addTo(*box);
    return box;
}

QLabel *newHelpLabel(const QString &text, QWidget *parent, const char *role)
{
    auto *label = new QLabel(text, parent);
    label->setTextFormat(Qt::PlainText);
    label->setWordWrap(true);
    if (role)
        setRole(label, role);
    return label;
}

QLabel *newFieldLabel(const QString &text, QWidget *field)
{
    auto *label = new QLabel(text, field->parentWidget());
    label->setBuddy(field);
    return setRole(label, "field");
}

void setRows(QTreeWidget &list, const QList<QStringList> &rows)
{
    while (list.topLevelItemCount() > rows.size())
        delete list.takeTopLevelItem(list.topLevelItemCount() - 1);
    for (int row = 0; const QStringList &texts : rows) {
        QTreeWidgetItem *const item =
            row < list.topLevelItemCount() ? list.topLevelItem(row) : new QTreeWidgetItem(&list);
        for (int column = 0; column < texts.size(); ++column) {
            item->setText(column, texts[column]);
            item->setToolTip(column, toolTipOf(texts[column]));
        }
        ++row;
    }
}

QToolButton *newTool(const char *objectName, const QIcon &icon, const QString &help,
                     QWidget *parent)
{
    auto *tool = named(new QToolButton(parent), objectName);
    tool->setIcon(icon);
    tool->setToolTip(help);
    tool->setAccessibleName(help);
    tool->setAutoRaise(true);
    return tool;
}

QPushButton *newSmallButton(const char *objectName, const QString &text, bool isFinal,
                            QWidget *parent)
{
    auto *button = new QPushButton(text, parent);
    button->setProperty("small", true);
    return named(button, objectName, isFinal ? "destructive" : nullptr);
}

QLineEdit *newField(const char *objectName, const QString &help, QWidget *parent)
{
    auto *field = named(new QLineEdit(parent), objectName);
    field->setPlaceholderText(help);
    field->setAccessibleName(help);
    return field;
}

void setColumnWidths(QTreeWidget &list, std::initializer_list<int> widths)
{
    for (int column = 1; const int width : widths)
        list.setColumnWidth(column++, width);
}

QTreeWidget *newList(const char *objectName, const QStringList &titles, QWidget *parent)
{
    auto *list = named(new QTreeWidget(parent), objectName);
    list->setAccessibleName(titles.first());
    list->setHeaderLabels(titles);
    list->setRootIsDecorated(false);
    list->setUniformRowHeights(true);
    list->header()->setStretchLastSection(false);
    list->header()->setDefaultSectionSize(160);
    list->header()->setSectionResizeMode(0, QHeaderView::Stretch);
    return list;
}

} // namespace dynakv::admin
