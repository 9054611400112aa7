// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/cluster/transport/backlog.h"
#include "daemon/cluster/driver/write_window.h"
#include "daemon/core/broadcaster.h"
#include "daemon/core/coordinator.h"
#include "daemon/core/data/request_limit.h"
#include "daemon/core/node.h"
#include "shared/base/mailbox.h"
#include "shared/base/result.h"

#include <QThread>

#include <condition_variable>
#include <memory>
#include <mutex>

namespace dynakv::table {
class Table;
}
namespace dynakv::storage {
class StorageWorker;
}

namespace dynakv::cluster {

class GroupInParts;
class NodeDriver;

/// Returns a random number other than 0.
quint64 randomId();

using SaveDoubtful = std::function<base::Result<void>(const std::vector<core::Record> &)>;
using EraseFromOtherFiles = std::function<base::Result<void>(const core::ErasedKeys &)>;

struct NodeServiceConfig
{
    core::NodeConfig node = {}; ///< Tests may set the cluster port to 0 to get a free one.
    /// The state as it was loaded. The service raises and saves the generation.
    core::PersistedState state = {};
    QByteArrayList linkKeys = {}; ///< Encrypt the links to peers; empty for none.
    quint16 advertisedPort = 0;   ///< The cluster port as others reach it. 0: the same as here.
    BacklogPool backlogPool = {};
    /// The node thread calls this for each core::Tick.
    std::function<core::ApiState()> apiState = [] { return core::ApiState(); };
    /// Saves core::Append::doubtful durably. The storage thread calls it.
    SaveDoubtful saveDoubtful = [](const auto &) {
        return base::Error{base::ErrorCode::Unsupported, "there is no file for doubtful keys"};
    };
    /// Removes erased keys from the files beside the data file. ErasureCompactor calls it.
    EraseFromOtherFiles eraseFromOtherFiles = [](const auto &) { return base::Result<void>(); };
};

/// Runs core::Node on its own thread ("node"), with TCP links, a timer and the storage worker. The
/// REST layer sends its requests to this class.
///
/// Refuses requests while it is not running, or beyond its core::RequestLimit. Large
/// writes pass a WriteWindow.
///
/// Thread: start() and stop() on the owner's thread; the Coordinator functions on any thread.
class NodeService final : public core::Coordinator, public core::Broadcaster
{
public:
    /// \a table and \a storage must outlive the service.
    NodeService(NodeServiceConfig config, table::Table &table, storage::StorageWorker &storage);
    ~NodeService() override;

    /// Starts the thread and listens. Fails with Busy or Denied if the port cannot be used.
    base::Result<void> start();
    /// Refuses new requests, waits up to 2 s for the running ones, closes the links and ends the
    /// thread. Does nothing if the service is not running.
    void stop();
    [[nodiscard]] quint16 clusterPort() const { return m_port; }

    [[nodiscard]] std::shared_ptr<const core::ClusterView> clusterView() const override;
    [[nodiscard]] qint64 monoMs() const override;

    void broadcast(core::Note note, TakeAnswers done) override;
    /// Gives the notes of the other members to \a listener. The service must be running.
    void listen(Listener listener);

private:
    enum class Phase : quint8 { New, Running, Stopped };

    base::Result<void> prepareIdentity();
    base::Result<quint16> startDriver();
    void endThread();
    void publish(core::ClusterView view);
    void begin(AnyCall call) override;
    template <typename Request>
    void admit(Call<Request> call);
    template <typename Request>
    void postToWindow(Call<Request> call, qsizetype bytes);
    template <typename Request>
    bool reserve(Call<Request> &call, qsizetype weight);
    void release(quint64 client, qsizetype weight);
    template <typename Request>
    void post(Call<Request> call);
    void post(Call<core::WriteRequest> call);
    void submitWrites();
    void post(Call<core::ReadRequest> call);
    void submitReads();
    void post(Call<core::WriteGroup> call);
    void submitNextPart(const std::shared_ptr<GroupInParts> &parts, qint64 beganMs);

    NodeServiceConfig m_config;
    table::Table &m_table;
    storage::StorageWorker &m_storage;
    QThread m_thread;
    base::Mailbox m_inbox;
    quint16 m_port = 0;
    WriteWindow m_window;                 ///< Used only on the node thread.
    std::unique_ptr<NodeDriver> m_driver; ///< Used only on the node thread.

    mutable std::mutex m_mutex; ///< Guards everything below.
    Phase m_phase = Phase::New;
    core::RequestLimit m_limit;
    quint64 m_lastClient = randomId(); ///< See core::WriteRequest::client.
    std::condition_variable m_allAnswered;
    std::vector<Call<core::WriteRequest>> m_writes; ///< They wait for submitWrites().
    std::vector<Call<core::ReadRequest>> m_reads;   ///< They wait for submitReads().
    std::shared_ptr<const core::ClusterView> m_view = std::make_shared<core::ClusterView>();
};

} // namespace dynakv::cluster
