// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "clients/cli/transfer/plan_output.h"
#include "clients/cli/transfer/transfer_command.h"
#include "shared/bulk/obstacles.h"

#include <deque>

namespace dynakv::cli {

/// The loop of every import and restore: reads a page of the source, compares it with the cluster,
/// and writes what differs. It compares the next page while the last one is written. A dry run
/// counts the changes instead. A subclass supplies the source and the texts.
class Importer : public TransferCommand
{
protected:
    Importer(Session &session, const TransferOptions &options, QByteArray verb);

    // Call these three in this order. Those that return false have ended the command.

    /// Learns the status and the clock of the cluster.
    bool askCluster();
    /// Creates the planner and the writer. \a done and \a counts are those of an earlier run.
    void prepare(const QByteArray &prefix, bulk::Source source, qint64 done = 0,
                 const WriteCounts &counts = {});
    void startLoop() { pump(); }
    /// Returns whether \a response is a success.
    bool succeeded(const Response &response);

    /// Whether \a change is only counted as done.
    [[nodiscard]] virtual bool skips(const bulk::Change &change) const = 0;
    /// Whether the next page must wait until the writer is idle.
    [[nodiscard]] virtual bool mustWait() const { return false; }
    /// Called in a dry run for each key that would change.
    virtual void show(const bulk::Change &change) = 0;
    /// Called for each key that a node has refused, or would refuse.
    virtual void noteRefusal(qint64 line, const QByteArray &key, const QByteArray &why) = 0;
    virtual void noteProgress() = 0;
    /// One of these ends the command, also after a stop.
    virtual void finishDryRun() = 0;
    virtual void finish() = 0;

    [[nodiscard]] Session &session() const { return m_session; }
    [[nodiscard]] const base::api::ClusterStatus &status() const { return m_status; }
    /// Returns the Unix time of the cluster, by which values expire.
    [[nodiscard]] qint64 clusterTimeMs() const;
    [[nodiscard]] bulk::Planner &planner() const { return *m_planner; }
    [[nodiscard]] bulk::ChangeWriter &writer() const { return *m_writer; }
    /// These two have what a dry run has found.
    [[nodiscard]] const PlanCounts &previewed() const { return m_previewed; }
    [[nodiscard]] const bulk::Obstacles &obstacles() const { return *m_obstacles; }

private:
    void pump();
    void planMore();
    void preview(const bulk::Change &change);

    Session &m_session;
    base::api::ClusterStatus m_status = {};
    qint64 m_clusterBootMs = 0; ///< The Unix time of the cluster minus sinceBootMs().
    std::unique_ptr<bulk::Planner> m_planner;
    std::unique_ptr<bulk::ChangeWriter> m_writer;
    std::optional<bulk::Obstacles> m_obstacles = {};
    std::deque<bulk::Change> m_planned; ///< The changes that the writer has not got yet.
    bool m_isPlanning = false;
    bool m_isRead = false; ///< The planner has yielded its last page.
    PlanCounts m_previewed = {};
};

} // namespace dynakv::cli
