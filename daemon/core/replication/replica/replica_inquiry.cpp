// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/replica/replica_inquiry.h"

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

void ReplicaInquiry::ask(const Requested<ReplicaQuestion> &question, const Turn &turn)
{
    const quint64 number = ++m_node.ids;
    Open open{question.request, turn.now.monoMs + question.what.timeoutMs, {}, {}};
    for (const auto &[id, member] : m_node.members.all()) {
        if (m_node.placement.roleOf(slotOf(question.what.key).partition, id) == Role::None)
            continue;
        ReplicaView replica{id, member.api.toString(), member.state, id == m_node.state.node};
        const Link *const link = m_node.links.to(id);
        if (replica.isSelf) {
            replica.copy = copyOf(m_node.records.find(question.what.key));
        } else if (link == nullptr) {
            replica.detail = "there is no connection with it";
        } else {
            replica.detail = "it did not answer in time";
            open.awaited.emplace(link->id, open.replicas.size());
            turn.send(link->id, CopyRequest{number, question.what.key});
        }
        open.replicas.push_back(std::move(replica));
    }
    m_questions.emplace(number, std::move(open));
    expire(turn);
}

void ReplicaInquiry::answered(LinkId link, const CopyReply &reply, const Turn &turn)
{
    const auto question = m_questions.find(reply.id);
    if (question == m_questions.end())
        return;
    if (const auto place = question->second.awaited.extract(link)) {
        ReplicaView &replica = question->second.replicas[place.mapped()];
        replica.copy = reply.copy;
        replica.detail.clear();
    }
    expire(turn);
}

void ReplicaInquiry::linkLost(LinkId link, const Turn &turn)
{
    for (auto &[number, open] : m_questions) {
        if (const auto place = open.awaited.extract(link))
            open.replicas[place.mapped()].detail = "the connection with it was lost";
    }
    expire(turn);
}

void ReplicaInquiry::expire(const Turn &turn)
{
    std::erase_if(m_questions, [&turn](const auto &each) {
        const Open &open = each.second;
        if (!open.awaited.empty() && turn.now.monoMs < open.deadlineMs)
            return false;
        turn.answer<ReplicaQuestion>(open.request, open.replicas);
        return true;
    });
}

} // namespace dynakv::core
