// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/tools/key_import.h"
#include "daemon/app/options.h"
#include "daemon/app/start_failure.h"
#include "daemon/cluster/driver/node_service.h"
#include "daemon/redis/sessions/context.h"
#include "daemon/rest/rest_server.h"
#include "daemon/storage/storage_worker.h"
#include "daemon/table/table.h"
#include "shared/console/stop_signals.h"
#include "shared/security/cluster_secret.h"

#include <QTimer>

#include <atomic>
#include <memory>
#include <optional>
#include <mutex>

namespace dynakv::app {

/// Returns the limit of each buffer: one for messages to other nodes, one for changes for watches,
/// and three that form the base::MemoryBudget of the clients. The largest batch and the largest
/// value always fit. \a machineBytes is 0 if it is unknown.
qsizetype bufferBytesMax(qint64 machineBytes, qint64 dataBytesMax, qsizetype valueBytesMax);

/// Creates the parts of the daemon, connects them, and stops them in the opposite order.
///
/// The steps of a start, in this order:
///  1. Refuse unsafe options before anything is changed.
///  2. Bind the ports for a moment, to report a port in use before a long recovery.
///  3. Lock the data directory and recover the data file, which holds the node's identity.
///  4. Start the cluster side, then the API, so that clients connect only when writes can work.
///
/// A node that has run alone starts once more, with an empty file, when it has found the cluster to
/// join. See key_import.h.
///
/// Thread: main, with an event loop.
class DaemonApp final
{
public:
    explicit DaemonApp(Options options);
    Q_DISABLE_COPY_MOVE(DaemonApp)

    /// Starts the node. If that fails, stops everything again and returns the reason.
    std::optional<StartFailure> start();
    /// Runs the event loop until a stop signal, then stops the node. Returns the exit code.
    int serve();

private:
    std::optional<StartFailure> readSecrets();
    std::optional<StartFailure> checkAddresses();
    std::optional<StartFailure> openStorage();
    std::optional<StartFailure> startNode();
    void chooseMemoryLimit();
    std::optional<StartFailure> updateNotes();
    std::optional<StartFailure> startApi();
    void addRedisCommands(rest::RestServerConfig &config);
    void addRedisPort(rest::RestServerConfig &config);
    void logFileProblems() const;
    void logStart() const;
    void checkListenAddress();
    void measureLoad();
    void reportStatus();
    void followJoin();
    void stopParts();
    void stop();

    Options m_options;
    security::ClusterSecrets m_secrets;
    std::shared_ptr<server::CertificateFiles> m_certificate; ///< See --tls-cert.
    /// The node starts empty, alone and without JOIN, as a first node does that has lost its disk.
    bool m_mayBeLostMember = false;
    std::atomic<bool> m_isImporting = false;  ///< See tools::KeyImport.
    std::atomic<qint64> m_apiFullUntilMs = 0; ///< See core::ApiState::wasFull.
    std::atomic<quint32> m_requestsPerSecond = 0;
    std::atomic<quint32> m_meanLatencyUs = 0;
    std::mutex m_doubtfulMutex; ///< Held while the file of doubtful keys is written.
    std::mutex m_tokenMutex;
    QByteArray m_tokenWarning;          ///< See core::ApiState. m_tokenMutex guards it.
    QByteArray m_doubtfulFile;          ///< See core::ApiState. The same mutex guards it.
    base::HistogramCounts m_requestsUs; ///< The request times at the last measureLoad().
    qint64 m_measuredMs = 0;            ///< Time of that call, by the monotonic clock.
    base::Endpoint m_listen;            ///< The host is an IP address.
    console::StopSignals m_signals;
    std::unique_ptr<table::Table> m_table;
    storage::OpenReport m_report;
    core::PersistedState m_state;
    qint64 m_memoryBytesMax = 0; ///< 0: no limit.
    qsizetype m_bufferBytesMax = 0;
    std::shared_ptr<base::MemoryBudget> m_budget;
    std::unique_ptr<storage::StorageWorker> m_storage;
    std::shared_ptr<redis::Audience> m_audience;
    std::unique_ptr<redis::Context> m_redis; ///< Outlives the requests that the node still answers.
    std::unique_ptr<cluster::NodeService> m_node;
    std::unique_ptr<rest::RestServer> m_rest;
    std::unique_ptr<tools::KeyImport> m_import;
    QTimer m_joinTimer;
    QTimer m_statusTimer;
    QTimer m_memoryTimer;
    QTimer m_channelsTimer;
    bool m_hasListenAddress = true;
    QByteArray m_status;
};

/// Runs a node from start to stop, with its logging. Returns the exit code.
int runDaemon(const Options &options);

} // namespace dynakv::app
