// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/random.h"
#include "daemon/pages/collection_view.h"
#include "tests/support/page_walk.h"

#include <QTest>

#include <ranges>

using namespace dynakv;
using namespace dynakv::pages;

namespace {

/// The key of one collection and its pages, without a cluster.
class StoredCollection
{
public:
    StoredCollection(Kind kind, qsizetype pageBytes)
        : m_kind(kind)
        , m_shape{2048, pageBytes}
    {
    }

    /// Gives the collection to \a use, and stores the edit that it returns.
    bool change(const std::function<Edit(const CollectionView &)> &use)
    {
        reads = writes = 0;
        const core::TransactionInput input{
            .find = [](const QByteArray &, auto) { return nullptr; },
            .page =
                [this](const QByteArray &key, quint64 generation, qsizetype) {
                    ++reads;
                    return core::fits(valueOf(key), generation) ? valueOf(key) : QByteArray();
                },
            .nonce = ++m_attempts};
        PageSet set(input);
        std::optional<Tree> tree;
        const CollectionView view =
            stored.isRoot ? CollectionView(tree.emplace(m_kind, stored.value, set), {})
                          : CollectionView({m_kind, stored.value});
        Edit edit = use(view);
        if (edit.isEmpty())
            return !set.isIncomplete();
        const auto edited = view.edited(
            std::move(edit), m_shape, [] { return QByteArray("key"); },
            [&set]() -> PageSet & { return set; });
        if (!edited)
            return false;
        const core::TreeId old = stored.isRoot ? core::RootHead::of(stored.value).tree : 0;
        const core::TreeId id = edited->isRoot ? core::RootHead::of(edited->value).tree : 0;
        const auto changes = set.changesOf({id});
        stored = *edited;
        if (id != old)
            records.clear(); // In a cluster the sweep does that.
        for (const auto &[key, change] : changes) {
            ++writes;
            if (change.kind == core::Change::Kind::Delete)
                records.erase(key);
            else
                records[key] = change.value;
        }
        return true;
    }
    [[nodiscard]] QByteArray valueOf(const QByteArray &key) const
    {
        const auto found = records.find(key);
        return found == records.end() ? QByteArray() : found->second;
    }
    /// Whether the root has all its pages, and there is no other one.
    [[nodiscard]] bool hasExactlyItsPages() const
    {
        std::set<QByteArray> keys;
        const auto find = std::bind_front(&StoredCollection::valueOf, this);
        return (!stored.isRoot || testing::walkPages(stored.value, find, keys)) &&
               std::ranges::equal(keys, records | std::views::keys);
    }

    Stored stored;
    std::map<QByteArray, QByteArray> records;
    int reads = 0; ///< The pages that the last change has read and written.
    int writes = 0;

private:
    Kind m_kind;
    Shape m_shape;
    quint64 m_attempts = 0;
};

/// Makes the same random changes to a stored collection and to a vector.
class RandomChanges
{
public:
    RandomChanges(Kind kind, qsizetype pageBytes, quint64 seed)
        : collection(kind, pageBytes)
        , m_kind(kind)
        , m_random(seed)
    {
    }

    bool add(int count)
    {
        return collection.change([&](const CollectionView &view) {
            const qint64 size = std::ssize(m_plain);
            const qint64 place = std::array{qint64{0}, size, below(size + 1)}.at(m_random.below(3));
            Edit edit{.listPlace = view.moved(view.begin(), place, view.all())};
            std::set<QByteArray> names;
            for (int i = 0; i < count; ++i) {
                const Entry entry = someEntry();
                if (m_kind != Kind::List && !names.insert(entry.name).second)
                    continue;
                edit.added.push_back(entry);
                if (const auto old = m_kind == Kind::List ? std::nullopt : view.find(entry.name))
                    edit.removed.push_back(old->span());
            }
            std::erase_if(m_plain, [&](const Entry &each) { return names.contains(each.name); });
            m_plain.insert(m_kind == Kind::List ? m_plain.begin() + place : m_plain.end(),
                           edit.added.begin(), edit.added.end());
            if (m_kind != Kind::List)
                std::ranges::sort(m_plain, {}, &RandomChanges::placeOf);
            return edit;
        });
    }
    /// A hash and a set lose their entries by name, the other kinds as a range.
    bool remove(qint64 count)
    {
        count = std::min<qint64>(count, std::ssize(m_plain));
        const qint64 rest = std::ssize(m_plain) - count;
        const qint64 first = std::array{qint64{0}, rest, below(rest + 1)}.at(m_random.below(3));
        const auto removed = std::span(m_plain).subspan(static_cast<std::size_t>(first),
                                                        static_cast<std::size_t>(count));
        const bool isDone = collection.change([&](const CollectionView &view) {
            Edit edit;
            if (!hasOwnOrder() && count > 0)
                edit.removed = {view.spanOf(first, first + count - 1)};
            for (const Entry &entry : hasOwnOrder() ? removed : std::span<Entry>())
                edit.removed.push_back(view.find(entry.name).value_or(Item()).span());
            return edit;
        });
        m_plain.erase(m_plain.begin() + first, m_plain.begin() + first + count);
        return isDone;
    }
    bool agrees()
    {
        std::vector<Entry> found;
        bool findsAll = true;
        const bool isRead = collection.change([&](const CollectionView &view) {
            view.forEach(view.all(), [&](const Item &item) {
                found.push_back({own(item.name()), m_kind == Kind::Hash ? own(item.value()) : "",
                                 m_kind == Kind::SortedSet ? item.score() : 0});
                if (m_kind != Kind::List && below(20) == 0)
                    findsAll &= view.find(found.back().name).value_or(Item{-1}).at == item.at;
            });
            return Edit();
        });
        if (hasOwnOrder())
            std::ranges::sort(found, {}, &RandomChanges::placeOf);
        return isRead && findsAll && found == m_plain && collection.hasExactlyItsPages();
    }
    qint64 below(qint64 bound)
    {
        return static_cast<qint64>(m_random.below(static_cast<quint64>(bound)));
    }

    StoredCollection collection;

private:
    static QByteArray own(const QByteArray &bytes) { return {bytes.constData(), bytes.size()}; }
    static std::pair<double, QByteArray> placeOf(const Entry &entry)
    {
        return {entry.score, entry.name};
    }
    [[nodiscard]] bool hasOwnOrder() const { return m_kind == Kind::Hash || m_kind == Kind::Set; }
    Entry someEntry()
    {
        const auto text = [this] {
            const std::array<QByteArray, 4> starts{"", "\",\"", "\xFF", "a long common start/"};
            return starts.at(m_random.below(4)) + QByteArray::number(below(3000)) +
                   QByteArray(below(50) == 0 ? below(700) : 0, 'x');
        };
        return {text(), m_kind == Kind::Hash ? text() : "",
                m_kind == Kind::SortedSet ? static_cast<double>(below(40)) / 2 : 0};
    }

    Kind m_kind;
    core::Random m_random;
    std::vector<Entry> m_plain;
};

constexpr std::array kAllKinds{Kind::Hash, Kind::Set, Kind::SortedSet, Kind::List};

Edit appending(const CollectionView &view, int first, int count)
{
    Edit edit{.listPlace = view.end()};
    for (int i = first; i < first + count; ++i)
        edit.added.push_back({"entry" + QByteArray::number(i), "", 0});
    return edit;
}

} // namespace

class TestTree : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void agreesWithAVector();
    void oneChangeTouchesFewPages();
    void queueUsesItsNumbersAgain();
    void longRangeOfAListIsNotRead();
    void missingPageIsNoticed();
};

void TestTree::agreesWithAVector()
{
    int crossings = 0;
    for (quint64 seed = 0; seed < 48; ++seed) {
        RandomChanges run(kAllKinds.at(seed % 4), std::array{64, 100, 300}.at(seed % 3), seed);
        const int before = crossings;
        for (int step = 0; step < 160; ++step) {
            const bool wasLarge = run.collection.stored.isRoot;
            const bool grows = (run.below(8) > 0) == (step / 40 % 2 == 0);
            const auto count = static_cast<int>(1 + run.below(run.below(2) == 0 ? 3 : 250));
            QVERIFY2((grows ? run.add(count) : run.remove(count * 3 / 2)) && run.agrees(),
                     qPrintable(QStringLiteral("seed %1, step %2").arg(seed).arg(step)));
            crossings += wasLarge != run.collection.stored.isRoot ? 1 : 0;
        }
        QVERIFY(crossings > before);
    }
    QVERIFY(crossings > 3 * 48);
}

void TestTree::oneChangeTouchesFewPages()
{
    for (const Kind kind : kAllKinds) {
        StoredCollection large(kind, Shape::kPageBytesDefault);
        QVERIFY(large.change([](const auto &view) { return appending(view, 0, 200'000); }));
        QVERIFY(large.records.size() > 500);
        const int trees = kind == Kind::SortedSet ? 2 : 1;
        for (int i = 0; i < 50; ++i) {
            QVERIFY(large.change([i](const CollectionView &view) {
                Edit edit = appending(view, 200'000 + i, 1);
                edit.removed = {view.spanOf(i * 3001, i * 3001)};
                return edit;
            }));
            // Two paths of up to three pages, and their halves if they are cut.
            QVERIFY(large.reads <= 8 * trees && large.writes <= 10 * trees);
        }
    }
}

void TestTree::queueUsesItsNumbersAgain()
{
    StoredCollection queue(Kind::List, 128);
    QVERIFY(queue.change([](const auto &view) { return appending(view, 100'000, 2000); }));
    const std::size_t pages = queue.records.size();
    for (int i = 0; i < 2000; ++i) {
        QVERIFY(queue.change([i](const auto &view) { return appending(view, 200'000 + i, 10); }));
        QVERIFY(queue.change([](const auto &view) { return Edit{{view.spanOf(0, 9)}}; }));
    }
    QVERIFY(queue.hasExactlyItsPages());
    QVERIFY(Root::fromBytes(queue.stored.value).value_or(Root{.nextNumber = 9999}).nextNumber <
            2 * pages);
}

void TestTree::longRangeOfAListIsNotRead()
{
    StoredCollection list(Kind::List, Shape::kPageBytesDefault);
    QVERIFY(list.change([](const auto &view) { return appending(view, 0, 200'000); }));
    QVERIFY(list.change([](const auto &view) { return Edit{{view.spanOf(20'000, 180'000)}}; }));
    QVERIFY(list.writes > 1000 && list.reads < list.writes / 20 && list.hasExactlyItsPages());
}

void TestTree::missingPageIsNoticed()
{
    StoredCollection set(Kind::Set, 64);
    QVERIFY(set.change([](const auto &view) { return appending(view, 0, 300); }));
    const auto readAll = [](const CollectionView &view) {
        view.forEach(view.all(), [](const Item &) {});
        return Edit();
    };
    for (auto &[key, page] : set.records) {
        const QByteArray right = std::exchange(page, '\x7F' + page.sliced(1));
        QCOMPARE(set.change(readAll), !core::isPageKey(key));
        page = right;
    }
}

QTEST_APPLESS_MAIN(TestTree)
#include "tst_tree.moc"
