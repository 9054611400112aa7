// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/cluster_view.h"
#include "shared/security/access_token.h"

#include <map>
#include <mutex>
#include <vector>

namespace dynakv::rest {

/// Remembers which tokens the clients of this node use, so that none of them expires as a surprise.
/// The cluster has no list of its tokens, because each token carries its own rights.
///
/// A token is in use for a day after a client last had it, or for five minutes if a later token
/// with its name has appeared. It expires soon in its last 14 days. None of these times is longer
/// than a sixth of the token's life.
///
/// Thread: any.
class TokenUse
{
public:
    static constexpr std::size_t kTokensMax = 256;

    struct Token
    {
        quint64 id = 0;
        QByteArray name = {};
        qint64 untilSeconds = 0;  ///< Unix time.
        bool expiresSoon = false; ///< Also true if it has expired.
    };

    /// Above kTokensMax, it forgets the token that has been unused for the longest time.
    void add(const security::Rights &token, qint64 nowSeconds);
    /// Returns the tokens in use, in the order in which they expire.
    [[nodiscard]] std::vector<Token> inUse(qint64 nowSeconds,
                                           const std::vector<core::RevokedToken> &revoked) const;
    /// Returns core::ApiState::tokenWarning.
    [[nodiscard]] QByteArray warning(qint64 nowSeconds,
                                     const std::vector<core::RevokedToken> &revoked) const;

private:
    struct Seen
    {
        QByteArray name = {};
        qint64 untilSeconds = 0;
        qint64 lifeSeconds = 0;
        qint64 usedSeconds = 0;
    };

    mutable std::mutex m_mutex;
    std::map<quint64, Seen> m_seen = {};
};

} // namespace dynakv::rest
