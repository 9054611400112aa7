// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/metrics/token_use.h"

#include "shared/base/api/amount_text.h"
#include "shared/base/api/timestamp.h"

#include <algorithm>
#include <QByteArrayList>

namespace dynakv::rest {
namespace {

constexpr qint64 kSoonSeconds = 14 * 86'400;
constexpr qint64 kInUseSeconds = 25 * 3600; ///< A daily job does not always start on time.
constexpr qint64 kRenewedInUseSeconds = 300;

} // namespace

void TokenUse::add(const security::Rights &token, qint64 nowSeconds)
{
    const std::scoped_lock lock(m_mutex);
    m_seen[token.id] = {token.name, token.untilSeconds, token.untilSeconds - token.issuedSeconds,
                        nowSeconds};
    if (m_seen.size() > kTokensMax)
        m_seen.erase(std::ranges::min_element(
            m_seen, {}, [](const auto &each) { return each.second.usedSeconds; }));
}

std::vector<TokenUse::Token> TokenUse::inUse(qint64 nowSeconds,
                                             const std::vector<core::RevokedToken> &revoked) const
{
    const std::scoped_lock lock(m_mutex);
    std::map<QByteArray, qint64> latestByName;
    for (const auto &[id, seen] : m_seen) {
        if (!seen.name.isEmpty())
            latestByName[seen.name] = std::max(latestByName[seen.name], seen.untilSeconds);
    }
    std::vector<Token> tokens;
    for (const auto &[id, seen] : m_seen) {
        const qint64 sixth = seen.lifeSeconds / 6;
        const bool isRenewed = latestByName[seen.name] > seen.untilSeconds;
        const qint64 inUseSeconds =
            std::min(isRenewed ? kRenewedInUseSeconds : kInUseSeconds, sixth);
        if (nowSeconds - seen.usedSeconds <= inUseSeconds && !core::isRevoked(revoked, id))
            tokens.push_back({id, seen.name, seen.untilSeconds,
                              seen.untilSeconds - nowSeconds <= std::min(kSoonSeconds, sixth)});
    }
    std::ranges::stable_sort(tokens, {}, &Token::untilSeconds);
    return tokens;
}

QByteArray TokenUse::warning(qint64 nowSeconds,
                             const std::vector<core::RevokedToken> &revoked) const
{
    constexpr std::size_t kNamedMax = 3;
    std::vector<Token> tokens = inUse(nowSeconds, revoked);
    std::erase_if(tokens, [](const Token &each) { return !each.expiresSoon; });
    QByteArrayList parts;
    for (std::size_t i = 0; i < std::min(tokens.size(), kNamedMax); ++i) {
        const Token &token = tokens[i];
        parts += "token " + security::tokenIdText(token.id) +
                 (token.name.isEmpty() ? QByteArray() : " (" + token.name + ')') +
                 (token.untilSeconds > nowSeconds ? ", which expires at " : ", which expired at ") +
                 base::api::toTimestamp(token.untilSeconds * 1000);
    }
    if (tokens.size() > kNamedMax)
        parts += base::api::countText(static_cast<qint64>(tokens.size() - kNamedMax), "more token");
    return parts.join(", and ");
}

} // namespace dynakv::rest
