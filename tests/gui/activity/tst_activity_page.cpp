// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/widgets/chart.h"
#include "tests/gui/support/redis_window_test.h"

#include <QJsonArray>
#include <QLineEdit>
#include <QRegularExpression>
#include <QTabBar>
#include <QTreeWidget>

using namespace dynakv;
using namespace dynakv::admin;
using namespace dynakv::test;

class ActivityPageTest final : public RedisWindowTest
{
    Q_OBJECT
    enum class Panel : quint8 { Load, Slow, Clients, Channels, Memory };

    void show(Panel panel)
    {
        connectWindow();
        m_driver->shortcut(Qt::Key_4);
        m_driver->find<QTabBar>("activityTabs").setCurrentIndex(static_cast<int>(panel));
    }

private Q_SLOTS:
    void loadFromBeforeTheConnectionIsShown()
    {
        QCOMPARE(redis("SET a 1"), R"({"status":"OK"})");
        const auto isRecorded = [this] {
            const auto samples = rest().get("/v1/load").object()[u"samples"].toArray();
            return std::ranges::any_of(samples.toVariantList(), [](const QVariant &each) {
                return each.toMap()[QStringLiteral("requests_per_second")].toDouble() > 0;
            });
        };
        VERIFY_SOON(redis("GET a") == "\"1\"" && isRecorded());
        show(Panel::Load);
        const auto &chart = m_driver->find<Chart>("loadRate");
        VERIFY_SOON(!chart.runs(2).isEmpty());
        const QString node = QString::fromUtf8(m_cluster->node(1).address().toString());
        QString readings;
        for (int x = 0; x < chart.width(); ++x)
            readings += chart.readingAt(x).join(u'\n') + u'\n';
        QVERIFY(readings.contains(QRegularExpression(node + QLatin1String(": (0[.,]|[1-9])"))));
    }

    void slowRequestOfAnotherNodeIsListed()
    {
        QCOMPARE(redis("CONFIG SET slowlog-log-slower-than 0"), R"({"status":"OK"})");
        write("sluggish", "1");
        show(Panel::Slow);
        VERIFY_SOON(cells("slowList").contains(u"sluggish|PUT /key/{key}|"));
    }

    void clientsAreCounted()
    {
        show(Panel::Clients);
        VERIFY_SOON(label("clientState").startsWith("0 Redis clients"));
    }

    void messagesAreHeardAndPublished()
    {
        show(Panel::Channels);
        enter("channelPatterns", QStringLiteral("news.*, alarm"));
        VERIFY_SOON(label("channelState").startsWith("Listening"));
        QCOMPARE(redis("PUBLISH other no"), "0");
        QCOMPARE(redis("PUBLISH news.eu <b>first"), "1");
        VERIFY_SOON(cells("channelMessages").startsWith(u"<b>first|news.eu|"));
        m_driver->press("channelPause");
        m_driver->find<QLineEdit>("publishChannel").setText(QStringLiteral("alarm"));
        enter("publishMessage", QStringLiteral("second"));
        COMPARE_SOON(label("publishState"), "Sent to 1 subscriber.");
        VERIFY_SOON(label("channelState").contains("2 messages"));
        QVERIFY(!cells("channelMessages").contains(u"second"));
        m_driver->press("channelPause");
        QVERIFY(cells("channelMessages").startsWith(u"second|alarm|"));

        m_cluster->node(0).killHard();
        VERIFY_SOON(label("channelState").contains("some may be missing"));
        COMPARE_SOON(redis("PUBLISH alarm third"), "1");
        VERIFY_SOON(cells("channelMessages").startsWith(u"third|"));
        m_driver->press("channelSubscribe");
        COMPARE_SOON(redis("PUBLISH alarm fourth"), "0");
    }

    void memoryIsShownByPrefixKindAndExpiry()
    {
        redis("SET cache:page:1 " + QByteArray(9000, 'x') + " EX 600");
        redis("HSET user:1 name ada");
        redis("RPUSH jobs a");
        VERIFY_SOON(m_cluster->rest(0).get("/key/redis/0/jobs").status == 200);
        show(Panel::Memory);
        m_driver->window().session().setPlace(Place::ofDatabase(0));
        VERIFY_SOON(label("memoryState").startsWith("3 keys") &&
                    cells("memoryFolders").startsWith(u"cache:|1|8.8 KiB"));
        QVERIFY(cells("memoryFolders").contains(u"(other keys)|1|"));
        QVERIFY(cells("memoryKinds").startsWith(u"String|1|") &&
                cells("memoryKinds").contains(u"Hash|1|"));
        QVERIFY(cells("memoryExpiries").startsWith(u"Within an hour|1|") &&
                cells("memoryExpiries").contains(u"Never|2|"));
        auto &folders = m_driver->find<QTreeWidget>("memoryFolders");
        Q_EMIT folders.activated(folders.model()->index(0, 0));
        VERIFY_SOON(cells("memoryFolders").startsWith(u"cache:page:|1|"));
    }
};

QTEST_MAIN(ActivityPageTest)
#include "tst_activity_page.moc"
