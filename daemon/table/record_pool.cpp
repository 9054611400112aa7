// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/table/record_pool.h"

#include "shared/base/platform.h"

#include <algorithm>
#include <cstring>
#include <cstdint>
#include <new>
#include <utility>

#ifndef __has_feature
#define __has_feature(x) 0
#endif
#if defined(__SANITIZE_ADDRESS__) || __has_feature(address_sanitizer)
#include <sanitizer/asan_interface.h>
#else
#define ASAN_POISON_MEMORY_REGION(block, bytes) (static_cast<void>(0))
#define ASAN_UNPOISON_MEMORY_REGION(block, bytes) (static_cast<void>(0))
#endif

namespace dynakv::table {
namespace {

constexpr std::size_t kHeadBytes = 64;
constexpr std::size_t kBlocksBytes = RecordPool::kPageBytes - kHeadBytes;

constexpr std::size_t kFirstRegionBytes = RecordPool::kPageBytes;
constexpr std::size_t kRegionBytesMax = std::size_t{64} << 20;

/// Returns the size classes above \a previous bytes. Each is about a sixteenth larger than the one
/// before, rounded up to the largest size of which equally many blocks fit in a page.
template <std::size_t count>
constexpr std::array<quint32, count> sizesAfter(std::size_t previous)
{
    std::array<quint32, count> sizes = {};
    for (quint32 &size : sizes) {
        const std::size_t next = previous * 17 / 16 / 8 * 8;
        previous = kBlocksBytes / (kBlocksBytes / next) / 8 * 8;
        size = static_cast<quint32>(previous);
    }
    return sizes;
}
constexpr auto kWideSizes = sizesAfter<52>(256);
static_assert(kWideSizes.back() == RecordPool::kPooledBytesMax);

template <typename Node>
void push(Node *&chain, Node *node)
{
    node->previous = nullptr;
    node->next = chain;
    if (chain)
        chain->previous = node;
    chain = node;
}

template <typename Node>
void unlink(Node *&chain, Node *node)
{
    if (node->previous)
        node->previous->next = node->next;
    else
        chain = node->next;
    if (node->next)
        node->next->previous = node->previous;
}

} // namespace

RecordPool::~RecordPool()
{
    while (Large *large = m_large) {
        m_large = large->next;
        ::operator delete(large);
    }
    for (const Region &region : m_regions) {
        ASAN_UNPOISON_MEMORY_REGION(region.begin, region.bytes);
        ::operator delete(region.begin, std::align_val_t(kPageBytes));
    }
}

std::size_t RecordPool::classOf(std::size_t bytes)
{
    static_assert(kWideSizes.size() == kWideClasses && kWideSizes.front() > kExactBytesMax);
    if (bytes <= kExactBytesMax)
        return (bytes - 1) / kStepBytes;
    const auto *at = std::lower_bound(kWideSizes.begin(), kWideSizes.end(), bytes);
    return kExactClasses + static_cast<std::size_t>(at - kWideSizes.begin());
}

std::size_t RecordPool::sizeOfClass(std::size_t sizeClass)
{
    return sizeClass < kExactClasses ? (sizeClass + 1) * kStepBytes
                                     : kWideSizes[sizeClass - kExactClasses];
}

std::size_t RecordPool::blockBytesOf(std::size_t bytes)
{
    return bytes > kPooledBytesMax ? bytes + sizeof(Large) : sizeOfClass(classOf(bytes));
}

void *RecordPool::allocateSlow(std::size_t bytes)
{
    Q_ASSERT(bytes > 0);
    if (bytes > kPooledBytesMax)
        return allocateLarge(bytes);
    const std::size_t sizeClass = classOf(bytes);
    Page *page = m_open[sizeClass];
    if (!page)
        page = openPage(sizeClass);
    if (++page->used == page->capacity)
        unlink(m_open[sizeClass], page);
    if (page->firstFree == 0)
        return takeUnusedBlock(page);
    addHoles(*page, -1);
    char *block = reinterpret_cast<char *>(page) + page->firstFree;
    ASAN_UNPOISON_MEMORY_REGION(block, page->blockBytes);
    std::memcpy(&page->firstFree, block, sizeof page->firstFree);
    return block;
}

void RecordPool::free(void *block, std::size_t bytes)
{
    if (bytes > kPooledBytesMax)
        return freeLarge(block, bytes);
    const auto offset =
        static_cast<quint32>(reinterpret_cast<std::uintptr_t>(block) & (kPageBytes - 1));
    auto *page = reinterpret_cast<Page *>(static_cast<char *>(block) - offset);
    Q_ASSERT(page->sizeClass == classOf(bytes));
    if (page->used == page->capacity)
        push(m_open[page->sizeClass], page);
    ASAN_UNPOISON_MEMORY_REGION(block, page->blockBytes);
    std::memcpy(block, &page->firstFree, sizeof page->firstFree);
    ASAN_POISON_MEMORY_REGION(block, page->blockBytes);
    page->firstFree = offset;
    addHoles(*page, 1);
    if (--page->used == 0)
        closePage(page);
}

void RecordPool::addHoles(const Page &page, qint64 count)
{
    qint64 &holes = m_holes[page.sizeClass];
    const qint64 pagesBefore = holes / page.capacity;
    holes += count;
    if (const qint64 added = holes / page.capacity - pagesBefore; added != 0)
        m_wastedPages.fetch_add(added, std::memory_order_relaxed);
}

void RecordPool::beginEvacuation()
{
    for (Page *&open : m_open) {
        std::vector<Page *> pages;
        qint64 freeSpace = 0;
        for (Page *page = open; page != nullptr; page = page->next) {
            pages.push_back(page);
            freeSpace += page->capacity - page->used;
        }
        std::ranges::sort(pages, {}, &Page::used);
        for (Page *const page : pages) {
            freeSpace -= page->capacity; // Its own space goes, and its blocks need some.
            if (freeSpace < 0)
                break;
            unlink(open, page);
            push(m_evacuated, page);
            page->isEvacuated = true;
        }
    }
}

bool RecordPool::isEvacuated(const void *address)
{
    const auto offset = reinterpret_cast<std::uintptr_t>(address) & (kPageBytes - 1);
    const void *const page = static_cast<const char *>(address) - offset;
    return static_cast<const Page *>(page)->isEvacuated;
}

void RecordPool::endEvacuation()
{
    while (Page *const page = m_evacuated) {
        unlink(m_evacuated, page);
        push(m_open[page->sizeClass], page);
        page->isEvacuated = false;
    }
}

RecordPool::Page *RecordPool::openPage(std::size_t sizeClass)
{
    static_assert(sizeof(Page) == kHeadBytes);
    void *memory = nullptr;
    if (m_empty) {
        memory = std::exchange(m_empty, m_empty->next);
        --m_emptyCount;
    } else if (!m_released.empty()) {
        memory = m_released.back();
        m_released.pop_back();
    } else {
        memory = newPage();
    }
    auto *page = new (memory) Page;
    page->sizeClass = static_cast<quint32>(sizeClass);
    page->blockBytes = static_cast<quint32>(sizeOfClass(sizeClass));
    page->capacity = static_cast<quint32>(kBlocksBytes) / page->blockBytes;
    addUsed(static_cast<qint64>(kPageBytes) - qint64{page->capacity} * page->blockBytes);
    push(m_open[sizeClass], page);
    return page;
}

void RecordPool::closePage(Page *page)
{
    const qint64 unused = qint64{page->capacity - page->everUsed} * page->blockBytes;
    addUsed(unused - static_cast<qint64>(kPageBytes));
    addHoles(*page, -qint64{page->everUsed});
    unlink(page->isEvacuated ? m_evacuated : m_open[page->sizeClass], page);
    ASAN_UNPOISON_MEMORY_REGION(page, kPageBytes);
    if (m_emptyCount < kEmptyPagesKept) {
        page->next = std::exchange(m_empty, page);
        ++m_emptyCount;
    } else {
        base::platform::releaseMemory(page, kPageBytes);
        m_released.push_back(page);
    }
}

void *RecordPool::newPage()
{
    if (m_regions.empty() || m_lastRegionUsed == m_regions.back().bytes) {
        const std::size_t bytes = m_regions.empty()
                                      ? kFirstRegionBytes
                                      : qMin(2 * m_regions.back().bytes, kRegionBytesMax);
        void *begin = ::operator new(bytes, std::align_val_t(kPageBytes));
        m_regions.push_back({static_cast<char *>(begin), bytes});
        m_regionBytes += static_cast<qint64>(bytes);
        m_lastRegionUsed = 0;
    }
    void *page = m_regions.back().begin + m_lastRegionUsed;
    m_lastRegionUsed += kPageBytes;
    return page;
}

void *RecordPool::allocateLarge(std::size_t bytes)
{
    auto *large = new (::operator new(blockBytesOf(bytes))) Large;
    push(m_large, large);
    const auto blockBytes = static_cast<qint64>(blockBytesOf(bytes));
    m_largeFreedBytes = qMax<qint64>(0, m_largeFreedBytes - blockBytes);
    addUsed(blockBytes);
    return large + 1;
}

void RecordPool::freeLarge(void *block, std::size_t bytes)
{
    Large *large = static_cast<Large *>(block) - 1;
    unlink(m_large, large);
    const auto blockBytes = static_cast<qint64>(blockBytesOf(bytes));
    m_largeFreedBytes += blockBytes;
    if (m_largeFreedBytes > kLargeBytesKept) {
        base::platform::releaseMemory(block, bytes); // The heap would keep it.
        m_largeFreedBytes = kLargeBytesKept;
    }
    ::operator delete(large);
    addUsed(-blockBytes);
}

} // namespace dynakv::table
