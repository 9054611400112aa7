// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/folder_choice.h"

#include "admin-gui/connection/key_rows.h"
#include "admin-gui/connection/place.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/icon.h"
#include "admin-gui/widgets/parts.h"

#include <QComboBox>
#include <QEvent>
#include <QLabel>
#include <QLineEdit>
#include <QSettings>
#include <QStyledItemDelegate>
#include <QToolButton>

#include <algorithm>
#include <climits>
#include <utility>

namespace dynakv::admin {

const QString kFoldersSetting = QStringLiteral("keys/folders");
constexpr int kDelimiterCharactersMax = 16;

FolderChoice::FolderChoice(QWidget *parent)
    : QObject(parent)
    , m_switch(new QWidget(parent))
    , m_folders(addButton("folders", tr("Show keys in folders"), "foldersButton"))
    , m_list(addButton("list", tr("Show keys as a list"), "listButton"))
    , m_field(new QWidget(parent))
    , m_delimiters(named(new QComboBox(m_field), "folderDelimiter"))
{
    fillBox(new QHBoxLayout(m_switch), {}, 0, {m_folders, m_list});
    const bool hasFolders = QSettings().value(kFoldersSetting, true).toBool();
    (hasFolders ? m_folders : m_list)->setChecked(true);

    m_delimiters->setAccessibleName(tr("Group keys by"));
    m_delimiters->setToolTip(
        tr("The separator that splits key names into folders. Choose one, or type your own."));
    m_delimiters->setEditable(true);
    m_delimiters->setInsertPolicy(QComboBox::NoInsert);
    m_delimiters->addItems(
        {QStringLiteral(":"), QStringLiteral("/"), QStringLiteral("."), QStringLiteral("|")});
    m_delimiters->setEditText(displayKey(m_delimiter));
    m_delimiters->lineEdit()->setMaxLength(kDelimiterCharactersMax);
    m_delimiters->setMinimumContentsLength(3);
    m_delimiters->installEventFilter(this);
    m_delimiters->setItemDelegate(new QStyledItemDelegate(m_delimiters)); // Obeys the style sheet.
    fillBox(new QHBoxLayout(m_field), {}, space::kSmall,
            {setRole(new QLabel(tr("Group keys by"), m_field), "muted"), m_delimiters});
    m_field->setVisible(hasFolders);

    connect(m_folders, &QAbstractButton::toggled, m_field, &QWidget::setVisible);
    connect(m_folders, &QAbstractButton::toggled, this, &FolderChoice::changed);
    connect(m_delimiters, &QComboBox::activated, this, &FolderChoice::applyDelimiter);
    connect(m_delimiters->lineEdit(), &QLineEdit::editingFinished, this,
            &FolderChoice::applyDelimiter);
}

QAbstractButton *FolderChoice::addButton(const char *iconName, const QString &text,
                                         const char *objectName)
{
    QToolButton *button = newTool(objectName, icon(iconName), text, m_switch);
    button->setAutoRaise(false);
    button->setCheckable(true);
    button->setAutoExclusive(true);
    connect(button, &QToolButton::clicked, this,
            [this] { QSettings().setValue(kFoldersSetting, hasFolders()); });
    return setRole(button, "switch");
}

QWidget *FolderChoice::delimiterInput() const
{
    return m_delimiters;
}

bool FolderChoice::hasFolders() const
{
    return m_folders->isChecked();
}

void FolderChoice::useList()
{
    m_list->setChecked(true);
}

void FolderChoice::toggle()
{
    (hasFolders() ? m_list : m_folders)->click();
}

/// Ignores the mouse wheel. A user who scrolls the keys must not change the delimiter by accident.
bool FolderChoice::eventFilter(QObject *watched, QEvent *event)
{
    return event->type() == QEvent::Wheel || QObject::eventFilter(watched, event);
}

void FolderChoice::applyDelimiter()
{
    const auto typed = keyFromDisplay(m_delimiters->currentText());
    if (!typed || typed->isEmpty())
        return m_delimiters->setEditText(displayKey(m_delimiter));
    if (*typed != m_delimiter) {
        QSettings().setValue(m_setting, *typed);
        m_isDecided = true;
    }
    setDelimiter(*typed);
}

void FolderChoice::setDelimiter(const QByteArray &delimiter)
{
    if (std::exchange(m_delimiter, delimiter) == delimiter)
        return;
    m_delimiters->setEditText(displayKey(delimiter));
    if (hasFolders())
        Q_EMIT changed();
}

static QString delimiterSettingOf(const QByteArray &clusterId, const Place &place)
{
    return QLatin1String("delimiters/") +
           QLatin1String(QByteArray(clusterId + place.prefix()).toPercentEncoding());
}

QByteArray FolderChoice::savedDelimiter(const QByteArray &clusterId, const Place &place)
{
    return QSettings().value(delimiterSettingOf(clusterId, place), QByteArray(":")).toByteArray();
}

void FolderChoice::start(const QByteArray &clusterId, const Place &place)
{
    m_setting = delimiterSettingOf(clusterId, place);
    m_isDecided = place.isDatabase() || QSettings().contains(m_setting);
    m_delimiter = savedDelimiter(clusterId, place);
    m_delimiters->setEditText(displayKey(m_delimiter));
}

void FolderChoice::recognise(KeySource &source)
{
    if (m_isDecided)
        return;
    const auto score = [](const base::api::KeyPage &page) {
        qint64 sum = 0; // With the same number of keys, fewer folders are better.
        for (const base::api::PrefixEntry &folder : page.prefixes)
            sum += 2 * std::clamp<qint64>(folder.count, 0, INT_MAX) - 1;
        return sum;
    };
    source.fetchKeys(
        {.delimiter = ":"}, this, [=, this, &source, setting = m_setting](const auto &colons) {
            source.fetchKeys({.delimiter = "/"}, this, [=, this](const auto &slashes) {
                if (m_isDecided || setting != m_setting || !colons.ok() || !slashes.ok() ||
                    (colons.value->prefixes.empty() && slashes.value->prefixes.empty()))
                    return;
                const QByteArray best = score(*slashes.value) > score(*colons.value) ? "/" : ":";
                m_isDecided = true;
                QSettings().setValue(m_setting, best);
                setDelimiter(best);
            });
        });
}

} // namespace dynakv::admin
