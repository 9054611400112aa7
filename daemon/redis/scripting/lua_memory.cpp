// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/scripting/lua_memory.h"

#include <algorithm>
#include <functional>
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

void *LuaMemory::allocateLoose(std::size_t bytes)
{
    void *const memory = ::operator new(sizeof(Loose) + bytes, std::nothrow);
    if (memory == nullptr)
        return nullptr;
    auto *const loose = new (memory) Loose{&m_loose, m_loose.next, bytes};
    m_loose.next = m_loose.next->previous = loose;
    return loose + 1;
}

std::size_t LuaMemory::free(void *block)
{
    const char *const bytes = static_cast<char *>(block);
    if (block == nullptr ||
        (!std::less{}(bytes, m_first.data()) && std::less{}(bytes, m_first.data() + kFirstBytes)))
        return 0;
    Loose *const loose = static_cast<Loose *>(block) - 1;
    loose->previous->next = loose->next;
    loose->next->previous = loose->previous;
    const std::size_t size = loose->bytes;
    ::operator delete(loose);
    return size;
}

std::optional<QByteArray> LuaMemory::image() const
{
    if (!m_chunks.empty() || m_loose.next != &m_loose)
        return std::nullopt;
    return QByteArray(m_first.data(), m_next - m_first.data());
}

void LuaMemory::restore(QByteArrayView image)
{
    m_chunks.clear();
    while (m_loose.next != &m_loose)
        free(m_loose.next + 1);
    m_next = std::copy(image.begin(), image.end(), m_first.data());
    m_freeBytes = kFirstBytes - static_cast<std::size_t>(image.size());
}

} // namespace dynakv::redis
