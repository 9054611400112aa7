// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/member_model.h"
#include "admin-gui/shell/theme.h"
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/values/editing/value_panel.h"
#include "admin-gui/widgets/pill.h"
#include "admin-gui/widgets/text_label.h"
#include "admin-gui/widgets/tokens.h"
#include "tests/gui/support/window_test.h"
#include "tests/shared/client/fake_cluster.h"

#include <QAbstractButton>
#include <QAction>
#include <QApplication>
#include <QClipboard>
#include <QImageReader>
#include <QLineEdit>
#include <QRegularExpression>
#include <QScrollArea>
#include <QScrollBar>
#include <QSignalSpy>
#include <QStatusBar>
#include <QTest>
#include <QTreeView>

#include <algorithm>

using namespace dynakv::admin;
using namespace dynakv::test;

/// One test for each fault that daily users found in the window. Most use three real nodes.
class AdminFaultsTest final : public DaemonsWindowTest
{
    Q_OBJECT
private Q_SLOTS:
    void openKeyIsFollowedOutsideOfList();
    void deletedKeyIsClosedUntilItReturns();
    void mergeKeepsChangesOfColleague();
    void valueWrittenDuringQuestionIsNotDeleted();
    void deleteNamesVersionThatWasSeen();
    void fullNodeNeedsAttention();

    void knownClusterComesFirstAndTakesOneClick();
    void eachClusterHasItsOwnSeparator();
    void foldersStayOpenAfterFilter();
    void openKeyIsVisibleInTree();
    void foldersWithOneChildAreJoined();
    void protectedClusterAsksForAccessFile();
    void factsShowTimesInsteadOfVersion();

    void copyInFolderTakesWholeKey();
    void copyInOtherColumnTakesKey();
    void nextConnectionStartsWithoutFilter();
    void expiringKeyHidesNoColumn();
    void endReachesLastKey();
    void noKeyOpensAfterDeletion();
    void suspectNodeDoesNotCountAsUp();
    void badgeOpensClusterPage();
    void clusterPageFitsLaptopAtDoubleScale();
    void boxesLookLikeOtherFields();
    void oneKeyIsSingular();
    void reasonAfterFullStopBeginsWithCapital();
    void reviewOfOwnChangesNamesNobodyElse();
    void webPImageIsShownOrNamesMissingPlugin();

private:
    /// Connects and opens \a key.
    void open(const QByteArray &key);
    /// Writes \a keys, connects and shows them in folders.
    void showFolders(const QByteArrayList &keys);
    QTreeView &tree() { return m_driver->find<QTreeView>("keyTree"); }
    /// Returns the texts of all rows of the tree, with spaces between them.
    QByteArray shownRows();
    QByteArray health() { return m_driver->find<Pill>("healthPill").text().toUtf8(); }
};

void AdminFaultsTest::open(const QByteArray &key)
{
    connectWindow();
    QVERIFY(m_driver->open(key));
}

void AdminFaultsTest::showFolders(const QByteArrayList &keys)
{
    for (const QByteArray &key : keys)
        write(key, "1");
    m_driver->press("foldersButton");
    connectWindow();
}

QByteArray AdminFaultsTest::shownRows()
{
    QByteArrayList rows;
    for (QModelIndex row = tree().model()->index(0, 0); row.isValid(); row = tree().indexBelow(row))
        rows += row.data().toByteArray();
    return rows.join(' ');
}

void AdminFaultsTest::openKeyIsFollowedOutsideOfList()
{
    write("a", "[1,\n2]");
    open("a");
    m_driver->filter(QStringLiteral("other"));
    write("a", "[1,\n3]");
    COMPARE_SOON(m_driver->editor().utf8(), "[1,\n3]");
    QVERIFY(m_driver->notice().contains(u"was changed"));
    QCOMPARE(m_driver->editor().extraSelections().last().cursor.blockNumber(), 1);
}

void AdminFaultsTest::deletedKeyIsClosedUntilItReturns()
{
    write("a", "1");
    open("a");
    m_driver->filter(QStringLiteral("other"));
    QCOMPARE(rest().del("/key/a").status, 200);
    VERIFY_SOON(!m_driver->editor().isVisible());
    m_cluster->node(0).killHard();
    QVERIFY(rest().putValue("a", "4"));
    COMPARE_SOON(m_driver->editor().utf8(), "4");
}

void AdminFaultsTest::mergeKeepsChangesOfColleague()
{
    write("a", R"({"host":"old","port":1})");
    open("a");
    m_driver->type(QStringLiteral(R"({"host":"old","port":2})"));
    write("a", R"({"host":"new","replica":"r","port":1})");
    m_driver->shortcut(Qt::Key_S);
    COMPARE_SOON(rest().value("a"), R"({"host":"new","replica":"r","port":2})");
}

void AdminFaultsTest::valueWrittenDuringQuestionIsNotDeleted()
{
    write("a", "1");
    open("a");
    const QSignalSpy messages(m_driver->window().statusBar(), &QStatusBar::messageChanged);
    m_driver->press("deleteButton");
    const QSignalSpy outdated(
        &m_driver->window().findChild<dynakv::admin::ValuePanel *>()->document(),
        &dynakv::admin::KeyDocument::outdated);
    write("a", "2");
    VERIFY_SOON(!outdated.isEmpty()); // The new value must not be loaded behind the question.
    QVERIFY(m_driver->answer(0));
    VERIFY_SOON(messages.contains(QVariantList{QStringLiteral("The key was not deleted")}));
    QCOMPARE(rest().value("a?r=all"), "2");
    QCOMPARE(messages[0][0].toByteArray(), "Deleting “a”…");
}

/// Another client can write the key just before the request arrives.
void AdminFaultsTest::deleteNamesVersionThatWasSeen()
{
    FakeCluster cluster(1);
    cluster.putJson("a", "1");
    const QByteArray version = cluster.find("a")->version;
    QVERIFY(m_driver->connectTo(cluster.endpoint(0)));
    QVERIFY(m_driver->open("a"));
    m_driver->press("deleteButton");
    QVERIFY(m_driver->answer(0));
    VERIFY_SOON(!cluster.find("a"));
    const auto &seen = cluster.node(0).seen();
    const auto request = std::ranges::find(seen, QByteArray("DELETE"), &FakeRequest::method);
    QCOMPARE(request->headers.value("if-match"), '"' + version + '"');
}

void AdminFaultsTest::fullNodeNeedsAttention()
{
    Cluster tight(1);
    tight.node(0).setOptions({QStringLiteral("--max-memory=16M")});
    QVERIFY(tight.start());
    const QByteArray value = '"' + QByteArray(500'000, 'x') + '"';
    for (int i = 0; tight.rest(0).putValue(QByteArray::number(i), value); ++i)
        QVERIFY(i < 100);
    QVERIFY(m_driver->connectTo(tight.node(0).address()));
    m_driver->press("page1");
    m_driver->press("tableView");
    auto &table = m_driver->find<QTableView>("memberTable");
    const auto stateHasColour = [&table](const QColor &colour) {
        const QImage cell =
            table.viewport()->grab(table.visualRect(table.model()->index(0, 0))).toImage();
        for (int i = 0; i < cell.width() * cell.height(); ++i)
            if (const QColor at = cell.pixelColor(i % cell.width(), i / cell.width());
                qAbs(at.red() - colour.red()) + qAbs(at.green() - colour.green()) +
                    qAbs(at.blue() - colour.blue()) <
                40)
                return true;
        return false;
    };
    VERIFY_SOON(stateHasColour(tokens().warning) && !stateHasColour(tokens().good));
    COMPARE_SOON(health(), "Needs attention");
}

void AdminFaultsTest::knownClusterComesFirstAndTakesOneClick()
{
    connectWindow();
    m_driver->find<QAction>("disconnectAction").trigger();
    const auto top = [this](const char *name) {
        return m_driver->find<QWidget>(name).mapToGlobal(QPoint()).y();
    };
    VERIFY_SOON(m_driver->find<QWidget>("savedConnection").isVisible());
    QCoreApplication::sendPostedEvents(nullptr, QEvent::LayoutRequest);
    VERIFY_SOON(top("savedConnection") < top("connectAddress"));
    m_driver->press("savedConnection");
    VERIFY_SOON(m_driver->isConnected());
}

void AdminFaultsTest::eachClusterHasItsOwnSeparator()
{
    Cluster other(1);
    QVERIFY(other.start());
    QVERIFY(other.rest(0).putValue("x:y", "1"));
    write("a/b", "1");
    m_driver->press("foldersButton");
    connectWindow();
    COMPARE_SOON(shownRows(), "a/");
    m_driver->find<QAction>("disconnectAction").trigger();
    QVERIFY(m_driver->connectTo(other.node(0).address()));
    COMPARE_SOON(shownRows(), "x:");
}

void AdminFaultsTest::foldersStayOpenAfterFilter()
{
    showFolders({"a:1", "b"});
    QVERIFY(m_driver->clickInFolders("a:"));
    COMPARE_SOON(shownRows(), "a: 1 b");
    m_driver->find<QLineEdit>("keyFilter").setText(QStringLiteral("b"));
    COMPARE_SOON(shownRows(), "b");
    m_driver->find<QLineEdit>("keyFilter").clear();
    COMPARE_SOON(shownRows(), "a: 1 b");
}

void AdminFaultsTest::openKeyIsVisibleInTree()
{
    showFolders({"a:1", "b:x"});
    m_driver->filter(QStringLiteral("b:x"));
    QVERIFY(m_driver->waitForValue("1"));
    m_driver->find<QLineEdit>("keyFilter").clear();
    COMPARE_SOON(shownRows(), "a: b: x");
    COMPARE_SOON(tree().currentIndex().data().toByteArray(), "x");
}

void AdminFaultsTest::foldersWithOneChildAreJoined()
{
    showFolders({"a:b:c:1", "z:1"});
    COMPARE_SOON(shownRows(), "a:b:c: z:");
    write("a:b:d", "1");
    COMPARE_SOON(shownRows(), "a:b: z:");
    QVERIFY(m_driver->clickInFolders("a:"));
    COMPARE_SOON(shownRows(), "a:b: c: d z:");
}

void AdminFaultsTest::protectedClusterAsksForAccessFile()
{
    Cluster other(1);
    other.node(0).protect();
    QVERIFY(other.start());
    m_driver->window().connectTo(other.node(0).address());
    COMPARE_SOON(m_driver->find<QLabel>("connectMessage").text().toUtf8(),
                 "This cluster is protected. Choose its access file.");
}

void AdminFaultsTest::factsShowTimesInsteadOfVersion()
{
    QVERIFY(rest().putValue("a?ttl=9000&w=all", "1"));
    open("a");
    const QString facts = m_driver->find<TextLabel>("valueFacts").fullText();
    QVERIFY2(facts.startsWith(u"changed") && !facts.contains(u"version"), qPrintable(facts));
    QVERIFY(m_driver->find<QAbstractButton>("expiryButton").text().startsWith(u"Expires in"));
}

void AdminFaultsTest::copyInFolderTakesWholeKey()
{
    showFolders({"a:b"});
    QVERIFY(m_driver->clickInFolders("a:"));
    QVERIFY(m_driver->clickInFolders("a:b"));
    QTest::keyClick(&tree(), Qt::Key_C, Qt::ControlModifier);
    QCOMPARE(QApplication::clipboard()->text().toUtf8(), "a:b");
}

void AdminFaultsTest::copyInOtherColumnTakesKey()
{
    write("a", "1");
    open("a");
    m_driver->keys().setCurrentIndex(m_driver->keys().model()->index(0, KeyRows::UpdatedColumn));
    QTest::keyClick(&m_driver->keys(), Qt::Key_C, Qt::ControlModifier);
    QCOMPARE(QApplication::clipboard()->text().toUtf8(), "a");
}

void AdminFaultsTest::nextConnectionStartsWithoutFilter()
{
    connectWindow();
    m_driver->filter(QStringLiteral("a"));
    m_driver->find<QAction>("disconnectAction").trigger();
    connectWindow();
    QCOMPARE(m_driver->find<QLineEdit>("keyFilter").text(), QString());
}

void AdminFaultsTest::expiringKeyHidesNoColumn()
{
    QVERIFY(rest().putValue("a?ttl=9000&w=all", "1"));
    open("a");
    m_driver->window().resize(1280, 800);
    VERIFY_SOON(!m_driver->keys().isColumnHidden(KeyRows::ExpiresColumn));
    VERIFY_SOON(!m_driver->keys().isColumnHidden(KeyRows::UpdatedColumn));
    VERIFY_SOON(!m_driver->keys().isColumnHidden(KeyRows::ValueColumn));
}

void AdminFaultsTest::endReachesLastKey()
{
    FakeCluster cluster(1);
    for (int i = 1000; i < 3000; ++i)
        cluster.putJson(QByteArray::number(i), QByteArray::number(i));
    QVERIFY(m_driver->connectTo(cluster.endpoint(0)));
    QVERIFY(m_driver->clickKey("1000"));
    QTest::keyClick(&m_driver->keys(), Qt::Key_End);
    COMPARE_SOON(m_driver->editor().utf8(), "2999");
}

void AdminFaultsTest::noKeyOpensAfterDeletion()
{
    write("a", "1");
    write("b", "2");
    connectWindow();
    QVERIFY(m_driver->clickKey("a"));
    QVERIFY(m_driver->waitForValue("1"));
    QTest::keyClick(&m_driver->keys(), Qt::Key_Delete);
    QVERIFY(!m_driver->questionTitle().isEmpty());
    QVERIFY(m_driver->answer(0));
    COMPARE_SOON(m_driver->keys().model()->rowCount(), 1);
    VERIFY_SOON(!m_driver->editor().isVisible());
}

void AdminFaultsTest::suspectNodeDoesNotCountAsUp()
{
    FakeCluster cluster(3);
    cluster.setState(1, "suspect");
    QVERIFY(m_driver->connectTo(cluster.endpoint(0)));
    COMPARE_SOON(health(), "2 of 3 nodes up");
}

void AdminFaultsTest::badgeOpensClusterPage()
{
    connectWindow();
    QTest::mouseClick(&m_driver->find<QWidget>("healthPill"), Qt::LeftButton);
    QVERIFY(m_driver->find<QWidget>("nodePicture").isVisible());
}

void AdminFaultsTest::clusterPageFitsLaptopAtDoubleScale()
{
    connectWindow();
    m_driver->press("page1");
    m_driver->press("tableView");
    m_driver->window().resize(900, 480);
    auto &table = m_driver->find<QTableView>("memberTable");
    COMPARE_SOON(table.model()->rowCount(), 3);
    const QModelIndex last = table.model()->index(2, 1);
    VERIFY_SOON(table.viewport()->rect().contains(table.visualRect(last)));
    VERIFY_SOON(table.visualRect(last).width() >
                table.fontMetrics().horizontalAdvance(last.data().toString()));
    VERIFY_SOON(m_driver->find<QScrollArea>("clusterPage").verticalScrollBar()->maximum() > 0);
}

void AdminFaultsTest::boxesLookLikeOtherFields()
{
    Theme theme(*qApp);
    theme.apply(Theme::Choice::Light);
    m_driver->press("foldersButton");
    connectWindow();
    m_driver->press("newKeyButton");
    m_driver->find<QAction>("editConnectionAction").trigger();
    const auto leftEdge = [this](const char *name) {
        auto &field = m_driver->find<QWidget>(name);
        field.clearFocus();
        return field.grab({0, 6, 4, field.height() - 12}).toImage().scaled(4, 1);
    };
    QByteArrayList different;
    for (const char *box : {"folderDelimiter", "ttl", "connectionColour"})
        if (leftEdge(box) != leftEdge("keyFilter"))
            different += box;
    QCOMPARE(different.join(' '), "");
}

void AdminFaultsTest::oneKeyIsSingular()
{
    MemberModel model;
    model.setMembers({{.state = "alive", .hintsPending = 1}}, 0);
    QCOMPARE(model.index(0, MemberModel::BehindColumn).data().toByteArray(), "1 key");
}

void AdminFaultsTest::reasonAfterFullStopBeginsWithCapital()
{
    FakeCluster cluster(3);
    cluster.putJson("a", "1");
    QVERIFY(m_driver->connectTo(cluster.endpoint(0)));
    QVERIFY(m_driver->open("a"));
    m_driver->type(QStringLiteral("2"));
    for (int i = 0; i < 3; ++i)
        cluster.kill(i);
    VERIFY_SOON(!m_driver->isConnected());
    m_driver->shortcut(Qt::Key_S);
    VERIFY_SOON(m_driver->notice().contains(u"Your text is kept here. "));
    QVERIFY2(!m_driver->notice().contains(QRegularExpression(QStringLiteral(R"(\. [a-z])"))),
             qPrintable(m_driver->notice()));
}

void AdminFaultsTest::reviewOfOwnChangesNamesNobodyElse()
{
    write("a", "1");
    open("a");
    m_driver->type(QStringLiteral("2"));
    m_driver->shortcut(Qt::Key_S, Qt::ControlModifier | Qt::ShiftModifier);
    QVERIFY(!m_driver->questionTitle().isEmpty());
    const auto &table = m_driver->find<QTableView>("compareTable");
    QCOMPARE(table.model()->headerData(0, Qt::Horizontal).toByteArray(), "Stored now");
    QVERIFY(!m_driver->find<QAbstractButton>("compareTheirs").text().contains(u"Theirs"));
}

void AdminFaultsTest::webPImageIsShownOrNamesMissingPlugin()
{
    const QByteArray file = QByteArray::fromBase64(
        "UklGRmgAAABXRUJQVlA4IFwAAAAwAgCdASoQABAABUB8JbACdH8AGBiy3SNzIAD+zgQsTBNbQkmp"
        "D7IiEfYgI7Or21D8NVf3ycizdRFjFAYbiExDkM36n4RMkog3DwsKYpberc6ifbVCcX/v8dkAAA==");
    QCOMPARE(rest().put("/key/a?raw&w=all", file).status, 200);
    open("a");
    if (QImageReader::supportedImageFormats().contains("webp"))
        VERIFY_SOON(m_driver->find<QWidget>("valueImage").isVisible());
    else
        QVERIFY2(m_driver->notice().contains(u"plugin"), qPrintable(m_driver->notice()));
}

QTEST_MAIN(AdminFaultsTest)
#include "tst_admin_faults.moc"
