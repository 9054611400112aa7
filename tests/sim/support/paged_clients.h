// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/programs/transaction.h"
#include "tests/sim/support/transaction_clients.h"

namespace dynakv::sim {

/// Returns the program of \a commands in database 0, with tiny pages. Several are a MULTI.
redis::Program pagedProgram(const std::vector<redis::Args> &commands);
/// Returns the transaction that runs \a program. It declares no key.
core::TransactionRequest requestOf(const redis::Program &program);
/// Returns the strings and numbers in the \a replies of a program. A null is `nil`.
QByteArrayList wordsIn(const QByteArray &replies);
QByteArrayList wordsIn(const std::any &transactionReply);
/// Says if a root in \a cluster lacks a page, or a page or an anchor has no root.
QByteArray wrongPagesIn(const SimCluster &cluster);

/// Clients that change, rename, copy, upload and read four sorted sets with pages. Each write gives
/// a set a number, which decides all its members. So the history is that of four values.
class PagedClients : public Clients
{
public:
    PagedClients(SimCluster &cluster, Counts &counts)
        : Clients(cluster, counts)
    {
    }

    QByteArray check() override;

private:
    struct Snapshot;
    /// Notes in an operation what the first \a words of a reply mean, and removes them.
    using Reader = std::function<bool(QByteArrayList &words, serial::Operation &)>;
    struct Plan
    {
        std::vector<redis::Args> commands = {};
        std::vector<Reader> readers = {};
    };

    Poll begin(int node) override;
    [[nodiscard]] bool hasMore() const override { return m_operations.size() < 70; }
    serial::Operation &addOperation();
    void end(serial::Operation &operation, const char *what, WriteStatus status);
    static void planRead(Plan &plan, std::size_t key, bool isWhole);
    void planWrite(Plan &plan, int node, std::size_t key);
    static void planMove(Plan &plan, std::size_t from, std::size_t to, bool isCopy);
    Poll send(int node, const char *what, const Plan &plan, std::optional<core::ReadConcern> reads);
    Poll deletePlainly(int node, std::size_t key);
    Poll upload(int node, std::size_t key);
    bool readSnapshot(Snapshot &read);

    std::deque<serial::Operation> m_operations;
    std::set<serial::Value> m_expiring;
    serial::Value m_lastValue = 0;
    QByteArray m_wrong;
};

/// Clients that push numbers to a list with pages, and move them on to a second one. Like a node,
/// they try a push as an update first.
class QueueClients : public Clients
{
public:
    QueueClients(SimCluster &cluster, Counts &counts)
        : Clients(cluster, counts)
    {
    }

    QByteArray check() override;

private:
    Poll begin(int node) override;
    [[nodiscard]] bool hasMore() const override { return m_requests < 70; }
    Poll push(int node);
    Poll move(int node);

    int m_requests = 0;
    int m_numbers = 0;
    std::set<QByteArray> m_acknowledged;
    std::set<QByteArray> m_unknown;
    QByteArray m_wrong;
};

} // namespace dynakv::sim
