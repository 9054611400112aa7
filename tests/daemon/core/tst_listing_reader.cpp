// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/lists/listing_reader.h"
#include "tests/daemon/core/context_bench.h"
#include "tests/daemon/core/effects_in.h"

#include <QTest>

#include <functional>

using namespace dynakv;
using namespace dynakv::core;

namespace {

using Change = std::function<void(Listing &)>;

ListedKey keyRow(const QByteArray &key)
{
    return {key, {5, 1}, 2, 0};
}

/// A listing of prefix `p/`, grouped at `/`, from `p/c` on.
ListQuery groupedQuery()
{
    ListQuery query;
    query.prefix = "p/";
    query.delimiter = "/";
    query.from = "p/c";
    query.limit = 3;
    return query;
}

ListedPage groupedPage()
{
    ListedPage page;
    page.listing.keys = {keyRow("p/c"), keyRow("p/e")};
    page.listing.prefixes = {{"p/d/", 7, false}};
    page.listing.hasMore = true;
    page.listing.totalEstimate = 100;
    return page;
}

/// A node that asks. The test acts as the members at links 2, 3 and 4.
struct Bench : testing::ContextBench
{
    void list(int timeoutMs = 1000, std::deque<LinkId> links = {2, 3, 4}, bool hasValues = false)
    {
        reader.list({{groupedQuery(), hasValues, timeoutMs}, answerTo<ListingRequest>(7)},
                    std::move(links), {{5000}, out});
    }
    /// Returns the requests to the members and their links, in order.
    [[nodiscard]] auto asked() const { return testing::messagesIn<ListRequest>(out); }
    void answer(LinkId link, const ListedPage &page, bool isAnswered = true)
    {
        reader.answered(link, {asked().back().second.id, isAnswered, page}, {{5001}, out});
    }
    [[nodiscard]] auto outcome() const { return testing::outcomeIn<ListingRequest>(out, 7); }

    WriteWaits waits{node, leases};
    ListingReader reader{node, leases, waits};
    Effects out;
};

using Failure = std::function<void(Bench &)>;

} // namespace

class TestListingReader : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void firstLinkIsAsked();
    void nextLinkIsAskedAfterFailure_data();
    void nextLinkIsAskedAfterFailure();
    void answersFromWrongLinkAreIgnored();
    void refusalGivesReason();
    void requestsAboveLimitWait();
    void listingsWithValuesShareOnePage();
    void fewListingsRunWhileValuesAreLarge();
    void invalidPageIsRejected_data();
    void invalidPageIsRejected();
    void unrequestedValuesAreRejected();
    void valuesMustMatchListedKeys();
    void descendingPageIsChecked();
};

void TestListingReader::firstLinkIsAsked()
{
    Bench bench;
    bench.list();
    QCOMPARE(bench.asked().size(), 1U);
    QCOMPARE(bench.asked().front().first, 2U);
    bench.answer(2, groupedPage());
    QVERIFY(bench.outcome() && bench.outcome()->page == groupedPage());
    bench.reader.linkLost(2, {{5002}, bench.out});
    bench.reader.expire({{99'000}, bench.out});
    QCOMPARE(bench.asked().size(), 1U);
}

void TestListingReader::nextLinkIsAskedAfterFailure_data()
{
    QTest::addColumn<Failure>("fail");
    const auto row = [](const char *name, const Failure &fail) { QTest::newRow(name) << fail; };

    row("refused", [](Bench &bench) { bench.answer(2, {}, false); });
    row("link lost", [](Bench &bench) { bench.reader.linkLost(2, {{5001}, bench.out}); });
    row("invalid page", [](Bench &bench) {
        bench.answer(2, {{{keyRow("other")}, {}, false, 1, {}}, {}, 0, 0});
    });
    row("late", [](Bench &bench) {
        bench.reader.expire({{5499}, bench.out});
        QCOMPARE(bench.asked().size(), 1U);
        bench.reader.expire({{5500}, bench.out});
    });
}

void TestListingReader::nextLinkIsAskedAfterFailure()
{
    QFETCH(const Failure, fail);
    Bench bench;
    bench.list();
    fail(bench);
    QCOMPARE(bench.asked().size(), 2U);
    QCOMPARE(bench.asked().back().first, 3U);
    QVERIFY(!bench.outcome());

    bench.answer(3, groupedPage());
    QVERIFY(bench.outcome() && bench.outcome()->page == groupedPage());
}

void TestListingReader::answersFromWrongLinkAreIgnored()
{
    Bench bench;
    bench.list();
    bench.answer(3, groupedPage());
    bench.reader.answered(2, {99, true, groupedPage()}, {{5001}, bench.out});
    QVERIFY(!bench.outcome());
    // A lost link is skipped.
    bench.reader.linkLost(3, {{5001}, bench.out});
    bench.reader.linkLost(2, {{5001}, bench.out});
    QCOMPARE(bench.asked().back().first, 4U);
    bench.answer(4, groupedPage());
    QVERIFY(bench.outcome());
}

void TestListingReader::refusalGivesReason()
{
    Bench alone;
    alone.list(1000, {});
    QVERIFY(alone.outcome() && !alone.outcome()->page);
    QVERIFY(alone.outcome()->detail.contains("no connection"));

    Bench silent;
    silent.list(1000, {2, 3});
    silent.reader.expire({{5500}, silent.out});
    silent.reader.expire({{5999}, silent.out});
    QVERIFY(!silent.outcome()); // The last member may use all remaining time.
    silent.reader.expire({{6000}, silent.out});
    QVERIFY(silent.outcome() && !silent.outcome()->page);
    QVERIFY(silent.outcome()->detail.contains("in time"));
}

void TestListingReader::requestsAboveLimitWait()
{
    Bench bench;
    const auto isQuestion = [](const Effect &each) { return std::holds_alternative<Send>(each); };
    for (std::size_t i = 0; i <= ListingReader::kListingsMax; ++i)
        bench.reader.list({{}, answerTo<ListingRequest>(100 + i)}, {2}, {{5000}, bench.out});
    QCOMPARE(std::ranges::count_if(bench.out, isQuestion), ListingReader::kListingsMax);
    QCOMPARE(bench.out.size(), ListingReader::kListingsMax);

    const quint64 first = std::get<ListRequest>(std::get<Send>(bench.out.front()).message).id;
    bench.out.clear();
    bench.reader.answered(2, {first, true}, {{5001}, bench.out});
    QCOMPARE(std::ranges::count_if(bench.out, isQuestion), 1);

    bench.out.clear();
    ListingRequest hurried;
    hurried.timeoutMs = 10;
    bench.reader.list({hurried, answerTo<ListingRequest>(99)}, {2}, {{5001}, bench.out});
    QVERIFY(bench.out.empty());
    bench.reader.expire({{5007}, bench.out});
    QCOMPARE(bench.out.size(), 1);
    QVERIFY(std::get<Answered<ListingRequest>>(bench.out.front())
                .outcome.detail.contains("overloaded"));
}

void TestListingReader::listingsWithValuesShareOnePage()
{
    Bench bench;
    for (int count = 1; count <= 3; ++count) {
        bench.list(1000, {2}, true);
        QCOMPARE(bench.asked().back().second.pageBytesMax,
                 base::limits::kValuePageBytesMax / count);
    }
}

void TestListingReader::fewListingsRunWhileValuesAreLarge()
{
    for (const auto &[valueBytes, running] : {std::pair(10, 32U), std::pair(8 << 20, 2U)}) {
        Bench bench;
        bench.list(1000, {2}, true);
        ListedPage page = groupedPage();
        page.values = {{.key = "p/c", .version = {5, 1}}};
        page.values[0].value = QByteArray(valueBytes, 'v');
        bench.answer(2, page);
        QVERIFY(bench.outcome() && bench.outcome()->page);
        bench.out.clear();
        for (int i = 0; i < 40; ++i)
            bench.list(1000, {2}, true);
        QCOMPARE(bench.asked().size(), running);
        bench.list();
        QCOMPARE(bench.asked().size(), running + 1); // A listing of keys does not wait for them.
    }
}

void TestListingReader::invalidPageIsRejected_data()
{
    QTest::addColumn<Change>("change");
    const auto row = [](const char *name, const Change &change) { QTest::newRow(name) << change; };

    row("another prefix", [](Listing &page) { page.keys.back().key = "q/e"; });
    row("before `from`", [](Listing &page) { page.keys.front().key = "p/b"; });
    row("out of order", [](Listing &page) { std::swap(page.keys[0], page.keys[1]); });
    row("twice", [](Listing &page) { page.keys[1] = page.keys[0]; });
    row("inside a group", [](Listing &page) { page.keys.back().key = "p/e/f"; });
    row("too many rows", [](Listing &page) { page.keys.push_back(keyRow("p/f")); });
    row("more, but no row", [](Listing &page) {
        page.keys.clear();
        page.prefixes.clear();
    });
    row("an empty group", [](Listing &page) { page.prefixes.front().count = 0; });
    row("a group of another depth", [](Listing &page) { page.prefixes.front().prefix = "p/d/e/"; });
    row("a group before `from`", [](Listing &page) { page.prefixes.front().prefix = "p/b/"; });
    row("the prefix as a group", [](Listing &page) { page.prefixes.front().prefix = "p/"; });
    row("groups out of order", [](Listing &page) {
        page.keys.pop_back();
        page.prefixes = {{"p/e/", 1, false}, {"p/d/", 1, false}};
    });
    row("a negative estimate", [](Listing &page) { page.totalEstimate = -1; });
    row("a negative size", [](Listing &page) { page.keys.front().valueBytes = -1; });
}

void TestListingReader::invalidPageIsRejected()
{
    QFETCH(const Change, change);
    ListedPage page = groupedPage();
    QVERIFY(isAnswerTo(groupedQuery(), page));
    change(page.listing);
    QVERIFY(!isAnswerTo(groupedQuery(), page));
}

void TestListingReader::unrequestedValuesAreRejected()
{
    ListedPage page = groupedPage();
    page.values = {{"p/c", RecordKind::Value, {5, 1}}};
    Bench bench;
    bench.list(1000, {2});
    bench.answer(2, page);
    QVERIFY(bench.outcome() && !bench.outcome()->page);
}

void TestListingReader::valuesMustMatchListedKeys()
{
    ListedPage page = groupedPage();
    const Record first{"p/c", RecordKind::Value, {5, 1}, 0, {}, {}, "12"};
    const Record second{"p/e", RecordKind::Value, {6, 1}, 0, {}, {}, "123"};
    page.values = {first, second};
    QVERIFY(isAnswerTo(groupedQuery(), page));
    page.values = {second}; // The other key was deleted before its value was read.
    QVERIFY(isAnswerTo(groupedQuery(), page));
    page.values = {second, first};
    QVERIFY(!isAnswerTo(groupedQuery(), page));
    page.values = {first, first};
    QVERIFY(!isAnswerTo(groupedQuery(), page));
    page.values = {{"p/x", RecordKind::Value, {5, 1}}};
    QVERIFY(!isAnswerTo(groupedQuery(), page));
    page.values = {{"p/c", RecordKind::Tombstone, {7, 1}}};
    QVERIFY(!isAnswerTo(groupedQuery(), page));
}

void TestListingReader::descendingPageIsChecked()
{
    ListQuery query = groupedQuery();
    query.order = Order::Descending;
    query.from = "p/d/m";
    ListedPage page;
    page.listing.keys = {keyRow("p/c"), keyRow("p/b")};
    page.listing.prefixes = {{"p/d/", 1, false}};
    QVERIFY(isAnswerTo(query, page));
    query.after = "p/d/";
    QVERIFY(!isAnswerTo(query, page)); // The group was on the previous page.
    page.listing.prefixes.clear();
    QVERIFY(isAnswerTo(query, page));
    query.after = "p/c";
    QVERIFY(!isAnswerTo(query, page));
}

QTEST_APPLESS_MAIN(TestListingReader)
#include "tst_listing_reader.moc"
