// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/table/expiry_index.h"

#include "daemon/table/packed_record.h"

#include <algorithm>
#include <limits>

namespace dynakv::table {
namespace {

Expiry endOf(qint64 ms)
{
    return {ms, std::numeric_limits<quintptr>::max()};
}

} // namespace

void ExpiryIndex::count(Expiry expiry, int sign)
{
    m_expired += sign;
    m_expiredBytes += sign * expiry.held().chargedBytes();
    m_expiredInDatabases.count(expiry.held(), sign);
}

void ExpiryIndex::add(Expiry expiry)
{
    const std::scoped_lock lock(m_mutex);
    m_expiries.insert(expiry);
    if (expiry.atMs <= m_boundaryMs)
        count(expiry, 1);
    for (Place &place : m_places) {
        if (expiry <= place.upTo)
            place.late.insert(expiry);
    }
}

void ExpiryIndex::remove(Expiry expiry)
{
    const std::scoped_lock lock(m_mutex);
    [[maybe_unused]] const auto erased = m_expiries.erase(expiry);
    Q_ASSERT(erased == 1);
    if (expiry.atMs <= m_boundaryMs)
        count(expiry, -1);
    for (Place &place : m_places) {
        if (!place.late.empty())
            place.late.erase(expiry);
    }
}

bool ExpiryIndex::move(Expiry from, Expiry to)
{
    const std::scoped_lock lock(m_mutex);
    for (const Place &place : m_places) {
        if (place.upTo.atMs == from.atMs && place.upTo != endOf(from.atMs))
            return false;
    }
    for (Set *const set : {&m_expiries, &m_places[Watches].late, &m_places[Purge].late}) {
        if (set->erase(from) > 0)
            set->insert(to);
    }
    return true;
}

void ExpiryIndex::moveBoundary(qint64 wallMs)
{
    const auto end = m_expiries.upper_bound(endOf(std::max(m_boundaryMs, wallMs)));
    for (auto at = m_expiries.upper_bound(endOf(std::min(m_boundaryMs, wallMs))); at != end; ++at)
        count(*at, wallMs > m_boundaryMs ? 1 : -1);
    m_boundaryMs = wallMs;
}

qint64 ExpiryIndex::expiredAt(qint64 wallMs)
{
    const std::scoped_lock lock(m_mutex);
    moveBoundary(wallMs);
    return m_expired;
}

DatabaseUse ExpiryIndex::expiredAt(qint64 wallMs, std::size_t database)
{
    const std::scoped_lock lock(m_mutex);
    moveBoundary(wallMs);
    return m_expiredInDatabases.uses.at(database);
}

qint64 ExpiryIndex::expired() const
{
    const std::scoped_lock lock(m_mutex);
    return m_expired;
}

qint64 ExpiryIndex::expiredBytes() const
{
    const std::scoped_lock lock(m_mutex);
    return m_expiredBytes;
}

void ExpiryIndex::skipExpired(Reader reader, qint64 wallMs)
{
    const std::scoped_lock lock(m_mutex);
    m_places[reader] = {endOf(wallMs)};
}

std::vector<Expiry> ExpiryIndex::takeExpired(Reader reader, qint64 wallMs, int max)
{
    const std::scoped_lock lock(m_mutex);
    auto &[upTo, late] = m_places[reader];
    std::vector<Expiry> due;
    const auto take = [&due, end = endOf(wallMs), max](auto from, auto stop) {
        for (; from != stop && *from <= end && due.size() < static_cast<std::size_t>(max); ++from)
            due.push_back(*from);
        return from;
    };
    late.erase(late.begin(), take(late.begin(), late.end()));
    const std::size_t lateCount = due.size();
    take(m_expiries.upper_bound(upTo), m_expiries.end());
    if (due.size() > lateCount)
        upTo = due.back();
    if (std::ssize(due) < max && upTo.atMs <= wallMs)
        upTo = endOf(upTo.atMs); // See move().
    return due;
}

std::vector<Expiry> ExpiryIndex::takeUnexpired(Reader reader, qint64 wallMs, int max)
{
    const std::scoped_lock lock(m_mutex);
    auto &[upTo, late] = m_places[reader];
    std::vector<Expiry> early;
    if (upTo <= endOf(wallMs))
        return early;
    Expiry last = endOf(wallMs);
    for (auto at = m_expiries.upper_bound(upTo); at != m_expiries.begin();) {
        --at;
        if (*at <= last)
            break;
        if (early.size() == static_cast<std::size_t>(max)) {
            last = *at;
            break;
        }
        if (late.erase(*at) == 0)
            early.push_back(*at);
    }
    upTo = last;
    return early;
}

bool ExpiryIndex::wasTaken(Reader reader, Expiry expiry) const
{
    const std::scoped_lock lock(m_mutex);
    return expiry <= m_places[reader].upTo && !m_places[reader].late.contains(expiry);
}

qint64 ExpiryIndex::memoryBytes() const
{
    // Nodes of the set are two thirds full on average.
    constexpr qint64 bytesOfEntry = sizeof(Expiry) * 3 / 2;
    const std::scoped_lock lock(m_mutex);
    return static_cast<qint64>(m_expiries.size()) * bytesOfEntry;
}

} // namespace dynakv::table
