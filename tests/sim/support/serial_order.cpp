// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/serial_order.h"

#include <algorithm>
#include <optional>

namespace dynakv::sim::serial {
namespace {

/// The operations that have taken effect, and the values after them.
struct State
{
    std::array<quint64, kOperationsMax / 64> done = {};
    std::array<Value, kKeys> values = {};

    [[nodiscard]] bool has(std::size_t i) const { return (done.at(i / 64) >> i % 64 & 1) != 0; }
    void add(std::size_t i) { done.at(i / 64) |= quint64{1} << i % 64; }
    auto operator<=>(const State &) const = default;
};

/// A value expires only when an operation misses it.
std::optional<State> stateAfter(State state, const History &history, std::size_t index)
{
    const Operation &operation = history.operations[index];
    for (const auto &[key, value] : operation.finds) {
        Value &held = state.values.at(key);
        if (held != value && (value != kNothing || !history.expiring.contains(held)))
            return std::nullopt;
        held = value;
    }
    for (const auto &[key, value] : operation.writes)
        state.values.at(key) = value;
    state.add(index);
    return state;
}

/// Leaves out the operations with an unknown outcome that cannot explain anything.
State firstStateOf(const History &history)
{
    std::set<Value> found = history.expiring;
    found.insert(kNothing);
    for (const Operation &each : history.operations) {
        for (const auto &[key, value] : each.finds)
            found.insert(value);
    }
    State state;
    for (std::size_t i = 0; i < history.operations.size(); ++i) {
        const Operation &each = history.operations[i];
        const auto isFound = [&found](const auto &write) { return found.contains(write.second); };
        if (each.endedMs == kNever && std::ranges::none_of(each.writes, isFound))
            state.add(i);
    }
    return state;
}

/// Returns whether \a key can have \a value at some time after \a operation has written it.
bool mayFollow(const History &history, const Operation &operation, std::size_t key, Value value)
{
    const auto found = operation.finds.find(key);
    if (value != kNothing && operation.endedMs != kNever && found != operation.finds.end() &&
        found->second == value)
        return false;
    bool isKnown = value == kNothing; // The history lacks the operations that were refused.
    for (const Operation &each : history.operations) {
        const auto write = each.writes.find(key);
        if (write == each.writes.end() ||
            (write->second != value &&
             (value != kNothing || !history.expiring.contains(write->second))))
            continue;
        if (each.endedMs >= operation.beganMs)
            return true;
        isKnown = true;
    }
    return !isKnown;
}

} // namespace

bool isSnapshot(const History &history, const Values &values, qint64 beganMs)
{
    return std::ranges::all_of(history.operations, [&](const Operation &each) {
        const bool isShown = std::ranges::any_of(each.writes, [&](const auto &write) {
            return write.second != kNothing && values.at(write.first) == write.second;
        });
        return (!isShown && each.endedMs >= beganMs) ||
               std::ranges::all_of(each.writes, [&](const auto &write) {
                   return mayFollow(history, each, write.first, values.at(write.first));
               });
    });
}

bool isStrictlySerializable(const History &history)
{
    const std::vector<Operation> &all = history.operations;
    std::set<State> seen;
    std::vector<State> open{firstStateOf(history)};
    while (!open.empty()) {
        const State state = open.back();
        open.pop_back();
        if (!seen.insert(state).second)
            continue;
        qint64 firstEndMs = kNever;
        for (std::size_t i = 0; i < all.size(); ++i)
            firstEndMs = state.has(i) ? firstEndMs : std::min(firstEndMs, all[i].endedMs);
        if (firstEndMs == kNever)
            return true;
        // The operations that have an answer are tried first.
        for (const bool isAnswered : {false, true}) {
            for (std::size_t i = 0; i < all.size(); ++i) {
                if (state.has(i) || all[i].beganMs > firstEndMs ||
                    (all[i].endedMs != kNever) != isAnswered)
                    continue;
                if (const auto next = stateAfter(state, history, i))
                    open.push_back(*next);
            }
        }
    }
    return false;
}

} // namespace dynakv::sim::serial
