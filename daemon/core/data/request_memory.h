// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QtGlobal>

#include <atomic>
#include <memory>
#include <utility>

namespace dynakv::core {

/// The memory that all requests may hold while they wait for the disk or for other members. A few
/// bytes of a request can ask for megabytes of values.
struct MemoryPool
{
    qsizetype bytesMax = qsizetype{256} << 20;
    std::atomic<qsizetype> usedBytes = 0;
};

/// What one request holds of a MemoryPool. The destructor gives it back.
///
/// Thread: any, but one at a time.
class RequestMemory
{
public:
    /// A request always gets so much. So large requests cannot keep out small ones.
    static constexpr qsizetype kGrantedBytes = qsizetype{32} << 10;
    static constexpr const char *kRefusal = "too many large requests are under way; try again";

    explicit RequestMemory(std::shared_ptr<MemoryPool> pool)
        : m_pool(std::move(pool))
    {
    }
    ~RequestMemory() { m_pool->usedBytes -= m_bytes; }
    Q_DISABLE_COPY_MOVE(RequestMemory)

    /// Takes \a bytes more. Returns false, and takes nothing, if the pool has no room for them.
    [[nodiscard]] bool take(qsizetype bytes)
    {
        if ((m_pool->usedBytes += bytes) > m_pool->bytesMax && m_bytes + bytes > kGrantedBytes) {
            m_pool->usedBytes -= bytes;
            return false;
        }
        m_bytes += bytes;
        return true;
    }

private:
    const std::shared_ptr<MemoryPool> m_pool;
    qsizetype m_bytes = 0;
};

} // namespace dynakv::core
