// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/transactions/page_sweeper.h"

#include <algorithm>
#include <limits>

namespace dynakv::core {
namespace {

constexpr std::size_t kSweepsMax = 16;
/// Limits for one turn, which keep it below a millisecond.
constexpr std::size_t kAnchorsAtOnce = 500;
constexpr int kPageVisitsAtOnce = 4000;
constexpr std::size_t kDeletesAtOnce = 250;
/// How often a root is looked for that only other members have, and pages without an anchor.
constexpr qint64 kLookAgainMs = 5000;

bool isAbandoned(const Anchor &upload, qint64 wallMs)
{
    return upload.partAtMs < wallMs - Anchor::kUploadIdleMs;
}

template <typename R>
bool isRootOf(const R &record, TreeId tree)
{
    return isRoot(record) && RootHead::of(record.value).tree == tree;
}

/// Its reply says whether \a tree is dead. A tree without an anchor is: pages are stored only while
/// the anchor is locked or has a value, and no id is used twice.
TransactionResult judgeTree(TreeId tree, const TransactionInput &input)
{
    const Record *const stored = input.live(anchorKeyOf(tree));
    const auto anchor = stored != nullptr ? Anchor::fromBytes(stored->value) : Anchor();
    if (!anchor || anchor->state == Anchor::State::Dead)
        return {.reply = anchor.has_value()};
    if (anchor->state == Anchor::State::Building) {
        if (!isAbandoned(*anchor, input.wallMs))
            return {.reply = false};
    } else if (const Record *const head = input.live(anchor->owner, TransactionInput::Need::Head);
               head != nullptr && isRoot(*head)) {
        if (isRootOf(*input.live(anchor->owner), tree))
            return {.reply = false};
    }
    const Anchor dead{.owner = anchor->owner};
    return {{{anchorKeyOf(tree), {Change::Kind::Value, dead.toBytes(), kPageType.toByteArray()}}},
            true};
}

} // namespace

void PageSweeper::tick(const Turn &turn)
{
    std::erase_if(m_inUseAtMs, [&turn](const auto &each) {
        return turn.now.monoMs - each.second >= kLookAgainMs;
    });
    if (m_node.readiness != Readiness::Ready || m_node.isStopping || !m_node.records.hasPages())
        return;
    lookAtAnchors(turn);
    lookForStrayPages(turn);
}

void PageSweeper::hurry()
{
    if (m_node.records.hasPages())
        m_sender.soon([this](const Turn &later) { tick(later); });
}

/// Leaves out those that are locked. Their transaction decides about them.
std::vector<PageSweeper::Anchored> PageSweeper::anchorsFrom(TreeId first,
                                                            std::size_t countMax) const
{
    std::vector<Anchored> found;
    const auto visit = [&](const RecordView &record) {
        const bool counts = record.kind == RecordKind::Value && isAnchorKey(record.key);
        if (auto anchor = counts && !isLocked(record)
                              ? Anchor::fromBytes(record.value.toByteArray())
                              : std::nullopt)
            found.push_back({treeOf(record.key), *std::move(anchor)});
        return record.key.startsWith(kAnchorPrefix) && found.size() < countMax;
    };
    const QByteArray firstKey = anchorKeyOf(first);
    for (int i = partitionOf(first); i < kPartitionCount && found.size() < countMax; ++i)
        m_node.records.visitFrom(static_cast<quint8>(i), firstKey, visit);
    return found;
}

PageSweeper::Look PageSweeper::lookAt(const Anchored &each, qint64 wallMs) const
{
    const Anchor &anchor = each.anchor;
    if (anchor.state != Anchor::State::Owned)
        return anchor.state == Anchor::State::Dead || isAbandoned(anchor, wallMs) ? Look::Garbage
                                                                                  : Look::InUse;
    const quint8 partition = slotOf(anchor.owner).partition;
    if (!m_node.placement.isVoter(partition, m_node.state.node))
        return Look::OwnerIsElsewhere;
    bool hasRoot = false;
    m_node.records.visitFrom(partition, anchor.owner, [&](const RecordView &record) {
        hasRoot =
            record.key == anchor.owner && record.isLive(wallMs) && isRootOf(record, each.tree);
        return false;
    });
    return hasRoot ? Look::InUse : Look::Garbage;
}

void PageSweeper::lookAtAnchors(const Turn &turn)
{
    const std::vector<Anchored> anchors = anchorsFrom(m_nextAnchor, kAnchorsAtOnce);
    for (const Anchored &each : anchors) {
        const Look look =
            m_homes.isHome(partitionOf(each.tree)) ? lookAt(each, turn.wallMs()) : Look::InUse;
        if (look == Look::InUse ||
            (look == Look::OwnerIsElsewhere && m_inUseAtMs.contains(each.tree)))
            continue;
        if (m_busy.size() >= kSweepsMax) {
            m_nextAnchor = each.tree;
            return;
        }
        decide(each, turn);
    }
    m_nextAnchor = anchors.size() < kAnchorsAtOnce ? 0 : anchors.back().tree + 1;
}

/// An attempt that has failed leaves pages without an anchor, and so does a late finish.
void PageSweeper::lookForStrayPages(const Turn &turn)
{
    constexpr int kVisitsPerSearch = 8;
    if (turn.now.monoMs < m_strayAtMs)
        return;
    for (int visitsLeft = kPageVisitsAtOnce; m_strayPartition < kPartitionCount;) {
        if (visitsLeft <= 0 || m_busy.size() >= kSweepsMax)
            return;
        const auto partition = static_cast<quint8>(m_strayPartition);
        const QByteArray from = std::max(std::exchange(m_strayKey, {}), kPagePrefix.toByteArray());
        std::optional<TreeId> tree;
        const auto visit = [&](const RecordView &record) {
            if (record.kind == RecordKind::Value && isPageKey(record.key))
                tree = treeOf(record.key);
            else if (--visitsLeft > 0 || !record.key.startsWith(kPagePrefix))
                return record.key.startsWith(kPagePrefix);
            m_strayKey = tree ? endOfPrefix(pagePrefixOf(*tree)) : record.key.toByteArray() + '\0';
            return false;
        };
        if (m_homes.isHome(partition))
            m_node.records.visitFrom(partition, from, visit);
        visitsLeft -= kVisitsPerSearch;
        m_strayPartition += m_strayKey.isEmpty() ? 1 : 0;
        const auto anchor = tree ? m_node.records.find(anchorKeyOf(*tree)) : std::nullopt;
        if (tree && (!anchor || (anchor->kind == RecordKind::Tombstone && !isLocked(*anchor))))
            decide({*tree}, turn);
    }
    m_strayPartition = 0;
    m_strayAtMs = turn.now.monoMs + kLookAgainMs;
}

void PageSweeper::decide(const Anchored &each, const Turn &turn)
{
    const TreeId tree = each.tree;
    if (!m_busy.insert(tree).second)
        return;
    TransactionRequest request{.function = std::bind_front(judgeTree, tree),
                               .likelyKeys = {anchorKeyOf(tree)},
                               .reads = ReadConcern{ReadConcern::Kind::Quorum}};
    if (each.anchor.state == Anchor::State::Owned)
        request.likelyKeys.push_back(each.anchor.owner);
    const auto then = [this, tree, sinceMs = turn.now.monoMs](const TransactionOutcome &outcome,
                                                              const Turn &) {
        const bool *const isDead = std::any_cast<bool>(&outcome.reply);
        if (isDead != nullptr && *isDead)
            return m_sender.soon(
                [this, tree](const Turn &later) { deletePages(tree, pagePrefixOf(tree), later); });
        if (isDead != nullptr)
            m_inUseAtMs[tree] = sinceMs;
        m_busy.erase(tree);
    };
    m_transactions.add({std::move(request), then}, turn);
}

void PageSweeper::deletePages(TreeId tree, const QByteArray &from, const Turn &turn)
{
    const QByteArray prefix = pagePrefixOf(tree);
    const auto keys = std::make_shared<std::vector<QByteArray>>();
    QByteArray next;
    int visitsLeft = kPageVisitsAtOnce;
    m_node.records.visitFrom(partitionOf(tree), from, [&](const RecordView &record) {
        if (!record.key.startsWith(prefix))
            return false;
        if (--visitsLeft < 0 || keys->size() == kDeletesAtOnce)
            next = record.key.toByteArray();
        else if (record.kind == RecordKind::Value && isPageKey(record.key))
            keys->push_back(record.key.toByteArray());
        return next.isEmpty();
    });
    const bool isLast = keys->empty() && next.isEmpty();
    if (isLast && m_node.records.hasValue(anchorKeyOf(tree)))
        keys->push_back(anchorKeyOf(tree));
    if (next.isEmpty())
        next = endOfPrefix(prefix);
    const auto hasFailed = std::make_shared<bool>(false);
    const auto deletionAt = [keys](std::size_t i) {
        return WriteRequest{.key = (*keys)[i], .kind = RecordKind::Tombstone};
    };
    const auto take = [hasFailed](std::size_t, const WriteOutcome &outcome) {
        *hasFailed |= outcome.status != WriteOutcome::Status::Done;
    };
    const auto then = [=, this](const Turn &later) {
        if (isLast || *hasFailed || m_node.isStopping)
            m_busy.erase(tree);
        else
            deletePages(tree, next, later);
    };
    if (keys->empty() && !isLast)
        return m_sender.afterPause(then);
    m_sender.write({keys->size(), deletionAt, take}, StepSender::defaultOptions(), then, turn);
}

qint64 PageSweeper::garbageBytes(qint64 enough, qint64 wallMs) const
{
    // With more trees than these, one of them is too small to matter.
    constexpr std::size_t kAnchorsMax = 4 * kAnchorsAtOnce;
    qint64 bytes = 0;
    if (!m_node.records.hasPages())
        return bytes;
    for (const Anchored &each : anchorsFrom(0, kAnchorsMax)) {
        if (lookAt(each, wallMs) != Look::Garbage)
            continue;
        const QByteArray prefix = pagePrefixOf(each.tree);
        m_node.records.visitFrom(partitionOf(each.tree), prefix, [&](const RecordView &record) {
            bytes += record.key.startsWith(prefix) ? record.value.size() : 0;
            return record.key.startsWith(prefix) && bytes < enough;
        });
    }
    return bytes;
}

bool PageSweeper::hasSwept(const ErasedKeys &keys, qint64 sinceMs, const Turn &turn)
{
    if (keys.isEmpty() || !m_node.records.hasPages())
        return true;
    bool isDone = true;
    for (const Anchored &each : anchorsFrom(0, std::numeric_limits<std::size_t>::max())) {
        const Look look =
            keys.contains(each.anchor.owner) ? lookAt(each, turn.wallMs()) : Look::InUse;
        const auto found = m_inUseAtMs.find(each.tree);
        if (look == Look::InUse || (found != m_inUseAtMs.end() && found->second >= sinceMs))
            continue;
        isDone = false;
        if (m_busy.size() < kSweepsMax)
            decide(each, turn);
    }
    return isDone;
}

} // namespace dynakv::core
