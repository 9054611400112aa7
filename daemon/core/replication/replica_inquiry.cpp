// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/replica_inquiry.h"

namespace dynakv::core {

ReplicaCopy copyOf(const std::optional<Record> &record)
{
    if (!record)
        return {};
    return {true,
            stampOf(*record),
            record->kind,
            record->expiresAtMs,
            record->value.size(),
            updatedAtMsOf(*record)};
}

void ReplicaInquiry::ask(const Asked<ReplicaQuestion> &question, const MemberTable &members,
                         const std::map<NodeId, LinkId> &links, const Turn &turn)
{
    const quint64 number = ++m_ids;
    Open open{question.request, turn.now.monoMs + question.what.timeoutMs, {}, {}};
    for (const auto &[id, member] : members.all()) {
        if (member.state == MemberState::Left)
            continue;
        ReplicaView replica{id, member.api.toString(), member.state, id == m_self};
        const auto link = links.find(id);
        if (replica.isSelf) {
            replica.copy = copyOf(m_records.find(question.what.key));
        } else if (link == links.end()) {
            replica.detail = "there is no connection with it";
        } else {
            const quint64 message = ++m_ids;
            replica.detail = "it did not answer in time";
            open.awaited.emplace(message, open.replicas.size());
            m_messages.emplace(message, std::pair(link->second, number));
            turn.send(link->second, CopyRequest{message, question.what.key});
        }
        open.replicas.push_back(std::move(replica));
    }
    settle(m_questions.emplace(number, std::move(open)).first, turn);
}

void ReplicaInquiry::answered(LinkId link, const CopyReply &reply, const Turn &turn)
{
    const auto message = m_messages.find(reply.id);
    if (message == m_messages.end() || message->second.first != link)
        return;
    const auto question = m_questions.find(message->second.second);
    m_messages.erase(message);
    const auto place = question->second.awaited.find(reply.id);
    ReplicaView &replica = question->second.replicas[place->second];
    replica.copy = reply.copy;
    replica.detail.clear();
    question->second.awaited.erase(place);
    settle(question, turn);
}

void ReplicaInquiry::linkLost(LinkId link, const Turn &turn)
{
    for (auto it = m_messages.begin(); it != m_messages.end();) {
        const auto [message, way] = *it;
        if (way.first != link) {
            ++it;
            continue;
        }
        it = m_messages.erase(it);
        const auto question = m_questions.find(way.second);
        const auto place = question->second.awaited.find(message);
        question->second.replicas[place->second].detail = "the connection with it was lost";
        question->second.awaited.erase(place);
        settle(question, turn);
    }
}

void ReplicaInquiry::expire(const Turn &turn)
{
    for (auto it = m_questions.begin(); it != m_questions.end();) {
        const auto at = it++;
        if (turn.now.monoMs < at->second.deadlineMs)
            continue;
        for (const auto &[message, place] : at->second.awaited)
            m_messages.erase(message);
        at->second.awaited.clear();
        settle(at, turn);
    }
}

/// Answers the question if no member is awaited any more.
void ReplicaInquiry::settle(Questions::iterator at, const Turn &turn)
{
    if (!at->second.awaited.empty())
        return;
    turn.out.push_back(
        Answered<ReplicaQuestion>{at->second.request, std::move(at->second.replicas)});
    m_questions.erase(at);
}

} // namespace dynakv::core
