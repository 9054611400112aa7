// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/lua_memory.h"

#include <algorithm>
#include <new>
#include <utility>

namespace dynakv::redis {

void *LuaMemory::allocate(std::size_t bytes)
{
    bytes = (bytes + kAlignment - 1) / kAlignment * kAlignment;
    if (bytes > m_freeBytes) {
        const bool getsOwnChunk = bytes > kChunkBytes / 8;
        char *const chunk =
            m_chunks.emplace_back(new (std::nothrow) char[getsOwnChunk ? bytes : kChunkBytes])
                .get();
        if (chunk == nullptr || getsOwnChunk)
            return chunk;
        m_next = chunk;
        m_freeBytes = kChunkBytes;
    }
    m_freeBytes -= bytes;
    return std::exchange(m_next, m_next + bytes);
}

std::optional<QByteArray> LuaMemory::image() const
{
    if (!m_chunks.empty())
        return std::nullopt;
    return QByteArray(m_first.data(), m_next - m_first.data());
}

void LuaMemory::restore(QByteArrayView image)
{
    m_chunks.clear();
    m_next = std::copy(image.begin(), image.end(), m_first.data());
    m_freeBytes = kChunkBytes - static_cast<std::size_t>(image.size());
}

} // namespace dynakv::redis
