// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QtGlobal>

#include <deque>
#include <functional>
#include <mutex>

namespace dynakv::redis {

/// Limits the heavy updates, such as scripts, that the clients of this node have under way. Each
/// can have a reply of megabytes, or keep a node thread busy for milliseconds while heartbeats
/// wait.
///
/// Thread: any.
class Turnstile
{
public:
    static constexpr int kPlaces = 32;

    /// Takes a place and returns true. Otherwise a later leave() passes its place to \a onTurn.
    bool enter(std::function<void()> onTurn)
    {
        const std::scoped_lock lock(m_mutex);
        if (m_taken == kPlaces) {
            m_waiting.push_back(std::move(onTurn));
            return false;
        }
        ++m_taken;
        return true;
    }

    void leave()
    {
        std::unique_lock lock(m_mutex);
        if (m_waiting.empty()) {
            --m_taken;
            return;
        }
        const auto next = std::move(m_waiting.front());
        m_waiting.pop_front();
        lock.unlock();
        next();
    }

private:
    std::mutex m_mutex;
    int m_taken = 0;
    std::deque<std::function<void()>> m_waiting;
};

} // namespace dynakv::redis
