// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/app/theme.h"
#include "admin-gui/session/connections.h"
#include "admin-gui/values/json_editor.h"
#include "admin-gui/views/connect_page.h"
#include "tests/gui/window_driver.h"
#include "tests/support/cluster_fixture.h"

#include <QApplication>
#include <QLabel>
#include <QLineEdit>
#include <QTableView>
#include <QTest>
#include <QTreeWidget>

#include <cstdio>

/// Saves pictures of the main states of the window:
///   admin_screenshots DIRECTORY light|dark
/// screenshots.sh makes all of them.
namespace {

using namespace dynakv;

class Screenshots
{
public:
    explicit Screenshots(QString prefix)
        : m_prefix(std::move(prefix))
    {
        m_driver.window().resize(m_driver.window().size().boundedTo({1200, 760}));
        if (!m_cluster.start())
            qFatal("the nodes did not start");
        put("cart:1", R"({"items":3,"total":59.5})");
        put("config", R"({"theme":"dark","languages":["en","de"],"beta":false})");
        put("user:1:name", R"("Ada")");
        put("user:1:profile",
            R"({"name":"Ada","born":1815,"tags":["math","engines"],"active":true,)"
            R"("address":{"city":"London","street":"12 St James's Square"}})");
        put("user:2:name", R"("Grace")");
        put("session?ttl=7200", "true");
        for (int i = 0; i < 3012; i += 502) {
            QByteArray lines;
            for (int order = i; order < i + 502; ++order)
                lines += R"({"op":"put","value":1,"key":"orders:2026:)" +
                         QByteArray::number(order) + "\"}\n";
            m_cluster.rest(0).batch(lines);
        }
    }

    /// Returns false if the window did not reach one of the states.
    bool takeAll()
    {
        admin::connections::remember({.address = QStringLiteral("10.0.0.1:6660")});
        admin::connections::remember({.address = QStringLiteral("127.0.0.1:6660"),
                                      .name = QStringLiteral("Test"),
                                      .colour = QStringLiteral("green")});
        admin::connections::remember(
            {.address = QString::fromUtf8(m_cluster.node(0).address().toString()),
             .name = QStringLiteral("Production"),
             .colour = QStringLiteral("red")});
        m_driver.find<admin::ConnectPage>("connectPage").refreshList();
        save("connect");
        if (!m_driver.connectTo(m_cluster.node(0).address()) || !m_driver.open("user:1:profile"))
            return false;
        m_driver.filter({});
        m_driver.press("foldersButton");
        if (!m_driver.clickInFolders("user:1:profile"))
            return false;
        save("value");
        saveCommand("rename");
        saveCommand("tokens");
        saveCommand("colour");
        m_driver.editor().goTo(2, 1);
        saveCommand("string");
        saveRefusals();
        m_driver.press("newKeyButton");
        if (!QTest::qWaitFor([] { return QApplication::activeModalWidget() != nullptr; }))
            return false;
        save("new-key");
        QApplication::activeModalWidget()->close();
        m_driver.type(QStringLiteral("{\"name\":\"Ada"));
        save("mistake");
        m_driver.type(QStringLiteral("{\"name\":\"Ada Lovelace\",\"born\":1815,\"tags\":"
                                     "[\"math\",\"engines\"],\"active\":false}"));
        put("user:1:profile", R"({"name":"Ada King","born":1815,)"
                              R"("tags":["math","engines","poetry"],"active":true})");
        m_driver.shortcut(Qt::Key_S);
        if (m_driver.questionTitle().isEmpty())
            return false;
        save("conflict");
        if (!m_driver.answer(0))
            return false;
        m_driver.find<QLineEdit>("keyFilter").setText(QStringLiteral("user"));
        QTest::qWait(1000);
        save("filter");
        saveLiveViews();
        m_cluster.node(2).killHard();
        if (!QTest::qWaitFor(
                [this] { return m_driver.memberState(m_cluster.node(2).address()) == "down"; },
                30'000))
            return false;
        save("cluster-node-down");
        return saveSixNodes();
    }

private:
    bool saveSixNodes()
    {
        const auto shows = [this](const char *text) {
            const auto &details = m_driver.find<QLabel>("safetyDetails");
            return QTest::qWaitFor([&] { return details.text().contains(QLatin1String(text)); },
                                   60'000);
        };
        while (m_cluster.size() < 6)
            m_cluster.add();
        for (int i = 2; i < 6; ++i) {
            m_cluster.node(i).setOptions({QStringLiteral("--zone=rack%1").arg(i / 2)});
            if (!m_cluster.node(i).start({m_cluster.node(0).address().toString()}))
                return false;
        }
        if (!shows("has 128 of 256"))
            return false;
        QTest::qWait(5000); // Until the old copies are dropped.
        save("six-nodes");
        m_cluster.node(5).killHard();
        if (!shows("is down"))
            return false;
        save("six-nodes-one-down");
        return true;
    }

    void put(const QByteArray &key, const QByteArray &json)
    {
        if (!m_cluster.rest(0).putValue(key, json))
            qFatal("cannot write %s", key.constData());
    }

    void saveCommand(const char *name)
    {
        m_driver.shortcut(Qt::Key_K);
        save("commands");
        QTest::keyClicks(&m_driver.find<QLineEdit>("command"), QLatin1String(name));
        QTest::keyClick(&m_driver.find<QLineEdit>("command"), Qt::Key_Return);
        save(name);
        QApplication::activeModalWidget()->close();
    }

    void saveRefusals()
    {
        m_driver.shortcut(Qt::Key_F2, Qt::NoModifier);
        m_driver.find<QLineEdit>("newName").setText(QStringLiteral("config"));
        m_driver.press("choice0");
        save("name-taken");
        m_driver.answer(1);
        m_driver.clickInFolders("orders:");
        QTest::keyClick(&m_driver.find<QWidget>("keyTree"), Qt::Key_Delete);
        m_driver.questionTitle();
        save("delete-folder");
        m_driver.answer(1);
        m_driver.clickInFolders("orders:");
    }

    void saveLiveViews()
    {
        m_driver.press("page2");
        QTest::qWait(1000);
        put("user:2:name", R"("Grace Hopper")");
        put("config", R"({"theme":"light","languages":["en","de","fr"],"beta":false})");
        QTest::qWait(1000);
        QTest::keyClick(&m_driver.find<QTreeWidget>("changeList"), Qt::Key_Home);
        save("changes");
        m_driver.press("page1");
        for (int i = 0; i < 60; ++i) { // Some load for the charts.
            for (int read = 0; read < i % 17; ++read)
                m_cluster.rest(0).value("config");
            QTest::qWait(200);
        }
        save("cluster");
    }

    void save(const char *name)
    {
        QWidget *const shown = QApplication::activeModalWidget() ? QApplication::activeModalWidget()
                                                                 : &m_driver.window();
        QTest::qWait(300); // Until everything is painted.
        const QString file = m_prefix + QLatin1String(name) + QStringLiteral(".png");
        if (!shown->grab().save(file))
            qFatal("cannot write %s", qPrintable(file));
    }

    QString m_prefix;
    test::Cluster m_cluster{3};
    test::WindowDriver m_driver;
};

} // namespace

int main(int argc, char **argv)
{
    QApplication application(argc, argv);
    const QStringList arguments = QApplication::arguments();
    const auto choice = arguments.size() == 3 ? admin::themeFromName(arguments[2]) : std::nullopt;
    if (!choice) {
        std::fputs("usage: admin_screenshots DIRECTORY light|dark\n", stderr);
        return 64;
    }
    admin::Theme theme(application);
    theme.apply(*choice);
    const QString scale = QString::number(application.devicePixelRatio());
    return Screenshots(arguments[1] + QLatin1Char('/') + arguments[2] + QLatin1Char('-') + scale +
                       QStringLiteral("x-"))
                   .takeAll()
               ? 0
               : 1;
}
