// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/premise_check.h"

#include "shared/bulk/planner.h"

#include <set>

namespace dynakv::bulk {
namespace {

/// Lets a planner read the keys of a premise, and compares their versions.
class PremiseCheck final : public QObject
{
public:
    PremiseCheck(client::RestClient &client, Premise premise,
                 std::function<void(const TransactionEnd &)> done, QObject *parent)
        : QObject(parent)
        , m_premise(std::move(premise))
        , m_next(m_premise.unchanged.begin())
        , m_done(std::move(done))
        , m_planner(client, {m_premise.prefix, bool(m_premise.isUnforeseen)},
                    [this](const client::Callback<Page> &take) { take({nextKeys()}); })
    {
    }

    void checkNextPage()
    {
        m_planner.next([this](const client::Result<Page> &page) {
            const TransactionEnd end =
                page.ok() ? verdictOn(*page.value)
                          : TransactionEnd{TransactionEnd::Kind::Unavailable, page.failure.message};
            if (end.kind == TransactionEnd::Kind::Done && !page.value->isLast)
                return checkNextPage();
            deleteLater();
            m_done(end);
        });
    }

private:
    Page nextKeys()
    {
        Page page;
        for (; m_next != m_premise.unchanged.end() && !page.isFull(); ++m_next) {
            page.add({m_next->first});
            page.bytes += m_next->second.bytes;
        }
        page.isLast = m_next == m_premise.unchanged.end();
        return page;
    }

    [[nodiscard]] TransactionEnd verdictOn(const Page &page) const
    {
        for (const Change &now : page.changes) {
            if (now.kind == Change::Kind::Unread)
                return {TransactionEnd::Kind::Unavailable,
                        "cannot read " + now.key.left(128) + ": " + now.fault};
            if (now.isStale) // The user has waived the majority, and with it all conditions.
                continue;
            const auto seen = m_premise.unchanged.find(now.key);
            if (seen == m_premise.unchanged.end() ? m_premise.isUnforeseen(now)
                                                  : seen->second.version != seenBefore(now).version)
                return {.kind = TransactionEnd::Kind::Conflict, .key = now.key};
        }
        return {};
    }

    const Premise m_premise;
    std::map<QByteArray, Premise::Seen>::const_iterator m_next;
    std::function<void(const TransactionEnd &)> m_done;
    Planner m_planner;
};

} // namespace

Premise premiseAfter(const std::vector<Change> &changes, Premise premise)
{
    if (!premise.isUnforeseen)
        return premise;
    std::set<QByteArray> own;
    for (const Change &change : changes)
        own.insert(change.key);
    premise.isUnforeseen = [own = std::move(own),
                            isUnforeseen = premise.isUnforeseen](const Change &found) {
        return !own.contains(found.key) && isUnforeseen(found);
    };
    return premise;
}

void checkPremise(client::RestClient &client, const std::vector<Change> &changes, Premise premise,
                  QObject *context, std::function<void(const TransactionEnd &)> done)
{
    for (const Change &change : changes) {
        if (!change.isStale)
            premise.unchanged[change.key] = seenBefore(change);
    }
    (new PremiseCheck(client, std::move(premise), std::move(done), context))->checkNextPage();
}

} // namespace dynakv::bulk
