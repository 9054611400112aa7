// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/connections.h"
#include "admin-gui/console/command_field.h"
#include "admin-gui/shell/theme.h"
#include "tests/gui/support/window_driver.h"
#include "tests/support/cluster_fixture.h"

#include <QApplication>
#include <QFileInfo>
#include <QHeaderView>
#include <QLineEdit>
#include <QPushButton>
#include <QTabBar>
#include <QTreeView>

#include <cstdio>

/// Saves pictures of the sample cluster in a window of 1024 x 640:
///   sample_screenshots DIRECTORY pages    each page, light and dark
///   sample_screenshots DIRECTORY film     the frames of the animation, four a second
/// screenshots.sh and pictures.sh use it.
namespace {

using namespace dynakv;

class SampleScreenshots
{
public:
    SampleScreenshots(admin::Theme &theme, QString directory)
        : m_theme(theme)
        , m_directory(std::move(directory))
    {
        qputenv("PATH", QFileInfo(test::daemonPath()).path().toUtf8());
        m_driver.window().resize(1024, 640);
    }

    void takePages()
    {
        savePage("connect");
        start(8);
        savePage("cluster");
        for (int nodes = 4; nodes <= 6; ++nodes) {
            m_driver.press("addNode");
            waitFor(QStringLiteral("All is well. %1").arg(nodes));
        }
        savePage("move");
        QTest::qWait(7000); // Until the arrows are gone.
        savePage("six-nodes");
        m_driver.press("page0");
        m_driver.clickInFolders("products/");
        savePage("folder");
        QHeaderView &header = *m_driver.find<QTreeView>("keyTree").header();
        Q_EMIT header.sectionClicked(admin::KeyRows::SizeColumn);
        savePage("sorted");
        m_driver.press("endSort");
        m_driver.clickInFolders("products/");
        m_driver.clickInFolders("flags/");
        m_driver.press("folderHistory");
        savePage("history");
        m_driver.press("historyClose");
        m_driver.clickInFolders("flags/dark-mode");
        savePage("flag");
        m_driver.filter(QStringLiteral("summer"));
        savePage("deleted");
        m_driver.filter({});
        savePreview();
        m_driver.press("page2");
        QTest::qWait(2000);
        savePage("changes");
        saveRedisData();
        saveQueue();
        saveActivity();
    }

    /// A node is stopped, the data stays, and a node is added.
    void takeFilm()
    {
        start(30); // Fills the charts.
        film(2500);
        const auto last =
            base::parseEndpoint(m_driver.window().session().status().members.back().address);
        auto *power = m_driver.card(*last)->findChild<QPushButton *>(QStringLiteral("cardPower"));
        power->click();
        filmUntil(QStringLiteral("1 node is down"));
        film(3000);
        m_driver.press("page0");
        m_driver.clickInFolders("config/");
        m_driver.clickInFolders("config/app.yaml");
        QTest::qWait(500);
        film(3000);
        m_driver.press("page1");
        film(1000);
        power->click();
        filmUntil(QStringLiteral("All is well"));
        film(1000);
        m_driver.press("addNode");
        filmUntil(QStringLiteral("All is well. 4"));
        film(7500);
    }

private:
    void start(int seconds)
    {
        m_driver.find<QAbstractButton>("foldersButton").click();
        m_driver.press("startSample");
        waitFor(QStringLiteral("All is well. 3"));
        QTest::qWait(seconds * 1000);
    }

    void savePreview()
    {
        test::Cluster production(1);
        if (!production.start())
            qFatal("the node did not start");
        production.rest(0).putValue("config/app.yaml",
                                    R"("# Edit me, and press Ctrl+S.\nname: shop\nworkers: 16\n)"
                                    R"(database:\n  host: db.example.org\n  tls: false\n")");
        production.rest(0).putValue("config/limits", R"({"uploads_per_day":50,"max_file_mib":25})");
        production.rest(0).putValue("config/legacy", "true");
        admin::connections::remember(
            {.address = QString::fromUtf8(production.node(0).address().toString()),
             .name = QStringLiteral("Production"),
             .colour = QStringLiteral("purple")});
        m_driver.clickInFolders("config/");
        QTest::qWait(300);
        m_driver.press("folderCopy");
        savePage("copy");
        m_driver.answer(0);
        savePage("preview");
        m_driver.press("previewCancel");
    }

    void saveRedisData()
    {
        m_driver.press("page0");
        m_driver.window().session().setPlace(admin::Place::ofDatabase(0));
        m_driver.clickInFolders("redis/0/ranking:");
        m_driver.clickInFolders("redis/0/ranking:points");
        savePage("table");
        m_driver.shortcut(Qt::Key_J);
        auto &field = m_driver.find<admin::CommandField>("consoleField");
        QTest::keyClicks(&field, QStringLiteral("hgetall user:ada"));
        QTest::keyClick(&field, Qt::Key_Return);
        savePage("redis");
    }

    void saveQueue()
    {
        m_driver.shortcut(Qt::Key_J);
        m_driver.clickInFolders("redis/0/ranking:");
        m_driver.clickInFolders("redis/0/log:");
        m_driver.clickInFolders("redis/0/log:mail");
        QTest::qWait(4000);
        savePage("stream");
        m_driver.clickInFolders("redis/0/queue:");
        m_driver.clickInFolders("redis/0/queue:mail");
        QTest::qWait(20'000); // Fills the chart.
        m_driver.press("pauseRowsButton");
        m_driver.find<QTableView>("collectionRows").selectRow(1);
        savePage("queue");
    }

    void saveActivity()
    {
        m_driver.press("page3");
        auto &tabs = m_driver.find<QTabBar>("activityTabs");
        tabs.setCurrentIndex(3);
        m_driver.press("channelSubscribe");
        for (int tab = 0; const char *name : {"load", "slow", "clients", "channels", "memory"}) {
            tabs.setCurrentIndex(tab++);
            QTest::qWait(700);
            auto &chart = m_driver.find<QWidget>("loadRate");
            QTest::mouseMove(&chart, {chart.width() - 30, 50});
            savePage(name);
        }
    }

    bool hasHeadline(const QString &start)
    {
        return m_driver.find<QLabel>("clusterHeadline").text().startsWith(start);
    }

    void waitFor(const QString &headline)
    {
        if (!QTest::qWaitFor([&] { return hasHeadline(headline); }, 120'000))
            qFatal("the window did not show: %s", qPrintable(headline));
    }

    void film(int ms)
    {
        constexpr int frameMs = 250;
        for (int frame = 0; frame < ms / frameMs; ++frame) {
            const QDeadlineTimer next(frameMs);
            save(QStringLiteral("frame-%1").arg(m_frames++, 4, 10, QLatin1Char('0')));
            QTest::qWait(static_cast<int>(next.remainingTime()));
        }
    }

    void filmUntil(const QString &headline)
    {
        for (int step = 0; step < 20 && !hasHeadline(headline); ++step)
            film(250);
        waitFor(headline);
    }

    void savePage(const char *name)
    {
        QTest::qWait(700); // Until the responses have arrived.
        for (const char *theme : {"dark", "light"}) {
            m_theme.apply(*admin::themeFromName(QLatin1String(theme)));
            QTest::qWait(50);
            save(QStringLiteral("%1-%2x-sample-%3")
                     .arg(QLatin1String(theme))
                     .arg(m_driver.window().devicePixelRatio())
                     .arg(QLatin1String(name)));
        }
    }

    void save(const QString &name)
    {
        QWidget *const dialog = QApplication::activeModalWidget();
        const QString file = m_directory + u'/' + name + QLatin1String(".png");
        if (!(dialog ? dialog : &m_driver.window())->grab().save(file))
            qFatal("cannot write %s", qPrintable(file));
    }

    admin::Theme &m_theme;
    QString m_directory;
    test::WindowDriver m_driver;
    int m_frames = 0;
};

} // namespace

int main(int argc, char **argv)
{
    QApplication application(argc, argv);
    const QStringList arguments = QApplication::arguments();
    if (arguments.size() != 3 || (arguments[2] != u"pages" && arguments[2] != u"film")) {
        std::fputs("usage: sample_screenshots DIRECTORY pages|film\n", stderr);
        return 64;
    }
    admin::Theme theme(application);
    theme.apply(admin::Theme::Choice::Light);
    SampleScreenshots screenshots(theme, arguments[1]);
    if (arguments[2] == u"pages")
        screenshots.takePages();
    else
        screenshots.takeFilm();
}
