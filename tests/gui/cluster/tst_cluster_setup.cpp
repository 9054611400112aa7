// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/bulk/export_dialog.h"
#include "admin-gui/cluster/cluster_page.h"
#include "admin-gui/cluster/join_command.h"
#include "admin-gui/connection/place.h"
#include "admin-gui/shell/theme.h"
#include "admin-gui/widgets/chart.h"
#include "admin-gui/widgets/pill.h"
#include "shared/base/file_system.h"
#include "tests/gui/support/window_test.h"

#include <QAction>
#include <QApplication>
#include <QCheckBox>
#include <QClipboard>
#include <QComboBox>
#include <QHeaderView>
#include <QLineEdit>
#include <QProgressBar>
#include <QPushButton>
#include <QSignalSpy>
#include <QToolButton>
#include <QTreeWidget>
#include <QUrl>

using namespace dynakv;
using namespace dynakv::admin;
using namespace dynakv::test;

/// Returns the titles of which a wider column shows more. Changes the widths.
static QString clippedTitlesOf(QHeaderView &header)
{
    const auto inkOf = [&header](int section) {
        const QRect area(header.sectionViewportPosition(section), 0, header.sectionSize(section),
                         header.height() - 2);
        const QImage image = header.grab(area & header.rect()).toImage();
        int ink = 0;
        for (int y = 0; y < image.height(); ++y)
            for (int x = 0; x < image.width(); ++x)
                ink += image.pixel(x, y) != image.pixel(0, 0) ? 1 : 0;
        return ink;
    };
    header.window()->grab(); // This completes the layout.
    header.setSectionResizeMode(QHeaderView::Interactive);
    QStringList titles;
    for (int i = 0; i + 1 < header.count(); ++i) { // The last column has no space to grow.
        if (header.isSectionHidden(i))
            continue;
        const int width = header.sectionSize(i);
        const int ink = inkOf(i);
        header.resizeSection(i, width + 30);
        if (ink == 0 || inkOf(i) > ink)
            titles += header.model()->headerData(i, Qt::Horizontal).toString();
        header.resizeSection(i, width);
    }
    return titles.join(u'|');
}

/// Setting up and watching a cluster for Redis clients, in the real window with real nodes.
class ClusterSetupTest final : public DaemonsWindowTest
{
    Q_OBJECT
private Q_SLOTS:
    void init();
    void redisPortNamesTheRestPort_data();
    void redisPortNamesTheRestPort();
    void copiedRedisUrlGivesTheTypedRights();
    void newNodeStartsWithTheOptionsOfTheOthers();
    void remoteNodeKeepsThePortsAndFillsTheSmallestZone();
    void totalOutageIsAnEvent();
    void busiestKeysAndLatencyFollowRedisTraffic();
    void backupShowsItsProgress();
    void redMarkLeavesTheHealthGreen();
    void chartsAndTitlesFitASmallWindow(); ///< Comes last, because its theme stays.

private:
    /// Starts one node with a Redis port. The window gets the secret of a protected one.
    void startNode(bool isProtected, const QStringList &options = {});
    void openClusterPage();
    /// Sends inline commands to the Redis port, and returns all replies.
    [[nodiscard]] QByteArray askRedis(const QByteArray &lines, bool usesTls = false) const;
    [[nodiscard]] QString secretFile() const
    {
        return m_cluster->directory() + QLatin1String("/own.secret");
    }
    static QString copied() { return QGuiApplication::clipboard()->text(); }

    base::Endpoint m_redis;
};

void ClusterSetupTest::init()
{
    QCoreApplication::setAttribute(Qt::AA_DontUseNativeDialogs);
    m_driver = std::make_unique<WindowDriver>();
    m_driver->window().session().setPollIntervalMs(200);
}

void ClusterSetupTest::startNode(bool isProtected, const QStringList &options)
{
    m_cluster = std::make_unique<Cluster>(1);
    m_redis = freeAddress();
    m_cluster->node(0).setOptions(QStringList(QStringLiteral("--redis-port=%1").arg(m_redis.port)) +
                                  options);
    if (isProtected) {
        m_cluster->node(0).protect();
        QVERIFY(base::writeFile(base::realFileSystem(), secretFile(), kTestSecret));
        m_driver->window().setAccessFile(secretFile());
    }
    QVERIFY(m_cluster->start());
}

void ClusterSetupTest::openClusterPage()
{
    connectWindow();
    m_driver->shortcut(Qt::Key_2);
    VERIFY_SOON(m_driver->card(m_cluster->node(0).address()));
}

QByteArray ClusterSetupTest::askRedis(const QByteArray &lines, bool usesTls) const
{
    QSslSocket socket;
    socket.setPeerVerifyMode(QSslSocket::VerifyNone);
    if (usesTls)
        socket.connectToHostEncrypted(QString::fromUtf8(m_redis.host), m_redis.port);
    else
        socket.connectToHost(QString::fromUtf8(m_redis.host), m_redis.port);
    socket.write(lines + "quit\n");
    if (!waitUntil([&socket] { return socket.state() == QSslSocket::UnconnectedState; }, 30'000))
        return "no end";
    return socket.readAll();
}

void ClusterSetupTest::redisPortNamesTheRestPort_data()
{
    QTest::addColumn<bool>("isProtected");
    QTest::newRow("open") << false;
    QTest::newRow("protected") << true;
}

void ClusterSetupTest::redisPortNamesTheRestPort()
{
    QFETCH(bool, isProtected);
    startNode(isProtected);
    const QByteArray advice = "this port is for Redis clients; use port " +
                              QByteArray::number(m_cluster->node(0).address().port) +
                              " of that node";
    QSignalSpy failures(&m_driver->window().session(), &Session::connectFailed);
    const QByteArray typed = (isProtected ? "rediss://default:word@" : "") + m_redis.toString();
    enter("connectAddress", QString::fromUtf8(typed));
    COMPARE_SOON(failures.size(), 1);
    QCOMPARE(failures[0][0].toString().toUtf8(), m_redis.toString() + ": " + advice + '.');

    QStringList options{QStringLiteral("--node"), QString::fromUtf8(m_redis.toString())};
    if (isProtected)
        options << QStringLiteral("--access-file") << secretFile();
    for (const char *words : {"status", "put k 1"}) {
        const ExitResult result =
            runClient(options + QString::fromUtf8(words).split(u' '), m_cluster->directory());
        QVERIFY2(result.code > 0 && result.err.contains(advice), result.err.constData());
        QVERIFY2(!result.err.contains("unknown"), result.err.constData());
    }
    if (!isProtected)
        QCOMPARE(askRedis("set /a HTTP/1.1\nget /a\n"), "+OK\r\n$8\r\nHTTP/1.1\r\n+OK\r\n");
}

void ClusterSetupTest::copiedRedisUrlGivesTheTypedRights()
{
    startNode(true);
    connectWindow();
    VERIFY_SOON(m_driver->window().session().status().self().redisPort != 0);
    m_driver->window().session().setPlace(Place::ofDatabase(2));
    command("Tokens");
    m_driver->press("tokenCreate");
    enter("tokenWrite", QStringLiteral("sess:"));
    const QString path = m_cluster->directory() + QLatin1String("/shop.access");
    chooseFile(path);
    VERIFY_SOON(m_driver->find<QPushButton>("tokenCopy").isEnabled());
    const QAbstractItemModel &rows = *m_driver->find<QTreeWidget>("tokenList").model();
    QCOMPARE(rows.index(0, 2).data().toString(), u"sess:* (database 2)");
    m_driver->press("tokenCopy");
    const QByteArray token = copied().toUtf8();
    QCOMPARE(token, client::readAccessFile(path)->credentials->token);
    m_driver->press("tokenCopyUrl");
    const QUrl url(copied());
    QCOMPARE(url.toString(QUrl::RemovePassword).toUtf8(),
             "rediss://default@" + m_redis.toString() + "/2");
    const QByteArray replies = askRedis("auth default " + url.password().toUtf8() +
                                            "\nselect 2\nset sess:1 a\nset user:1 a\n",
                                        true);
    QVERIFY2(replies.startsWith("+OK\r\n+OK\r\n+OK\r\n-NOPERM"), replies.constData());

    m_driver->find<QLineEdit>("tokenKey").setText(QStringLiteral("sess:1"));
    COMPARE_SOON(rows.index(0, 4).data().toString(), u"Read and write");
    m_driver->find<QComboBox>("tokenKeyPlace").setCurrentIndex(0);
    COMPARE_SOON(rows.index(0, 4).data().toString(), u"No access");

    // The next dialog knows the rights, but needs the file for the token.
    m_driver->find<QWidget>("tokenList").window()->close();
    command("Tokens");
    auto &list = m_driver->find<QTreeWidget>("tokenList");
    COMPARE_SOON(list.topLevelItemCount(), 1);
    list.setCurrentItem(list.topLevelItem(0));
    QVERIFY(!m_driver->find<QPushButton>("tokenCopy").isEnabled());
    m_driver->press("tokenOpen");
    chooseFile(path);
    VERIFY_SOON(m_driver->find<QPushButton>("tokenCopy").isEnabled());
    m_driver->press("tokenCopy");
    QCOMPARE(copied().toUtf8(), token);
}

void ClusterSetupTest::newNodeStartsWithTheOptionsOfTheOthers()
{
    startNode(true,
              QStringLiteral("--zone=east --max-memory=200M --max-memory=300M --durability=sync "
                             "--no-retiring --log-format=json")
                  .split(u' '));
    openClusterPage();
    VERIFY_SOON(m_driver->window().session().status().self().redisPort != 0);
    m_driver->press("addNode");
    QCOMPARE(m_driver->questionTitle(), u"Add a node");
    const auto boxes = m_driver->window().findChildren<QCheckBox *>(QStringLiteral("joinOption"));
    QCOMPARE(boxes.size(), 4);
    boxes.last()->click();
    auto &zone = m_driver->find<QComboBox>("joinZone");
    QCOMPARE(zone.currentText(), u"east");
    zone.setEditText(QStringLiteral("west"));
    QVERIFY(m_driver->answer(0));
    QStringList words = copied().split(u' ');
    QCOMPARE(words.size(), 9);
    const QString redisOption = words.takeAt(6);
    QVERIFY(redisOption.startsWith(u"--redis-port="));
    QVERIFY(redisOption.section(u'=', 1).toInt() > m_redis.port);
    QCOMPARE(words.mid(3).join(u' '), u"--cluster-secret-file cluster.secret --zone=west "
                                      "--max-memory=300M --no-retiring");

    DaemonProcess &added = m_cluster->add(); // The offered ports may belong to another test.
    added.protect();
    added.setOptions(words.mid(5));
    QVERIFY(added.start({words[2].toUtf8()}));
    VERIFY_SOON(m_driver->card(added.address()) &&
                m_driver->card(added.address())->face().zone == u"west");
    QCOMPARE(added.rest().get("/v1/stats").object()[u"memory_limit_bytes"].toInt(), 300 << 20);
}

void ClusterSetupTest::remoteNodeKeepsThePortsAndFillsTheSmallestZone()
{
    base::api::ClusterStatus status{.nodeId = "1"};
    status.members = {{.id = "1", .address = "db1:6660", .isSelf = true, .zone = "a"},
                      {.id = "2", .address = "db2:6660", .zone = "a", .redisPort = 6379},
                      {.id = "3", .address = "db3:6660", .zone = "b"}};
    QCOMPARE(JoinCommand(status, {"db1", 6660}, false, {"--allowed-origin=*"}).text(),
             u"dynakvd 0.0.0.0:6660 db1:6660 --insecure-allow-remote --zone=b --redis-port=6379 "
             "'--allowed-origin=*'");
}

void ClusterSetupTest::totalOutageIsAnEvent()
{
    startNode(false);
    openClusterPage();
    const auto events = [&list = m_driver->find<QTreeWidget>("timeline")] {
        QStringList texts;
        for (int i = 0; i < list.topLevelItemCount(); ++i)
            texts.prepend(list.topLevelItem(i)->text(0));
        return texts.join(u'|');
    };
    QSignalSpy attempts(&m_driver->window().session(), &Session::stillUnreachable);
    m_cluster->node(0).killHard();
    VERIFY_SOON(attempts.size() >= 2);
    QCOMPARE(events(), u"Connected|No node answers");
    QVERIFY(m_cluster->node(0).restart());
    COMPARE_SOON(events(), u"Connected|No node answers|The cluster answers again");
}

void ClusterSetupTest::busiestKeysAndLatencyFollowRedisTraffic()
{
    startNode(false);
    openClusterPage();
    auto &keys = m_driver->find<QTreeWidget>("busiestKeys");
    const auto firstRow = [&keys] { return keys.model()->index(0, 0); };
    QSignalSpy requests(&m_driver->find<ClusterPage>("clusterPage"), &ClusterPage::keyRequested);
    COMPARE_SOON(firstRow().data().toString(), u"No requests right now");
    Q_EMIT keys.activated(firstRow());
    QCOMPARE(requests.size(), 0);

    const auto read = [this] {
        return askRedis(QByteArray("get a\n").repeated(2000)).endsWith("+OK\r\n");
    };
    const auto showsTraffic = [&] {
        return read() && label("totalLatency") == "< 0.01 ms" &&
               label("nodeLatency") == "Mean latency in ms: < 0.01" &&
               firstRow().data().toString() == u"redis/0/a";
    };
    QVERIFY2(waitUntil(showsTraffic, 30'000), label("totalLatency").constData());
    Q_EMIT keys.activated(firstRow());
    QCOMPARE(requests.size(), 1);
}

void ClusterSetupTest::backupShowsItsProgress()
{
    startNode(false);
    QVERIFY(m_cluster->rest(0).putValue("k", "1"));
    openClusterPage();
    const QString path = m_cluster->directory() + QLatin1String("/all.backup");
    const auto *dialog = new ExportDialog(m_driver->window().session(),
                                          {.path = path, .isBackup = true}, &m_driver->window());
    const auto *bar = dialog->findChild<QProgressBar *>();
    QCOMPARE(bar->maximum(), 1000);
    QSignalSpy steps(bar, &QProgressBar::valueChanged);
    confirm("The backup is complete");
    QCOMPARE(steps.value(steps.size() - 1).value(0).toInt(), 1000);
}

void ClusterSetupTest::redMarkLeavesTheHealthGreen()
{
    startNode(false);
    openClusterPage();
    auto &header = m_driver->find<QWidget>("headerBar");
    const auto colourAt = [&header](int y) { return header.grab().toImage().pixelColor(1, y); };
    const QColor background = colourAt(20);
    m_driver->find<QAction>("editConnectionAction").trigger();
    m_driver->find<QComboBox>("connectionColour").setCurrentText(QStringLiteral("Red"));
    m_driver->press("connectionSave");
    VERIFY_SOON(colourAt(1).red() > 3 * colourAt(1).green());
    QCOMPARE(colourAt(20), background);
    COMPARE_SOON(m_driver->find<Pill>("healthPill").tone(), Tone::Good);
}

void ClusterSetupTest::chartsAndTitlesFitASmallWindow()
{
    m_driver.reset();
    Theme(*qApp).apply(Theme::Choice::Light);
    DaemonsWindowTest::init();
    MainWindow &window = m_driver->window();
    window.resize(1024, 700);
    openClusterPage();
    const auto &chart = m_driver->find<Chart>("nodeRate");
    const auto &picture = m_driver->find<QWidget>("nodePicture");
    const auto &refresh = m_driver->find<QToolButton>("refreshButton");
    VERIFY_SOON(m_driver->card(m_cluster->node(2).address()));
    window.grab(); // This completes the layout.
    COMPARE_SOON(chart.visibleRegion().boundingRect(), chart.rect());
    COMPARE_SOON(refresh.toolButtonStyle(), Qt::ToolButtonTextBesideIcon);
    const int pictureHeight = picture.height();
    const int chartHeight = chart.height();
    window.resize(1024, 1100);
    VERIFY_SOON(chart.height() > chartHeight + 100);
    QCOMPARE(picture.height(), pictureHeight);

    window.resize(1024, 640);
    m_driver->press("tableView");
    QCOMPARE(clippedTitlesOf(*m_driver->find<QTableView>("memberTable").horizontalHeader()),
             QString());
    m_driver->shortcut(Qt::Key_3);
    QCOMPARE(clippedTitlesOf(*m_driver->find<QTreeWidget>("changeList").header()), QString());
}

QTEST_MAIN(ClusterSetupTest)
#include "tst_cluster_setup.moc"
