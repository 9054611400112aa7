// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/lists/list_coordinator.h"
#include "daemon/core/replication/transactions/transactions.h"

namespace dynakv::core {

/// Answers the listings that care about transactions, see ListingRequest::Locks.
///
/// A page is a snapshot if no key below its prefix was locked when it began, and the page before it
/// shows the same transactions. Each of those had then committed, and so it had finished. If that
/// fails twice, it holds the locks of the listed keys while it lists.
class SnapshotLister
{
public:
    SnapshotLister(ListCoordinator &lists, StepSender &sender, Transactions &transactions)
        : m_lists(lists)
        , m_sender(sender)
        , m_transactions(transactions)
    {
    }

    void list(const Job<ListingRequest> &request, const Turn &turn);

private:
    struct Open : Job<ListingRequest>
    {
        qint64 deadlineMs = 0;
        std::optional<Listing> before = {};
        int failures = 0;
        std::set<QByteArray> held = {}; ///< The keys that it has locked itself.
    };

    void listAgain(const Open &open, const Turn &turn);
    void listed(Open open, ListingOutcome outcome, const Turn &turn);
    void tryAgain(Open open, ListingOutcome outcome, const Turn &turn);
    void waitFor(const Open &open, const ListingOutcome &outcome, const Turn &turn);
    void listUnderLocks(const Open &open, const std::set<QByteArray> &keys, const Turn &turn);

    ListCoordinator &m_lists;
    StepSender &m_sender;
    Transactions &m_transactions;
};

} // namespace dynakv::core
