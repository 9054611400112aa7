// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/key_finder.h"
#include "tests/gui/support/soon.h"
#include "tests/shared/client/fake_listing.h"

#include <QTest>

using namespace dynakv;
using namespace dynakv::admin;

namespace {

/// A source that answers each listing in the next turn of the event loop.
class AnsweringSource final : public KeySource
{
public:
    using Answer = std::function<client::Result<base::api::KeyPage>(const client::ListQuery &)>;

    explicit AnsweringSource(Answer answer)
        : m_answer(std::move(answer))
    {
    }
    void fetchKeys(const client::ListQuery &query, QObject *context,
                   client::Callback<base::api::KeyPage> done) override
    {
        ++m_requests;
        QMetaObject::invokeMethod(
            context, [done, answer = m_answer(query)] { done(answer); }, Qt::QueuedConnection);
    }
    [[nodiscard]] int requests() const { return m_requests; }

private:
    Answer m_answer;
    int m_requests = 0;
};

AnsweringSource::Answer listingOf(QByteArrayList keys)
{
    std::ranges::sort(keys);
    return [keys](const client::ListQuery &query) {
        return client::Result<base::api::KeyPage>{
            test::listKeys({keys.size(), [&keys](qint64 at) { return keys.at(at); }}, query)};
    };
}

/// Returns the rows of all pages. A folder has its count behind it.
QByteArray allRowsOf(KeySource &source, client::ListQuery query)
{
    QObject context;
    QByteArrayList rows;
    do {
        std::optional<base::api::KeyPage> page;
        source.fetchKeys(query, &context, [&page](const auto &answer) { page = answer.value; });
        while (!page)
            QCoreApplication::sendPostedEvents();
        const std::vector<FolderRow> some = rowsOf(*page);
        if (std::ssize(some) > query.limit ||
            (!page->next.isEmpty() && std::ssize(some) < query.limit))
            return "a page has the wrong size";
        for (const FolderRow &row : some)
            rows += row.folder()
                        ? QByteArray(row.name() + '=' + QByteArray::number(row.folder()->count))
                        : row.name();
        query.after = page->next;
    } while (!query.after.isEmpty());
    return rows.join(' ');
}

} // namespace

/// The rules for which keys a list has, without a window.
class KeyFilterTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void filterMatchesNames_data();
    void filterMatchesNames();
    void restKeysSkipDatabasesOnEachPage_data();
    void restKeysSkipDatabasesOnEachPage();
    void largeDatabaseIsSkippedInOneStep();
    void folderCountsNoMoreThanItsParent();
};

void KeyFilterTest::filterMatchesNames_data()
{
    QTest::addColumn<QByteArray>("place");
    QTest::addColumn<QString>("typed");
    QTest::addColumn<QByteArray>("key");
    QTest::addColumn<bool>("matches");
    const auto row = [](const char *name, const char *place, const char *typed, const char *key,
                        bool matches) {
        QTest::newRow(name) << QByteArray(place) << QString::fromUtf8(typed) << QByteArray(key)
                            << matches;
    };
    row("start", "", "session:a*", "session:abc", true);
    row("anchored at the start", "", "session:a*", "oauth_session:abc", false);
    row("anchored at the end", "", "*:a", "x:ab", false);
    row("same case", "", "*mail", "MAIL", false);
    row("star may be empty", "", "a**b", "ab", true);
    row("parts do not overlap", "", "ab*ba", "aba", false);
    row("parts in order", "", "*b*a*", "ab", false);
    row("last part repeats", "", "a*b", "abab", true);
    row("escaped star", "", "a\\x2a", "a*b", true);
    row("escaped star is no wildcard", "", "a\\x2a", "ab", false);
    row("REST keys lack databases", "", "*", "redis/0/a", false);
    row("REST pattern lacks databases", "", "redis/*", "redis/15/a", false);
    row("no such database", "", "redis/*", "redis/16/a", true);
    row("name in a database", "redis/1/", "a*", "redis/1/ab", true);
    row("other database", "redis/1/", "*", "redis/10/ab", false);
    row("prefix is no part of the name", "redis/1/", "*redis*", "redis/1/ab", false);
}

void KeyFilterTest::filterMatchesNames()
{
    QFETCH(const QByteArray, place);
    QFETCH(const QString, typed);
    QFETCH(const QByteArray, key);
    const KeyFilter filter = KeyFilter::parse(Place::of(place), typed).value_or(KeyFilter());
    QCOMPARE(filter.typed(), typed);
    QTEST(filter.matches(key), "matches");
    QVERIFY(!filter.matches(key) || key.startsWith(filter.query().prefix));
}

void KeyFilterTest::restKeysSkipDatabasesOnEachPage_data()
{
    QTest::addColumn<QByteArray>("delimiter");
    QTest::addColumn<QByteArray>("rows");
    QTest::newRow("list") << QByteArray()
                          << QByteArray("a:1 redis/00 redis/16/a:1 redis/scripts/f z");
    QTest::newRow("colon") << QByteArray(":")
                           << QByteArray("a:=1 redis/00 redis/16/a:=1 redis/scripts/f z");
    QTest::newRow("slash") << QByteArray("/") << QByteArray("a:1 redis/=3 z");
    QTest::newRow("letter") << QByteArray("e") << QByteArray("a:1 re=3 z");
    QTest::newRow("digit") << QByteArray("9")
                           << QByteArray("a:1 redis/00 redis/16/a:1 redis/scripts/f z");
}

void KeyFilterTest::restKeysSkipDatabasesOnEachPage()
{
    QFETCH(const QByteArray, delimiter);
    QByteArrayList keys{"a:1", "redis/00", "redis/16/a:1", "redis/scripts/f", "z"};
    for (const int database : {0, 1, 9, 10, 15})
        for (const char *name : {"", "a:1", "a:2", "b/c"})
            keys += Place::ofDatabase(database).keyOf(name);
    AnsweringSource node(listingOf(keys));
    PlaceKeys source(node);
    for (const int limit : {1, 2, 3, 7, 100})
        QTEST(allRowsOf(source, {.limit = limit, .delimiter = delimiter}), "rows");
}

void KeyFilterTest::largeDatabaseIsSkippedInOneStep()
{
    QByteArrayList keys{"a", "z"};
    for (int i = 0; i < 2000; ++i)
        keys += "redis/0/" + QByteArray::number(i);
    AnsweringSource node(listingOf(keys));
    PlaceKeys source(node);
    QCOMPARE(allRowsOf(source, {.limit = 10}), "a z");
    QCOMPARE(node.requests(), 2);
    QCOMPARE(allRowsOf(source, {.delimiter = "/"}), "a z");
}

void KeyFilterTest::folderCountsNoMoreThanItsParent()
{
    AnsweringSource node([](const client::ListQuery &query) {
        base::api::KeyPage page{.keys = {{query.prefix + "z", "1"}}, .totalEstimate = 9960};
        page.prefixes = {{query.prefix + "a:", query.prefix.isEmpty() ? 10'100 : 10'900, true}};
        return client::Result<base::api::KeyPage>{page};
    });
    FolderModel model(node);
    model.setPrefix({});
    COMPARE_SOON(model.rowCount(), 2);
    const QModelIndex outer = model.index(0, 0);
    model.open(outer);
    COMPARE_SOON(model.rowCount(outer), 2);
    QCOMPARE(model.summary(), QLatin1String("about %1 keys").arg(QLocale().toString(10'000)));
    QCOMPARE(outer.data(KeyRows::RangeRole).value<KeyRange>().count, 9900);
    QCOMPARE(model.index(0, 0, outer).data(KeyRows::CountRole), outer.data(KeyRows::CountRole));
}

QTEST_MAIN(KeyFilterTest)
#include "tst_key_filter.moc"
