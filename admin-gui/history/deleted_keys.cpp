// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/history/deleted_keys.h"

#include "admin-gui/connection/key_filter.h"
#include "shared/client/result_reader.h"

namespace dynakv::admin {
namespace {

struct DeletedKeySearch
{
    client::RestClient *client = nullptr;
    KeyFilter filter = KeyFilter();
    QObject *context = nullptr;
    std::function<void(const client::HistoryEntry &)> found = {};
    client::HistoryQuery query = {};
    int pagesLeft = 20;
    QByteArray lastKey = {};

    void readPage() const
    {
        client->send(client::historyRequest(query), client::readHistoryPage, context,
                     [next = *this](const client::Result<client::HistoryPage> &page) mutable {
                         next.take(page.value.value_or(client::HistoryPage()));
                     });
    }

    void take(const client::HistoryPage &page)
    {
        for (const client::HistoryEntry &entry : page.entries) {
            const bool isNewest = std::exchange(lastKey, entry.key) != entry.key;
            if (isNewest && entry.isDelete && filter.matches(entry.key))
                return found(entry);
        }
        if (--pagesLeft == 0 || (page.next.isEmpty() && query.name == filter.place().prefix()))
            return;
        query.after = page.next;
        if (page.next.isEmpty())
            query.name = filter.place().prefix();
        readPage();
    }
};

} // namespace

void findDeletedKey(client::RestClient &client, const QByteArray &text, QObject *context,
                    const std::function<void(const client::HistoryEntry &)> &found)
{
    DeletedKeySearch{&client,
                     KeyFilter::under(text).anywhere(),
                     context,
                     found,
                     {.name = text, .isPrefix = true, .isShown = true}}
        .readPage();
}

} // namespace dynakv::admin
