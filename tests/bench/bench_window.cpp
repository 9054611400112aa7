// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/key_model.h"
#include "tests/gui/support/timed_application.h"
#include "tests/gui/support/window_driver.h"
#include "tests/shared/client/fake_cluster.h"
#include "tests/support/cluster_fixture.h"

#include <QScrollBar>
#include <QTableView>
#include <QTemporaryDir>
#include <QTest>

using namespace dynakv::admin;
using namespace dynakv::test;

namespace {

double firstWindowMs = 0;

void printLongestEvent(const char *what)
{
    const TimedApplication::Event longest = static_cast<TimedApplication *>(qApp)->takeLongest();
    qInfo("%-30s longest event %6.1f ms (%s)", what, longest.ms, longest.name.constData());
}

} // namespace

/// Prints how long the longest event blocks the window. The goal is 50 ms at most.
class WindowBenchmark final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void printsCpuTimeOfFirstWindow();
    void printsLongestEventOfLongList();
    void printsCpuShareOfIdleWindow();
    void printsLongestEventOfLargeValue_data();
    void printsLongestEventOfLargeValue();
};

void WindowBenchmark::printsCpuTimeOfFirstWindow()
{
    qInfo("CPU time until the first window: %.0f ms", firstWindowMs);
}

void WindowBenchmark::printsLongestEventOfLongList()
{
    FakeCluster cluster(1);
    cluster.setGeneratedKeys({10'000'000, [](qint64 number) {
                                  return QByteArray::number(number).rightJustified(8, '0');
                              }});
    WindowDriver driver;
    QVERIFY(driver.connectTo(cluster.endpoint(0)));
    QVERIFY(driver.waitForKeys(KeyModel::kPageRows));
    static_cast<TimedApplication *>(qApp)->takeLongest();
    QVERIFY(driver.scrollUntil(KeyModel::kPageRows * 20));
    printLongestEvent("10,000 of ten million keys");
}

/// The goal is less than 1 % of a core.
void WindowBenchmark::printsCpuShareOfIdleWindow()
{
    Cluster cluster(3);
    QVERIFY(cluster.start());
    WindowDriver driver;
    QVERIFY(driver.connectTo(cluster.node(0).address()));
    driver.press("page1");
    const auto runForSeconds = [](int seconds) { // QTest::qWait() would poll.
        QEventLoop loop;
        QTimer::singleShot(seconds * 1000, &loop, &QEventLoop::quit);
        loop.exec();
    };
    runForSeconds(1);
    const double before = TimedApplication::workedMs();
    runForSeconds(4);
    qInfo("idle Cluster page: %.2f %% of a core", (TimedApplication::workedMs() - before) / 40);
}

void WindowBenchmark::printsLongestEventOfLargeValue_data()
{
    QTest::addColumn<QByteArray>("json");
    const QByteArray record = R"({"name":"a value of a usual length, as in many records"},)";
    const qsizetype count = (10 << 20) / record.size();
    QTest::newRow("10 MB on one line") << '[' + record.repeated(count) + "1]";
    QTest::newRow("10 MB of lines") << "[\n" + (record + '\n').repeated(count) + "1]";
    QTest::newRow("one text of 10 MB") << '"' + QByteArray(10 << 20, 'x') + '"';
    const QByteArray text = '"' + QByteArray("aB/9+").repeated(12'000) + "\",";
    QTest::newRow("a text of 60 KB in the editor") << '[' + text + "1]";
    QTest::newRow("four texts of 60 KB") << '[' + text.repeated(4) + "1]";
    QTest::newRow("250 KB in the editor") << "[\n" + (record + '\n').repeated(count / 41) + "1]";
}

void WindowBenchmark::printsLongestEventOfLargeValue()
{
    QFETCH(QByteArray, json);
    const QTemporaryDir directory;
    // A real node, because a fake one would work in the measured thread.
    DaemonProcess node(freeAddress(), directory.path());
    node.setOptions({QStringLiteral("--max-value-bytes=16M")});
    QVERIFY(node.start());
    QVERIFY(waitUntil([&] { return node.rest().putValue("small", "1"); }, 20'000));
    QVERIFY(node.rest().putValue("large", json));
    WindowDriver driver;
    QVERIFY(driver.connectTo(node.address()));
    QVERIFY(driver.open("small"));
    static_cast<TimedApplication *>(qApp)->takeLongest();
    QVERIFY(driver.open("large"));
    QVERIFY(!driver.window().grab().isNull());
    printLongestEvent(QTest::currentDataTag());
}

int main(int argc, char **argv)
{
    TimedApplication application(argc, argv);
    {
        MainWindow window;
        window.show();
        (void)QTest::qWaitForWindowExposed(&window);
        (void)window.grab();
        firstWindowMs = TimedApplication::workedMs();
    }
    WindowBenchmark test;
    return QTest::qExec(&test, argc, argv);
}
#include "bench_window.moc"
