// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/history.h"
#include "daemon/core/data/hybrid_clock.h"
#include "shared/transfer/future_entries.h"

#include <QTest>

using namespace dynakv;
using core::clockAt;
using core::HistoryEntry;
using transfer::FutureEntries;

/// Tests the new versions of history entries against the entries of the daemon.
class TestFutureEntries : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void otherKeysStay();
    void entriesKeepTheirOrderAndTheirFields();
    void laterRestoreWritesTheSameEntries();

private:
    static constexpr qint64 kNowMs = 1'800'000'000'000;
    static constexpr quint64 kFuture = quint64{1} << 62;

    /// In the order of a backup. The times are out of order, missing, or in the future too.
    const std::vector<HistoryEntry> m_entries{
        {"a", {~quint64{0}, 1}, HistoryEntry::Kind::Delete, kNowMs - 5000, {7, "ci"}},
        {"a", {kFuture, 9}, HistoryEntry::Kind::Put, kNowMs - 1000},
        {"a", {kFuture, 8}, HistoryEntry::Kind::Put, kNowMs - 1000},
        {"a", {kFuture, 8}, HistoryEntry::Kind::Found, kNowMs - 9000},
        {"a", {clockAt(kNowMs), 1}, HistoryEntry::Kind::Put, kNowMs},
        {"b", {kFuture, 8}, HistoryEntry::Kind::Put, 2 * kNowMs},
        {"b", {kFuture, 7}, HistoryEntry::Kind::Put, 0},
        {"b", {5, 7}, HistoryEntry::Kind::Put, kNowMs}};
};

void TestFutureEntries::otherKeysStay()
{
    FutureEntries future(kNowMs);
    future.rewrite(m_entries.front().recordKey());
    for (const QByteArray &key : {QByteArray(200, '\0'), base::api::kHiddenPrefix.toByteArray(),
                                  HistoryEntry{"b", {clockAt(kNowMs + 30'000), 1}}.recordKey()})
        QCOMPARE(future.rewrite(key), key);
    QCOMPARE(future.count(), 1);
}

void TestFutureEntries::entriesKeepTheirOrderAndTheirFields()
{
    FutureEntries future(kNowMs);
    std::vector<core::Version> versions;
    for (std::size_t i = 0; i < m_entries.size(); ++i) {
        auto entry = HistoryEntry::fromRecordKey(future.rewrite(m_entries[i].recordKey()));
        QVERIFY(entry && entry->version.clock <= clockAt(kNowMs));
        versions.push_back(std::exchange(entry->version, m_entries[i].version));
        QVERIFY(entry == m_entries[i]);
        if (i > 0 && m_entries[i - 1].key == entry->key)
            QVERIFY((versions[i - 1] <=> versions[i]) ==
                    (m_entries[i - 1].version <=> entry->version));
    }
    QCOMPARE(versions.front().clockMs(), kNowMs - 5000);
}

void TestFutureEntries::laterRestoreWritesTheSameEntries()
{
    FutureEntries first(kNowMs);
    FutureEntries second(kNowMs + 86'400'000);
    for (const HistoryEntry &entry : m_entries)
        QCOMPARE(second.rewrite(entry.recordKey()), first.rewrite(entry.recordKey()));
}

QTEST_APPLESS_MAIN(TestFutureEntries)
#include "tst_future_entries.moc"
