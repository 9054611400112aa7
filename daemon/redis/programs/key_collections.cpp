// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/pages/tree_editor.h"
#include "daemon/redis/programs/key_context.h"
#include "daemon/redis/protocol/commands.h"

#include <utility>

/// The functions of KeyContext for collections and their pages.
namespace dynakv::redis {

pages::PageSet &KeyContext::pageSet()
{
    if (m_paging)
        return m_paging->pages;
    m_paging = std::make_unique<Paging>(
        m_input != nullptr ? pages::PageSet(*m_input)
        : pageTable != nullptr
            ? pages::PageSet(std::bind_front(&core::RecordSource::find, pageTable))
            : pages::PageSet());
    m_paging->pages.allows = [this](qsizetype bytes, bool isKept) {
        return allowsPage(bytes, isKept);
    };
    return m_paging->pages;
}

/// The pages that a run may handle depend on its thread.
bool KeyContext::allowsPage(qsizetype bytes, bool isKept)
{
    constexpr qint64 kShortWorkBytesMax = qint64{2} << 20;
    constexpr qint64 kLongWorkBytesMax = qint64{32} << 20;
    constexpr qint64 kSlowWorkBytesMax = qint64{16} << 30;
    m_paging->workBytes += bytes;
    if (fault)
        return false;
    if (m_reply->bytes() > base::limits::kValueBytesMax) {
        fault = kReplyTooLarge;
    } else if (m_paging->workBytes > (!isLongRun               ? kShortWorkBytesMax
                                      : budget.collectsGarbage ? kSlowWorkBytesMax
                                                               : kLongWorkBytesMax)) {
        needsSlowRun = isLongRun;
        reachLimit(Error::unchanged(Error::Kind::TransactionLimit,
                                    "ERR the transaction handles more than 16 GiB of pages"));
    }
    return !fault && (!isKept || reserve(bytes));
}

/// The budget of the requests is too small to copy or combine large collections. Only one slow run
/// is under way at a time, so it may use half of what the process has left.
bool KeyContext::mayUseSpareMemory()
{
    if (!m_paging || m_input == nullptr)
        return false;
    needsSlowRun = true;
    if (budget.collectsGarbage && !m_paging->spareBytes)
        m_paging->spareBytes = m_budget->spareBytes() / 2;
    return m_reservedBytes <= m_paging->spareBytes;
}

void KeyContext::endPaging()
{
    m_paging->trees.clear();
    if (m_input == nullptr && m_paging->pages.isIncomplete()) {
        m_missedKey = m_missedKey.value_or(core::kPagePrefix.toByteArray());
        fault = kCrossSlot;
    } else if (isInScript || (m_input != nullptr && m_input->isInVain())) {
        checkPages();
    }
}

void KeyContext::checkPages()
{
    if (!fault && m_paging && m_paging->pages.isIncomplete())
        fault = Error::unchanged(Error::Kind::Unavailable,
                                 "ERR a page of this collection is lost on all members; delete the "
                                 "key, or restore it from a backup");
}

std::optional<CollectionView> KeyContext::collection(Collection::Kind kind, Reply &reply)
{
    if (m_selected->exists && m_selected->kind != kind) {
        reply.error(kWrongType);
        return std::nullopt;
    }
    constexpr qsizetype kScannedBytesPerWork = 128;
    m_collectionWork += m_selected->value.size() / kScannedBytesPerWork;
    if (!m_selected->isRoot)
        return CollectionView(text::CollectionText(kind, m_selected->value, &m_steps));
    auto tree = std::make_unique<pages::Tree>(kind, m_selected->value, pageSet(), &m_steps);
    return CollectionView(*m_paging->trees.emplace_back(std::move(tree)), &m_steps);
}

bool KeyContext::editCollection(const CollectionView &collection, CollectionView::Edit edit,
                                Reply &reply)
{
    Held &held = *m_selected;
    if (edit.isEmpty() || (edit.added.empty() && !held.exists))
        return true;
    const pages::Shape shape{m_valueBytesMax, pageBytes,
                             history != nullptr && held.key != nullptr
                                 ? core::keepOf(*history, *held.key) > 0
                                 : hasHistory,
                             m_input != nullptr};
    auto stored = collection.edited(
        std::move(edit), shape, [&held] { return *held.key; },
        [this]() -> pages::PageSet & { return pageSet(); });
    if (!stored) {
        // Without a page, the fault replaces this reply.
        reply.error(stored.error() == pages::Refusal::EntryTooLarge ? kEntryTooLarge
                                                                    : kCollectionTooLarge);
        return false;
    }
    held.value = std::move(stored->value);
    held.isRoot = stored->isRoot;
    held.stored = nullptr;
    held.exists = held.hasNewValue = true;
    held.kind = collection.kind();
    if (held.value.isEmpty())
        remove();
    return true;
}

bool KeyContext::replace(Collection::Kind kind, std::vector<Collection::Entry> entries,
                         Reply &reply)
{
    if (entries.empty()) {
        remove();
        return true;
    }
    if (!editCollection(CollectionView({kind, {}}), {.added = std::move(entries)}, reply))
        return false;
    persist();
    return true;
}

/// The selected key stays the same.
void KeyContext::assignTo(const QByteArray &key, Held value)
{
    Held *const source = m_selected;
    selectStored(key);
    value.existed = m_selected->existed;
    value.hasNewValue = true;
    value.countedBytes = m_selected->countedBytes;
    value.key = m_selected->key;
    *std::exchange(m_selected, source) = std::move(value);
}

void KeyContext::copyTo(const QByteArray &key)
{
    Held copy = *m_selected;
    if (copy.isRoot && copy.kind && pageSet().beginChange()) {
        pages::Tree source(*copy.kind, copy.value, pageSet());
        copy.value = pages::copiedRoot(source, pageSet().create(key));
        copy.stored = nullptr;
    }
    assignTo(key, std::move(copy));
}

void KeyContext::moveTo(const QByteArray &key)
{
    assignTo(key, *m_selected);
    if (m_selected->isRoot)
        pageSet().setAnchor(core::RootHead::of(value()).tree, {core::Anchor::State::Owned, key});
    remove();
}

} // namespace dynakv::redis
