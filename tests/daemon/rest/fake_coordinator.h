// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/coordinator.h"
#include "daemon/table/table.h"

#include <atomic>
#include <condition_variable>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

namespace dynakv::test {

/// A fake node with its own thread. It applies writes immediately, holds them back, or returns the
/// outcome that a test has set. As with the real node, callbacks run on this thread.
class FakeCoordinator final : public core::Coordinator
{
public:
    explicit FakeCoordinator(table::Table &table);
    ~FakeCoordinator() override;

    [[nodiscard]] std::shared_ptr<const core::ClusterView> clusterView() const override;
    [[nodiscard]] qint64 monoMs() const override { return m_monoMs; }

    void setReadiness(core::Readiness readiness);
    void setMembers(std::vector<core::MemberView> members);
    void setLayout(core::PlacementView placement);
    /// Ends the lease. \a getsWrites: whether a majority answers.
    void setBehind(bool getsWrites = false);
    void setStandIn();
    /// Lets the lease end without a new view, as after a pause of the process.
    void outliveLease() { m_monoMs = kLeaseEndMs; }
    /// Gives the cluster a layout in which this node has no partition. From now on, requests use
    /// the table of the \a others.
    void moveKeysTo(table::Table &others, int copiesUp = 3);
    void setHeldUpTo(quint64 clock);
    void setReplicas(std::vector<core::ReplicaView> replicas);
    /// Makes all following writes return \a outcome without changing the table.
    void answerWith(core::WriteOutcome outcome);
    void answerWith(const QByteArray &key, core::WriteOutcome outcome);
    void answerReadsWith(core::ReadOutcome outcome);
    void answerListingsWith(core::ListingOutcome outcome);
    void answerSnapshotsWith(core::SnapshotOutcome::Status status);
    [[nodiscard]] std::size_t openSnapshots() const;
    void setRevoked(std::vector<core::RevokedToken> tokens);
    /// Makes all following writes wait until release().
    void hold();
    void release();
    /// Returns the number of submitted writes. A group counts as one.
    [[nodiscard]] int submittedCount() const;
    [[nodiscard]] core::WriteRequest lastRequest() const;

private:
    static constexpr qint64 kLeaseEndMs = 1000;

    struct Writes
    {
        std::vector<core::WriteRequest> requests;
        Done<core::WriteGroup> done;
    };

    void begin(AnyCall call) override;
    void begin(Call<core::WriteRequest> call);
    void begin(Call<core::WriteGroup> call);
    /// Answers all requests other than writes immediately, on the caller's thread.
    template <typename Request>
    void begin(Call<Request> call)
    {
        call.done(answerTo(call.request));
    }
    core::ReadOutcome answerTo(const core::ReadRequest &request);
    core::ReadGroup::Outcome answerTo(const core::ReadGroup &group);
    core::ListingOutcome answerTo(const core::ListingRequest &request);
    std::vector<core::ReplicaView> answerTo(const core::ReplicaQuestion &question);
    core::TransactionOutcome answerTo(const core::TransactionRequest &request);
    core::SnapshotOutcome answerTo(const core::SnapshotRequest &request);
    std::monostate answerTo(const core::EndSnapshot &request);
    core::CutOutcome answerTo(const core::CutRequest &request);
    bool answerTo(const core::WaitForWrites &wait);
    core::OperatorOutcome answerTo(const core::OperatorRequest &request);

    [[nodiscard]] bool isStale() const { return m_view.isBehind && !m_getsWrites; }
    void run();
    core::WriteOutcome apply(const core::WriteRequest &request);

    table::Table *m_table;
    mutable std::mutex m_mutex;
    std::condition_variable m_wake;
    std::deque<Writes> m_writes = {};
    core::ClusterView m_view = {};
    std::vector<core::ReplicaView> m_replicas = {};
    std::optional<core::WriteOutcome> m_fixed = {};
    std::map<QByteArray, core::WriteOutcome> m_fixedByKey = {};
    std::optional<core::ReadOutcome> m_fixedRead = {};
    std::optional<core::ListingOutcome> m_fixedListing = {};
    core::SnapshotOutcome::Status m_snapshotStatus = core::SnapshotOutcome::Status::Open;
    std::map<quint64, std::shared_ptr<core::TableView>> m_snapshots = {};
    quint64 m_lastSnapshot = 0;
    core::WriteRequest m_last = {};
    std::atomic<qint64> m_monoMs = 0;
    int m_submitted = 0;
    bool m_getsWrites = false;
    bool m_isHeld = false;
    bool m_isEnding = false;
    quint64 m_clock = quint64{1'700'000'000'000} << 16;
    std::thread m_thread;
};

} // namespace dynakv::test
