// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/key_model.h"
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/widgets/banner.h"
#include "admin-gui/widgets/text_label.h"
#include "tests/gui/support/window_test.h"

#include <QApplication>
#include <QFileDialog>
#include <QPushButton>
#include <QTableView>
#include <QTest>

using namespace dynakv::admin;
using namespace dynakv::test;

/// Neither unsaved text nor the value of another client is lost without a question.
class UnsavedTextTest final : public WindowTest
{
    Q_OBJECT
public:
    UnsavedTextTest()
        : WindowTest(3, 50)
    {
    }

private Q_SLOTS:
    void closingWindowAsksAboutUnsavedText();
    void saveAsksBeforeOverwritingOtherClient();
    void expiredKeyIsSavedWithOriginalTimeToLive();
    void deletedKeyIsSavedWithRemainingTimeToLive();
    void secondSaveRunsAfterFirst();
    void closingWindowSavesTextTypedDuringSave();
    void refreshShowsValueOfOtherClient();
    void textUndoneDuringSaveIsUnsaved();
    void cancelStopsPendingClose();
    void fileReplacesValue();
    void valueIsNotReloadedDuringQuestion();
    void failedReplacementCanBeRepeated();
    void storedValueIsSavedToFile();

private:
    /// Stores \a json under the key `a` and opens the key.
    void openWith(const QByteArray &json);
    /// Writes \a bytes to a file and returns its path.
    QString fileWith(const QByteArray &bytes);
    /// Chooses \a path in the file dialog that \a button opens.
    void chooseFile(const char *button, const QString &path);

    QTemporaryDir m_files;
};

void UnsavedTextTest::openWith(const QByteArray &json)
{
    m_cluster->putJson("a", json);
    connectToCluster();
    QVERIFY(m_driver->open("a"));
}

QString UnsavedTextTest::fileWith(const QByteArray &bytes)
{
    const QString path = m_files.filePath(QStringLiteral("value.json"));
    QFile file(path);
    if (!file.open(QIODevice::WriteOnly) || file.write(bytes) != bytes.size())
        qFatal("cannot write the test's file");
    return path;
}

void UnsavedTextTest::chooseFile(const char *button, const QString &path)
{
    m_driver->press(button);
    auto *dialog = qobject_cast<QFileDialog *>(QApplication::activeModalWidget());
    QVERIFY(dialog);
    dialog->selectFile(path);
    QVERIFY(QMetaObject::invokeMethod(dialog, "accept"));
}

void UnsavedTextTest::closingWindowAsksAboutUnsavedText()
{
    WindowDriver::forbidDrafts();
    openWith("1");
    m_driver->type(QStringLiteral("2"));
    m_driver->window().close();
    QVERIFY(m_driver->window().isVisible());
    QCOMPARE(m_driver->questionTitle(), QStringLiteral("Save the changes?"));
    QVERIFY(m_driver->answer(0));
    VERIFY_SOON(!m_driver->window().isVisible());
    QCOMPARE(m_cluster->find("a")->bytes, QByteArray("2"));
}

void UnsavedTextTest::saveAsksBeforeOverwritingOtherClient()
{
    openWith("1");
    m_driver->type(QStringLiteral("\"mine\""));
    m_cluster->putJson("a", "\"theirs\"");
    m_driver->shortcut(Qt::Key_S);
    QCOMPARE(m_driver->questionTitle(), QStringLiteral("Another client changed this key"));
    QVERIFY(m_driver->answer(2)); // Keep editing.
    QCOMPARE(m_cluster->find("a")->bytes, QByteArray("\"theirs\""));
    QCOMPARE(m_driver->editor().utf8(), QByteArray("\"mine\""));
    m_driver->shortcut(Qt::Key_S);
    QVERIFY(!m_driver->questionTitle().isEmpty());
    QVERIFY(m_driver->answer(0)); // Overwrite.
    COMPARE_SOON(m_cluster->find("a")->bytes, QByteArray("\"mine\""));
    m_driver->type(QStringLiteral("\"again\""));
    m_cluster->remove("a");
    m_driver->shortcut(Qt::Key_S);
    QCOMPARE(m_driver->questionTitle(), QStringLiteral("This key was deleted"));
    QVERIFY(m_driver->answer(2));
    QCOMPARE(m_driver->editor().utf8(), QByteArray("\"again\""));
}

void UnsavedTextTest::expiredKeyIsSavedWithOriginalTimeToLive()
{
    m_cluster->put("a", {"1", false, {}, {}, 3});
    connectToCluster();
    QVERIFY(m_driver->open("a"));
    m_driver->type(QStringLiteral("\"mine\""));
    COMPARE_SOON(m_driver->find<QAbstractButton>("expiryButton").text(), u"Expired");
    m_cluster->remove("a"); // The fake cluster does not expire keys.
    m_driver->shortcut(Qt::Key_S);
    QCOMPARE(m_driver->questionTitle(), QStringLiteral("The key has expired"));
    QVERIFY(m_driver->answer(0));
    VERIFY_SOON(m_cluster->find("a"));
    QCOMPARE(m_cluster->find("a")->bytes, QByteArray("\"mine\""));
    QCOMPARE(m_cluster->find("a")->ttlSeconds, 3);
}

void UnsavedTextTest::deletedKeyIsSavedWithRemainingTimeToLive()
{
    m_cluster->put("a", {"1", false, {}, {}, 7200});
    connectToCluster();
    QVERIFY(m_driver->open("a"));
    m_driver->type(QStringLiteral("\"mine\""));
    m_cluster->remove("a");
    m_driver->shortcut(Qt::Key_S);
    QCOMPARE(m_driver->questionTitle(), QStringLiteral("This key was deleted"));
    QVERIFY(m_driver->answer(0));
    VERIFY_SOON(m_cluster->find("a"));
    const qint64 left = m_cluster->find("a")->ttlSeconds;
    QVERIFY2(left > 3600 && left <= 7200, qPrintable(QString::number(left)));
}

void UnsavedTextTest::secondSaveRunsAfterFirst()
{
    openWith("1");
    m_driver->type(QStringLiteral("22"));
    m_cluster->node(0).setHolding(true);
    m_driver->shortcut(Qt::Key_S);
    m_driver->type(QStringLiteral("33"));
    m_driver->shortcut(Qt::Key_S);
    m_cluster->node(0).setHolding(false);
    COMPARE_SOON(m_cluster->find("a")->bytes, QByteArray("33"));
    VERIFY_SOON(!m_driver->window().isWindowModified());
    QCOMPARE(m_driver->editor().utf8(), QByteArray("33"));
}

void UnsavedTextTest::closingWindowSavesTextTypedDuringSave()
{
    WindowDriver::forbidDrafts();
    openWith("1");
    m_driver->type(QStringLiteral("22"));
    m_cluster->node(0).setHolding(true);
    m_driver->shortcut(Qt::Key_S);
    m_driver->type(QStringLiteral("33"));
    m_driver->window().close();
    QCOMPARE(m_driver->questionTitle(), QStringLiteral("Save the changes?"));
    QVERIFY(m_driver->answer(0));
    m_driver->type(QStringLiteral("44"));
    m_cluster->node(0).setHolding(false);
    VERIFY_SOON(!m_driver->window().isVisible());
    QCOMPARE(m_cluster->find("a")->bytes, QByteArray("44"));
}

void UnsavedTextTest::refreshShowsValueOfOtherClient()
{
    openWith("1");
    m_cluster->putJson("a", "2");
    m_driver->shortcut(Qt::Key_F5, Qt::NoModifier);
    QVERIFY(m_driver->waitForValue("2"));
    m_driver->type(QStringLiteral("\"mine\""));
    m_cluster->putJson("a", "3");
    m_driver->shortcut(Qt::Key_F5, Qt::NoModifier);
    VERIFY_SOON(m_driver->notice().contains(QLatin1String("was changed after")));
    QCOMPARE(m_driver->editor().utf8(), QByteArray("\"mine\""));
}

void UnsavedTextTest::textUndoneDuringSaveIsUnsaved()
{
    openWith("1");
    m_driver->type(QStringLiteral("22"));
    m_cluster->node(0).setHolding(true);
    m_driver->shortcut(Qt::Key_S);
    while (m_driver->editor().document()->isUndoAvailable())
        m_driver->editor().undo();
    QCOMPARE(m_driver->editor().utf8(), QByteArray("1"));
    QVERIFY(!m_driver->window().isWindowModified());
    m_cluster->node(0).setHolding(false);
    VERIFY_SOON(m_driver->window().isWindowModified());
    QCOMPARE(m_cluster->find("a")->bytes, QByteArray("22"));
    m_driver->shortcut(Qt::Key_S);
    COMPARE_SOON(m_cluster->find("a")->bytes, QByteArray("1"));
}

void UnsavedTextTest::cancelStopsPendingClose()
{
    WindowDriver::forbidDrafts();
    openWith("1");
    m_driver->type(QStringLiteral("22"));
    m_cluster->node(0).setHolding(true);
    m_driver->window().close();
    QVERIFY(!m_driver->questionTitle().isEmpty());
    QVERIFY(m_driver->answer(0)); // Save and close.
    m_driver->window().close();
    QVERIFY(!m_driver->questionTitle().isEmpty());
    QVERIFY(m_driver->answer(2)); // Cancel.
    m_cluster->node(0).setHolding(false);
    VERIFY_SOON(!m_driver->window().isWindowModified());
    QCOMPARE(m_cluster->find("a")->bytes, QByteArray("22"));
    QVERIFY(m_driver->window().isVisible());
}

void UnsavedTextTest::fileReplacesValue()
{
    openWith("1");
    const QString file = fileWith("{\"from\": \"file\"}");
    chooseFile("fromFileButton", file);
    QCOMPARE(m_driver->questionTitle(), QStringLiteral("Replace the value?"));
    QVERIFY(m_driver->answer(0));
    QVERIFY(m_driver->waitForValue("{\"from\": \"file\"}"));
    QCOMPARE(m_cluster->find("a")->bytes, QByteArray("{\"from\": \"file\"}"));
}

/// Another client saves the key while a question about it is open, and the list is refreshed.
void UnsavedTextTest::valueIsNotReloadedDuringQuestion()
{
    openWith("1");
    const QString file = fileWith("[\"file\"]");
    const auto otherClientSaves = [this](const QByteArray &json) {
        m_cluster->putJson("a", json);
        m_driver->find<QAbstractButton>("refreshButton").click();
        const QAbstractItemModel *keys = m_driver->keys().model();
        COMPARE_SOON(keys->index(0, 0).data(KeyModel::RangeRole).value<KeyRange>().version,
                     m_cluster->find("a")->version);
    };
    chooseFile("fromFileButton", file);
    QCOMPARE(m_driver->questionTitle(), QStringLiteral("Replace the value?"));
    otherClientSaves("\"theirs\"");
    QVERIFY(m_driver->answer(0));
    QCOMPARE(m_driver->questionTitle(), QStringLiteral("Another client changed this key"));
    otherClientSaves("\"theirs again\"");
    QCOMPARE(m_driver->editor().utf8(), QByteArray("1"));
    QVERIFY(m_driver->answer(0)); // Overwrite.
    QVERIFY(m_driver->waitForValue("[\"file\"]"));
    QCOMPARE(m_cluster->find("a")->bytes, QByteArray("[\"file\"]"));
}

/// The second attempt must send the file again, not the text in the editor.
void UnsavedTextTest::failedReplacementCanBeRepeated()
{
    openWith("1");
    const QString file = fileWith("[\"file\"]");
    m_driver->type(QStringLiteral("\"typed\""));
    for (int i = 0; i < 3; ++i)
        m_cluster->kill(i);
    chooseFile("fromFileButton", file);
    QVERIFY(!m_driver->questionTitle().isEmpty());
    QVERIFY(m_driver->answer(0));
    VERIFY_SOON(m_driver->notice().contains(QLatin1String("Your text is kept")));
    QCOMPARE(m_driver->editor().utf8(), QByteArray("\"typed\""));
    m_cluster->revive(0);
    VERIFY_SOON(m_driver->isConnected());
    m_driver->find<Banner>("valueNotice").findChild<QPushButton *>()->click();
    QCOMPARE(m_driver->questionTitle(), QStringLiteral("Replace the value?"));
    QVERIFY(m_driver->questionText().contains(QLatin1String("unsaved changes")));
    QVERIFY(m_driver->answer(0));
    QVERIFY(m_driver->waitForValue("[\"file\"]"));
    QCOMPARE(m_cluster->find("a")->bytes, QByteArray("[\"file\"]"));
}

void UnsavedTextTest::storedValueIsSavedToFile()
{
    openWith("{\"b\":1.0}");
    m_driver->type(QStringLiteral("\"typed\""));
    const QString path = m_files.filePath(QStringLiteral("stored.json"));
    chooseFile("toFileButton", path);
    QFile file(path);
    QVERIFY(file.open(QIODevice::ReadOnly));
    QCOMPARE(file.readAll(), QByteArray("{\"b\":1.0}"));
    QCOMPARE(m_driver->editor().utf8(), QByteArray("\"typed\""));
}

int main(int argc, char **argv)
{
    QApplication application(argc, argv);
    UnsavedTextTest test;
    return QTest::qExec(&test, argc, argv);
}
#include "tst_unsaved_text.moc"
