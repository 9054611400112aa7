// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/place_keys.h"

#include "shared/base/limits.h"

#include <memory>
#include <utility>

namespace dynakv::admin {
namespace {

using base::api::KeyPage;
using base::api::PrefixEntry;

bool isAroundDatabases(const QByteArray &prefix)
{
    return KeyRange{prefix}.surroundsDatabases();
}

bool isInDatabase(const QByteArray &name)
{
    return Place::of(name).isDatabase();
}

QByteArray lastRowOf(const KeyPage &page)
{
    return std::max(page.keys.empty() ? QByteArray() : page.keys.back().key,
                    page.prefixes.empty() ? QByteArray() : page.prefixes.back().prefix);
}

/// Returns the query for the node. A cursor of the REST keys has two parts: a new `from` in hex,
/// and after a dot the cursor of the node for that `from`.
client::ListQuery withNodeCursor(client::ListQuery query)
{
    if (const qsizetype dot = query.after.indexOf('.'); dot >= 0) {
        query.from = QByteArray::fromHex(query.after.first(dot));
        query.after = query.after.sliced(dot + 1);
    }
    return query;
}

/// Returns the cursor that follows a page of the node. It skips the rest of a database.
QByteArray cursorAfter(const client::ListQuery &sent, const QByteArray &lastRow,
                       const QByteArray &next)
{
    if (next.isEmpty())
        return {};
    if (!isInDatabase(lastRow))
        return sent.from.toHex() + '.' + next;
    QByteArray end = Place::of(lastRow).prefix();
    ++end.data()[end.size() - 1];
    return end.toHex() + '.';
}

qint64 keysInRows(const KeyPage &page)
{
    qint64 count = std::ssize(page.keys);
    for (const PrefixEntry &folder : page.prefixes)
        count += folder.count;
    return count;
}

} // namespace

/// Fills one page of the REST keys from as many pages of the node as that takes.
struct PlaceKeys::RestPage : std::enable_shared_from_this<RestPage>
{
    /// More than the databases and the folders around them need. A faulty node could go on forever.
    static constexpr int kRequestsMax = 64;

    PlaceKeys *keys = nullptr;
    client::ListQuery query;
    QObject *context = nullptr;
    client::Callback<KeyPage> done;
    KeyPage page;
    int requests = 0;
    bool hasMetDatabase = false;

    [[nodiscard]] int rowsLeft() const
    {
        return query.limit - static_cast<int>(page.keys.size() + page.prefixes.size());
    }
    [[nodiscard]] bool isSearch() const
    {
        return !query.search.isEmpty() || !query.valueSearch.isEmpty() || !query.kind.isEmpty();
    }
    void ask(const QByteArray &after);
    void recount(client::Result<KeyPage> part, std::size_t first);
    void add(client::Result<KeyPage> part);
};

void PlaceKeys::RestPage::ask(const QByteArray &after)
{
    client::ListQuery sent = query;
    sent.after = after;
    sent.limit = rowsLeft();
    sent = withNodeCursor(sent);
    ++requests;
    keys->m_source.fetchKeys(
        sent, context, [self = shared_from_this(), sent](client::Result<KeyPage> part) {
            if (!part.ok())
                return self->done(part);
            part.value->next = cursorAfter(sent, lastRowOf(*part.value), part.value->next);
            self->recount(std::move(part), 0);
        });
}

/// Gives each folder around databases the number of its REST keys, which can be 0.
void PlaceKeys::RestPage::recount(client::Result<KeyPage> part, std::size_t first)
{
    const std::vector<PrefixEntry> &folders = part.value->prefixes;
    const auto isMixed = [this](const QByteArray &prefix) {
        return prefix.size() > query.prefix.size() && isAroundDatabases(prefix);
    };
    std::size_t at = first;
    while (at < folders.size() && !isMixed(folders[at].prefix))
        ++at;
    if (at == folders.size())
        return add(std::move(part));
    hasMetDatabase = true;
    // With this delimiter, each database is one row.
    const client::ListQuery inside{
        .prefix = folders[at].prefix, .limit = base::limits::kPageKeysMax, .delimiter = "/"};
    keys->fetchKeys(
        inside, context,
        [self = shared_from_this(), part, at](const client::Result<KeyPage> &inner) mutable {
            if (!inner.ok())
                return self->done(inner);
            PrefixEntry &folder = part.value->prefixes[at];
            folder.count = inner.value->totalEstimate;
            folder.isEstimated =
                !inner.value->next.isEmpty() ||
                std::ranges::any_of(inner.value->prefixes, &PrefixEntry::isEstimated);
            self->recount(std::move(part), at + 1);
        });
}

void PlaceKeys::RestPage::add(client::Result<KeyPage> part)
{
    KeyPage &rows = *part.value;
    const std::size_t dropped =
        std::erase_if(rows.keys, [](const auto &each) { return isInDatabase(each.key); }) +
        std::erase_if(rows.prefixes, [](const PrefixEntry &each) {
            return each.count == 0 || isInDatabase(each.prefix);
        });
    hasMetDatabase |= dropped > 0;
    rows.keys.insert(rows.keys.begin(), page.keys.begin(), page.keys.end());
    rows.prefixes.insert(rows.prefixes.begin(), page.prefixes.begin(), page.prefixes.end());
    page = rows;
    // A search counts all keys that it reads, and its pages may be empty.
    if (isSearch())
        return done(part);
    if (dropped > 0 && !page.next.isEmpty() && rowsLeft() > 0 && requests < kRequestsMax)
        return ask(page.next);
    const bool isWhole = query.from.isEmpty() && query.after.isEmpty() && page.next.isEmpty();
    if (const qint64 others = keys->keysInDatabases(query.prefix); hasMetDatabase || others > 0)
        rows.totalEstimate = std::max(keysInRows(rows), isWhole ? 0 : rows.totalEstimate - others);
    done(part);
}

PlaceKeys::PlaceKeys(KeySource &source)
    : m_source(source)
{
}

void PlaceKeys::fetchKeys(const client::ListQuery &query, QObject *context,
                          client::Callback<KeyPage> done)
{
    if (!isAroundDatabases(query.prefix))
        return m_source.fetchKeys(query, context, std::move(done));
    const auto page = std::make_shared<RestPage>();
    page->keys = this;
    page->query = query;
    page->context = context;
    page->done = std::move(done);
    page->ask(query.after);
}

void PlaceKeys::fetchValues(const client::ListQuery &query, QObject *context,
                            client::Callback<client::ValuePage> done)
{
    if (!isAroundDatabases(query.prefix))
        return m_source.fetchValues(query, context, std::move(done));
    const client::ListQuery sent = withNodeCursor(query);
    const qint64 others = keysInDatabases(query.prefix);
    m_source.fetchValues(
        sent, context,
        [sent, others, done = std::move(done)](client::Result<client::ValuePage> answer) {
            if (answer.ok()) {
                client::ValuePage &page = *answer.value;
                page.next = cursorAfter(
                    sent, page.keys.empty() ? QByteArray() : page.keys.back().entry.key, page.next);
                std::erase_if(page.keys,
                              [](const auto &each) { return isInDatabase(each.entry.key); });
                page.totalEstimate =
                    std::max<qint64>(page.totalEstimate - others, std::ssize(page.keys));
            }
            done(answer);
        });
}

qint64 PlaceKeys::keysInDatabases(const QByteArray &prefix) const
{
    qint64 sum = 0;
    for (const auto &[place, folder] : m_databases)
        sum += folder.prefix.startsWith(prefix) ? folder.count : 0;
    return sum;
}

void PlaceKeys::reset()
{
    ++m_generation;
    m_isCounting = m_hasCounted = false;
    m_databases.clear();
}

void PlaceKeys::count()
{
    if (!std::exchange(m_isCounting, true))
        countFrom({}, {});
}

void PlaceKeys::countFrom(const QByteArray &after, Databases found)
{
    const client::ListQuery query{
        .prefix = "redis/", .after = after, .limit = base::limits::kPageKeysMax, .delimiter = "/"};
    m_source.fetchKeys(query, this,
                       [this, generation = m_generation,
                        all = std::move(found)](const client::Result<KeyPage> &answer) mutable {
                           if (generation != m_generation)
                               return;
                           if (!answer.ok()) {
                               m_isCounting = false;
                               return;
                           }
                           for (const PrefixEntry &folder : answer.value->prefixes)
                               if (isInDatabase(folder.prefix))
                                   all[Place::of(folder.prefix)] = folder;
                           // Database 9 is the last one in byte order.
                           const QByteArray last = lastRowOf(*answer.value);
                           if (!answer.value->next.isEmpty() && !last.isEmpty() &&
                               last < Place::ofDatabase(9).prefix())
                               return countFrom(answer.value->next, std::move(all));
                           m_isCounting = false;
                           m_hasCounted = true;
                           m_databases = std::move(all);
                           Q_EMIT counted();
                       });
}

} // namespace dynakv::admin
