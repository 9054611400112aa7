// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QtGlobal>

#include <array>
#include <limits>
#include <map>
#include <set>
#include <vector>

/// A checker for strict serializability.
namespace dynakv::sim::serial {

inline constexpr std::size_t kKeys = 4;
inline constexpr std::size_t kOperationsMax = 128;
inline constexpr qint64 kNever = std::numeric_limits<qint64>::max();

/// The number of the write that has made a value.
using Value = int;
inline constexpr Value kNothing = 0;         ///< The key does not exist.
using Values = std::map<std::size_t, Value>; ///< By the index of the key.

/// A request that finds some values and writes some, all at one moment.
struct Operation
{
    Values finds = {};
    Values writes = {};
    qint64 beganMs = 0;
    qint64 endedMs = kNever; ///< Never: it may take effect at any time, once or not at all.
};

struct History
{
    std::vector<Operation> operations = {};
    std::set<Value> expiring = {}; ///< Each key can lose such a value at any time.
};

/// Searches for an order of all operations that explains every answer, and in which each comes
/// after those that had ended when it began.
bool isStrictlySerializable(const History &history);

/// Returns whether a snapshot can find \a values, if it began at \a beganMs: it has each write that
/// had ended by then, and all of each operation of which it shows a value, unless a later write
/// hides that. Unlike a read, it can show an operation that fails afterwards.
bool isSnapshot(const History &history, const Values &values, qint64 beganMs);

} // namespace dynakv::sim::serial
