// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/gui/support/window_test.h"
#include "tests/support/file_bytes.h"

#include <QAction>
#include <QFile>
#include <QStatusBar>

using namespace dynakv::test;

/// The safety policy in the real window, with two nodes of which one is dead.
class WithoutMajorityTest final : public DaemonsWindowTest
{
    Q_OBJECT
private Q_SLOTS:
    void init();
    void browsingWorksButNothingIsCalledMissing();
    void bannerAndStatusNameRedisClients();
    void backupAndExportNeedTheOption();
    void importNeedsTheOption();
    void changesOfAFolderNeedTheOption();
    void optionEndsWhenTheMajorityIsBack();

private:
    QAction &option() { return m_driver->find<QAction>("withoutMajorityAction"); }
    QString path(const char *name) { return m_cluster->directory() + u'/' + QLatin1String(name); }
    QByteArray value(const QByteArray &key) { return m_cluster->rest(0).value(key); }
    bool showsText(QStringView text)
    {
        return std::ranges::any_of(m_driver->window().findChildren<QLabel *>(), [&](auto *label) {
            return label->isVisible() && label->text().contains(text);
        });
    }
    void closeRefusal()
    {
        QVERIFY(!m_driver->questionTitle().isEmpty());
        const QString text = m_driver->questionText();
        QVERIFY2(text.contains(option().text().remove(u'&')), qPrintable(text));
        QVERIFY(m_driver->answer(0));
    }
    void selectFolder(const QByteArray &prefix)
    {
        waitForJob();
        QVERIFY(m_driver->clickInFolders(prefix));
    }
};

void WithoutMajorityTest::init()
{
    QCoreApplication::setAttribute(Qt::AA_DontUseNativeDialogs);
    m_cluster = std::make_unique<Cluster>(2);
    QVERIFY(m_cluster->start());
    m_driver = std::make_unique<WindowDriver>();
    write("old/a", "1");
    write("old/b", "2");
    m_driver->press("foldersButton");
    connectWindow();
    m_cluster->node(1).killHard();
    COMPARE_SOON(m_driver->memberState(m_cluster->node(1).address()), "down");
    VERIFY_SOON(m_driver->banner().contains(u"may be out of date"));
}

void WithoutMajorityTest::browsingWorksButNothingIsCalledMissing()
{
    selectFolder("old/");
    VERIFY_SOON(showsText(u"2 keys"));
    m_driver->filter(QStringLiteral("old/"));
    QVERIFY(m_driver->clickInFolders("old/b"));
    QVERIFY(m_driver->waitForValue("2"));
    m_driver->filter(QStringLiteral("unknown"));
    VERIFY_SOON(showsText(u"No matches on the nodes that are up"));
}

void WithoutMajorityTest::bannerAndStatusNameRedisClients()
{
    VERIFY_SOON(label("clusterCauses").startsWith("Redis clients are not served."));
    VERIFY_SOON(m_cluster->rest(0).get("/v1/cluster").body.contains("too few for Redis clients"));
}

void WithoutMajorityTest::backupAndExportNeedTheOption()
{
    selectFolder("old/");
    m_driver->press("backup");
    chooseFile(path("backup"));
    closeRefusal();
    command("Export");
    chooseFile(path("export"));
    closeRefusal();
    QVERIFY(!QFile::exists(path("backup")) && !QFile::exists(path("export")));

    option().trigger();
    m_driver->press("backup");
    chooseFile(path("backup"));
    confirm("may be incomplete");
    command("Export");
    chooseFile(path("export"));
    confirm("may lack recent writes");
    for (const char *name : {"backup", "export"})
        QVERIFY(readFile(path(name)).contains("\"without_majority\":256"));
    QVERIFY(readFile(path("export")).contains("\"prefix\":\"old/\""));

    option().trigger();
    command("Import keys");
    chooseFile(path("export"));
    VERIFY_SOON(showsText(u"When it was written"));
    closeRefusal();
}

void WithoutMajorityTest::importNeedsTheOption()
{
    QVERIFY(writeFile(path("keys"), R"({"key":"old/a","value":3} {"key":"old/c","value":3})"));
    command("Import keys");
    chooseFile(path("keys"));
    closeRefusal();
    option().trigger();
    command("Import keys");
    chooseFile(path("keys"));
    QCOMPARE(previewRows().join(','), "+old/a Changed,+old/c New");
    m_driver->press("previewApply");
    VERIFY_SOON(m_driver->window().statusBar()->currentMessage().startsWith(u"Changed 2 keys"));
    QCOMPARE(value("old/a") + value("old/c"), "33");
}

void WithoutMajorityTest::changesOfAFolderNeedTheOption()
{
    const auto rename = [this] {
        selectFolder("old/");
        command("Rename");
        enter("newName", QStringLiteral("new"));
    };
    const auto remove = [this](const QByteArray &prefix) {
        selectFolder(prefix);
        QTest::keyClick(&m_driver->find<QWidget>("keyTree"), Qt::Key_Delete);
        confirm("Delete 2 keys");
    };
    rename();
    closeRefusal();
    remove("old/");
    closeRefusal();
    QCOMPARE(value("old/a") + value("old/b") + value("new/a"), "12");

    option().trigger();
    rename();
    selectFolder("new/");
    QCOMPARE(value("old/a") + value("new/b") + value("new/a"), "21");
    command("expiry");
    enter("ttl", QStringLiteral("2h"));
    waitForJob();
    QVERIFY(m_cluster->rest(0).get("/key/new/a?meta").body.contains("expires_at"));
    remove("new/");
    waitForJob();
    QCOMPARE(value("new/a") + value("new/b"), "");
}

void WithoutMajorityTest::optionEndsWhenTheMajorityIsBack()
{
    option().trigger();
    QVERIFY(option().isChecked());
    QVERIFY(m_cluster->node(1).restart());
    VERIFY_SOON(!option().isChecked());
}

QTEST_MAIN(WithoutMajorityTest)
#include "tst_without_majority.moc"
