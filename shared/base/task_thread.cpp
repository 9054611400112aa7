// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/task_thread.h"

#include "shared/base/start_thread.h"

namespace dynakv::base {

TaskThread::~TaskThread()
{
    {
        const std::lock_guard lock(m_mutex);
        m_isEnding = true;
    }
    m_changed.notify_one();
    if (m_thread.joinable())
        m_thread.join();
}

Result<void> TaskThread::start()
{
    const std::lock_guard lock(m_mutex);
    if (m_thread.joinable())
        return {};
    auto thread = startThread([this] { run(); });
    if (!thread)
        return thread.error();
    m_thread = *std::move(thread);
    return {};
}

bool TaskThread::post(Task task, std::size_t waitingMax)
{
    if (!start())
        return false;
    {
        const std::lock_guard lock(m_mutex);
        if (m_tasks.size() >= waitingMax)
            return false;
        m_tasks.push_back(std::move(task));
    }
    m_changed.notify_one();
    return true;
}

void TaskThread::clear()
{
    std::deque<Task> dropped; // Destroyed without the lock.
    const std::lock_guard lock(m_mutex);
    dropped.swap(m_tasks);
}

void TaskThread::run()
{
    std::unique_lock lock(m_mutex);
    while (true) {
        m_changed.wait(lock, [this] { return m_isEnding || !m_tasks.empty(); });
        if (m_tasks.empty())
            return;
        Task task = std::move(m_tasks.front());
        m_tasks.pop_front();
        lock.unlock();
        task();
        task = {}; // Destroys what the task has captured, while others can post.
        lock.lock();
    }
}

} // namespace dynakv::base
