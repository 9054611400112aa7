// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

#include <array>
#include <memory>
#include <optional>
#include <vector>

namespace dynakv::redis {

/// The memory of one Lua state. Only a *loose* block can be freed before restore().
///
/// The first blocks are inside this object, and never move. So a copy of their bytes, an *image*,
/// is a complete state with valid pointers, but only for the object that has made it.
class LuaMemory
{
public:
    LuaMemory() = default;
    ~LuaMemory() { restore({}); }
    Q_DISABLE_COPY_MOVE(LuaMemory)

    /// Returns null if the system has no memory.
    void *allocate(std::size_t bytes);
    void *allocateLoose(std::size_t bytes);
    /// Frees \a block, which must be loose or a part of an image. Returns the bytes of a loose one.
    std::size_t free(void *block);
    /// Returns nothing if the state is too large for an image.
    [[nodiscard]] std::optional<QByteArray> image() const;
    /// Frees all blocks, and brings those of \a image back.
    void restore(QByteArrayView image);

private:
    /// The largest script fits, with the garbage of its compiler.
    static constexpr std::size_t kFirstBytes = std::size_t{1} << 20;
    static constexpr std::size_t kChunkBytes = std::size_t{256} << 10;
    static constexpr std::size_t kAlignment = 8;

    /// Comes before each loose block.
    struct Loose
    {
        Loose *previous = nullptr;
        Loose *next = nullptr;
        std::size_t bytes = 0;
    };

    alignas(kAlignment) std::array<char, kFirstBytes> m_first;
    std::vector<std::unique_ptr<char[]>> m_chunks;
    Loose m_loose{&m_loose, &m_loose}; ///< Begins and ends the ring of loose blocks.
    char *m_next = m_first.data();
    std::size_t m_freeBytes = kFirstBytes; ///< Behind `m_next`.
};

} // namespace dynakv::redis
