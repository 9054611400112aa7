// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/bulk/bulk_job.h"
#include "admin-gui/keys/key_actions.h"
#include "tests/gui/support/window_test.h"

#include <QAbstractButton>
#include <QApplication>
#include <QStatusBar>

using namespace dynakv::admin;
using namespace dynakv::test;

/// A forgotten slash deletes nothing in the real window, against real nodes.
class PartialPrefixTest final : public DaemonsWindowTest
{
    Q_OBJECT
private Q_SLOTS:
    void commandsAreRefusedAlsoWithoutANeighbour();
    void selectionOfAFilterIsDeletedOnlyOnRequest();
    void previewAsksOnlyIfItDeletes();

private:
    void refuse() { confirm("also matches longer names", 1); }
    void insist() { confirm("also matches longer names", 0); }
};

void PartialPrefixTest::commandsAreRefusedAlsoWithoutANeighbour()
{
    write("app/port", "1");
    connectWindow();
    KeyActions &actions = *m_driver->window().findChild<KeyActions *>();
    const KeyRange partial{"app"};
    actions.remove({partial});
    refuse();
    waitForJob();
    actions.duplicate(partial, true, "/");
    refuse();
    waitForJob();
    actions.changeExpiry({partial});
    enter("ttl", QStringLiteral("1h"));
    VERIFY_SOON(m_driver->questionTitle().contains(u"longer names"));
    refuse();
    waitForJob();
    for (const char *const typed : {"app", "app*", "app*port", "redis/1"}) {
        actions.removeMatches(*KeyFilter::parse({}, QLatin1String(typed)), "/", {});
        refuse();
        waitForJob();
    }
    QCOMPARE(rest().value("app/port"), "1");
    QVERIFY(!expires("app/port"));

    actions.remove({{"app/"}});
    confirm("Delete 1 key");
    COMPARE_SOON(rest().value("app/port"), "");
}

void PartialPrefixTest::selectionOfAFilterIsDeletedOnlyOnRequest()
{
    QByteArray lines;
    for (int i = 0; i < 3000; ++i) // More than the list loads at first.
        lines += R"({"op":"put","value":1,"key":"app/)" + QByteArray::number(i) + "\"}\n";
    QCOMPARE(rest().batch(lines, "?w=all&timeout=60000", 60'000).status, 200);
    write("app-dev/port", "2");
    write("a", "3");
    connectWindow();
    m_driver->filter(QStringLiteral("app"));
    QVERIFY(m_driver->clickKey("app-dev/port"));
    COMPARE_SOON(m_driver->keys().model()->index(0, 0).data().toString(), u"app-dev/port");
    QTest::keyClick(&m_driver->keys(), Qt::Key_A, Qt::ControlModifier);
    QTest::keyClick(&m_driver->keys(), Qt::Key_Delete);
    insist();
    confirm("Delete");
    VERIFY_SOON(m_driver->window().statusBar()->currentMessage().startsWith(u"Deleted"));
    COMPARE_SOON(rest().value("app-dev/port"), "");
    QCOMPARE(rest().value("a"), "3");
}

void PartialPrefixTest::previewAsksOnlyIfItDeletes()
{
    Cluster target(1);
    QVERIFY(target.start());
    QVERIFY(target.rest(0).putValue("app-dev/port", "2"));
    write("app/port", "1");
    connectWindow();
    const auto copy = [&] {
        waitForJob();
        (new BulkJob(&m_driver->window(), m_driver->window().session(), {}))
            ->copy("app", {QString::fromUtf8(target.node(0).address().toString())});
    };
    copy();
    QCOMPARE(previewRows().join(','), "app-dev/port To delete,+app/port New");
    m_driver->press("previewApply");
    COMPARE_SOON(target.rest(0).value("app/port"), "1");

    copy();
    QCOMPARE(previewRows().join(','), "app-dev/port To delete");
    m_driver->find<QAbstractButton>("previewDeleted").click();
    m_driver->press("previewApply");
    refuse();
    QVERIFY(m_driver->find<QWidget>("previewDialog").isVisible());
    QCOMPARE(target.rest(0).value("app-dev/port"), "2");
    m_driver->press("previewApply");
    insist();
    COMPARE_SOON(target.rest(0).value("app-dev/port"), "");
}

QTEST_MAIN(PartialPrefixTest)
#include "tst_partial_prefix.moc"
