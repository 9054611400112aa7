// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/gui/support/window_driver.h"

#include "admin-gui/connection/key_filter.h"
#include "admin-gui/connection/member_model.h"
#include "admin-gui/connection/place.h"
#include "admin-gui/keys/folder_model.h"
#include "admin-gui/keys/key_model.h"
#include "admin-gui/shell/theme.h"
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/values/editing/value_panel.h"
#include "admin-gui/values/editing/value_tabs.h"
#include "admin-gui/widgets/display_text.h"
#include "shared/text/json_text.h"
#include "admin-gui/values/display/value_viewer.h"
#include "admin-gui/widgets/banner.h"
#include "admin-gui/widgets/text_label.h"

#include <QApplication>
#include <QClipboard>
#include <QDialog>
#include <QLineEdit>
#include <QPushButton>
#include <QScrollBar>
#include <QSettings>
#include <QTableView>
#include <QTest>
#include <QTreeView>

namespace dynakv::test {

constexpr int kPatienceMs = 60'000; ///< A busy machine can be twenty times slower.

using namespace admin;

WindowDriver::WindowDriver()
{
    QCoreApplication::setOrganizationName(QStringLiteral("DynaKV"));
    QCoreApplication::setApplicationName(QStringLiteral("dynakv-admin-test"));
    QSettings::setPath(QSettings::NativeFormat, QSettings::UserScope, m_settings.path());
    QSettings().clear();
    qputenv("XDG_DATA_HOME", m_settings.filePath(QStringLiteral("data")).toUtf8());
    // Most tests need the list of keys. The others press the button for folders.
    QSettings().setValue(QStringLiteral("keys/folders"), false);
    openWindow();
}

void WindowDriver::forbidDrafts()
{
    qputenv("XDG_DATA_HOME", "/dev/null");
}

void WindowDriver::openWindow()
{
    m_window.reset();
    m_window = std::make_unique<MainWindow>();
    m_window->show();
    if (!QTest::qWaitForWindowActive(m_window.get()))
        qWarning("the window did not become active");
}

WindowDriver::~WindowDriver() = default;

bool WindowDriver::isBehind(const QObject *object)
{
    for (; object; object = object->parent())
        if (object->objectName() == u"valuePanel")
            return object != &static_cast<const QWidget *>(object)
                                  ->window()
                                  ->findChild<ValueTabs *>()
                                  ->current();
    return false;
}

bool WindowDriver::connectTo(const base::Endpoint &node)
{
    auto &address = find<QLineEdit>("connectAddress");
    address.clear();
    QTest::keyClicks(&address, QString::fromUtf8(node.toString()));
    QTest::keyClick(&address, Qt::Key_Return);
    // An empty cluster shows an explanation instead of the list, but always the filter.
    return QTest::qWaitFor(
        [this] { return isConnected() && find<QLineEdit>("keyFilter").isVisible(); }, kPatienceMs);
}

bool WindowDriver::isConnected()
{
    return m_window->session().state() == Session::State::Connected;
}

void WindowDriver::filter(const QString &prefix)
{
    auto &field = find<QLineEdit>("keyFilter");
    field.clear();
    QTest::keyClicks(&field, prefix);
    QTest::keyClick(&field, Qt::Key_Return);
}

ValueEditor &WindowDriver::editor()
{
    return find<ValueEditor>("valueEditor");
}

bool WindowDriver::waitForKeys(int count)
{
    return QTest::qWaitFor([this, count] { return keys().model()->rowCount() == count; },
                           kPatienceMs);
}

bool WindowDriver::scrollUntil(int count)
{
    QScrollBar *bar = keys().verticalScrollBar();
    return QTest::qWaitFor(
        [&] {
            bar->setValue(bar->maximum());
            return keys().model()->rowCount() >= count;
        },
        180'000);
}

bool WindowDriver::clickKey(const QByteArray &key)
{
    auto &table = keys();
    QPoint point;
    // The table can scroll to a new row only after its delayed layout.
    const auto scrollToKey = [&] {
        const int row = static_cast<KeyModel *>(table.model())->rowOf(key);
        const QModelIndex index = table.model()->index(row, 0);
        table.scrollTo(index);
        point = table.visualRect(index).center();
        return index.isValid() && table.viewport()->rect().contains(point);
    };
    if (!QTest::qWaitFor(scrollToKey, kPatienceMs))
        return false;
    QTest::mouseClick(table.viewport(), Qt::LeftButton, {}, point);
    return true;
}

bool WindowDriver::clickInFolders(const QByteArray &name)
{
    auto &tree = find<QTreeView>("keyTree");
    const auto *folders = static_cast<FolderModel *>(tree.model());
    const auto row = [&] {
        const QModelIndex index = folders->indexTowards(name);
        const bool isFound = folders->folderAt(index) == name || folders->indexOf(name).isValid();
        return isFound ? index : QModelIndex();
    };
    if (!QTest::qWaitFor([&] { return row().isValid() && tree.isVisible(); }, kPatienceMs))
        return false;
    tree.scrollTo(row());
    QTest::mouseClick(tree.viewport(), Qt::LeftButton, {}, tree.visualRect(row()).center());
    return true;
}

bool WindowDriver::open(const QByteArray &key)
{
    m_window->session().setPlace(Place::of(key));
    filter(KeyFilter::under(key).typed());
    return clickKey(key) &&
           QTest::qWaitFor(
               [&] {
                   return find<TextLabel>("valueKey").fullText() == displayName(key) &&
                          find<TextLabel>("valueFacts")
                              .toolTip()
                              .contains(QLatin1String("version"));
               },
               kPatienceMs);
}

bool WindowDriver::waitForValue(const QByteArray &json)
{
    return QTest::qWaitFor(
        [&] {
            return editor().utf8() == json || editor().utf8() == dynakv::text::prettyJson(json);
        },
        kPatienceMs);
}

QString WindowDriver::copyReadOnlyValue()
{
    auto &viewer = find<ValueViewer>("valueViewer");
    QGuiApplication::clipboard()->clear();
    viewer.setFocus();
    QTest::keySequence(&viewer, QKeySequence::SelectAll);
    QTest::keySequence(&viewer, QKeySequence::Copy);
    return QGuiApplication::clipboard()->text();
}

void WindowDriver::type(const QString &text)
{
    editor().setFocus();
    editor().selectAll();
    for (const QChar c : text) {
        if (c.unicode() < 0x80)
            QTest::keyClick(&editor(), c.toLatin1());
        else // QTest::keyClick() knows only ASCII.
            QTest::sendKeyEvent(QTest::Click, &editor(), Qt::Key_unknown, QString(c),
                                Qt::NoModifier);
    }
}

void WindowDriver::press(const char *button)
{
    QTest::mouseClick(&find<QAbstractButton>(button), Qt::LeftButton);
}

void WindowDriver::shortcut(Qt::Key key, Qt::KeyboardModifiers modifiers)
{
    // Shortcuts work only in the active window. After a dialog it takes a moment to become active.
    m_window->activateWindow();
    if (!QTest::qWaitForWindowActive(m_window.get()))
        qWarning("the window did not become active");
    QTest::keyClick(m_window.get(), key, modifiers);
}

QString WindowDriver::questionTitle()
{
    const auto isAsked = [] {
        const QWidget *dialog = QApplication::activeModalWidget();
        return dialog && (dialog->objectName() == QLatin1String("questionDialog") ||
                          dialog->objectName() == QLatin1String("compareDialog"));
    };
    if (!QTest::qWaitFor(isAsked, kPatienceMs))
        return {};
    const QWidget *const dialog = QApplication::activeModalWidget();
    const auto *title = dialog->findChild<QLabel *>(QStringLiteral("questionTitle"));
    return (title ? title : dialog->findChild<QLabel *>(QStringLiteral("compareTitle")))->text();
}

QString WindowDriver::questionText()
{
    const QWidget *dialog = QApplication::activeModalWidget();
    const auto *text =
        dialog ? dialog->findChild<QLabel *>(QStringLiteral("questionText")) : nullptr;
    return text ? text->text() : QString();
}

bool WindowDriver::answer(int choice)
{
    QWidget *dialog = QApplication::activeModalWidget();
    if (!dialog)
        return false;
    const char *const names[] = {"compareSave", "compareDiscard", "compareEdit"};
    const QString name = dialog->objectName() == QLatin1String("compareDialog")
                             ? QString::fromLatin1(names[choice])
                             : QStringLiteral("choice%1").arg(choice);
    auto *button = dialog->findChild<QPushButton *>(name);
    if (!button)
        return false;
    QTest::mouseClick(button, Qt::LeftButton);
    return QTest::qWaitFor([dialog] { return QApplication::activeModalWidget() != dialog; });
}

QString WindowDriver::banner()
{
    const auto &banner = find<Banner>("banner");
    return banner.isVisible() ? banner.text() : QString();
}

QString WindowDriver::notice()
{
    const auto &notice = find<Banner>("valueNotice");
    return notice.isVisible() ? notice.text() : QString();
}

QString WindowDriver::check()
{
    return find<TextLabel>("valueCheck").fullText();
}

NodeCard *WindowDriver::card(const base::Endpoint &node)
{
    for (NodeCard *card : m_window->findChildren<NodeCard *>())
        if (card->face().address == node.toString())
            return card;
    return nullptr;
}

QByteArray WindowDriver::memberState(const base::Endpoint &node)
{
    const QAbstractItemModel *model = find<QTableView>("memberTable").model();
    for (int row = 0; row < model->rowCount(); ++row)
        if (model->index(row, 0).data(MemberModel::AddressRole).toByteArray() == node.toString())
            return model->index(row, 0).data(MemberModel::StateRole).toByteArray();
    return {};
}

} // namespace dynakv::test
