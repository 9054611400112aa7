// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/revert_plan.h"

#include "shared/client/history.h"
#include "shared/client/result_reader.h"

#include <algorithm>
#include <map>
#include <set>

namespace dynakv::bulk {
namespace {

using client::HistoryEntry;

/// Reads the history of a prefix as the source of a planner, and then corrects the plan.
class Revert final : public QObject
{
public:
    Revert(client::RestClient &client, const QByteArray &prefix, qint64 unixMs, QObject *parent)
        : QObject(parent)
        , m_client(client)
        , m_query{.name = prefix, .isPrefix = true, .hasValues = true}
        , m_unixMs(unixMs)
        , m_planner(client, {prefix, true}, [this](const auto &done) { readPage(done); })
    {
        // Otherwise the keys of a prefix without any history would not be listed.
        m_planner.spare({});
    }

    void start(const client::Callback<Plan> &done, std::function<void(qint64)> progressed)
    {
        m_planner.planAll(
            0,
            [this, done](const client::Result<Plan> &plan) {
                deleteLater();
                done(plan.ok() ? client::Result<Plan>{corrected(*plan.value)} : plan);
            },
            std::move(progressed));
    }

private:
    void readPage(const client::Callback<Page> &done);
    void take(const HistoryEntry &entry, Page &page);
    void endKey(Page &page);
    [[nodiscard]] Plan corrected(const Plan &plan) const;

    client::RestClient &m_client;
    client::HistoryQuery m_query;
    const qint64 m_unixMs;
    Planner m_planner;
    HistoryEntry m_last = {};            ///< The entries of a key come in a row, the newest first.
    bool m_isDecided = true;             ///< The key of m_last is in a page.
    std::set<QByteArray> m_absent = {};  ///< The keys that had no value at that time.
    std::set<QByteArray> m_deleted = {}; ///< The keys whose newest entry is a delete.
    std::map<QByteArray, QByteArray> m_tooShort = {}; ///< Why the history of a key begins later.
};

void Revert::readPage(const client::Callback<Page> &done)
{
    m_client.ask(client::historyRequest(m_query), this, [this, done](const auto &response) {
        const auto history = client::resultOf(response, client::readHistoryPage);
        if (!history.ok())
            return done({.failure = history.failure});
        m_query.after = history.value->next;
        Page page{.isLast = m_query.after.isEmpty()};
        for (const HistoryEntry &entry : history.value->entries)
            take(entry, page);
        if (page.isLast)
            endKey(page);
        done({std::move(page)});
    });
}

void Revert::take(const HistoryEntry &entry, Page &page)
{
    if (entry.key != m_last.key) {
        endKey(page);
        m_isDecided = false;
        if (entry.isDelete)
            m_deleted.insert(entry.key);
    }
    m_last = entry;
    if (m_isDecided || entry.updatedAtMs > m_unixMs)
        return;
    m_isDecided = true;
    Change change{entry.key, entry.value};
    if (change.after)
        change.after->keepsExpiry = true;
    else
        m_absent.insert(entry.key);
    page.add(std::move(change));
}

/// Decides about a key whose entries are all newer than the time.
void Revert::endKey(Page &page)
{
    if (std::exchange(m_isDecided, true))
        return;
    if (m_last.isCreation) {
        m_absent.insert(m_last.key);
        page.add({m_last.key});
    } else {
        m_planner.spare(m_last.key);
        m_tooShort[m_last.key] = client::whyHistoryBeginsWith(m_last);
    }
}

Plan Revert::corrected(const Plan &plan) const
{
    Plan result{.same = plan.same};
    for (const auto &[key, why] : m_tooShort)
        result.leftAlone.emplace_back(key, "its history begins later: " + why);
    for (const Change &change : plan.changes) {
        // The history misses writes while it is off, so an old value can be newer than its entries.
        if (change.before && change.before->updatedAtMs <= m_unixMs)
            ++result.same;
        else if (!change.after && !m_absent.contains(change.key))
            result.leftAlone.emplace_back(
                change.key, "it was written or restored later, while history was off");
        else if (!change.before && !m_deleted.contains(change.key))
            result.leftAlone.emplace_back(change.key,
                                          "it has expired, or was deleted while history was off");
        else
            result.changes.push_back(change);
    }
    std::ranges::sort(result.leftAlone);
    return result;
}

} // namespace

void planRevert(client::RestClient &client, const QByteArray &prefix, qint64 unixMs,
                QObject *context, client::Callback<Plan> done,
                std::function<void(qint64)> progressed)
{
    (new Revert(client, prefix, unixMs, context))->start(done, std::move(progressed));
}

} // namespace dynakv::bulk
