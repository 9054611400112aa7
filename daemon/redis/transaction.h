// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/history.h"
#include "daemon/redis/key_context.h"
#include "daemon/redis/program.h"
#include "shared/security/access_token.h"

namespace dynakv::redis {

/// A program over several keys, as the function of a transaction. It runs at the client's node.
struct TransactionProgram
{
    /// The reply of the transaction.
    struct Run
    {
        Replies got = {};
        core::TransactionInput input = {}; ///< Only of a program that changes nothing.
    };

    Program program = {};                          ///< Its own key and watched state do not count.
    QByteArray prefix = {};                        ///< That of the client's database.
    std::map<QByteArray, QByteArray> watched = {}; ///< The state that each of these keys must have.
    KeyFault faultOf = {};
    std::shared_ptr<base::MemoryBudget> memory = {}; ///< See KeyContext::reserveIn().

    core::TransactionResult operator()(const core::TransactionInput &input) const;
};

/// Returns the error for a client with \a rights that uses the stored \a key. Empty: it may.
QByteArray keyFaultOf(const QByteArray &key, bool isWrite, const security::Rights &rights,
                      const core::HistoryRules &history);
/// Returns the error for a client whose token does not allow the keys of \a prefix.
QByteArray noPermission(const QByteArray &prefix, bool isWrite);

} // namespace dynakv::redis
