// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/readable_keys.h"

#include <algorithm>

namespace dynakv::admin {
namespace {

using base::api::KeyPage;

/// Lists one readable prefix after the other into one page. Its cursor is the number of a prefix, a
/// colon, and the cursor of the node. All prefixes are asked, because each adds to the total.
struct Listing
{
    client::RestClient *client = nullptr;
    QObject *context = nullptr;
    client::ListQuery query = {};
    QByteArrayList prefixes = {};
    client::Callback<KeyPage> done = {};
    KeyPage page = {};

    /// Returns the folder of the page that contains all of \a prefix. Empty: there is none.
    [[nodiscard]] QByteArray folderOf(const QByteArray &prefix) const
    {
        const qsizetype at =
            query.delimiter.isEmpty() ? -1 : prefix.indexOf(query.delimiter, query.prefix.size());
        return at < 0 ? QByteArray() : prefix.left(at + query.delimiter.size());
    }
    void ask(qsizetype index) const;
    void add(qsizetype index, const KeyPage &part);
};

void Listing::ask(qsizetype index) const
{
    const qsizetype colon = query.after.indexOf(':');
    const qsizetype first = query.after.left(colon).toLongLong();
    const QByteArray folder = folderOf(prefixes[index]);
    const bool isShown = index >= first && page.next.isEmpty();
    client::ListQuery part = query;
    part.prefix = prefixes[index];
    part.after = index == first ? query.after.mid(colon + 1) : QByteArray();
    if (!isShown || !folder.isEmpty())
        part = {.prefix = part.prefix, .limit = 1, .mayBePartial = query.mayBePartial};
    client->keys(part, context, [=, next = *this](client::Result<KeyPage> answer) mutable {
        if (!answer.ok())
            return next.done(answer);
        const qint64 count = answer.value->totalEstimate;
        next.page.totalEstimate += count;
        next.page.partitionsUnread = answer.value->partitionsUnread;
        if (isShown && folder.isEmpty())
            next.add(index, *answer.value);
        else if (isShown && !answer.value->keys.empty() && folder >= next.query.from)
            next.add(index, {.prefixes = {{folder, std::max<qint64>(count, 1), count > 1000}}});
        if (index + 1 < next.prefixes.size())
            return next.ask(index + 1);
        answer.value = next.page;
        next.done(answer);
    });
}

void Listing::add(qsizetype index, const KeyPage &part)
{
    const auto rowsOf = [](const KeyPage &each) { return each.keys.size() + each.prefixes.size(); };
    const QByteArray cursor = QByteArray::number(index) + ':';
    if (!page.prefixes.empty() && !part.prefixes.empty() &&
        page.prefixes.back().prefix == part.prefixes.front().prefix) {
        page.prefixes.back().count += part.prefixes.front().count;
    } else if (rowsOf(page) + rowsOf(part) > std::size_t(query.limit) && rowsOf(page) > 0) {
        page.next = cursor;
    } else {
        page.keys.insert(page.keys.end(), part.keys.begin(), part.keys.end());
        page.prefixes.insert(page.prefixes.end(), part.prefixes.begin(), part.prefixes.end());
        page.searched += part.searched;
        page.next = part.next.isEmpty() ? QByteArray() : QByteArray(cursor + part.next);
    }
}

} // namespace

QByteArrayList readablePrefixesOf(const security::Rights &rights)
{
    std::vector<QByteArray> all = rights.readPrefixes;
    all.insert(all.end(), rights.writePrefixes.begin(), rights.writePrefixes.end());
    std::ranges::sort(all);
    QByteArrayList outermost;
    for (const QByteArray &prefix : all)
        if (outermost.isEmpty() || !prefix.startsWith(outermost.last()))
            outermost += prefix;
    return outermost;
}

void listReadableKeys(client::RestClient &client, const security::Rights &rights,
                      const client::ListQuery &query, QObject *context,
                      client::Callback<KeyPage> done)
{
    QByteArrayList prefixes = readablePrefixesOf(rights);
    // If the token may read nothing, the node says so.
    if (rights.mayRead(query.prefix) || prefixes.isEmpty())
        return client.keys(query, context, std::move(done));
    prefixes.removeIf([&query](const QByteArray &each) { return !each.startsWith(query.prefix); });
    if (prefixes.isEmpty())
        QMetaObject::invokeMethod(
            context, [done] { done({KeyPage()}); }, Qt::QueuedConnection);
    else
        Listing{&client, context, query, prefixes, std::move(done)}.ask(0);
}

} // namespace dynakv::admin
