// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/coordinator.h"
#include "daemon/core/data/record.h"
#include "daemon/rest/http_names.h"
#include "daemon/rest/keys/batch_line.h"

#include <QByteArray>

#include <functional>
#include <map>
#include <optional>
#include <vector>

namespace dynakv::rest {

/// The lines of one batch, from the request to the response. First the gets are read. Then all
/// writes go to the coordinator as one group. If an earlier line writes the key of a get, the get
/// shows the result of that write instead.
class Batch
{
public:
    /// \a token is the id of the client's token, or 0. With \a hasMeta, each get returns the times
    /// of its value, and keeps the line breaks of JSON.
    explicit Batch(quint64 token = 0, bool hasMeta = false)
        : m_token(token)
        , m_hasMeta(hasMeta)
    {
    }

    void add(BatchLine line);
    /// Returns the key of each line. It is empty if the line has no valid one.
    [[nodiscard]] std::vector<QByteArray> keys() const;
    /// Returns the keys of the gets, in the order of their lines, and their least versions.
    [[nodiscard]] core::ReadGroup reads() const;
    /// Calls \a read for the same keys, in the same order, until the response is full. \a wallMs
    /// decides what has expired.
    void readAll(const std::function<core::ReadOutcome(const QByteArray &key)> &read,
                 qint64 wallMs);
    /// Returns the writes in the order of their lines, with \a options. Call it once.
    std::vector<core::WriteRequest> takeWrites(const core::WriteRequest &options,
                                               qsizetype valueBytesMax, bool isAtomic = false);
    /// Counts the lines in \a budget. Returns false if they do not fit.
    [[nodiscard]] bool reserveIn(const std::shared_ptr<base::MemoryBudget> &budget);
    /// Counts the values of the gets too. Null before reserveIn().
    [[nodiscard]] const std::shared_ptr<base::Reservation> &memory() const { return m_memory; }
    [[nodiscard]] bool hasWrites() const { return m_writeCount != 0; }
    /// Whether it has a write that is no check.
    [[nodiscard]] bool hasChanges() const { return m_hasChanges; }
    /// Returns whether one of the writes stores a history entry.
    [[nodiscard]] bool writesHistory() const { return m_writesHistory; }
    /// Returns the lines as one transaction, without a read concern. Call it once.
    core::TransactionRequest takeTransaction(const core::WriteRequest &options,
                                             qsizetype valueBytesMax);
    /// Returns the response that names the first line with a fault or a failed write, if there is
    /// one.
    [[nodiscard]] std::optional<HttpResponse>
    failure(const std::vector<core::WriteOutcome> &outcomes) const;
    /// Whether a line has a value that is too large, or would have made one.
    [[nodiscard]] bool hasTooLargeValue(const std::vector<core::WriteOutcome> &outcomes) const;
    /// Returns one line of JSON for each line of the batch. \a outcomes are those of the writes.
    [[nodiscard]] QByteArray answer(const std::vector<core::WriteOutcome> &outcomes,
                                    core::Readiness readiness) const;

private:
    static constexpr std::size_t kNone = ~std::size_t{0};

    struct Row
    {
        BatchLine line = {};
        std::size_t write = kNone;              ///< Index among the writes.
        std::size_t previous = kNone;           ///< Row of the previous write to this key.
        std::optional<core::Record> found = {}; ///< The record that a get found.

        [[nodiscard]] bool isGet() const { return !line.fault && line.op == BatchLine::Op::Get; }
    };

    void linkWrites();
    void writeRow(JsonWriter &json, const Row &row, const std::vector<core::WriteOutcome> &outcomes,
                  core::Readiness readiness) const;
    void writeRead(JsonWriter &json, const Row &row,
                   const std::vector<core::WriteOutcome> &outcomes,
                   core::Readiness readiness) const;

    quint64 m_token;
    bool m_hasMeta;
    std::shared_ptr<base::Reservation> m_memory;
    std::vector<Row> m_rows;
    std::size_t m_writeCount = 0;
    bool m_hasChanges = false;
    bool m_writesHistory = false;
    /// The last row that writes each key. It is only filled for batches with a get.
    std::map<QByteArray, std::size_t> m_lastWrite;
    std::size_t m_linked = 0;
};

} // namespace dynakv::rest
