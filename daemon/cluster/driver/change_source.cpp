// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/driver/change_source.h"

#include <QRandomGenerator>

namespace dynakv::cluster {

void ChangeSource::setReadiness(core::Readiness readiness)
{
    if (!hasCaughtUp(readiness)) {
        m_caughtUpNs.reset();
    } else if (!m_caughtUpNs) {
        m_caughtUpNs = table::steadyNs();
        m_run = QRandomGenerator::system()->generate64() | 1;
    }
}

void ChangeSource::receive(core::LinkId link, const core::ChangesRequest &request)
{
    Waiting &waiting = m_waiting[link] = {request, table::steadyNs()};
    if (!request.mayWait && answer(link, waiting))
        m_waiting.erase(link);
}

void ChangeSource::answerWaiting()
{
    for (auto at = m_waiting.begin(); at != m_waiting.end();)
        at = answer(at->first, at->second) ? m_waiting.erase(at) : std::next(at);
}

/// Returns false if the request has to wait.
bool ChangeSource::answer(core::LinkId link, Waiting &waiting)
{
    constexpr qint64 kIdleNs = 1'000'000'000;
    constexpr qint64 kForgetNs = 10'000'000'000; // A follower asks again before that.
    const qint64 nowNs = table::steadyNs();
    if (!m_caughtUpNs)
        return nowNs - waiting.sinceNs > kForgetNs;
    core::ChangesRequest &request = waiting.request;
    core::ChangesReply reply{request.id, nowNs, m_run};
    if (request.run != 0 || request.sinceNs != 0)
        read(request, reply);
    if (request.mayWait && reply.changes.empty() && !reply.hasMore && !reply.isLost &&
        nowNs - waiting.sinceNs < kIdleNs)
        return false;
    m_send(link, reply);
    return true;
}

/// Moves \a request past the changes that it has read.
void ChangeSource::read(core::ChangesRequest &request, core::ChangesReply &reply) const
{
    constexpr int kVisitsMax = 4096;
    if (request.run == 0 && request.sinceNs >= *m_caughtUpNs) {
        request.run = m_run;
        request.seq = m_changes.placeAt(request.sinceNs);
    }
    qsizetype bytes = 0;
    const auto add = [&](quint64, const table::KeyChange &change) {
        if (change.isForeign || !request.partitions[core::slotOf(change.key).partition])
            return true;
        reply.changes.push_back({change.key.toByteArray(), change.version,
                                 static_cast<quint8>(change.kind), change.valueBytes, change.laterS,
                                 change.aheadS});
        reply.effects += static_cast<char>(change.effect);
        bytes += change.key.size();
        return std::ssize(reply.changes) < core::kChangesMax && bytes < core::kPushBytesTarget;
    };
    table::ChangeCursor cursor{request.seq};
    const auto read =
        request.run == m_run ? m_changes.read(cursor, kVisitsMax, add) : table::ChangeRead::Lost;
    reply.isLost = read == table::ChangeRead::Lost;
    reply.hasMore = read == table::ChangeRead::More;
    reply.seq = request.seq = reply.isLost ? m_changes.lastSeq() : cursor.seq;
}

} // namespace dynakv::cluster
