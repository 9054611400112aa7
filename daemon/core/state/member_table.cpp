// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/state/member_table.h"

#include "daemon/core/data/invariant.h"
#include "daemon/core/data/key_hash.h"

#include <algorithm>
#include <tuple>

namespace dynakv::core {
namespace {

/// Returns everything that decides which record is newer. The fields after the state only matter if
/// a restored directory has used a generation twice.
auto rankOf(const MemberRecord &record)
{
    return std::tie(record.generation, record.incarnation, record.state, record.api.host,
                    record.api.port, record.cluster.host, record.cluster.port,
                    record.programVersion, record.run, record.standing, record.name.host,
                    record.name.port);
}

quint64 hashOfRecord(const MemberRecord &record)
{
    QByteArray bytes =
        toHex16(record.id) + toHex16(record.generation) + toHex16(record.incarnation);
    bytes += toHex16(record.run);
    bytes += static_cast<char>(record.state);
    bytes += static_cast<char>(record.standing);
    bytes += record.api.toString() + ' ' + record.cluster.toString() + ' ' + record.programVersion;
    bytes += ' ' + record.name.toString();
    return hashBytes(bytes, 0);
}

} // namespace

bool isNewer(const MemberRecord &left, const MemberRecord &right)
{
    return rankOf(left) > rankOf(right);
}

bool MemberTable::merge(const MemberRecord &record)
{
    const MemberRecord *known = find(record.id);
    if (known != nullptr ? !isNewer(record, *known) : hasLeft(record.id))
        return false;
    MemberRecord merged = record;
    if (known != nullptr && known->run == record.run)
        merged.knownLevel = std::max(record.knownLevel, known->knownLevel);
    put(merged);
    return true;
}

bool MemberTable::noteLevel(const MemberRecord &record)
{
    const auto known = m_members.find(record.id);
    if (known == m_members.end() || known->second.run != record.run ||
        known->second.knownLevel >= record.knownLevel)
        return false;
    known->second.knownLevel = record.knownLevel;
    return true;
}

void MemberTable::setSelf(const MemberRecord &record)
{
    put(record);
}

void MemberTable::put(const MemberRecord &record)
{
    const auto [it, isNew] = m_members.try_emplace(record.id);
    if (!isNew)
        count(it->second, -1);
    it->second = record;
    count(record, 1);
}

void MemberTable::count(const MemberRecord &record, int change)
{
    m_hash ^= hashOfRecord(record);
    m_replicas += isReplica(record) ? change : 0;
}

bool MemberTable::forget(NodeId id)
{
    DYNAKV_INVARIANT(id != m_self);
    if (m_forgotten.size() >= kForgottenMax || !m_forgotten.insert(id).second)
        return false;
    m_hash ^= hashBytes(toHex16(id), 0);
    if (const auto row = m_members.extract(id))
        count(row.mapped(), -1);
    return true;
}

bool MemberTable::refute(const MemberRecord &word)
{
    MemberRecord mine = self();
    if (!isNewer(word, mine))
        return false;
    mine.generation = std::max(mine.generation, word.generation);
    mine.incarnation = word.incarnation + 1;
    if (mine.incarnation == 0)
        ++mine.generation; // There is no greater incarnation.
    put(mine);
    return true;
}

const MemberRecord &MemberTable::self() const
{
    return m_members.at(m_self);
}

const MemberRecord *MemberTable::find(NodeId id) const
{
    const auto it = m_members.find(id);
    return it == m_members.end() ? nullptr : &it->second;
}

std::vector<MemberRecord> MemberTable::records() const
{
    std::vector<MemberRecord> result;
    result.reserve(m_members.size());
    for (const auto &[id, record] : m_members)
        result.push_back(record);
    return result;
}

} // namespace dynakv::core
