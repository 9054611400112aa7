// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/connect_page.h"
#include "admin-gui/connection/connections.h"
#include "admin-gui/shell/theme.h"
#include "admin-gui/values/display/value_editor.h"
#include "tests/gui/support/window_driver.h"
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
/// screenshots.sh and pictures.sh use it.
namespace {

using namespace dynakv;

class Screenshots
{
public:
    explicit Screenshots(QString prefix)
        : m_prefix(std::move(prefix))
    {
        m_driver.window().resize(m_driver.window().size().boundedTo({1280, 800}));
        if (!m_cluster.start())
            qFatal("the nodes did not start");
        put("cart:1", R"({"items":3,"total":59.5})");
        put("config", R"({"theme":"dark","languages":["en","de"],"beta":false})");
        put("user:1:name", R"("Ada")");
        put("user:1:profile",
            R"({"name":"Ada","born":1815,"tags":["math","engines"],"active":true,)"
            R"("address":{"city":"London","street":"12 St James's Square"}})");
        put("user:2:name", R"("Grace")");
        put("flags:dark-mode", "true");
        put("flags:new-checkout", "false");
        put("visits", "1042");
        put("app.yaml",
            R"("# The shop.\nname: shop\nworkers: 4\ndatabase:\n  host: \"db.example.org\"\n)"
            R"(  tls: true\n  pool: [2, 16]\nbanner: |\n  Free shipping: today only\n")");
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
                                      .colour = QStringLiteral("teal")});
        admin::connections::remember(
            {.address = QString::fromUtf8(m_cluster.node(0).address().toString()),
             .name = QStringLiteral("Production"),
             .colour = QStringLiteral("purple")});
        m_driver.find<admin::ConnectPage>("connectPage").refreshList();
        save("connect");
        if (!m_driver.connectTo(m_cluster.node(0).address()))
            return false;
        m_driver.press("foldersButton");
        for (const char *name : {"user:", "user:1:", "user:1:profile"})
            if (!m_driver.clickInFolders(name))
                return false;
        save("value");
        if (!m_driver.clickInFolders("flags:") || !m_driver.clickInFolders("app.yaml"))
            return false;
        save("yaml");
        saveHistory();
        m_driver.clickInFolders("user:1:profile");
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
        saveChanges();
        return true;
    }

private:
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

    void saveHistory()
    {
        m_driver.press("historyButton");
        save("history-off");
        m_cluster.rest(0).begin("POST", "/v1/admin/history?prefix=&keep=10").finish();
        for (const QByteArray &change : {QByteArray("8\\n"), QByteArray("80\\n")})
            put("app.yaml", R"("# The shop.\nname: shop\nworkers: )" + change +
                                R"(database:\n  host: \"db.example.org\"\n  tls: true\n)"
                                R"(  pool: [2, 16]\nbanner: |\n  Free shipping: today only\n")");
        put("flags:old", "true");
        m_cluster.rest(0).del("/key/flags:old");
        put("flags:dark-mode", "false");
        QTest::qWait(1000);
        save("history");
        m_driver.clickInFolders("flags:");
        save("history-folder");
        m_driver.press("historyClose");
    }

    void saveChanges()
    {
        m_driver.press("page2");
        QTest::qWait(1000);
        put("user:2:name", R"("Grace Hopper")");
        put("config", R"({"theme":"light","languages":["en","de","fr"],"beta":false})");
        QTest::qWait(1000);
        QTest::keyClick(&m_driver.find<QTreeWidget>("changeList"), Qt::Key_Home);
        save("changes");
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
