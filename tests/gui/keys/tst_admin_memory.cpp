// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/folder_model.h"
#include "admin-gui/keys/key_model.h"
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/widgets/banner.h"
#include "tests/gui/support/timed_application.h"
#include "tests/gui/support/window_driver.h"
#include "tests/shared/client/fake_cluster.h"

#include <QApplication>
#include <QElapsedTimer>
#include <QFile>
#include <QPushButton>
#include <QScrollBar>
#include <QTableView>
#include <QTest>
#include <QTreeView>

#include <algorithm>
#include <utility>

using namespace dynakv::admin;
using namespace dynakv::test;

namespace {

constexpr bool kIsSanitized = DYNAKV_SANITIZED;

/// Returns the memory that this process uses now, or 0 if the system does not report it.
int residentMb()
{
    QFile status(QStringLiteral("/proc/self/status"));
    if (!status.open(QIODevice::ReadOnly))
        return 0;
    for (const QByteArray &line : status.readAll().split('\n'))
        if (line.startsWith("VmRSS:"))
            return line.sliced(6).trimmed().split(' ').first().toInt() / 1024;
    return 0;
}

QByteArray numberedKey(qint64 number)
{
    return "key:" + QByteArray::number(number).rightJustified(8, '0');
}

/// Generates a million keys in the folder `log:` and nine million in `t0:000:` to `t8:999:`.
QByteArray keyInFolders(qint64 number)
{
    const QByteArray digits = QByteArray::number(number).rightJustified(7, '0');
    if (number < 1'000'000)
        return "log:" + digits;
    return 't' + QByteArray::number(number / 1'000'000 - 1) + ':' + digits.sliced(1, 3) + ':' +
           digits.last(3);
}

} // namespace

/// Memory use of the window with millions of keys and with large values. The fake cluster runs in
/// the same process, so its memory is included.
class AdminMemoryTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void millionKeysNeedLittleMemory();
    void memoryOfLargeValueIsFreed_data();
    void memoryOfLargeValueIsFreed();
    void tenMillionKeysInFoldersNeedLittleMemory();
};

void AdminMemoryTest::millionKeysNeedLittleMemory()
{
    constexpr qint64 kKeys = 1'000'000;
    constexpr int kPages = 300;
    constexpr int kLimitMb = 100;
    if (residentMb() == 0)
        QSKIP("this system does not report the memory of a process");
    FakeCluster cluster(1);
    cluster.setGeneratedKeys({kKeys, numberedKey});
    WindowDriver driver;
    QVERIFY(driver.connectTo(cluster.endpoint(0)));
    QVERIFY(driver.waitForKeys(KeyModel::kPageRows));
    VERIFY_SOON(driver.find<QLabel>("keyFooter").text().contains(QLocale().toString(kKeys)));
    QVERIFY(cluster.listings() < 20); // The first page, its refreshes, and two for the delimiter.
    const int connectedMb = residentMb();

    QScrollBar *bar = driver.keys().verticalScrollBar();
    QVERIFY(driver.scrollUntil(KeyModel::kPageRows * kPages));
    const int scrolledMb = residentMb();
    auto *model = static_cast<KeyModel *>(driver.keys().model());
    QVERIFY(model->loadedSegments() <= KeyModel::kLoadedSegmentsMax);
    bar->setValue(0);
    COMPARE_SOON(model->keyAt(0), QByteArray("key:00000000"));
    bar->setValue(bar->maximum() / 2);
    const int middle = driver.keys().rowAt(5);
    COMPARE_SOON(model->keyAt(middle), numberedKey(middle));
    const int finalMb = residentMb();
    qInfo("memory: %d MB connected, %d MB after %d keys, %d MB after going back", connectedMb,
          scrolledMb, kPages * KeyModel::kPageRows, finalMb);
    if (kIsSanitized)
        QSKIP("a sanitizer needs additional memory");
    QVERIFY(scrolledMb < kLimitMb);
    QVERIFY(finalMb < kLimitMb);
}

void AdminMemoryTest::memoryOfLargeValueIsFreed_data()
{
    QTest::addColumn<QByteArray>("json");
    QTest::addColumn<bool>("isEdited");
    const QByteArray line = R"({"name": "somebody", "number": 12345678},)"
                            "\n";
    QTest::newRow("10 MB in lines") << "[" + line.repeated(240'000) + "0]" << false;
    QTest::newRow("10 MB on one line")
        << "[" + QByteArray("12345,").repeated(1'700'000) + "0]" << false;
    QTest::newRow("3 MB in the editor") << "[" + line.repeated(70'000) + "0]" << true;
}

void AdminMemoryTest::memoryOfLargeValueIsFreed()
{
    QFETCH(QByteArray, json);
    QFETCH(bool, isEdited);
    if (kIsSanitized)
        QSKIP("a sanitizer needs additional memory");
    if (residentMb() == 0)
        QSKIP("this system does not report the memory of a process");
    FakeCluster cluster(1);
    cluster.putJson("large", json);
    cluster.putJson("small", "1");
    WindowDriver driver;
    QVERIFY(driver.connectTo(cluster.endpoint(0)));
    QVERIFY(driver.open("small"));
    const int beforeMb = residentMb();
    QVERIFY(driver.open("large"));
    if (isEdited)
        driver.find<Banner>("valueNotice").findChild<QPushButton *>()->click();
    QCOMPARE(driver.editor().isVisible(), isEdited);
    QVERIFY(!driver.window().grab().isNull());
    const int shownMb = residentMb();
    QVERIFY(driver.open("small"));
    VERIFY2_SOON(residentMb() <= beforeMb * 11 / 10, qPrintable(QString::number(residentMb())));
    qInfo("memory: %d MB before, %d MB with the value, %d MB after it", beforeMb, shownMb,
          residentMb());
}

void AdminMemoryTest::tenMillionKeysInFoldersNeedLittleMemory()
{
    constexpr int kLimitMb = 40; // For the keys. The window itself needs about as much.
    if (residentMb() == 0)
        QSKIP("this system does not report the memory of a process");
    FakeCluster cluster(1);
    cluster.setGeneratedKeys({10'000'000, keyInFolders});
    WindowDriver driver;
    driver.press("foldersButton");
    QVERIFY(driver.connectTo(cluster.endpoint(0)));
    auto &tree = driver.find<QTreeView>("keyTree");
    auto &folders = *static_cast<FolderModel *>(tree.model());
    COMPARE_SOON(folders.rowCount(), 10);
    const int connectedMb = residentMb();
    auto *application = static_cast<TimedApplication *>(qApp);
    (void)application->takeLongest();

    QVERIFY(driver.clickInFolders("log:"));
    const QModelIndex log = folders.index(0, 0);
    const int kFull = int(FolderModel::kFolderRowsMax) + 1;
    const auto scrollToEnd = [&] {
        tree.scrollTo(folders.index(folders.rowCount(log) - 1, 0, log));
        return folders.rowCount(log);
    };
    COMPARE_SOON(scrollToEnd(), kFull);
    const int scrolledMb = residentMb();
    const double longestMs = application->takeLongest().ms;
    QVERIFY(driver.clickInFolders("t3:"));
    const QModelIndex t3 = folders.index(4, 0);
    VERIFY_SOON(folders.rowCount(t3) > 200);
    // The last of these requests waits for all others, which takes long on a busy machine.
    driver.window().session().client()->setDeadlineMs(180'000);
    for (int row = 0; row < 100; ++row)
        tree.expand(folders.index(row, 0, t3));
    VERIFY_SOON(folders.loadedRows() >= FolderModel::kRowsMax);
    QVERIFY(!driver.window().grab().isNull());
    const int finalMb = residentMb();
    qInfo("memory: %d MB connected, %d MB after %d keys of a folder, %d MB with %d rows in 102 "
          "folders; longest event: %.0f ms in one folder, %.0f ms in all",
          connectedMb, scrolledMb, kFull - 1, finalMb, int(folders.loadedRows()), longestMs,
          application->takeLongest().ms);
    tree.collapse(t3);
    tree.collapse(log);
    QCOMPARE(folders.loadedRows(), std::size_t(10));
    if (kIsSanitized)
        QSKIP("a sanitizer needs additional memory");
    QVERIFY(finalMb - connectedMb < kLimitMb);
}

int main(int argc, char **argv)
{
    TimedApplication application(argc, argv);
    AdminMemoryTest test;
    return QTest::qExec(&test, argc, argv);
}
#include "tst_admin_memory.moc"
