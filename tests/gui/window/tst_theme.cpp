// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/cluster/node_picture.h"
#include "admin-gui/shell/theme.h"
#include "tests/gui/support/window_driver.h"
#include "tests/support/cluster_fixture.h"

#include <QApplication>
#include <QScrollArea>
#include <QStyle>

using namespace dynakv::admin;
using namespace dynakv::test;

/// The sizes and the style of the window as users get it, with its style sheet.
class ThemeTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void initTestCase() { m_theme.apply(Theme::Choice::Light); }
    void mnemonicsAreUnderlinedOnlyWithAlt();
    void sixNodesFitSmallWindowAndStayInPlace();

private:
    Theme m_theme{*qApp};
};

void ThemeTest::mnemonicsAreUnderlinedOnlyWithAlt()
{
    WindowDriver driver;
    const auto underlines = [&] {
        return driver.window().style()->styleHint(QStyle::SH_UnderlineShortcut);
    };
    QVERIFY(!underlines());
    QTest::keyPress(&driver.window(), Qt::Key_Alt);
    QVERIFY(underlines());
    QTest::keyRelease(&driver.window(), Qt::Key_Alt);
    QVERIFY(!underlines());
}

void ThemeTest::sixNodesFitSmallWindowAndStayInPlace()
{
    Cluster cluster(6);
    QVERIFY(cluster.start());
    WindowDriver driver;
    QVERIFY(driver.connectTo(cluster.node(0).address()));
    driver.window().resize(1024, 640);
    driver.press("page1");
    const auto &headline = driver.find<QLabel>("clusterHeadline");
    COMPARE_SOON(headline.text(), u"All is well. 6 nodes are up");
    const QWidget *const page = driver.find<QScrollArea>("clusterPage").viewport();
    const auto places = [&] {
        QCoreApplication::sendPostedEvents();
        QList<QRect> all;
        for (int node = 0; node < cluster.size(); ++node) {
            const QWidget *const card = driver.card(cluster.node(node).address());
            all += QRect(card->mapTo(page, QPoint()), card->size());
        }
        return all;
    };
    COMPARE_SOON(driver.window().size(), QSize(1024, 640));
    VERIFY_SOON(std::ranges::all_of(
        places(), [&](const QRect &each) { return page->rect().contains(each); }));
    const QList<QRect> before = places();
    cluster.node(5).killHard();
    VERIFY_SOON(headline.text().startsWith(u"1 node is down"));
    COMPARE_SOON(places(), before);
}

QTEST_MAIN(ThemeTest)
#include "tst_theme.moc"
