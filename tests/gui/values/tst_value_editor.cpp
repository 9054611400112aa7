// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/key_model.h"
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/widgets/expiry_field.h"
#include "admin-gui/widgets/text_label.h"
#include "tests/gui/support/window_test.h"

#include <QApplication>
#include <QClipboard>
#include <QLineEdit>
#include <QPushButton>
#include <QSignalSpy>
#include <QTableView>
#include <QTest>

#include <ctime>

using namespace dynakv::admin;
using namespace dynakv::test;

/// Creating, editing and deleting JSON values in the real window.
class ValueEditorTest final : public WindowTest
{
    Q_OBJECT
public:
    ValueEditorTest()
        : WindowTest(3, 50)
    {
    }

private Q_SLOTS:
    void editedValueIsSavedByteForByte();
    void invalidJsonIsLocatedAndNotSaved_data();
    void invalidJsonIsLocatedAndNotSaved();
    void formatAndMinifyChangeOnlyWhitespace();
    void megabyteOnOneLineIsPastedQuickly();

    void newKeyIsCreatedAndOpened();
    void newKeyGetsTimeToLive();
    void newKeyDoesNotOverwriteExistingKey();
    void closingNewKeyDialogTooEarlyWarns();
    void enterPressesFocusedButtonOfNewKeyDialog();

    void expiryIsVisibleInSmallWindow();
    void displayedTimeToLiveCountsDown();
    void expiredValueIsClosed();

    void deletionNeedsConfirmation();
    void enterPressesFocusedButtonOfQuestion();
};

void ValueEditorTest::editedValueIsSavedByteForByte()
{
    m_cluster->putJson("k", "{\"b\": 12345678901234567890,\n\"a\": 1.0}");
    connectToCluster();
    QVERIFY(m_driver->open("k"));
    QCOMPARE(m_driver->editor().utf8(), QByteArray("{\"b\": 12345678901234567890,\n\"a\": 1.0}"));
    QVERIFY(!m_driver->find<QPushButton>("saveButton").isEnabled());
    m_driver->type(QStringLiteral("{\"z\":1e300,\"y\":[0.10,\"grün\"]}"));
    VERIFY_SOON(m_driver->find<QPushButton>("saveButton").isEnabled());
    m_driver->shortcut(Qt::Key_S);
    COMPARE_SOON(m_cluster->find("k")->bytes,
                 QByteArray("{\"z\":1e300,\"y\":[0.10,\"gr\xC3\xBCn\"]}"));
    VERIFY_SOON(!m_driver->window().isWindowModified());
}

void ValueEditorTest::invalidJsonIsLocatedAndNotSaved_data()
{
    QTest::addColumn<QString>("text");
    QTest::addColumn<int>("column");
    QTest::newRow("a comma at the end") << QStringLiteral("{\"a\":1,}") << 8;
    QTest::newRow("a member twice") << QStringLiteral("{\"a\":1,\"a\":2}") << 8;
    QTest::newRow("a number that is too large") << QStringLiteral("[1, 1e400]") << 5;
}

void ValueEditorTest::invalidJsonIsLocatedAndNotSaved()
{
    QFETCH(QString, text);
    QFETCH(int, column);
    m_cluster->putJson("k", "1");
    connectToCluster();
    QVERIFY(m_driver->open("k"));
    m_driver->type(text);
    VERIFY_SOON(m_driver->check().startsWith(QStringLiteral("Line 1, column %1:").arg(column)));
    QVERIFY(!m_driver->find<QPushButton>("saveButton").isEnabled());
    m_driver->shortcut(Qt::Key_S);
    // A save would have arrived before the answer to this later request.
    Session &session = m_driver->window().session();
    session.pollNow();
    QVERIFY(QSignalSpy(&session, &Session::clusterUpdated).wait(30'000));
    QCOMPARE(m_cluster->find("k")->bytes, QByteArray("1"));
    QCOMPARE(m_driver->editor().utf8(), text.toUtf8());
    QCOMPARE(m_driver->editor().textCursor().positionInBlock(), column - 1);
}

void ValueEditorTest::formatAndMinifyChangeOnlyWhitespace()
{
    m_cluster->putJson("k", "{\"b\":1.0,\"a\":[]}");
    connectToCluster();
    QVERIFY(m_driver->open("k"));
    m_driver->press("formatButton");
    QCOMPARE(m_driver->editor().utf8(), QByteArray("{\n  \"b\": 1.0,\n  \"a\": []\n}"));
    m_driver->press("minifyButton");
    QCOMPARE(m_driver->editor().utf8(), QByteArray("{\"b\":1.0,\"a\":[]}"));
    m_driver->editor().undo();
    QCOMPARE(m_driver->editor().utf8(), QByteArray("{\n  \"b\": 1.0,\n  \"a\": []\n}"));
}

void ValueEditorTest::megabyteOnOneLineIsPastedQuickly()
{
    m_cluster->putJson("k", "1");
    connectToCluster();
    QVERIFY(m_driver->open("k"));
    const QByteArray list = "[" + QByteArray("1,").repeated(400'000) + "1]";
    QGuiApplication::clipboard()->setText(QString::fromLatin1(list));
    const std::clock_t began = std::clock(); // Processor time, so that other load does not count.
    m_driver->editor().selectAll();
    m_driver->editor().paste();
    QVERIFY(!m_driver->window().grab().isNull());
    QVERIFY(std::clock() - began < 15 * CLOCKS_PER_SEC);
    QVERIFY(m_driver->editor().blockCount() > 400'000);
}

void ValueEditorTest::newKeyIsCreatedAndOpened()
{
    connectToCluster();
    m_driver->shortcut(Qt::Key_N);
    VERIFY_SOON(QApplication::activeModalWidget());
    QTest::keyClicks(&m_driver->find<QLineEdit>("newKeyName"), QStringLiteral("user:1"));
    auto &value = m_driver->find<ValueEditor>("newKeyValue");
    value.selectAll();
    QTest::keyClicks(&value, QStringLiteral("{\"a\":"));
    m_driver->press("newKeyCreate");
    QVERIFY(m_driver->find<QLabel>("newKeyMessage").text().contains(QLatin1String("Line 1")));
    QVERIFY(!m_cluster->find("user:1"));
    QTest::keyClicks(&value, QStringLiteral("1}"));
    m_driver->press("newKeyCreate");
    VERIFY_SOON(m_cluster->find("user:1"));
    QCOMPARE(m_cluster->find("user:1")->bytes, QByteArray("{\"a\":1}"));
    VERIFY_SOON(!QApplication::activeModalWidget());
    QVERIFY(m_driver->waitForValue("{\"a\":1}"));
    QVERIFY(m_driver->waitForKeys(1));
    COMPARE_SOON(m_driver->keys().currentIndex().data(KeyModel::KeyRole).toByteArray(),
                 QByteArray("user:1"));
}

void ValueEditorTest::newKeyGetsTimeToLive()
{
    connectToCluster();
    m_driver->shortcut(Qt::Key_N);
    VERIFY_SOON(QApplication::activeModalWidget());
    QTest::keyClicks(&m_driver->find<QLineEdit>("newKeyName"), QStringLiteral("user:1"));
    auto &ttl = m_driver->find<ExpiryField>("ttl");
    const auto typed = [&ttl](const char *text) {
        ttl.selectAll();
        QTest::keyClicks(&ttl, QLatin1String(text));
        return ttl.seconds();
    };
    for (const char *wrong : {"0", "-1", "1.5h", "1h30m", "2 months", "5ms", "3651d"})
        QCOMPARE(typed(wrong), -1);
    m_driver->press("newKeyCreate");
    QCOMPARE(typed("604800"), 604'800);
    QCOMPARE(typed("7 days"), 604'800);
    QCOMPARE(typed("2h"), 7200);
    m_driver->press("newKeyCreate");
    VERIFY_SOON(m_cluster->find("user:1"));
    QCOMPARE(m_cluster->find("user:1")->ttlSeconds, 7200);
}

void ValueEditorTest::newKeyDoesNotOverwriteExistingKey()
{
    m_cluster->putJson("user:1", "\"old\"");
    connectToCluster();
    m_driver->shortcut(Qt::Key_N);
    VERIFY_SOON(QApplication::activeModalWidget());
    QTest::keyClicks(&m_driver->find<QLineEdit>("newKeyName"), QStringLiteral("user:1"));
    auto &value = m_driver->find<ValueEditor>("newKeyValue");
    value.selectAll();
    QTest::keyClicks(&value, QStringLiteral("\"new\""));
    m_driver->press("newKeyCreate");
    VERIFY_SOON(
        m_driver->find<QLabel>("newKeyMessage").text().contains(QLatin1String("already exists")));
    QCOMPARE(m_cluster->find("user:1")->bytes, QByteArray("\"old\""));
    QCOMPARE(value.utf8(), QByteArray("\"new\""));
    m_driver->press("newKeyCancel");
    QCOMPARE(m_driver->questionTitle(), QStringLiteral("Discard the new key?"));
    QVERIFY(m_driver->answer(0));
    VERIFY_SOON(!QApplication::activeModalWidget());
}

void ValueEditorTest::closingNewKeyDialogTooEarlyWarns()
{
    connectToCluster();
    m_driver->shortcut(Qt::Key_N);
    VERIFY_SOON(QApplication::activeModalWidget());
    QTest::keyClicks(&m_driver->find<QLineEdit>("newKeyName"), QStringLiteral("user:1"));
    m_cluster->node(0).setHolding(true);
    m_driver->press("newKeyCreate");
    m_driver->press("newKeyCancel");
    QCOMPARE(m_driver->questionTitle(), QStringLiteral("Close without waiting?"));
    QVERIFY(m_driver->answer(0));
    VERIFY_SOON(!QApplication::activeModalWidget());
}

void ValueEditorTest::enterPressesFocusedButtonOfNewKeyDialog()
{
    connectToCluster();
    m_driver->shortcut(Qt::Key_N);
    VERIFY_SOON(QApplication::activeModalWidget());
    QTest::keyClicks(&m_driver->find<QLineEdit>("newKeyName"), QStringLiteral("user:1"));
    auto &cancel = m_driver->find<QPushButton>("newKeyCancel");
    cancel.setFocus();
    QTest::keyClick(&cancel, Qt::Key_Return);
    QCOMPARE(m_driver->questionTitle(), QStringLiteral("Discard the new key?"));
    QVERIFY(m_driver->answer(0));
    QVERIFY(!m_cluster->find("user:1"));
}

void ValueEditorTest::expiryIsVisibleInSmallWindow()
{
    m_cluster->put("k", {"1", false, {}, {}, 86'000});
    connectToCluster();
    m_driver->window().resize(910, 440);
    QVERIFY(m_driver->open("k"));
    const auto &button = m_driver->find<QAbstractButton>("expiryButton");
    QVERIFY2(button.text().startsWith(u"Expires in 23 h"), qPrintable(button.text()));
    VERIFY_SOON(button.width() >= button.sizeHint().width());
}

void ValueEditorTest::displayedTimeToLiveCountsDown()
{
    m_cluster->put("k", {"1", false, {}, {}, 7200});
    connectToCluster();
    QVERIFY(m_driver->open("k"));
    const auto facts = [this] { return m_driver->find<QAbstractButton>("expiryButton").text(); };
    const QString before = facts();
    QVERIFY2(before.contains(QLatin1String("Expires in")), qPrintable(before));
    VERIFY_SOON(facts() != before);
    QVERIFY2(facts().contains(QLatin1String("Expires in 1 h 59 min")), qPrintable(facts()));
}

void ValueEditorTest::expiredValueIsClosed()
{
    m_cluster->put("k", {"1", false, {}, {}, 1});
    connectToCluster();
    QVERIFY(m_driver->open("k"));
    m_cluster->remove("k"); // The fake cluster does not expire keys.
    VERIFY_SOON(!m_driver->editor().isVisible());
}

void ValueEditorTest::deletionNeedsConfirmation()
{
    m_cluster->putJson("user:1", "1");
    m_cluster->putJson("user:2", "2");
    connectToCluster();
    QVERIFY(m_driver->open("user:1"));
    m_driver->press("deleteButton");
    QCOMPARE(m_driver->questionTitle(), QStringLiteral("Delete this key?"));
    QVERIFY(m_driver->questionText().contains(QLatin1String("user:1")));
    QTest::keyClick(QApplication::activeModalWidget(), Qt::Key_Return); // Presses "Cancel".
    VERIFY_SOON(!QApplication::activeModalWidget());
    QVERIFY(m_cluster->find("user:1"));
    QTest::keyClick(&m_driver->keys(), Qt::Key_Delete);
    QVERIFY(!m_driver->questionTitle().isEmpty());
    QVERIFY(m_driver->answer(0));
    VERIFY_SOON(!m_cluster->find("user:1"));
    QVERIFY(m_cluster->find("user:2"));
    QVERIFY(m_driver->waitForKeys(0)); // The filter still contains the deleted key.
    VERIFY_SOON(!m_driver->editor().isVisible());
}

void ValueEditorTest::enterPressesFocusedButtonOfQuestion()
{
    m_cluster->putJson("user:1", "1");
    connectToCluster();
    QVERIFY(m_driver->open("user:1"));
    m_driver->press("deleteButton");
    QVERIFY(!m_driver->questionTitle().isEmpty());
    QWidget *dialog = QApplication::activeModalWidget();
    const auto *remove = dialog->findChild<QPushButton *>(QStringLiteral("choice0"));
    COMPARE_SOON(QApplication::activeWindow(), dialog);
    QTest::keyClick(QApplication::focusWidget(), Qt::Key_Tab);
    QCOMPARE(QApplication::focusWidget(), remove);
    QTest::keyClick(QApplication::focusWidget(), Qt::Key_Return);
    VERIFY_SOON(!m_cluster->find("user:1"));
}

QTEST_MAIN(ValueEditorTest)
#include "tst_value_editor.moc"
