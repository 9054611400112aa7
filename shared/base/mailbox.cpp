// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/mailbox.h"

#include "shared/base/platform.h"

#include <QAbstractEventDispatcher>

#include <algorithm>
#include <utility>

namespace dynakv::base {
namespace {

thread_local Wakes *t_current = nullptr;

} // namespace

Wakes::Wakes()
    : m_outer(std::exchange(t_current, this))
{
}

Wakes::~Wakes()
{
    flush();
    t_current = m_outer;
}

void Wakes::flush()
{
    while (!m_pending.empty()) { // A wake may request another one.
        for (const auto &waker : std::exchange(m_pending, {}))
            waker->wake();
    }
}

void Wakes::endTurn()
{
    if (t_current)
        t_current->flush();
}

void Wakes::request(const std::shared_ptr<Waker> &waker)
{
    Wakes *const current = t_current;
    if (!current)
        return waker->wake();
    auto &pending = current->m_pending;
    if (std::ranges::find(pending, waker) == pending.end())
        pending.push_back(waker);
}

LoopWakes::LoopWakes()
{
    platform::keepEventLoopFair(*this);
    // A posted event would do the same, but costs three more system calls.
    const QAbstractEventDispatcher *const loop = QAbstractEventDispatcher::instance();
    connect(loop, &QAbstractEventDispatcher::aboutToBlock, this, [this] { flush(); });
    connect(loop, &QAbstractEventDispatcher::awake, this, [this] { flush(); });
}

struct EndOfTurn::Call final : Waker
{
    void wake() override
    {
        if (std::exchange(isRequested, false))
            function();
    }

    std::function<void()> function = {};
    bool isRequested = false;
};

EndOfTurn::EndOfTurn(std::function<void()> function)
    : m_call(std::make_shared<Call>())
{
    m_call->function = std::move(function);
}

EndOfTurn::~EndOfTurn()
{
    m_call->isRequested = false;
}

void EndOfTurn::request()
{
    if (!t_current)
        m_call->function();
    else if (!std::exchange(m_call->isRequested, true))
        t_current->m_pending.push_back(m_call);
}

Mailbox::Mailbox(QObject *parent)
    : QObject(parent)
    , m_waker(std::make_shared<MailboxWaker>())
{
    connect(m_waker.get(), &MailboxWaker::woken, this, &Mailbox::drain, Qt::QueuedConnection);
}

Mailbox::~Mailbox()
{
    // The thread sanitizer sees this lock, but not how Qt tells that the owner's thread has ended.
    const std::lock_guard lock(m_mutex);
}

void Mailbox::post(Task task)
{
    constexpr std::size_t tasksPerWake = 64; // Then the thread is woken before the turn ends.
    std::size_t waiting = 0;
    {
        const std::lock_guard lock(m_mutex);
        m_tasks.push_back(std::move(task));
        waiting = m_tasks.size();
    }
    if (waiting == 1)
        Wakes::request(m_waker);
    else if (waiting % tasksPerWake == 0)
        m_waker->wake();
}

std::size_t Mailbox::depth() const
{
    const std::lock_guard lock(m_mutex);
    return m_tasks.size();
}

void Mailbox::drain()
{
    std::deque<Task> tasks;
    {
        const std::lock_guard lock(m_mutex);
        tasks.swap(m_tasks);
    }
    for (Task &task : tasks)
        task();
}

} // namespace dynakv::base
