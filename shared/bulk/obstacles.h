// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/cluster_status.h"
#include "shared/bulk/change.h"
#include "shared/security/access_token.h"

namespace dynakv::bulk {

/// Finds out before the first write what the nodes would refuse, so that a preview can say it.
class Obstacles
{
public:
    Obstacles(const base::api::ClusterStatus &status, security::Rights rights);

    /// Notes that \a change will be written. Returns why a node would refuse it, as a clause. Empty
    /// if it would not.
    /// With \a hasHistory, the new value is stored twice, and the old one stays in the history.
    QByteArray add(const Change &change, bool hasHistory = false);

    /// Returns an estimate of the memory that the changes so far add. Deletes come last, so their
    /// memory does not help.
    [[nodiscard]] qint64 neededBytes() const { return qMax<qint64>(m_neededBytes, 0); }
    /// Returns nothing if a member has no memory limit.
    [[nodiscard]] std::optional<qint64> freeBytes() const { return m_freeBytes; }
    [[nodiscard]] bool fitsIntoMemory() const
    {
        return !m_freeBytes || m_neededBytes <= *m_freeBytes;
    }

private:
    security::Rights m_rights;
    qint64 m_valueBytesMax;
    bool m_takesParts;
    std::optional<qint64> m_freeBytes = {};
    qint64 m_neededBytes = 0;
};

} // namespace dynakv::bulk
