// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/obstacles.h"

#include "shared/base/api/amount_text.h"
#include "shared/base/api/redis_databases.h"
#include "shared/base/limits.h"
#include "shared/text/collection.h"

namespace dynakv::bulk {
namespace {

/// Estimates the memory that a node needs for \a key with \a value.
qint64 estimateMemory(const QByteArray &key, const std::optional<client::Value> &value)
{
    constexpr qint64 kBytesPerKey = 100;
    return value ? key.size() + value->bytes.size() + value->contentType.size() + kBytesPerKey : 0;
}

} // namespace

Obstacles::Obstacles(const base::api::ClusterStatus &status, security::Rights rights)
    : m_rights(std::move(rights))
    , m_valueBytesMax(status.valueBytesMax)
    , m_takesParts(status.hasLargeCollections())
{
    if (const auto &capacity = status.placement.capacity)
        m_freeBytes = qMax<qint64>(capacity->maxBytes - capacity->usedBytes, 0);
}

QByteArray Obstacles::add(const Change &change, bool hasHistory)
{
    if (!m_rights.mayWrite(change.key))
        return "the token may not write it";
    if (!change.after)
        return {};
    const bool hasNoLimit = m_takesParts && base::api::redisDatabaseOf(change.key) &&
                            text::collectionKindOf(change.after->contentType);
    if (change.after->bytes.size() > m_valueBytesMax && !hasNoLimit)
        return "its value has " + base::api::countText(change.after->bytes.size(), "byte") +
               ", and the limit of the nodes is " + base::api::sizeText(m_valueBytesMax) +
               " (--max-value-bytes)";
    m_neededBytes += (hasHistory ? 2 : 1) * estimateMemory(change.key, change.after) -
                     estimateMemory(change.key, change.before);
    return {};
}

} // namespace dynakv::bulk
