// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/kept_records.h"

#include "daemon/core/data/pages.h"

#include <algorithm>

namespace dynakv::core {
namespace {

constexpr KeptRecords::Number kNoLimit = std::numeric_limits<KeptRecords::Number>::max();

QByteArray lent(QByteArrayView bytes)
{
    return QByteArray::fromRawData(bytes.data(), bytes.size());
}

qint64 keptBytesOf(const QByteArray &key, const KeptRecords::State &state)
{
    constexpr qint64 kFixedBytes = 400; // Two nodes of maps, and the heads of the byte arrays.
    return kFixedBytes + key.size() + (state ? state->value.size() : 0);
}

} // namespace

KeptRecords::Number KeptRecords::open(const ViewScope &scope)
{
    const std::scoped_lock lock(m_mutex);
    const Number number = ++m_counter;
    m_views[number] = {.scope = scope, .lastUse = number};
    index(number, scope, 1);
    return number;
}

void KeptRecords::close(Number view)
{
    const std::scoped_lock lock(m_mutex);
    remove(view);
}

bool KeptRecords::isOpen(Number view) const
{
    const std::scoped_lock lock(m_mutex);
    return m_views.contains(view);
}

/// Adds a view to the indexes, or takes it out with the \a sign -1.
void KeptRecords::index(Number number, const ViewScope &scope, int sign)
{
    std::set<Number> &numbers = m_byPrefix[scope.prefix];
    if (sign > 0) {
        numbers.insert(number);
        m_wallMs.insert(scope.wallMs);
        if (mayHavePages(scope.prefix))
            m_withPages.insert(number);
    } else {
        numbers.erase(number);
        m_withPages.erase(number);
        m_wallMs.erase(m_wallMs.find(scope.wallMs));
    }
    if (numbers.empty())
        m_byPrefix.erase(scope.prefix);
    m_prefixSizes[scope.prefix.size()] += sign;
    if (m_prefixSizes[scope.prefix.size()] == 0)
        m_prefixSizes.erase(scope.prefix.size());
    for (std::size_t i = 0; i < m_partitionUses.size(); ++i)
        m_partitionUses[i] += scope.partitions[i] ? sign : 0;
    m_hasViews = !m_views.empty();
}

KeptRecords::Number KeptRecords::newestFor(QByteArrayView key, Number limit) const
{
    if (isSlotKey(key)) {
        const auto above = m_views.lower_bound(limit);
        return above == m_views.begin() ? 0 : std::prev(above)->first;
    }
    if (isOfTree(key)) {
        const auto above = m_withPages.lower_bound(limit);
        return above == m_withPages.begin() ? 0 : *std::prev(above);
    }
    Number newest = 0;
    for (const auto &[size, count] : m_prefixSizes) {
        if (size > key.size())
            break;
        const auto views = m_byPrefix.find(lent(key.first(size)));
        if (views == m_byPrefix.end())
            continue;
        if (const auto above = views->second.lower_bound(limit); above != views->second.begin())
            newest = std::max(newest, *std::prev(above));
    }
    return newest;
}

/// \a isGone: the key is about to have neither a value nor a lock.
void KeptRecords::keep(QByteArrayView key, bool isGone, const RecordSource &source)
{
    const std::scoped_lock lock(m_mutex);
    makeSpace(); // The table may have grown.
    const Number view = m_partitionUses[slotOf(key).partition] > 0 ? newestFor(key, kNoLimit) : 0;
    if (view == 0)
        return;
    auto at = m_states.lower_bound(lent(key));
    const bool isKnown = at != m_states.end() && at->first == lent(key);
    if (isKnown && at->second.contains(view))
        return;
    State old = source.find(key);
    // Only a locked slot has a commit.
    if (old && !isLocked(*old) && (isSlotKey(key) || !old->isLive(*m_wallMs.begin())))
        old.reset();
    if (!old && isGone)
        return;
    if (!isKnown)
        at = m_states.try_emplace(at, old ? old->key : key.toByteArray());
    m_bytes += keptBytesOf(at->first, old);
    at->second.emplace(view, std::move(old));
    m_views.at(view).keys.push_back(at);
    makeSpace();
}

/// Each state of the view goes to the next older view that it serves, or is freed.
void KeptRecords::remove(Number number)
{
    const auto removed = m_views.extract(number);
    if (!removed)
        return;
    const View &view = removed.mapped();
    index(number, view.scope, -1);
    m_bytes -= view.ownBytes;
    for (const auto at : view.keys) {
        auto &[key, states] = *at;
        auto state = states.extract(number);
        const Number heir = newestFor(key, number);
        if (heir != 0 && !states.contains(heir)) {
            state.key() = heir;
            states.insert(std::move(state));
            m_views.at(heir).keys.push_back(at);
            continue;
        }
        m_bytes -= keptBytesOf(key, state.mapped());
        if (states.empty())
            m_states.erase(at);
    }
}

void KeptRecords::makeSpace()
{
    while (m_bytes > m_bytesMax) {
        remove(std::ranges::min_element(m_views, {}, [](const auto &each) {
                   const View &view = each.second;
                   return std::pair(view.keys.empty() && view.ownBytes == 0, view.lastUse);
               })->first);
    }
}

void KeptRecords::charge(Number view, qint64 bytes)
{
    const std::scoped_lock lock(m_mutex);
    if (const auto at = m_views.find(view); at != m_views.end()) {
        at->second.ownBytes += bytes;
        m_bytes += bytes;
        makeSpace();
    }
}

void KeptRecords::correct(Number view, const QByteArray &key, State &state) const
{
    const std::scoped_lock lock(m_mutex);
    if (const auto at = m_states.find(key); at != m_states.end()) {
        if (const auto kept = at->second.lower_bound(view); kept != at->second.end())
            state = kept->second;
    }
}

void KeptRecords::visit(Number view, const QByteArray &prefix, const Bound &start, Order order,
                        const std::function<bool(const QByteArray &, const State &)> &visitor)
{
    const std::scoped_lock lock(m_mutex);
    const auto open = m_views.find(view);
    if (open == m_views.end())
        return;
    open->second.lastUse = ++m_counter;
    const PartitionSet &partitions = open->second.scope.partitions;
    const auto walk = [&](auto at, auto end) {
        for (; at != end && at->first.startsWith(prefix); ++at) {
            const auto kept = at->second.lower_bound(view);
            if (kept != at->second.end() && partitions[slotOf(at->first).partition] &&
                !visitor(at->first, kept->second))
                return;
        }
    };
    const bool isAscending = order == Order::Ascending;
    const auto at = start.isExclusive == isAscending ? m_states.upper_bound(start.key)
                                                     : m_states.lower_bound(start.key);
    if (isAscending)
        walk(at, m_states.end());
    else
        walk(std::make_reverse_iterator(start.key.isEmpty() ? m_states.end() : at),
             m_states.rend());
}

} // namespace dynakv::core
