// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

namespace dynakv::base {

/// The progress and result of work in the background.
struct Job
{
    enum class State : quint8 { Running, Done, Failed };

    quint64 id = 0; ///< Counts from 1 in each JobList.
    State state = State::Running;
    qint64 startedMs = 0;        ///< Unix ms.
    qint64 endedMs = 0;          ///< Unix ms; 0 while the job runs.
    quint64 records = 0;         ///< Records written or deleted so far.
    quint64 recordsExpected = 0; ///< Estimate of how many there will be.
    QByteArray detail = {};      ///< Why the job failed, for people.
    bool operator==(const Job &) const = default;
};

inline QByteArray toText(Job::State state)
{
    return std::array{"running", "done", "failed"}.at(static_cast<std::size_t>(state));
}

/// Numbers the jobs of a type that is derived from Job, and keeps the last hundred.
///
/// Thread: one at a time.
template <typename SomeJob>
class JobList
{
public:
    /// Sets the id of \a job and keeps a copy.
    void add(SomeJob &job)
    {
        constexpr std::size_t kept = 100;
        job.id = m_jobs.empty() ? 1 : m_jobs.front().id + 1;
        m_jobs.insert(m_jobs.begin(), job);
        m_jobs.resize(std::min(m_jobs.size(), kept));
    }
    void update(const SomeJob &job) { std::ranges::replace(m_jobs, job.id, job, &Job::id); }
    [[nodiscard]] std::optional<SomeJob> find(quint64 id) const
    {
        const auto found = std::ranges::find(m_jobs, id, &Job::id);
        return found == m_jobs.end() ? std::nullopt : std::optional(*found);
    }
    /// Returns the jobs, newest first.
    [[nodiscard]] const std::vector<SomeJob> &all() const { return m_jobs; }

private:
    std::vector<SomeJob> m_jobs;
};

} // namespace dynakv::base
