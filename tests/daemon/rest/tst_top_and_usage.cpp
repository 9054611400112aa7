// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/text/report_readers.h"
#include "tests/daemon/rest/api_test.h"

#include <QTest>

using namespace dynakv;
using base::api::KeyUsage;

/// Tests the handlers of `/v1/top` and `/v1/usage`.
class TestTopAndUsage : public test::ApiTest
{
    Q_OBJECT

private:
    /// Adds up all pages, and counts them in m_pages.
    KeyUsage usageOf(const QByteArray &query)
    {
        KeyUsage usage;
        m_pages = 0;
        do {
            const QByteArray after = usage.next.isEmpty() ? QByteArray() : "&after=" + usage.next;
            usage.addPage(*text::keyUsageFromJson(get("/v1/usage?" + query + after).body));
            ++m_pages;
        } while (!usage.next.isEmpty());
        return usage;
    }

    int m_pages = 0;

private Q_SLOTS:
    void tokenSeesOnlyKeysThatItMayRead()
    {
        server::Activity &activity = m_api->context.metrics->connections.activity;
        const auto caller = std::make_shared<base::api::Caller>(base::api::Caller{"10.0.0.9"});
        for (const char *const key : {"session/secret", "session/secret", "config/\xff"})
            activity.addSample(caller, key);
        activity.tick(1000);
        http::HttpRequest top = request(http::Method::Get, "/v1/top");
        const auto all = text::loadReportFromJson(response(top).body);
        QCOMPARE(all->keys.size(), 2);
        QCOMPARE(all->keys[0], (base::api::BusyRow{"session/secret", *caller, 2}));
        QVERIFY(!all->mayHideKeys);

        top.rights = std::make_shared<security::Rights>(
            security::Rights{.canMonitor = true, .readPrefixes = {"config/"}});
        QVERIFY(!response(top).body.contains("secret"));
        const auto some = text::loadReportFromJson(response(top).body);
        QCOMPARE(some->keys.size(), 1);
        QCOMPARE(some->keys[0].key, "config/\xff");
        QVERIFY(some->mayHideKeys);
        QCOMPARE(some->clients, all->clients);
    }

    void usageCountsEachLiveKeyOnce()
    {
        for (int i = 0; i < 25'000; ++i)
            store("many/" + QByteArray::number(100'000 + i), "1");
        store("big/x/y", QByteArray(900, '1'));
        store("big/gone", QByteArray(950, '1'), {}, kNowMs - 1);
        store("loose", "12");
        const KeyUsage usage = usageOf("prefix=");
        QCOMPARE(m_pages, 3);
        QCOMPARE(usage.folders,
                 (std::vector<KeyUsage::Folder>{{"big/", 1, 907}, {"many/", 25'000, 25'000 * 12}}));
        QCOMPARE(usage.keys, 25'002);
        QCOMPARE(usage.bytes, 907 + 25'000 * 12 + 7);
        QCOMPARE(usage.largest.size(), KeyUsage::kLargestMax);
        QCOMPARE(usage.largest[0], (KeyUsage::LargeKey{"big/x/y", 907}));
        QCOMPARE(usageOf("prefix=big/").folders,
                 (std::vector<KeyUsage::Folder>{{"big/x/", 1, 907}}));
        QCOMPARE(usageOf("prefix=l&delimiter=oo").folders.at(0).prefix, "loo");
    }

    void pageOfUsageHasALimitForFolders()
    {
        for (int i = 0; i < 3000; ++i)
            store(QByteArray::number(i) + "/a", "1");
        QCOMPARE(usageOf("prefix=").folders.size(), 3000);
        QVERIFY(m_pages >= 3);
        QCOMPARE(get("/v1/usage?after=abc").status, 400);
    }
};

QTEST_GUILESS_MAIN(TestTopAndUsage)
#include "tst_top_and_usage.moc"
