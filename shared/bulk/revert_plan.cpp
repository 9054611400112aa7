// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/revert_plan.h"

#include "shared/client/history.h"
#include "shared/client/result_reader.h"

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
    std::set<QByteArray> m_lastKnown = {}; ///< The keys whose history says nothing of a later time.
    std::map<QByteArray, QByteArray> m_unknown = {}; ///< Why a key has no version of that time.
    qint64 m_gaps = 0;     ///< The number of those that the planner compares all the same.
    bool m_wasOff = false; ///< History was off for some keys at that time or since.
};

void Revert::readPage(const client::Callback<Page> &done)
{
    m_client.ask(client::historyRequest(m_query), this, [this, done](const auto &response) {
        const auto history = client::resultOf(response, client::readHistoryPage);
        if (!history.ok())
            return done({.failure = history.failure});
        m_query.after = history.value->next;
        m_wasOff = history.value->keep == 0 || history.value->isPartlyOff ||
                   history.value->sinceMs > m_unixMs;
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
    const bool isNewest = entry.key != m_last.key;
    const auto gapMs = client::gapAfter(entry, isNewest ? nullptr : &m_last);
    if (isNewest) {
        endKey(page);
        m_isDecided = false;
        if (entry.isDelete)
            m_deleted.insert(entry.key);
    }
    m_last = entry;
    if (m_isDecided || entry.updatedAtMs > m_unixMs)
        return;
    m_isDecided = true;
    if (gapMs && *gapMs <= m_unixMs) {
        m_unknown[entry.key] =
            "its history has a gap at that time: history was off, or the key had expired";
        ++m_gaps;
        return page.add({entry.key}); // Its current value can be old enough.
    }
    if (isNewest && !gapMs)
        m_lastKnown.insert(entry.key);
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
    if (m_last.isCreation && m_last.absentSinceMs <= m_unixMs) {
        m_absent.insert(m_last.key);
        page.add({m_last.key});
    } else {
        m_planner.spare(m_last.key);
        m_unknown[m_last.key] = "its history begins later: " + client::whyHistoryBeginsWith(m_last);
    }
}

Plan Revert::corrected(const Plan &plan) const
{
    Plan result{.same = plan.same - m_gaps, .premise = plan.premise};
    std::map<QByteArray, QByteArray> unknown = m_unknown;
    for (const Change &change : plan.changes) {
        // The planner has counted a key with a gap as the same only if it has no value now.
        result.same += m_unknown.contains(change.key) ? 1 : 0;
        // The history misses writes while it is off, so an old value can be newer than its entries.
        if (change.before && change.before->updatedAtMs <= m_unixMs) {
            ++result.same;
            unknown.erase(change.key);
            if (!change.isStale)
                result.premise.unchanged[change.key] = seenBefore(change);
        } else if (m_unknown.contains(change.key)) {
            continue;
        } else if ((!change.after && !m_absent.contains(change.key)) ||
                   (change.before && m_lastKnown.contains(change.key))) {
            unknown[change.key] = "it was written or restored later, while history was off";
        } else if (!change.before && !m_deleted.contains(change.key)) {
            unknown[change.key] = "it has expired, or was deleted while history was off";
        } else {
            result.changes.push_back(change);
        }
    }
    result.leftAlone.assign(unknown.begin(), unknown.end());
    if (m_wasOff)
        result.leftAlone.emplace_back("any deleted key of " + m_query.name + " without a history",
                                      "history was off at that time or since");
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
