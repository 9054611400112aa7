// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/effect.h"

#include <functional>
#include <utility>

namespace dynakv::core {

/// One call into the node: the current time, and the effects that the call emits.
struct Turn
{
    Time now = {};
    Effects &out;
    qint64 clockCorrectionMs = 0; ///< See ClockVote.

    /// Returns the time by which values expire, so that they do so on all members at the same time.
    [[nodiscard]] qint64 wallMs() const { return now.wallMs + clockCorrectionMs; }

    /// Returns the time by the clocks of the majority. Dates for operators use it.
    [[nodiscard]] Time commonTime() const { return {now.monoMs, wallMs()}; }

    /// Answers a client.
    template <typename Request>
    void answer(RequestId request, typename Request::Outcome outcome) const
    {
        out.push_back(Answered<Request>{request, std::move(outcome)});
    }
    void send(LinkId link, Message message, qint64 waitMs = 0) const
    {
        out.push_back(Send{link, std::move(message), waitMs});
    }
    void info(QByteArray text) const { out.push_back(Log{Log::Level::Info, std::move(text)}); }
    void warn(QByteArray text) const { out.push_back(Log{Log::Level::Warning, std::move(text)}); }
};

/// A request on its way through the node. `answer` is called once, in this turn or a later one.
template <typename Request, typename Outcome = typename Request::Outcome>
struct Job
{
    using Answer = std::function<void(Outcome, const Turn &)>;
    Request what = {};
    Answer answer = {};
};

/// Returns the function that answers the client of \a request.
template <typename Request>
auto answerTo(RequestId request)
{
    return [request](typename Request::Outcome outcome, const Turn &later) {
        later.answer<Request>(request, std::move(outcome));
    };
}

/// Returns a group of one write. \a answer takes the outcome of that write.
Job<WriteGroup> groupOf(WriteRequest write, auto answer)
{
    Job<WriteGroup> group{{}, [answer](auto all, const Turn &later) mutable {
                              answer(std::move(all.front()), later);
                          }};
    group.what.writes.push_back(std::move(write));
    return group;
}

/// Joins lambdas to a table for std::visit().
template <typename... Case>
struct Cases : Case...
{
    using Case::operator()...;
};
template <typename... Case>
Cases(Case...) -> Cases<Case...>;

} // namespace dynakv::core
