// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>

namespace dynakv::base {

/// Runs long tasks one after another on a thread of its own, which the first one starts.
///
/// Thread: any. Everything that a task captures by reference must live until the task has run.
class TaskThread
{
public:
    using Task = std::function<void()>;

    TaskThread() = default;
    /// Runs all waiting tasks first.
    ~TaskThread();
    Q_DISABLE_COPY_MOVE(TaskThread)

    /// Starts the thread unless it runs. post() does that too, but does not say why it failed.
    Result<void> start();
    /// Queues \a task. Returns false, and drops the task, if \a waitingMax tasks are waiting or the
    /// thread cannot start.
    bool post(Task task, std::size_t waitingMax = SIZE_MAX);
    /// Drops all waiting tasks.
    void clear();

private:
    void run();

    std::mutex m_mutex;
    std::condition_variable m_changed;
    std::deque<Task> m_tasks;
    bool m_isEnding = false;
    std::thread m_thread;
};

} // namespace dynakv::base
