// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/cluster/partition_map.h"
#include "admin-gui/connection/connections.h"
#include "admin-gui/keys/key_model.h"
#include "admin-gui/shell/theme.h"
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/widgets/banner.h"
#include "admin-gui/widgets/icon.h"
#include "tests/gui/support/window_test.h"

#include <QAction>
#include <QApplication>
#include <QClipboard>
#include <QLabel>
#include <QLineEdit>
#include <QMenu>
#include <QMenuBar>
#include <QProgressBar>
#include <QPushButton>
#include <QScreen>
#include <QSignalSpy>
#include <QStatusBar>
#include <QTableView>
#include <QTest>

using namespace dynakv::admin;
using namespace dynakv::test;

/// The main window as a whole: its pages, the connection and the members of the cluster.
class MainWindowTest final : public WindowTest
{
    Q_OBJECT
public:
    MainWindowTest()
        : WindowTest(3, 50)
    {
    }

private Q_SLOTS:
    void firstPageOffersLastConnection();
    void firstPageExplainsFailedConnection_data();
    void firstPageExplainsFailedConnection();
    void nodeUrlIsAcceptedAsAddress_data();
    void nodeUrlIsAcceptedAsAddress();

    void hintIsNotCutOff();
    void restoredWindowFitsScreen();
    void manyConnectionsFitSmallScreen();
    void lightAndDarkThemeArePainted();
    void unreadableAccessFileIsExplainedInSentence();
    void keyMenuNeedsOpenKey();
    void mainButtonIsLastInEachDialog();
    void waitingSaveGivesReason();
    void aboutDialogShowsInfoIcon();
    void dataIsShownAsPlainText();
    void deleteShortcutIsOffOnClusterPage();

    void keysArePagedAndFilteredByPrefix();
    void refreshKeepsScrollPositionAndOpenKey();

    void memberTableUpdatesAndKeepsSelection();
    void lateStatusIsNotShownAsHealthy();
    void moveIsShownUntilItEnds();
    void failedNodeIsReplacedByAnother();
    void bannerHidesWhenFailedNodeReturns();
    void contentStaysWhenAllNodesFail();
};

void MainWindowTest::firstPageOffersLastConnection()
{
    QVERIFY(m_driver->find<QLineEdit>("connectAddress").isVisible());
    connectToCluster();
    QVERIFY(!m_driver->find<QLineEdit>("connectAddress").isVisible());
    const QString address = QString::fromUtf8(m_cluster->endpoint(0).toString());
    QVERIFY(m_driver->window().windowTitle().contains(address));
    QVERIFY(m_driver->find<QLabel>("statusNode").text().contains(address));
    const auto actions = m_driver->window().findChildren<QAction *>();
    for (QAction *action : actions)
        if (action->text() == QLatin1String("&Disconnect"))
            action->trigger();
    VERIFY_SOON(m_driver->find<QLineEdit>("connectAddress").isVisible());
    QCOMPARE(m_driver->find<QPushButton>("savedConnection").text(), address);
    m_driver->press("savedConnection");
    // An empty cluster shows an explanation instead of the list, but always the filter.
    VERIFY_SOON(m_driver->isConnected() && m_driver->find<QLineEdit>("keyFilter").isVisible());
}

void MainWindowTest::firstPageExplainsFailedConnection_data()
{
    QTest::addColumn<QString>("address");
    QTest::addColumn<QString>("words");
    QTest::newRow("invalid address")
        << QStringLiteral("a b") << QStringLiteral("is not an address");
    QTest::newRow("connection refused")
        << QStringLiteral("127.0.0.1:1") << QStringLiteral("refused");
}

void MainWindowTest::firstPageExplainsFailedConnection()
{
    QFETCH(QString, address);
    QFETCH(QString, words);
    auto &field = m_driver->find<QLineEdit>("connectAddress");
    field.setText(address);
    m_driver->press("connectButton");
    auto &message = m_driver->find<QLabel>("connectMessage");
    VERIFY_SOON(message.text().contains(words));
    QVERIFY(!message.text().front().isLower() && message.text().endsWith(u'.'));
    QVERIFY(field.isEnabled());
    QCOMPARE(field.text(), address);
    // A long message must not squeeze the other parts of the card.
    message.setText(message.text().repeated(8));
    const QWidget &card = *message.parentWidget();
    VERIFY_SOON(card.height() >= card.heightForWidth(card.width()));
    connectToCluster();
}

void MainWindowTest::nodeUrlIsAcceptedAsAddress_data()
{
    QTest::addColumn<QString>("pattern");
    QTest::newRow("http") << QStringLiteral("http://%1/");
    QTest::newRow("no slash at the end") << QStringLiteral("http://%1");
    QTest::newRow("path and query") << QStringLiteral(" https://%1/v1/keys?limit=1 ");
}

void MainWindowTest::nodeUrlIsAcceptedAsAddress()
{
    QFETCH(QString, pattern);
    const QString address = QString::fromUtf8(m_cluster->endpoint(0).toString());
    auto &field = m_driver->find<QLineEdit>("connectAddress");
    QGuiApplication::clipboard()->setText(pattern.arg(address));
    field.selectAll();
    field.paste();
    QTest::keyClick(&field, Qt::Key_Return);
    VERIFY_SOON(m_driver->isConnected());
    QCOMPARE(m_driver->window().session().nodeInUse(), m_cluster->endpoint(0));
}

void MainWindowTest::hintIsNotCutOff()
{
    m_cluster->putJson("k", "1");
    connectToCluster();
    const auto labels = m_driver->window().findChildren<QLabel *>();
    const auto hint = std::ranges::find_if(
        labels, [](const QLabel *each) { return each->text().startsWith(u"Ctrl+L"); });
    QVERIFY(hint != labels.end());
    const QLabel &label = **hint;
    VERIFY_SOON(label.isVisible());
    const QRect needed =
        label.fontMetrics().boundingRect(label.contentsRect(), Qt::TextWordWrap, label.text());
    VERIFY_SOON(label.height() >= needed.height());
}

void MainWindowTest::restoredWindowFitsScreen()
{
    const QRect screen = m_driver->window().screen()->availableGeometry();
    const QRect first = m_driver->window().frameGeometry();
    QVERIFY2(screen.contains(first), qPrintable(QDebug::toString(first)));
    // The window saves a size that fits only a larger screen.
    m_driver->window().resize(screen.size() * 2);
    m_driver->window().close();
    MainWindow next;
    next.show();
    // Qt 6.8 leaves no space for the borders below and at the sides.
    QVERIFY2((screen + QMargins(1, 0, 1, 1)).contains(next.frameGeometry()),
             qPrintable(QDebug::toString(next.frameGeometry())));
}

void MainWindowTest::manyConnectionsFitSmallScreen()
{
    for (std::size_t i = 0; i < connections::kKeptMax; ++i)
        connections::remember({.address = QStringLiteral("node%1:6660").arg(i)});
    MainWindow window;
    // 1366 x 768 pixels at a scale of 1.5, without the title bar and a panel of the desktop.
    const QSize small(910, 440);
    window.resize(small);
    window.show();
    QCOMPARE(window.size(), small);
}

void MainWindowTest::lightAndDarkThemeArePainted()
{
    m_cluster->putJson("a", "{\"name\": 1}");
    connectToCluster();
    QVERIFY(m_driver->open("a"));
    Theme theme(*qApp);
    for (const auto choice : {Theme::Choice::Dark, Theme::Choice::Light}) {
        theme.apply(choice);
        QCoreApplication::processEvents();
        const QImage image = m_driver->window().grab().toImage();
        const bool isDark =
            image.pixelColor(image.width() / 2, image.height() - 120).lightness() < 128;
        QCOMPARE(isDark, choice == Theme::Choice::Dark);
    }
}

void MainWindowTest::unreadableAccessFileIsExplainedInSentence()
{
    m_driver->window().setAccessFile(QStringLiteral("/no/such/file"));
    m_driver->press("connectButton");
    const QString message = m_driver->find<QLabel>("connectMessage").text();
    QVERIFY2(message.endsWith(u'.') && !message.front().isLower(), qPrintable(message));
}

void MainWindowTest::keyMenuNeedsOpenKey()
{
    m_cluster->putJson("a", "1");
    connectToCluster();
    const auto enabled = [this] {
        QStringList texts;
        for (const QAction *action : m_driver->window().menuBar()->actions()[1]->menu()->actions())
            if (action->isEnabled() && !action->isSeparator())
                texts += action->text().remove(u'&');
        return texts.join(u' ').toUtf8();
    };
    QCOMPARE(enabled(),
             "New key… Import keys… Restore a backup… Compare with or copy to another cluster…");
    QVERIFY(m_driver->open("a"));
    QVERIFY(enabled().contains("Format") && enabled().contains("Delete key"));
    QVERIFY(!enabled().contains("Discard"));
    m_driver->type(QStringLiteral("2"));
    QVERIFY(enabled().contains("Discard"));
}

void MainWindowTest::mainButtonIsLastInEachDialog()
{
    openValue({"1"});
    const auto isLast = [this](const char *name) {
        const auto &last = m_driver->find<QPushButton>(name);
        return std::ranges::none_of(last.window()->findChildren<QPushButton *>(),
                                    [&](const QWidget *each) { return each->x() > last.x(); });
    };
    m_driver->press("deleteButton");
    QVERIFY(isLast("choice0"));
    m_driver->press("newKeyButton");
    QVERIFY(isLast("newKeyCreate"));
    m_driver->find<QAction>("editConnectionAction").trigger();
    QVERIFY(isLast("connectionSave"));
}

void MainWindowTest::waitingSaveGivesReason()
{
    openValue({"1"});
    m_cluster->setHome(FakeCluster::Home::IsGone);
    const QSignalSpy messages(m_driver->window().statusBar(), &QStatusBar::messageChanged);
    m_driver->type(QStringLiteral("2"));
    m_driver->shortcut(Qt::Key_S);
    VERIFY_SOON(!messages.isEmpty());
    QVERIFY(messages[0][0].toString().startsWith(u"Not saved yet, trying again. "));
}

void MainWindowTest::aboutDialogShowsInfoIcon()
{
    const auto actions = m_driver->window().findChildren<QAction *>();
    for (QAction *action : actions)
        if (action->text() == QLatin1String("&About DynaKV Admin"))
            action->trigger();
    QVERIFY(m_driver->questionTitle().startsWith(QLatin1String("DynaKV Admin")));
    const auto *mark =
        QApplication::activeModalWidget()->findChild<QLabel *>(QStringLiteral("questionIcon"));
    QVERIFY(mark);
    const QPixmap shown = mark->pixmap();
    const int size = qRound(shown.width() / shown.devicePixelRatio());
    QCOMPARE(shown.toImage(),
             iconPixmap("info", Tone::Accent, size, shown.devicePixelRatio()).toImage());
    QVERIFY(m_driver->answer(0));
}

void MainWindowTest::dataIsShownAsPlainText()
{
    const QByteArray key = "<b>bold</b><img src=x>";
    m_cluster->putJson(key, "1");
    connectToCluster();
    QVERIFY(m_driver->open(key));
    m_driver->press("deleteButton");
    QVERIFY(!m_driver->questionTitle().isEmpty());
    QVERIFY(m_driver->questionText().contains(QString::fromLatin1(key)));
    const auto labels = QApplication::activeModalWidget()->findChildren<QLabel *>();
    for (const QLabel *label : labels)
        QVERIFY(label->text().isEmpty() || label->textFormat() == Qt::PlainText);
    QVERIFY(m_driver->answer(1));
    for (const char *name : {"valueKey", "valueFacts", "valueCheck", "keyFooter", "bannerText",
                             "statusNode", "connectMessage", "clusterName"})
        QCOMPARE(m_driver->find<QLabel>(name).textFormat(), Qt::PlainText);
}

void MainWindowTest::deleteShortcutIsOffOnClusterPage()
{
    m_cluster->putJson("user:1", "1");
    connectToCluster();
    QVERIFY(m_driver->open("user:1"));
    m_driver->shortcut(Qt::Key_2);
    VERIFY_SOON(m_driver->find<QWidget>("nodePicture").isVisible());
    m_driver->shortcut(Qt::Key_Delete, Qt::ControlModifier | Qt::ShiftModifier);
    QVERIFY(!QApplication::activeModalWidget());
    m_driver->shortcut(Qt::Key_1);
    VERIFY_SOON(m_driver->editor().isVisible());
    m_driver->shortcut(Qt::Key_Delete, Qt::ControlModifier | Qt::ShiftModifier);
    QCOMPARE(m_driver->questionTitle(), QStringLiteral("Delete this key?"));
    QVERIFY(m_driver->answer(1));
    // The shortcut for a new key switches back to the page with the keys.
    m_driver->shortcut(Qt::Key_2);
    m_driver->shortcut(Qt::Key_N);
    VERIFY_SOON(QApplication::activeModalWidget());
    QVERIFY(m_driver->editor().isVisible());
}

void MainWindowTest::keysArePagedAndFilteredByPrefix()
{
    for (int i = 0; i < KeyModel::kPageRows * 2 + 7; ++i)
        m_cluster->putJson("user:" + QByteArray::number(i).rightJustified(5, '0'), "1");
    for (int i = 0; i < 3; ++i)
        m_cluster->putJson("cart:" + QByteArray::number(i), "1");
    connectToCluster();
    QVERIFY(m_driver->waitForKeys(KeyModel::kPageRows)); // Not all of them.
    VERIFY_SOON(m_driver->find<QLabel>("keyFooter").text().contains(QLatin1String("of about")));
    QVERIFY(m_driver->scrollUntil(KeyModel::kPageRows + 1));
    QCOMPARE(m_driver->keys().model()->rowCount(), KeyModel::kPageRows * 2);
    QVERIFY(m_driver->scrollUntil(KeyModel::kPageRows * 2 + 10));
    m_driver->filter(QStringLiteral("cart:"));
    QVERIFY(m_driver->waitForKeys(3));
    COMPARE_SOON(m_driver->find<QLabel>("keyFooter").text(), QStringLiteral("3 keys"));
    m_driver->filter(QStringLiteral("nobody"));
    QVERIFY(m_driver->waitForKeys(0));
    VERIFY_SOON(!m_driver->keys().isVisible()); // A text explains the empty list.
    // Typing filters without Enter, but not with a request for each letter.
    const int before = m_cluster->listings();
    auto &field = m_driver->find<QLineEdit>("keyFilter");
    field.clear();
    QTest::keyClicks(&field, QStringLiteral("cart:1"));
    QVERIFY(m_driver->waitForKeys(1));
    QVERIFY(m_cluster->listings() <= before + 2);
}

void MainWindowTest::refreshKeepsScrollPositionAndOpenKey()
{
    for (int i = 0; i < 200; ++i)
        m_cluster->putJson("k:" + QByteArray::number(i).rightJustified(5, '0'),
                           QByteArray::number(i));
    connectToCluster();
    QVERIFY(m_driver->waitForKeys(200));
    QVERIFY(m_driver->clickKey("k:00100"));
    QVERIFY(m_driver->waitForValue("100"));
    auto &table = m_driver->keys();
    const QByteArray top = table.indexAt({1, 1}).data(KeyModel::KeyRole).toByteArray();
    QVERIFY(top > "k:00000");
    m_cluster->putJson("k:zzz", "1");
    m_driver->shortcut(Qt::Key_F5, Qt::NoModifier);
    QVERIFY(m_driver->waitForKeys(201));
    QCOMPARE(table.indexAt({1, 1}).data(KeyModel::KeyRole).toByteArray(), top);
    QCOMPARE(table.currentIndex().data(KeyModel::KeyRole).toByteArray(), QByteArray("k:00100"));
    // Another client deletes the open key. Its value goes away, and no other key opens.
    m_cluster->remove("k:00100");
    m_driver->shortcut(Qt::Key_F5, Qt::NoModifier);
    QVERIFY(m_driver->waitForKeys(200));
    QVERIFY(m_driver->waitForValue(""));
    QVERIFY(!table.selectionModel()->hasSelection());
}

void MainWindowTest::memberTableUpdatesAndKeepsSelection()
{
    connectToCluster();
    m_driver->shortcut(Qt::Key_2);
    m_driver->press("tableView");
    auto &table = m_driver->find<QTableView>("memberTable");
    VERIFY_SOON(table.isVisible());
    COMPARE_SOON(table.model()->rowCount(), 3);
    table.selectRow(1);
    const QString selected = table.currentIndex().siblingAtColumn(1).data().toString();
    m_cluster->kill(2);
    COMPARE_SOON(m_driver->memberState(m_cluster->endpoint(2)), QByteArray("down"));
    m_cluster->setState(1, "suspect");
    COMPARE_SOON(m_driver->memberState(m_cluster->endpoint(1)), QByteArray("suspect"));
    QCOMPARE(m_driver->find<QAbstractButton>("healthPill").text().toUtf8(), "1 of 3 nodes up");
    QCOMPARE(table.currentIndex().siblingAtColumn(1).data().toString(), selected);
    QVERIFY(table.selectionModel()->hasSelection());
    m_cluster->revive(2);
    COMPARE_SOON(m_driver->memberState(m_cluster->endpoint(2)), QByteArray("alive"));
}

void MainWindowTest::lateStatusIsNotShownAsHealthy()
{
    connectToCluster();
    const auto &health = m_driver->find<QAbstractButton>("healthPill");
    // The request stays open, as it does while many silent nodes are tried.
    m_driver->window().session().client()->setDeadlineMs(1'800'000);
    for (int i = 0; i < 3; ++i)
        m_cluster->node(i).setHolding(true);
    COMPARE_SOON(health.text().toUtf8(), "Waiting for an answer");
    for (int i = 0; i < 3; ++i)
        m_cluster->node(i).setHolding(false);
    COMPARE_SOON(health.text().toUtf8(), "3 of 3 nodes up");
}

/// Real nodes can finish a move between two polls, so fake ones report it.
void MainWindowTest::moveIsShownUntilItEnds()
{
    m_cluster->editStatus([](dynakv::base::api::ClusterStatus &status) {
        const auto &members = status.members;
        status.placement = {.copies = 2, .step = 2, .moving = 10, .copiesUp = 2};
        status.groups.emplace(256, dynakv::base::api::GroupStatus{{members[0].id, members[1].id}});
        for (int partition = 0; partition < 10; ++partition)
            (*status.groups)[partition].incoming = members[2].id;
    });
    connectToCluster();
    m_driver->shortcut(Qt::Key_2);
    const auto &progress = m_driver->find<QProgressBar>("moveProgress");
    VERIFY_SOON(progress.isVisible());
    QVERIFY(m_driver->find<QLabel>("clusterCauses").text().contains(u"Moving"));
    const auto &states = m_driver->find<PartitionMap>("partitionMap").content().states;
    QCOMPARE(std::ranges::count(states, Copies::Moving), 10);
    m_cluster->editStatus({});
    VERIFY_SOON(!progress.isVisible());
}

void MainWindowTest::failedNodeIsReplacedByAnother()
{
    m_cluster->putJson("a", "1");
    connectToCluster();
    QVERIFY(m_driver->open("a"));
    m_driver->type(QStringLiteral("\"unsaved\""));
    m_cluster->kill(0);
    VERIFY_SOON(m_driver->banner().contains(QLatin1String("instead of")));
    QVERIFY(m_driver->banner().contains(QString::fromUtf8(m_cluster->endpoint(0).toString())));
    const QString now = QString::fromUtf8(m_driver->window().session().nodeInUse().toString());
    QVERIFY(m_driver->banner().contains(QStringLiteral("Using ") + now));
    VERIFY_SOON(m_driver->find<QLabel>("statusNode").text().contains(now));
    QCOMPARE(m_driver->editor().utf8(), QByteArray("\"unsaved\""));
    QVERIFY(m_driver->window().isWindowModified());
    m_driver->shortcut(Qt::Key_S);
    COMPARE_SOON(m_cluster->find("a")->bytes, QByteArray("\"unsaved\""));
}

void MainWindowTest::bannerHidesWhenFailedNodeReturns()
{
    connectToCluster();
    m_cluster->kill(0);
    VERIFY_SOON(!m_driver->banner().isEmpty());
    COMPARE_SOON(m_driver->memberState(m_cluster->endpoint(0)), QByteArray("down"));
    QVERIFY(!m_driver->banner().isEmpty());
    m_cluster->revive(0);
    COMPARE_SOON(m_driver->memberState(m_cluster->endpoint(0)), QByteArray("alive"));
    QCOMPARE(m_driver->banner(), QString());
}

void MainWindowTest::contentStaysWhenAllNodesFail()
{
    m_cluster->putJson("a", "1");
    connectToCluster();
    QVERIFY(m_driver->open("a"));
    m_driver->type(QStringLiteral("\"unsaved\""));
    for (int i = 0; i < 3; ++i)
        m_cluster->kill(i);
    VERIFY_SOON(m_driver->banner().contains(QLatin1String("No node of the cluster answers")));
    QCOMPARE(m_driver->find<Banner>("banner").tone(), Tone::Bad);
    m_driver->shortcut(Qt::Key_S);
    VERIFY_SOON(m_driver->notice().contains(QLatin1String("Your text is kept")));
    QCOMPARE(m_driver->editor().utf8(), QByteArray("\"unsaved\""));
    QCOMPARE(m_driver->keys().model()->rowCount(), 1);
    m_cluster->revive(1);
    VERIFY_SOON(m_driver->banner().contains(QLatin1String("Connected again")) ||
                m_driver->banner().contains(QLatin1String("Using")));
    m_driver->shortcut(Qt::Key_S);
    COMPARE_SOON(m_cluster->find("a")->bytes, QByteArray("\"unsaved\""));
}

int main(int argc, char **argv)
{
    QApplication application(argc, argv);
    MainWindowTest test;
    return QTest::qExec(&test, argc, argv);
}
#include "tst_main_window.moc"
