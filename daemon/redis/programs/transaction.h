// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/history.h"
#include "daemon/redis/programs/key_context.h"
#include "daemon/redis/programs/program.h"
#include "shared/security/access_token.h"

namespace dynakv::redis {

/// Programs over several keys, as the function of a transaction. It runs at the client's node.
///
/// Each *step* is a command or a MULTI, with a reply of its own. One that fails changes nothing.
/// The function ends before a later step that needs more effort or more space for its reply.
struct TransactionProgram
{
    struct Step
    {
        Program program = {};   ///< Its watched state does not count.
        QByteArray prefix = {}; ///< That of the client's database.
        /// The state that each of these keys must have.
        std::map<QByteArray, QByteArray> watched = {};
        std::shared_ptr<const Lookups> lookups = {};
    };
    /// What a step has done.
    struct Done
    {
        QByteArray replies = {}; ///< See splitReplies().
        ErrorNotes notes = {};
        bool hasOtherKeys = false; ///< It has used other keys than that of its program.
    };
    /// The reply of the transaction.
    struct Run
    {
        std::vector<Done> steps = {}; ///< The first steps. The others have not run.
        qsizetype neededBytes = 0;    ///< If there are none: see Program::replyBytesMax.
        std::vector<Lookup> missedLookups = {}; ///< Or the first step needs these.
        /// With `notesReads`: the value that each key had, without its bytes.
        std::map<QByteArray, std::optional<core::Record>> read = {};
    };

    std::vector<Step> steps = {};
    qsizetype replyBytesMax = 0; ///< For all replies, if there are several.
    bool notesReads = false;
    quint32 seed = 0; ///< Each run draws the same random numbers.
    KeyFault faultOf = {};
    core::HistoryRules history = {};
    std::shared_ptr<base::MemoryBudget> memory = {}; ///< See KeyContext::reserveIn().

    core::TransactionResult operator()(const core::TransactionInput &input) const;
};

/// Returns the error for a client with \a rights that uses the stored \a key.
Fault keyFaultOf(const QByteArray &key, bool isWrite, const security::Rights &rights,
                 const core::HistoryRules &history);
/// Returns the error for a client whose token does not allow the keys of \a prefix.
Error noPermission(const QByteArray &prefix, bool isWrite);

} // namespace dynakv::redis
