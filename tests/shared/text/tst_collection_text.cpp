// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/text/byte_search.h"
#include "shared/text/collection_text.h"

#include <QSet>
#include <QTest>

#include <limits>
#include <random>
#include <utility>

using namespace dynakv::text;
using Kind = Collection::Kind;
using Item = CollectionText::Item;

namespace {

/// Makes collections whose strings look like the syntax around them.
class Maker
{
public:
    Maker(Kind kind, int seed)
        : m_kind(kind)
        , m_random(static_cast<unsigned>(seed))
    {
    }

    qint64 below(qint64 end) { return static_cast<qint64>(m_random() % static_cast<quint64>(end)); }
    QByteArray string()
    {
        static const QByteArrayList parts{",", ",", ":", "\"", "\\",   "]",       "}",   "{",
                                          "a", "b", "1", "\n", "\xff", "base64:", "inf", "ü"};
        QByteArray bytes = below(200) == 0 ? QByteArray(1500, 'x') : QByteArray();
        for (qint64 count = below(6); count > 0; --count)
            bytes += parts[below(parts.size())];
        return bytes;
    }
    Collection::Entry entry()
    {
        constexpr double kInfinity = std::numeric_limits<double>::infinity();
        const std::array scores{kInfinity, -kInfinity, 0.5, 1e300,
                                static_cast<double>(below(50) - 25)};
        return {string(), m_kind == Kind::Hash ? string() : QByteArray(),
                m_kind == Kind::SortedSet
                    ? scores.at(static_cast<std::size_t>(std::min<qint64>(below(12), 4)))
                    : 0};
    }
    Collection collection(qint64 size)
    {
        Collection made{m_kind};
        for (QSet<QByteArray> names; std::ssize(made.entries) < size;) {
            Collection::Entry next = entry();
            if (m_kind == Kind::List || !names.contains(next.name))
                names.insert(made.entries.emplace_back(std::move(next)).name);
        }
        made.sort();
        return made;
    }

private:
    Kind m_kind;
    std::mt19937_64 m_random;
};

QByteArray textOf(const Collection &collection)
{
    return collection.entries.empty() ? QByteArray() : collection.toJson();
}

/// Returns the position of each entry, and then the end.
std::vector<qsizetype> positionsIn(const CollectionText &text)
{
    std::vector<qsizetype> positions;
    text.forEach(text.all(), [&positions](const Item &item) { positions.push_back(item.at); });
    positions.push_back(text.end());
    return positions;
}

} // namespace

/// Compares the work on the text with the same work on the parsed collection.
class TestCollectionText : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void initTestCase_data()
    {
        QTest::addColumn<int>("kind");
        QTest::addColumn<int>("size");
        for (const Kind kind : {Kind::Hash, Kind::Set, Kind::SortedSet, Kind::List}) {
            for (const int size : {0, 1, 2, 40, 4000})
                QTest::addRow("%s of %d", redisTypeOf(kind).data(), size)
                    << static_cast<int>(kind) << size;
        }
    }
    void init()
    {
        QFETCH_GLOBAL(const int, kind);
        QFETCH_GLOBAL(const int, size);
        m_maker.emplace(Kind(kind), kind + size);
        m_parsed = m_maker->collection(size);
        m_json = textOf(m_parsed);
    }

    void normalizingInPartsGivesTheSameText()
    {
        if (m_parsed.entries.empty()) {
            QVERIFY(!Collection::normalizedJson(m_parsed.kind, m_parsed.toJson()));
            return;
        }
        // The largest collection grows to several parts.
        Collection all = m_parsed;
        for (int number = 0; m_parsed.entries.size() > 1000 && number < 70'000; ++number) {
            all.entries.push_back(m_maker->entry());
            all.entries.back().name += '#' + QByteArray::number(number);
        }
        std::ranges::reverse(all.entries);
        const QByteArray unordered = " " + all.toJson();
        all.sort();
        QVERIFY(*Collection::normalizedJson(all.kind, unordered) == all.toJson());

        all.entries.push_back(m_maker->entry());
        all.entries.back().name = all.entries.front().name;
        QCOMPARE(static_cast<bool>(Collection::normalizedJson(all.kind, all.toJson())),
                 all.kind == Kind::List);
    }

    void entriesAreReadInBothDirections()
    {
        const CollectionText text(m_parsed.kind, m_json);
        const auto positions = positionsIn(text);
        QCOMPARE(positions.size(), m_parsed.entries.size() + 1);
        for (std::size_t i = 0; i < m_parsed.entries.size(); ++i) {
            const Item item = text.itemBefore(positions[i + 1]);
            QCOMPARE(item.at, positions[i]);
            QCOMPARE(item.name(), m_parsed.entries[i].name);
            if (m_parsed.kind == Kind::Hash)
                QCOMPARE(item.value(), m_parsed.entries[i].value);
            if (m_parsed.kind == Kind::SortedSet)
                QCOMPARE(item.score(), m_parsed.entries[i].score);
        }
    }

    void indexesAndCountsAgree()
    {
        const CollectionText text(m_parsed.kind, m_json);
        const auto positions = positionsIn(text);
        const qint64 size = std::ssize(m_parsed.entries);
        for (int round = 0; round < 100; ++round) {
            const qint64 first = m_maker->below(3 * size + 3) - 3 * size / 2 - 1;
            const qint64 last = m_maker->below(3 * size + 3) - 3 * size / 2 - 1;
            const qint64 from = std::clamp<qint64>(first < 0 ? first + size : first, 0, size);
            const qint64 to = std::clamp<qint64>((last < 0 ? last + size : last) + 1, from, size);
            const auto span = text.spanOf(first, last);
            QCOMPARE(span.begin, positions.at(static_cast<std::size_t>(from)));
            QCOMPARE(span.end, positions.at(static_cast<std::size_t>(to)));
            QCOMPARE(text.count(span), to - from);
        }
        using Limits = std::numeric_limits<qint64>;
        QCOMPARE(text.count(text.spanOf(Limits::min(), Limits::max())), size);
    }

    void namesAreFound()
    {
        if (m_parsed.kind ==
            Kind::List) // A list has no names, so this row tries one more sorted set.
            m_json = textOf(m_parsed =
                                Maker(Kind::SortedSet, 1).collection(std::ssize(m_parsed.entries)));
        const CollectionText text(m_parsed.kind, m_json);
        const auto positions = positionsIn(text);
        std::vector<QByteArray> names(300);
        std::ranges::generate(names, [this] { return m_maker->string(); });
        const auto all = text.findAll(names);
        for (std::size_t i = 0; i < names.size(); ++i) {
            const auto index =
                std::ranges::find(m_parsed.entries, names[i], &Collection::Entry::name) -
                m_parsed.entries.begin();
            for (const std::optional<Item> &found : {text.find(names[i]), all[i]})
                QCOMPARE(found ? found->at : text.end(),
                         positions.at(static_cast<std::size_t>(index)));
        }
    }

    void editsGiveTheStoredForm()
    {
        for (const int changes : {1, 1, 1, 1, 3, 3, 100, 5000}) {
            const CollectionText text(m_parsed.kind, m_json);
            const auto positions = positionsIn(text);
            const qint64 size = std::ssize(m_parsed.entries);
            const qint64 place = m_maker->below(size + 1);
            CollectionText::Edit edit{.added =
                                          m_maker->collection(m_maker->below(changes + 1)).entries,
                                      .listPlace = positions.at(static_cast<std::size_t>(place))};
            QSet<QByteArray> replaced;
            for (const Collection::Entry &entry : edit.added)
                replaced.insert(entry.name);
            Collection expected{m_parsed.kind};
            for (std::size_t i = 0; i < positions.size(); ++i) {
                if (std::cmp_equal(i, place))
                    expected.entries.insert(expected.entries.end(), edit.added.begin(),
                                            edit.added.end());
                if (std::cmp_equal(i, size))
                    break;
                if (m_maker->below(size) < changes / 2 ||
                    (m_parsed.kind != Kind::List && replaced.contains(m_parsed.entries[i].name)))
                    edit.removed.push_back({positions[i], positions[i + 1]});
                else
                    expected.entries.push_back(m_parsed.entries[i]);
            }
            expected.sort();
            m_json = text.edited(edit);
            m_parsed = expected;
            QCOMPARE(m_json, textOf(m_parsed));
        }
    }

    /// The address sanitizer and the assertions of Qt check the accesses.
    void damagedTextStaysWithinItsBounds()
    {
        m_json.truncate(300);
        for (int round = 0; round < 200 && !m_json.isEmpty(); ++round) {
            m_json[m_maker->below(m_json.size())] = "\",:\\}x"[m_maker->below(6)];
            const std::vector<char> bytes(m_json.begin(),
                                          m_json.begin() + 1 + m_maker->below(m_json.size()));
            const CollectionText text(m_parsed.kind, bytes);
            for (qsizetype at = text.end(); at > text.begin();) {
                const qsizetype before = text.itemBefore(at).at;
                QVERIFY(before >= text.begin() && before < at);
                at = before;
            }
            const auto span = text.spanOf(m_maker->below(80) - 40, m_maker->below(80) - 40);
            QVERIFY(span.begin >= text.begin() && span.end <= text.end() &&
                    text.count(span) <= text.end());
            const auto found = text.find(m_maker->string());
            QVERIFY(!found || found->next <= text.end());
            QVERIFY(text.edited({{span}, {m_maker->entry()}, span.begin}).size() > 2);
        }
    }

    void scansAgreeWithQt()
    {
        QCOMPARE(countOf('"', m_json), m_json.count('"'));
        QCOMPARE(countOf(',', '"', m_json), m_json.count(",\""));
        const QByteArray same(m_json.size(), 'a');
        QCOMPARE(countOf('a', same), same.size());
        for (int round = 0; round < 100; ++round) {
            const QByteArray part = m_maker->string() + '"';
            QCOMPARE(positionOf(part, m_json), m_json.indexOf(part));
        }
    }

private:
    std::optional<Maker> m_maker;
    Collection m_parsed;
    QByteArray m_json;
};

QTEST_GUILESS_MAIN(TestCollectionText)
#include "tst_collection_text.moc"
