// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/driver/joined_reads.h"

#include <algorithm>
#include <tuple>

namespace dynakv::cluster {
namespace {

auto questionIn(const ReadCall &call)
{
    const core::ReadRequest &read = call.request;
    return std::tuple(QByteArrayView(read.key), read.concern, read.atLeast, read.timeoutMs,
                      read.announced, read.expected,
                      read.memory ? std::optional(read.memory->token()) : std::nullopt);
}

/// Each client gets its own response, so each counts the value.
void shareOutcome(const core::ReadOutcome &outcome, const ReadCall &call)
{
    const auto &memory = call.request.memory;
    const bool fits = !outcome.record || !memory || memory->take(outcome.record->value.size());
    call.done(fits ? outcome : core::refusalOf(call.request, base::Reservation::kRefusal));
}

} // namespace

std::vector<ReadCall> joinEqualReads(std::vector<ReadCall> calls)
{
    std::ranges::stable_sort(
        calls, {}, [](const ReadCall &call) -> const QByteArray & { return call.request.key; });
    std::vector<ReadCall> joined;
    for (auto first = calls.begin(); first != calls.end();) {
        const auto end = std::find_if(first + 1, calls.end(), [first](const ReadCall &call) {
            return questionIn(call) != questionIn(*first);
        });
        ReadCall &shared = joined.emplace_back(std::move(*first));
        std::vector others(std::make_move_iterator(first + 1), std::make_move_iterator(end));
        first = end;
        if (others.empty())
            continue;
        shared.done = [done = std::move(shared.done),
                       others = std::move(others)](const core::ReadOutcome &outcome) {
            done(outcome);
            for (const ReadCall &other : others)
                shareOutcome(outcome, other);
        };
    }
    return joined;
}

} // namespace dynakv::cluster
