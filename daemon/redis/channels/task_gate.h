// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <functional>
#include <memory>
#include <mutex>

namespace dynakv::redis {

/// Passes tasks to a thread until it is closed. So callbacks can outlive the objects that their
/// tasks use.
///
/// Thread: any. Copies are the same gate.
class TaskGate
{
public:
    using Task = std::function<void()>;

    explicit TaskGate(std::function<void(const Task &)> post) { m_state->post = std::move(post); }

    void post(const Task &task) const
    {
        const std::scoped_lock posting(m_state->postMutex);
        if (!m_state->post)
            return;
        m_state->post([state = m_state, task] {
            const std::scoped_lock running(state->taskMutex);
            if (state->post)
                task();
        });
    }

    /// Waits for the task that runs. No other one runs after that.
    void close() const
    {
        const std::scoped_lock running(m_state->taskMutex);
        const std::scoped_lock posting(m_state->postMutex);
        m_state->post = {};
    }

private:
    /// The table posts under its lock, so a task that reads the table must not hold `postMutex`.
    struct State
    {
        std::mutex postMutex = {};
        std::mutex taskMutex = {};
        std::function<void(const Task &)> post = {}; ///< A change needs both mutexes.
    };

    std::shared_ptr<State> m_state = std::make_shared<State>();
};

} // namespace dynakv::redis
