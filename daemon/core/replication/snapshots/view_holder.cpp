// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/snapshots/view_holder.h"

#include "daemon/core/data/pages.h"
#include "daemon/core/replication/updates/step.h"

#include <algorithm>

namespace dynakv::core {
namespace {

/// Rule 4: finishes the keys of \a view that have the lock of the commit in \a slot, and its pages.
void finishInView(const Record &slot, TableView &view)
{
    const auto attempt = lockOf(slot.context);
    const auto commit = Commit::fromBytes(Slot::of(slot).commit);
    if (!attempt || !commit)
        return view.lose();
    for (std::size_t i = 0; i < commit->entries.size(); ++i) {
        const QByteArray &key = commit->entries[i].key;
        const ViewScope &scope = view.scope();
        if (!(isPageKey(key) ? mayHavePages(scope.prefix) : key.startsWith(scope.prefix)) ||
            !scope.partitions[slotOf(key).partition])
            continue;
        const auto locked = view.find(key);
        const WriteRequest step = finishStep(*attempt, *commit, i);
        const Version version = std::max(tagOfStep(step), locked ? locked->version : Version{});
        if (auto next = runStep(step, locked, version, view.wallMs()).next)
            view.replace(*std::move(next));
    }
}

} // namespace

void ViewHolder::receive(LinkId link, const ViewRequest &request, const Turn &turn)
{
    using enum ViewRequest::Step;
    if (request.step == Open)
        return turn.send(link, open(request, turn));
    const auto at = m_views.find(request.view);
    const bool isKnown = at != m_views.end() && at->second.token == request.token;
    if (request.step == Close || request.step == Drop) {
        if (isKnown)
            at->second.readers.erase(request.reader);
        if (isKnown && (request.step == Drop || at->second.readers.empty()))
            m_views.erase(at);
        return;
    }
    ViewReply reply{request.view, request.step};
    reply.isDone = isKnown && carryOut(request, at->second, reply, turn);
    turn.send(link, std::move(reply));
}

/// Rules 2 and 3.
ViewReply ViewHolder::open(const ViewRequest &request, const Turn &turn)
{
    const qint64 nowMs = turn.now.monoMs;
    ViewReply reply{.view = request.view,
                    .wallMs = turn.wallMs(),
                    .restMs = std::max<qint64>(m_restUntilMs - nowMs, 0)};
    const bool holds = request.holdMs > 0;
    const Opening opening{request.partitions, holds, nowMs + (holds ? request.holdMs : kIdleMs),
                          leaseEndOf(request.partitions)};
    if (!isInTime(opening, nowMs) || m_views.contains(request.view))
        return reply;
    measureSpace();
    View view{
        m_node.records.openView({request.view, request.key, request.partitions, turn.wallMs()}),
        request.token,
        {},
        nowMs};
    const std::set<QByteArray> &slotKeys = view.table->slotKeys();
    if (slotKeys.size() > ViewReply::kSlotsMax)
        return reply;
    reply.isDone = true;
    reply.mark = view.table->mark();
    reply.slotKeys.assign(slotKeys.begin(), slotKeys.end());
    for (quint16 reader = 0; reader < request.reader; ++reader)
        view.readers.insert(reader);
    if (m_views.size() == kViewsMax)
        endOneView();
    m_views.emplace(request.view, std::move(view));
    m_openings[request.view] = opening;
    if (holds && !m_holdsSinceMs) {
        m_holdsSinceMs = nowMs;
        m_acceptor.beginHold();
    }
    return reply;
}

/// Returns whether the step has succeeded.
bool ViewHolder::carryOut(const ViewRequest &request, View &view, ViewReply &reply,
                          const Turn &turn)
{
    if (request.step == ViewRequest::Step::Confirm) {
        // This turn began after the view was opened. So it also notices a pause before that.
        const auto opening = m_openings.extract(request.view);
        view.table->advanceTo(request.wallMs);
        return opening && isInTime(opening.mapped(), turn.now.monoMs);
    }
    if (request.step == ViewRequest::Step::ReadSlot) {
        if (auto slot = view.table->find(request.key); slot && isLocked(*slot))
            reply.records.push_back(*std::move(slot));
    }
    for (const Record &slot : request.records)
        view.table->addFinish(std::bind_front(finishInView, slot), 2 * slot.value.size());
    return !view.table->isLost();
}

void ViewHolder::serve(LinkId link, const ListRequest &request, const Turn &turn)
{
    const auto at = m_views.find(request.view);
    if (at == m_views.end() || at->second.token != request.token ||
        !request.query.prefix.startsWith(at->second.table->scope().prefix))
        return turn.send(link, ListReply{.id = request.id, .viewEnd = ListReply::ViewEnd::Gone});
    at->second.usedMs = turn.now.monoMs;
    turn.out.push_back(AnswerListing{link, request, at->second.table});
}

qint64 ViewHolder::leaseEndOf(const PartitionSet &partitions) const
{
    qint64 endMs = ReadLease::kForever;
    for (std::size_t i = 0; i < partitions.size(); ++i)
        endMs = partitions[i] ? std::min(endMs, m_leases.lease().untilMs[i]) : endMs;
    return endMs;
}

bool ViewHolder::isInTime(const Opening &opening, qint64 nowMs) const
{
    return nowMs < std::min({opening.dueMs, opening.leaseEndMs, leaseEndOf(opening.partitions)});
}

void ViewHolder::proceed(const Turn &turn)
{
    const qint64 nowMs = turn.now.monoMs;
    bool holds = false;
    for (auto at = m_openings.begin(); at != m_openings.end();) {
        auto &[id, opening] = *at;
        if (m_views.contains(id) && isInTime(opening, nowMs)) {
            opening.leaseEndMs = leaseEndOf(opening.partitions);
            holds |= opening.holds;
            ++at;
        } else {
            m_views.erase(id);
            at = m_openings.erase(at);
        }
    }
    if (holds || !m_holdsSinceMs)
        return;
    const qint64 sinceMs = *m_holdsSinceMs;
    m_holdsSinceMs.reset();
    m_restUntilMs = std::max(m_restUntilMs, sinceMs) + (kRestPerHold * (nowMs - sinceMs));
    m_acceptor.endHold(turn);
    m_replicator.reviewAll(turn);
}

void ViewHolder::tick(const Turn &turn)
{
    std::erase_if(m_views, [&turn](const auto &each) {
        return turn.now.monoMs - each.second.usedMs >= kIdleMs;
    });
    if (!m_views.empty())
        measureSpace();
}

void ViewHolder::measureSpace() const
{
    if (const qint64 limitBytes = m_node.config.memoryBytesMax; limitBytes > 0)
        m_node.records.keptRecords()->setBytesMax(
            std::max(limitBytes - m_node.records.memoryBytes(), kSpaceBytesMin));
}

void ViewHolder::endOneView()
{
    std::map<quint64, int> counts;
    for (const auto &[id, view] : m_views)
        ++counts[view.token];
    m_views.erase(std::ranges::max_element(m_views, {}, [&counts](const auto &each) {
        const View &view = each.second;
        return std::pair(counts.at(view.token), -view.usedMs);
    }));
}

} // namespace dynakv::core
