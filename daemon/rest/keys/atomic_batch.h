// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/transaction.h"
#include "shared/base/limits.h"

namespace dynakv::rest {

/// The lines of `POST /v1/batch?atomic=true`, as the function of a transaction.
struct AtomicBatch
{
    /// Limit for the values of its gets, so that they fit into the response. Other values than JSON
    /// count six times, because each byte can need an escape.
    static constexpr qsizetype kReadBytesMax = qsizetype{12} << 20;

    /// What a run has found. It is the reply of the transaction.
    struct Run
    {
        std::map<QByteArray, core::Record> found = {}; ///< The values of the keys of its gets.
        /// One for each write, up to the first that has failed. Then nothing has changed.
        std::vector<core::WriteOutcome> outcomes = {};
        bool isTooLarge = false; ///< Its gets would not fit into the response. Nothing has changed.
    };

    std::vector<core::WriteRequest> writes = {};
    std::vector<bool> isCheck = {}; ///< For each write: whether only its condition counts.
    std::multimap<std::size_t, QByteArray> gets = {}; ///< By the number of writes before them.
    qsizetype valueBytesMax = 0; ///< A get returns a collection with pages up to this size.

    core::TransactionResult operator()(const core::TransactionInput &input) const;
};

} // namespace dynakv::rest
