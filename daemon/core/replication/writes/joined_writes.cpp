// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/writes/joined_writes.h"

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

namespace dynakv::core {
namespace {

/// Returns whether \a group may be a part of the group that begins with \a first. A group has the
/// options of its first write, and a member that is full refuses values but no deletes.
bool fitsWith(const WriteRequest &first, const WriteGroup &group)
{
    constexpr qsizetype kSmallBytes = 1024;
    const auto isAlike = [&first](const WriteRequest &each) {
        return each.value.size() <= kSmallBytes && each.kind == first.kind;
    };
    const WriteRequest &other = group.writes.front();
    return first.concern == other.concern && first.durability == other.durability &&
           first.author == other.author && first.purpose == other.purpose &&
           first.timeoutMs <= other.timeoutMs && other.timeoutMs - first.timeoutMs < kTickMs &&
           std::ranges::all_of(group.writes, isAlike);
}

/// Makes one group of \a parts, which have \a count writes together.
Job<WriteGroup> joined(std::span<Job<WriteGroup>> parts, std::size_t count)
{
    Job<WriteGroup> group;
    std::vector<std::pair<Job<WriteGroup>::Answer, std::ptrdiff_t>> answers;
    group.what.writes.reserve(count);
    answers.reserve(parts.size());
    for (Job<WriteGroup> &part : parts) {
        answers.emplace_back(std::move(part.answer), std::ssize(part.what.writes));
        std::ranges::move(part.what.writes, std::back_inserter(group.what.writes));
    }
    group.answer = [answers = std::move(answers)](WriteGroup::Outcome outcomes, const Turn &later) {
        auto next = std::make_move_iterator(outcomes.begin());
        for (const auto &[answer, size] : answers) {
            answer(WriteGroup::Outcome(next, next + size), later);
            next += size;
        }
    };
    return group;
}

} // namespace

std::vector<Job<WriteGroup>> joinNeighbours(std::vector<Job<WriteGroup>> groups)
{
    constexpr std::size_t kJoinedMax = 64;
    std::vector<Job<WriteGroup>> result;
    for (auto first = groups.begin(); first != groups.end();) {
        auto end = first;
        std::size_t count = 0;
        while (end != groups.end() && count + end->what.writes.size() <= kJoinedMax &&
               fitsWith(first->what.writes.front(), end->what))
            count += (end++)->what.writes.size();
        if (end - first > 1)
            result.push_back(joined({std::exchange(first, end), end}, count));
        else
            result.push_back(std::move(*first++));
    }
    return result;
}

} // namespace dynakv::core
