// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QtGlobal>

#include <array>
#include <atomic>
#include <cstddef>
#include <vector>

namespace dynakv::table {

/// An allocator for records and btree nodes. Unlike malloc() it stores no data beside each block.
///
/// Memory is divided into pages, and all blocks of a page have the same size. The page of a block
/// follows from the block's address, so free() needs only the address and the size. An empty page
/// can be used for blocks of another size. If there are many empty pages, the pool returns their
/// memory to the system.
///
/// Blocks are aligned to 4 bytes, or to 8 if their size is a multiple of 8. Each block must be
/// freed at most once, with the size it was allocated with. Destroying the pool frees all remaining
/// blocks. The address sanitizer detects the use of freed blocks, as with malloc().
///
/// Thread: one at a time (the table's writer); any for usedBytes() and wastedBytes().
class RecordPool
{
public:
    static constexpr std::size_t kPageBytes = 65'536;
    /// Larger blocks are allocated from the system, not from pages.
    static constexpr std::size_t kPooledBytesMax = 8184;
    /// Number of empty pages that keep their memory, so that it need not be requested again soon.
    static constexpr int kEmptyPagesKept = 8;
    /// Memory that freed large blocks keep, so that replacing values costs no more.
    static constexpr qint64 kLargeBytesKept = qint64{4} << 20;

    RecordPool() = default;
    ~RecordPool();
    Q_DISABLE_COPY_MOVE(RecordPool)

    [[nodiscard]] void *allocate(std::size_t bytes)
    {
        // The fast path: most blocks are small and fit in the unused part of a page.
        Page *page = bytes <= kExactBytesMax ? m_open[(bytes - 1) / kStepBytes] : nullptr;
        if (!page || page->firstFree != 0 || page->used + 1 == page->capacity)
            return allocateSlow(bytes);
        ++page->used;
        return takeUnusedBlock(page);
    }
    void free(void *block, std::size_t bytes);

    /// Returns how much memory becomes free if the blocks are moved together.
    [[nodiscard]] qint64 wastedBytes() const
    {
        return m_wastedPages.load(std::memory_order_relaxed) * qint64{kPageBytes};
    }
    /// Chooses the pages to empty: the emptiest ones whose blocks fit into the other pages. They
    /// get no new blocks until endEvacuation(). The owners of the blocks have to move them.
    void beginEvacuation();
    /// Whether \a address is in such a page. It must be part of a block of at most kPooledBytesMax.
    [[nodiscard]] static bool isEvacuated(const void *address);
    void endEvacuation();

    /// Returns the memory of large blocks and of pages, without the parts that were never used.
    [[nodiscard]] qint64 usedBytes() const { return m_usedBytes.load(std::memory_order_relaxed); }
    /// Returns the memory that the pool has allocated for pages, used or not.
    [[nodiscard]] qint64 regionBytes() const { return m_regionBytes; }
    /// Returns how much memory a block of \a bytes really takes.
    [[nodiscard]] static std::size_t blockBytesOf(std::size_t bytes);

private:
    /// Up to this size there is a size class for each multiple of kStepBytes.
    static constexpr std::size_t kExactBytesMax = 256;
    static constexpr std::size_t kStepBytes = 4;
    static constexpr std::size_t kExactClasses = kExactBytesMax / kStepBytes;
    static constexpr std::size_t kWideClasses = 52;
    static constexpr std::size_t kClassCount = kExactClasses + kWideClasses;

    /// The header of a page. Freed blocks contain the offset of the next free one.
    struct alignas(64) Page
    {
        Page *next = nullptr;
        Page *previous = nullptr;
        quint32 sizeClass = 0;
        quint32 blockBytes = 0;
        quint32 capacity = 0;  ///< Number of blocks that fit.
        quint32 everUsed = 0;  ///< Number of blocks that were used at least once.
        quint32 used = 0;      ///< Number of blocks in use.
        quint32 firstFree = 0; ///< Offset of the first freed block; 0 if there is none.
        bool isEvacuated = false;
    };
    /// The header of a block that is too large for a page.
    struct alignas(std::max_align_t) Large
    {
        Large *next = nullptr;
        Large *previous = nullptr;
    };
    struct Region
    {
        char *begin = nullptr;
        std::size_t bytes = 0;
    };

    static std::size_t classOf(std::size_t bytes);
    static std::size_t sizeOfClass(std::size_t sizeClass);
    [[nodiscard]] void *allocateSlow(std::size_t bytes);
    /// Returns the next block of \a page that was never used.
    void *takeUnusedBlock(Page *page)
    {
        char *blocks = reinterpret_cast<char *>(page + 1);
        addUsed(page->blockBytes);
        return blocks + std::size_t{page->everUsed++} * page->blockBytes;
    }
    Page *openPage(std::size_t sizeClass);
    void closePage(Page *page);
    void *newPage();
    void *allocateLarge(std::size_t bytes);
    void freeLarge(void *block, std::size_t bytes);
    void addHoles(const Page &page, qint64 count);
    /// Only one thread writes the counter, so no atomic addition is needed.
    void addUsed(qint64 bytes)
    {
        m_usedBytes.store(usedBytes() + bytes, std::memory_order_relaxed);
    }

    std::array<Page *, kClassCount> m_open = {};  ///< Pages with free blocks, by size class.
    std::array<qint64, kClassCount> m_holes = {}; ///< Freed blocks in pages, by size class.
    Page *m_evacuated = nullptr;                  ///< These pages are not in m_open.
    Page *m_empty = nullptr;                      ///< Empty pages, usable for any size class.
    std::vector<void *> m_released = {};          ///< Empty pages whose memory the system has.
    int m_emptyCount = 0;                         ///< Length of m_empty.
    Large *m_large = nullptr;
    qint64 m_largeFreedBytes = 0; ///< Memory that freed large blocks still have.
    std::vector<Region> m_regions = {};
    std::size_t m_lastRegionUsed = 0; ///< Bytes of the last region that are used as pages.
    qint64 m_regionBytes = 0;
    std::atomic<qint64> m_usedBytes = 0;
    std::atomic<qint64> m_wastedPages = 0; ///< The whole pages that m_holes add up to.
};

/// Lets a container allocate its memory from a RecordPool, which must outlive the container.
template <typename T>
class PoolAllocator
{
public:
    using value_type = T;

    explicit PoolAllocator(RecordPool &pool)
        : m_pool(&pool)
    {
    }
    /// Containers convert the allocator implicitly to allocate their nodes.
    template <typename Other>
    PoolAllocator(const PoolAllocator<Other> &other)
        : m_pool(&other.pool())
    {
    }

    [[nodiscard]] T *allocate(std::size_t count)
    {
        static_assert(alignof(T) <= 8);
        return static_cast<T *>(m_pool->allocate(bytesOf(count)));
    }
    void deallocate(T *memory, std::size_t count) { m_pool->free(memory, bytesOf(count)); }

    [[nodiscard]] RecordPool &pool() const { return *m_pool; }
    bool operator==(const PoolAllocator &) const = default;

private:
    /// Rounds up to a multiple of 8, because the pool aligns only such blocks to 8 bytes.
    static std::size_t bytesOf(std::size_t count) { return (count * sizeof(T) + 7) / 8 * 8; }

    RecordPool *m_pool = nullptr;
};

} // namespace dynakv::table
