// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/shell/theme.h"
#include "tests/gui/support/window_driver.h"
#include "tests/support/cluster_fixture.h"

#include <QApplication>
#include <QLineEdit>
#include <QProgressBar>

#include <cstdio>

/// Saves pictures of the Cluster page with real nodes, light and dark:
///   cluster_screenshots DIRECTORY NODES
/// screenshots.sh makes all of them.
namespace {

using namespace dynakv;

class ClusterScreenshots
{
public:
    ClusterScreenshots(admin::Theme &theme, QString directory, int nodes)
        : m_theme(theme)
        , m_directory(std::move(directory))
        , m_nodes(nodes)
        , m_cluster(nodes)
    {
        m_driver.window().resize(1280, 800);
        for (int i = 0; i < nodes; ++i)
            m_cluster.node(i).setOptions(optionsOf(i));
    }

    /// Returns false if the window did not reach one of the states.
    bool takeAll()
    {
        if (!m_cluster.start())
            return false;
        fill();
        QTest::qWait(3000); // The charts must not begin with these batches.
        if (!m_driver.connectTo(m_cluster.node(0).address()))
            return false;
        m_driver.press("page1");
        if (!waitFor("All is well"))
            return false;
        makeLoad(40);
        if (!save("healthy", "All is well"))
            return false;
        saveSelections();
        m_cluster.node(m_nodes - 1).killHard();
        if (!save("node-down", "1 node is down"))
            return false;
        const int lost = m_nodes < 6 ? 2 : std::max(3, m_nodes / 3);
        for (int i = 2; i <= lost; ++i)
            m_cluster.node(m_nodes - i).killHard();
        QTest::qWait(8000); // Until all of them are down.
        if (!save("outage", "Outage"))
            return false;
        for (int i = 1; i <= lost; ++i)
            m_cluster.node(m_nodes - i).restart();
        return waitFor("All is well") && saveMove();
    }

private:
    [[nodiscard]] QStringList optionsOf(int node) const
    {
        QStringList options{QStringLiteral("--max-memory=300M"), QStringLiteral("--durability=os")};
        if (m_nodes > 3)
            options += QStringLiteral("--zone=rack%1").arg(node % 3 + 1);
        return options;
    }

    /// Writes so many keys that a move takes a few seconds.
    void fill()
    {
        const QByteArray value = '"' + QByteArray(200, 'x') + '"';
        for (int batch = 0; batch < 30; ++batch) {
            QByteArray lines;
            for (int i = 0; i < 5000; ++i)
                lines += R"({"op":"put","key":"orders/)" + QByteArray::number(batch * 5000 + i) +
                         R"(","value":)" + value + "}\n";
            m_cluster.rest(0).batch(lines);
        }
    }

    void makeLoad(int seconds)
    {
        for (int step = 0; step < 5 * seconds; ++step) {
            for (int read = 0; read < 12 + step % 23; ++read)
                m_cluster.rest(read % 2 == 0 ? 0 : read % m_nodes).value("orders/1");
            QTest::qWait(200);
        }
    }

    void saveSelections()
    {
        QTest::mouseClick(m_driver.card(m_cluster.node(1).address()), Qt::LeftButton);
        save("selected", "All is well");
        auto &field = m_driver.find<QLineEdit>("locateKey");
        QTest::keyClicks(&field, QStringLiteral("orders/42"));
        QTest::keyClick(&field, Qt::Key_Return);
        QTest::qWait(1000);
        save("key", "All is well");
        m_driver.press("tableView");
        save("table", "All is well");
        m_driver.press("tableView");
        QTest::keyClick(m_driver.card(m_cluster.node(1).address()), Qt::Key_Escape);
        m_driver.find<QWidget>("clusterPage").setFocus();
    }

    bool saveMove()
    {
        m_driver.window().session().setPollIntervalMs(50);
        test::DaemonProcess &added = m_cluster.add();
        added.setOptions(optionsOf(m_nodes));
        const auto &progress = m_driver.find<QProgressBar>("moveProgress");
        return added.start({m_cluster.node(0).address().toString()}) &&
               QTest::qWaitFor([&] { return progress.isVisible() && progress.value() > 10; },
                               120'000) &&
               save("move", "");
    }

    bool waitFor(const char *headline)
    {
        const auto &label = m_driver.find<QLabel>("clusterHeadline");
        return QTest::qWaitFor([&] { return label.text().startsWith(QLatin1String(headline)); },
                               300'000);
    }

    bool save(const char *name, const char *headline)
    {
        if (!waitFor(headline))
            return false;
        for (const char *theme : {"dark", "light"}) {
            m_theme.apply(*admin::themeFromName(QLatin1String(theme)));
            for (int pass = 0; pass < 3; ++pass) // Lays the page out without taking a new status.
                QCoreApplication::sendPostedEvents(nullptr, QEvent::LayoutRequest);
            const QString file = QStringLiteral("%1/%2-%3x-%4-nodes-%5.png")
                                     .arg(m_directory, QLatin1String(theme))
                                     .arg(m_driver.window().devicePixelRatio())
                                     .arg(m_nodes)
                                     .arg(QLatin1String(name));
            if (!m_driver.window().grab().save(file))
                qFatal("cannot write %s", qPrintable(file));
        }
        return true;
    }

    admin::Theme &m_theme;
    QString m_directory;
    int m_nodes;
    test::Cluster m_cluster;
    test::WindowDriver m_driver;
};

} // namespace

int main(int argc, char **argv)
{
    QApplication application(argc, argv);
    const QStringList arguments = QApplication::arguments();
    if (arguments.size() != 3 || arguments[2].toInt() < 3) {
        std::fputs("usage: cluster_screenshots DIRECTORY NODES, with at least 3 nodes\n", stderr);
        return 64;
    }
    admin::Theme theme(application);
    theme.apply(admin::Theme::Choice::Light);
    return ClusterScreenshots(theme, arguments[1], arguments[2].toInt()).takeAll() ? 0 : 1;
}
