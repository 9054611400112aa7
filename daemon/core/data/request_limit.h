// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/requests.h"

#include <algorithm>
#include <map>

namespace dynakv::core {

/// Limits the requests that a node has accepted and not answered, by their *weight*: their bytes,
/// and kRequestWeight for each request or update. The less a client has under way,
/// the further beyond the limit it is still admitted. So the burst of one client does not lock the
/// others out.
class RequestLimit
{
public:
    static constexpr qsizetype kWeightMax = qsizetype{64} << 20;
    static constexpr qsizetype kRequestWeight = qsizetype{8} << 10;
    static constexpr qsizetype kLittleWeight = qsizetype{64} << 10;
    static constexpr qsizetype kModerateWeight = qsizetype{2} << 20;
    static constexpr const char *kRefusal =
        "too many requests are under way; nothing was changed, try again later";

    /// Plain writes share one commit, but each update can need a round of its own. One batch
    /// never weighs more than half of the limit, so it cannot lock out other batches.
    static qsizetype weightOf(const std::vector<WriteRequest> &writes)
    {
        constexpr qsizetype kPlainWeight = 512;
        const qsizetype updates = std::ranges::count_if(writes, &WriteRequest::isJudged);
        const qsizetype weight =
            updates * kRequestWeight + (std::ssize(writes) - updates) * kPlainWeight;
        return std::min(bytesOf(writes) + std::max(weight, kRequestWeight), kWeightMax / 2);
    }

    /// Counts \a weight for \a client, see WriteRequest::client. Returns false if there is no
    /// space.
    [[nodiscard]] bool admit(quint64 client, qsizetype weight)
    {
        const auto at = m_clients.try_emplace(client).first;
        const qsizetype own = at->second + weight;
        const qsizetype halves = own <= kLittleWeight ? 4 : own <= kModerateWeight ? 3 : 2;
        const bool hasSpace = m_weight < halves * (kWeightMax / 2);
        add(at, hasSpace ? weight : 0);
        return hasSpace;
    }
    void release(quint64 client, qsizetype weight) { add(m_clients.find(client), -weight); }
    [[nodiscard]] bool isEmpty() const { return m_clients.empty(); }

private:
    using Clients = std::map<quint64, qsizetype>;

    void add(Clients::iterator client, qsizetype weight)
    {
        m_weight += weight;
        if ((client->second += weight) == 0)
            m_clients.erase(client);
    }

    Clients m_clients;
    qsizetype m_weight = 0;
};

} // namespace dynakv::core
