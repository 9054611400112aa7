// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/server/activity.h"

#include <QTest>

using namespace dynakv;
using base::api::BusyRow;

/// Tests how one HTTP thread finds its busiest keys and clients.
class TestActivity : public QObject
{
    Q_OBJECT

private:
    static server::CallerPtr callerWith(const QByteArray &address, const QByteArray &token = {})
    {
        return std::make_shared<base::api::Caller>(base::api::Caller{address, token});
    }
    /// Returns whether the request was sampled.
    static bool send(server::Activity &activity, const server::CallerPtr &caller,
                     const QByteArray &key)
    {
        activity.addResponse(server::Port::Second, 100, false);
        const bool isSampled = activity.isSampled();
        if (isSampled)
            activity.addSample(caller, key);
        return isSampled;
    }

private Q_SLOTS:
    void fewRequestsAreCountedExactly()
    {
        server::Activity activity;
        const auto caller = callerWith("10.0.0.1");
        for (const char *const key : {"a", "b", "a", ""})
            send(activity, caller, key);
        QCOMPARE(activity.report().ms, 0);
        QVERIFY(activity.tick(2000));
        const server::Activity::Report report = activity.report();
        QCOMPARE(report.keys, (std::vector<BusyRow>{{"a", *caller, 1}, {"b", *caller, 0.5}}));
        QCOMPARE(report.clients, (std::vector<BusyRow>{{{}, *caller, 2}}));
        QCOMPARE(report.responses[1].tookUs.count, 4);
    }

    void reportCoversTheLastThreeSlices()
    {
        server::Activity activity;
        activity.addResponse(server::Port::Http, 5, true);
        send(activity, callerWith("10.0.0.1"), "a");
        for (qint64 nowMs = 500; nowMs <= 3500; nowMs += 500)
            activity.tick(nowMs);
        QCOMPARE(activity.report().ms, 3000);
        QCOMPARE(activity.report().responses[0].errors, 1);
        QCOMPARE(activity.report().keys.size(), 1);
        activity.tick(4000);
        QCOMPARE(activity.report().responses[0].errors, 0);
        QCOMPARE(activity.report().responses[0].tookUs, base::HistogramCounts());
        QVERIFY(activity.report().keys.empty());
        QCOMPARE(activity.responses(server::Port::Http).errors, 1);
    }

    void oneTokenAtManyAddressesIsOneClient()
    {
        server::Activity activity;
        for (const char *const address : {"10.0.0.1", "10.0.0.2", "10.0.0.3"})
            send(activity, callerWith(address, "ab"), {});
        activity.tick(1000);
        QCOMPARE(activity.report().clients, (std::vector<BusyRow>{{{}, {"10.0.0.3", "ab"}, 3}}));
    }

    /// The hot key comes in a fixed rhythm, which a fixed gap between samples would miss.
    void hotKeyIsFoundInEvenTrafficWithFewSamples()
    {
        server::Activity activity;
        const auto caller = callerWith("10.0.0.1");
        int samples = 0;
        for (int i = 1; i <= 600'000; ++i) {
            samples +=
                send(activity, caller, i % 32 == 7 ? "hot" : QByteArray::number(i % 100'000));
            activity.tick(i / 200'000 * 1000);
        }
        const auto rows = base::api::busiestOf(activity.report().keys, 2);
        QCOMPARE(rows.at(0).key, "hot");
        QVERIFY(rows[0].isEstimated);
        QVERIFY2(qAbs(rows[0].perSecond - 6250) < 2500,
                 QByteArray::number(rows[0].perSecond).constData());
        QCOMPARE(rows.size(), 1); // Chance alone makes no key stand out.
        QVERIFY(qAbs(activity.report().clients.at(0).perSecond - 200'000) < 2000);
        QVERIFY(samples < 600'000 / 50);
    }

    void sketchKeepsItsSizeAndNeverCountsTooMuch()
    {
        server::SpaceSaving sketch;
        for (int i = 0; i < 10'000; ++i)
            sketch.add(i % 100 == 99 ? "hot" : QByteArray::number(i), nullptr, 1);
        QCOMPARE(sketch.entries().size(), server::SpaceSaving::kEntries);
        QVERIFY(!sketch.isExact());
        for (const server::SpaceSaving::Entry &entry : sketch.entries())
            QCOMPARE(entry.weight, entry.name == "hot" ? 100 : 1);
        QCOMPARE(std::ranges::count(sketch.entries(), "hot", &server::SpaceSaving::Entry::name), 1);
    }
};

QTEST_GUILESS_MAIN(TestActivity)
#include "tst_activity.moc"
