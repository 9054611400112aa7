// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/programs/program.h"
#include "daemon/redis/protocol/lookup.h"

#include <map>
#include <memory>

namespace dynakv::redis {

/// One command or one MULTI, on its way through a Pipeline.
struct Task
{
    /// What a task needs if it has several keys, or may turn out to have.
    struct Wide
    {
        /// Its keys as a transaction, see core::TransactionRequest.
        std::vector<QByteArray> keys = {};
        std::vector<QByteArray> likelyKeys = {};
        std::map<QByteArray, QByteArray> watched = {};
        bool isTransaction = false; ///< Otherwise it first tries the key of its program alone.
        std::shared_ptr<const Lookups> lookups = {};
        std::size_t script = 0;     ///< See WideScripts. 0: it is none.
    };
    /// The memory that a task takes for itself and for each key, besides their bytes.
    static constexpr qsizetype kBytes = 400;
    /// EXEC holds its commands this often: as bytes, as words, and as changes, replies or messages
    /// before and after their encoding.
    static constexpr qsizetype kTransactionCopies = 4;

    Program program = {};
    bool isWrite = false;
    QByteArray prefix = {}; ///< That of its database. Empty: its key is in none.
    /// The command, if Command::isPlainWrite(). It enters the program only if it needs that.
    Args plainWrite = {};
    bool createsKey = false;   ///< See Command::creates().
    bool returnsValue = false; ///< See Command::Returns.
    bool isDeletion = false;   ///< A shared update would hide it from the notifications.
    std::shared_ptr<Wide> wide = {};
    std::function<void(QByteArrayView reply)> whenDone = {};

    /// Whether it can take long, or have a large reply.
    [[nodiscard]] bool isHeavy() const
    {
        return returnsValue || program.effort != core::Effort::Light;
    }
};

} // namespace dynakv::redis
