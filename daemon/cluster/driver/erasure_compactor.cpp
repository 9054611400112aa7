// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/driver/erasure_compactor.h"

#include <algorithm>

namespace dynakv::cluster {

core::CompactionReply ErasureCompactor::proceed(const core::CompactionRequest &request)
{
    constexpr std::size_t kEndedMax = 64;
    const auto ended = std::ranges::find(m_ended, request.erasure, &core::CompactionReply::erasure);
    if (ended != m_ended.end())
        return *ended;
    core::CompactionReply reply = compact(request.erasure);
    if (!reply.hasEnded || !reply.fault.isEmpty() || request.keys.isEmpty())
        return reply;
    if (const auto erased = m_eraseFromOtherFiles(request.keys); !erased)
        reply.fault = erased.error().message.left(core::CompactionReply::kFaultBytesMax);
    if (m_ended.size() == kEndedMax)
        m_ended.pop_front();
    return m_ended.emplace_back(std::move(reply));
}

core::CompactionReply ErasureCompactor::compact(quint64 erasure)
{
    if (m_file == nullptr)
        return {erasure, true};
    if (m_file->status().isJobStuck)
        return {erasure, true, "its disk does not answer"};
    std::erase_if(m_begun, [this](const Begun &each) { return !m_file->job(each.job); });
    const auto known = std::ranges::find(m_begun, erasure, &Begun::erasure);
    if (const auto job = known == m_begun.end() ? std::nullopt : m_file->job(known->job))
        return {erasure, job->state != storage::StorageJob::State::Running,
                job->detail.left(core::CompactionReply::kFaultBytesMax)};
    const auto begun = m_file->compact();
    if (begun)
        m_begun.push_back({erasure, *begun});
    else if (begun.error().code != base::ErrorCode::Conflict)
        return {erasure, true, begun.error().message.left(core::CompactionReply::kFaultBytesMax)};
    return {erasure};
}

} // namespace dynakv::cluster
