// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/effect.h"

#include <optional>
#include <utility>
#include <variant>
#include <vector>

/// Searches the effects of one part of a node.
namespace dynakv::testing {

/// Returns the messages of one type, with their links.
template <typename T>
std::vector<std::pair<core::LinkId, T>> messagesIn(const core::Effects &effects)
{
    std::vector<std::pair<core::LinkId, T>> messages;
    for (const core::Effect &effect : effects) {
        const auto *send = std::get_if<core::Send>(&effect);
        if (send != nullptr && std::holds_alternative<T>(send->message))
            messages.emplace_back(send->link, std::get<T>(send->message));
    }
    return messages;
}

template <typename Request>
std::vector<core::Answered<Request>> answersIn(const core::Effects &effects)
{
    std::vector<core::Answered<Request>> answers;
    for (const core::Effect &effect : effects) {
        if (const auto *answer = std::get_if<core::Answered<Request>>(&effect))
            answers.push_back(*answer);
    }
    return answers;
}

/// Returns the outcome of \a request, which must not have two answers. Nothing if it has none.
template <typename Request>
std::optional<typename Request::Outcome> outcomeIn(const core::Effects &effects,
                                                   core::RequestId request)
{
    const auto answers = answersIn<Request>(effects);
    if (answers.empty())
        return std::nullopt;
    Q_ASSERT(answers.size() == 1 && answers[0].request == request);
    return answers[0].outcome;
}

} // namespace dynakv::testing
