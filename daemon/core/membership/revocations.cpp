// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/membership/revocations.h"

#include <algorithm>

namespace dynakv::core {

namespace {

bool isOver(const RevokedToken &token, qint64 wallMs)
{
    constexpr qint64 daySeconds = 86'400; // The clocks of other nodes may be behind.
    return token.untilSeconds + daySeconds < wallMs / 1000;
}

} // namespace

/// Returns false if the entry says nothing new, or if the list is full. Only a full list loses
/// entries whose token has expired: if the clock is wrong, the token may still be valid.
bool Revocations::add(const RevokedToken &token, qint64 wallMs)
{
    const auto known = std::lower_bound(m_tokens.begin(), m_tokens.end(), token, hasSmallerId);
    if (known != m_tokens.end() && known->id == token.id) {
        if (token.untilSeconds <= known->untilSeconds)
            return false;
        const auto index = known - m_tokens.begin();
        m_saver.edit().revokedTokens[static_cast<std::size_t>(index)] = token;
        return true;
    }
    auto &list = m_saver.edit().revokedTokens;
    if (list.size() >= kRevokedTokensMax)
        std::erase_if(list, [wallMs](const RevokedToken &each) { return isOver(each, wallMs); });
    if (list.size() >= kRevokedTokensMax)
        return false;
    list.insert(std::upper_bound(list.begin(), list.end(), token, hasSmallerId), token);
    return true;
}

void Revocations::revoke(const Requested<OperatorRequest> &client, const Turn &turn)
{
    const RevokedToken &token = client.what.token;
    const bool isNew = add(token, turn.now.wallMs);
    if (!isNew && !isRevoked(m_tokens, token.id)) {
        const QByteArray why =
            "too many tokens are revoked; a new secret for the cluster ends all tokens";
        return turn.answer<OperatorRequest>(client.request,
                                            {OperatorOutcome::Status::Conflict, why});
    }
    if (isNew)
        turn.info("token " + toHex16(token.id) + " was revoked");
    m_open.push_back(
        {client.request, ++m_node.ids, m_saver.revision(), turn.now.monoMs + kPatienceMs});
    sendToAll({m_node.ids, {token}}, 0, turn);
}

void Revocations::introduce(LinkId link, const Turn &turn)
{
    if (!m_tokens.empty())
        turn.send(link, RevokedTokens{++m_node.ids, m_tokens});
}

bool Revocations::receive(LinkId link, const RevokedTokens &told, const Turn &turn)
{
    RevokedTokens news{++m_node.ids, {}};
    for (const RevokedToken &token : told.tokens) {
        if (add(token, turn.now.wallMs))
            news.tokens.push_back(token);
    }
    turn.send(link, RevokedTokensKept{told.id, m_node.config.durability != Durability::Memory});
    if (news.tokens.empty())
        return false;
    sendToAll(news, link, turn);
    return true;
}

void Revocations::receive(NodeId peer, const RevokedTokensKept &answer)
{
    for (Open &open : m_open) {
        if (open.message != answer.id)
            continue;
        open.toldTo.insert(peer);
        open.isOnDiskOfPeer |= answer.hasDisk;
    }
}

void Revocations::sendToAll(const RevokedTokens &message, LinkId except, const Turn &turn)
{
    for (const auto &[peer, link] : m_node.links.byPeer()) {
        if (link->id != except)
            turn.send(link->id, message);
    }
}

void Revocations::tick(const Turn &turn)
{
    std::erase_if(m_open, [&](const Open &open) { return answer(open, turn); });
}

/// Returns false if it is too early.
bool Revocations::answer(const Open &open, const Turn &turn)
{
    const bool isStored = m_saver.storedRevision() >= open.revision;
    bool isWaiting = !isStored;
    OperatorOutcome outcome;
    outcome.isOnDisk = open.isOnDiskOfPeer || m_node.config.durability != Durability::Memory;
    for (const auto &[id, member] : m_node.members.all()) {
        if (id == m_node.state.node || open.toldTo.contains(id)) {
            ++outcome.members;
            continue;
        }
        outcome.notReached.push_back(member.api.toString());
        isWaiting = isWaiting || m_node.links.isLinked(id);
    }
    if (isWaiting && turn.now.monoMs < open.deadlineMs)
        return false;
    if (!isStored)
        outcome.detail = "this node could not store it yet, and keeps trying";
    turn.answer<OperatorRequest>(open.request, std::move(outcome));
    return true;
}

} // namespace dynakv::core
