// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QtGlobal>

#include <functional>

namespace dynakv::redis {

/// What scripts may still use. A script first runs with the short budget, which is enough for a
/// lock or a rate limiter. If that ends it, it runs again on another thread, with the long one.
struct ScriptBudget
{
    static ScriptBudget forShortRun() { return {1000, qsizetype{128} << 10, qsizetype{512} << 10}; }
    /// \a valueBytesMax: the largest value of a key, which a script must be able to handle.
    static ScriptBudget forLongRun(qsizetype valueBytesMax)
    {
        constexpr qsizetype kMiB = 1 << 20;
        const qsizetype valueBytes = qMax(valueBytesMax, kMiB);
        return {100'000, 2 * valueBytes + kMiB / 8, 8 * (valueBytes + kMiB)};
    }
    /// For a script that the long budget has ended. It runs as a transaction, on the slow thread.
    static ScriptBudget forSlowRun(qsizetype valueBytesMax)
    {
        const ScriptBudget shorter = forLongRun(valueBytesMax);
        return {5'000'000, qMax(shorter.blockBytesMax, qsizetype{16} << 20),
                shorter.bytesLeft + (qsizetype{48} << 20), true};
    }

    qint64 timeUsLeft = 0;       ///< Processor time, so that a busy machine stops no script.
    qsizetype blockBytesMax = 0; ///< The limit for one string, table or reply.
    qsizetype bytesLeft = 0; ///< The limit for all allocations together, so it also limits copying.
    bool collectsGarbage = false; ///< Then `bytesLeft` gets back what is freed.
    /// Gets each growth of the script's memory, and returns whether the node has it. Can be empty.
    std::function<bool(qsizetype bytes)> reserve = {};
};

} // namespace dynakv::redis
