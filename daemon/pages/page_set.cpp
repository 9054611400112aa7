// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/pages/page_set.h"

#include "daemon/core/replication/updates/step.h"

#include <algorithm>
#include <utility>

namespace dynakv::pages {
namespace {

QByteArray pageType()
{
    return QByteArray::fromRawData(core::kPageType.data(), core::kPageType.size());
}

} // namespace

PageSet::PageSet(Find find)
    : m_find([find = std::move(find)](const QByteArray &key, quint64 generation, qsizetype) {
        auto page = find(key);
        return page && core::fits(page->value, generation) ? std::move(page->value) : QByteArray();
    })
{
}

PageSet::PageSet(const core::TransactionInput &input)
    : m_find(std::cref(input.page))
    , m_input(&input)
{
}

bool PageSet::beginChange()
{
    m_isIncomplete |= m_input == nullptr;
    return m_input != nullptr;
}

QByteArray PageSet::read(core::TreeId tree, const Child &child, bool isLeaf, bool isKept)
{
    constexpr qsizetype kUsualNodeBytes = 4096;
    const qsizetype bytes = isLeaf ? child.bytes + 1 + core::kGenerationBytes : kUsualNodeBytes;
    if (!m_isStopped && (!m_find || (allows && !allows(bytes, isKept))))
        stop();
    if (m_isStopped)
        return {};
    const QByteArray key = core::pageKeyOf(tree, child.page);
    const auto changed = m_changes.find(key);
    QByteArray page =
        changed != m_changes.end() && core::fits(changed->second.value, child.generation)
            ? changed->second.value
            : m_find(key, child.generation, bytes);
    if (!page.isNull() && (!isLeaf || page.size() == bytes))
        return page;
    fail();
    return {};
}

void PageSet::count(const QByteArray &key, const core::Change &change, int sign)
{
    constexpr qsizetype kEntryBytes = 256; // Its node in the map, and its key.
    m_changedBytes += sign * (kEntryBytes + change.value.size());
    m_commitBytes += change.isNewPage ? 0 : sign * core::Commit::bytesOf(key, change);
}

void PageSet::write(core::TreeId tree, quint64 number, QByteArray page)
{
    if (!m_isStopped && (!beginChange() || (allows && !allows(page.size(), true))))
        stop();
    if (m_isStopped)
        return;
    const auto [at, isNew] = m_changes.try_emplace(core::pageKeyOf(tree, number));
    if (!isNew)
        count(at->first, at->second, -1);
    const bool isDeleted = page.size() <= core::kGenerationBytes;
    at->second = {.kind = isDeleted ? core::Change::Kind::Delete : core::Change::Kind::Value,
                  .value = std::move(page),
                  .contentType = isDeleted ? QByteArray() : pageType(),
                  .isNewPage = m_created.contains(tree)};
    if (isDeleted && at->second.isNewPage)
        m_changes.erase(at);
    else
        count(at->first, at->second, 1);
}

/// The pages begin in the partition of their key, so the same members have both.
core::TreeId PageSet::create(const QByteArray &owner)
{
    const quint64 partition = core::slotOf(owner).partition;
    for (quint64 hash = m_input->nonce;;) {
        hash = core::hashBytes(owner, hash);
        const core::TreeId tree = partition << 56 | hash >> 8;
        if (m_created.contains(tree) ||
            m_input->live(core::anchorKeyOf(tree), core::TransactionInput::Need::Head) != nullptr)
            continue;
        m_created.insert(tree);
        setAnchor(tree, {core::Anchor::State::Owned, owner});
        return tree;
    }
}

void PageSet::setAnchor(core::TreeId tree, const core::Anchor &anchor)
{
    if (beginChange())
        m_changes[core::anchorKeyOf(tree)] = {core::Change::Kind::Value, anchor.toBytes(),
                                              pageType()};
}

void PageSet::drop(core::TreeId tree)
{
    const QByteArray prefix = core::pagePrefixOf(tree);
    auto at = m_changes.lower_bound(prefix);
    for (; at != m_changes.end() && at->first.startsWith(prefix); at = m_changes.erase(at))
        count(at->first, at->second, -1);
}

std::map<QByteArray, core::Change> PageSet::changesOf(const std::set<core::TreeId> &trees) const
{
    std::map<QByteArray, core::Change> kept;
    std::ranges::copy_if(m_changes, std::inserter(kept, kept.end()), [&trees](const auto &each) {
        return trees.contains(core::treeOf(each.first));
    });
    return kept;
}

} // namespace dynakv::pages
