// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/app/daemon_app.h"

#include "daemon/app/addresses.h"
#include "daemon/tools/doubtful_keys.h"
#include "daemon/tools/file_commands.h"
#include "daemon/tools/file_erasure.h"
#include "daemon/app/logging.h"
#include "daemon/app/origin_rule.h"
#include "daemon/app/service.h"
#include "daemon/cluster/transport/link_cipher.h"
#include "daemon/cluster/wire/persisted_state_codec.h"
#include "daemon/core/state/dialer.h"
#include "daemon/redis/sessions/connection.h"
#include "daemon/redis/protocol/refusals.h"
#include "daemon/redis/protocol/unsupported_commands.h"
#include "daemon/table/change_ring.h"
#include "daemon/updates/functions.h"
#include "shared/base/api/amount_text.h"
#include "shared/base/monotonic_clock.h"
#include "shared/base/task_thread.h"
#include "shared/base/writes_beyond_limit.h"

#include <QCoreApplication>
#include <QDateTime>
#include <QDir>
#include <QFile>
#include <QHostAddress>
#include <QLoggingCategory>
#include <QRandomGenerator>
#include <QThread>

#include <algorithm>
#include <chrono>
#include <clocale>
#include <cstdlib>
#include <future>
#include <utility>

namespace dynakv::app {
namespace {

Q_LOGGING_CATEGORY(lcApp, "dynakv.app")

using base::api::sizeText;

constexpr int kStatusMs = 1000;
constexpr int kMemoryMs = 10'000; ///< Interval of returnFreeMemory().

StartFailure storageFailure(const base::Error &error)
{
    switch (error.code) {
    case base::ErrorCode::Corrupt:
    case base::ErrorCode::Unsupported:
        return {ExitCode::BadData, error.message};
    case base::ErrorCode::Io:
    case base::ErrorCode::NoSpace:
        return {ExitCode::Io, error.message};
    default:
        return {ExitCode::CannotCreate, error.message};
    }
}

/// Half of the cores. The other half is for the node, the storage and other programs.
int defaultHttpThreads()
{
    return std::clamp(QThread::idealThreadCount() / 2, 1, 8);
}

/// Ends the process like a crash, because the program that has started it is gone.
void exitAtEndOfInput()
{
    static QThread *const reader = QThread::create([] {
        QFile input;
        if (input.open(0, QIODevice::ReadOnly | QIODevice::Unbuffered))
            while (input.getChar(nullptr)) {
            }
        std::_Exit(0);
    });
    reader->start();
}

} // namespace

/// There are five buffers. The other three eighths are for the program, for the queues of its
/// links, and for the copies that it makes of values under way.
qsizetype bufferBytesMax(qint64 machineBytes, qint64 dataBytesMax, qsizetype valueBytesMax)
{
    constexpr qint64 kBytesMax = qint64{256} << 20;
    if (machineBytes == 0)
        return kBytesMax;
    constexpr qint64 kLargestBatchBytes = qint64{26} << 20; // With the records of its lines.
    const qint64 needed = std::max<qint64>(kLargestBatchBytes, valueBytesMax / 2 * 5);
    return static_cast<qsizetype>(std::clamp((machineBytes - dataBytesMax) / 8, needed, kBytesMax));
}

DaemonApp::DaemonApp(Options options)
    : m_options(std::move(options))
{
}

std::optional<StartFailure> DaemonApp::start()
{
    for (const auto step : {&DaemonApp::readSecrets, &DaemonApp::checkAddresses,
                            &DaemonApp::openStorage, &DaemonApp::startNode, &DaemonApp::startApi}) {
        if (auto failure = (this->*step)()) {
            stop();
            return failure;
        }
    }
    logStart();
    return std::nullopt;
}

std::optional<StartFailure> DaemonApp::readSecrets()
{
    if (!m_options.clusterSecretFile.isEmpty()) {
        auto secrets = security::readSecrets(m_options.clusterSecretFile);
        if (!secrets)
            return StartFailure{ExitCode::BadSecret, secrets.error().message};
        m_secrets = *std::move(secrets);
    }
    if (m_options.tlsCertificate.isEmpty() && m_options.tlsKey.isEmpty())
        return std::nullopt;
    if (m_options.tlsCertificate.isEmpty() || m_options.tlsKey.isEmpty() || m_secrets.empty()) {
        return StartFailure{ExitCode::Usage,
                            "--tls-cert, --tls-key and --cluster-secret-file are needed together"};
    }
    m_certificate =
        std::make_shared<server::CertificateFiles>(m_options.tlsCertificate, m_options.tlsKey);
    if (const auto opened = m_certificate->open(); !opened)
        return StartFailure{ExitCode::BadSecret, opened.error().message};
    return std::nullopt;
}

std::optional<StartFailure> DaemonApp::checkAddresses()
{
    const auto listen = resolveListen(m_options.listen);
    if (!listen)
        return StartFailure{ExitCode::Unavailable, listen.error().message};
    if (!listen->isLoopback() && m_secrets.empty() && !m_options.allowsRemote) {
        return StartFailure{
            ExitCode::Unsafe,
            "refused to listen on " + m_options.listen.toString() +
                ": other machines could read and change everything. Protect the cluster with a "
                "secret: run `dynakv secret cluster.secret` once, copy the file to all nodes, and "
                "add --cluster-secret-file cluster.secret. In a network that is protected "
                "otherwise, --insecure-allow-remote does without"};
    }
    m_listen = *listen;
    return probeAddresses(m_listen, {m_listen.host, m_options.clusterPort}, m_options.redisPort);
}

std::optional<StartFailure> DaemonApp::openStorage()
{
    // Recovering a large file takes longer than service managers usually wait.
    notifyServiceManager("STATUS=Recovering the data file\nEXTEND_TIMEOUT_USEC=900000000");
    m_table = std::make_unique<table::Table>();
    m_state = {};
    m_storage = std::make_unique<storage::StorageWorker>(
        base::realFileSystem(), *m_table, m_options.durability, cluster::followStoredState);
    auto report = m_storage->open(m_options.dataDir);
    if (!report)
        return storageFailure(report.error());
    chooseMemoryLimit();
    m_bufferBytesMax =
        bufferBytesMax(machineMemoryBytes(), m_memoryBytesMax, m_options.valueBytesMax);
    // One token gets half of the budget, and the largest batch must fit into that with its answer.
    m_budget = std::make_shared<base::MemoryBudget>(
        std::clamp(3 * m_bufferBytesMax, qsizetype{96} << 20, base::MemoryBudget::kBytesMax),
        [] { return spareMemoryBytes().value_or(base::MemoryBudget::kBytesMax); });
    m_table->startChanges(cluster::randomId(), QDateTime::currentMSecsSinceEpoch(),
                          static_cast<std::size_t>(m_bufferBytesMax));
    m_report = *report;
    m_state.mayLack = m_report.mayLack;
    logFileProblems();

    const auto &metas = m_storage->metas();
    const auto stored = metas.find(cluster::kStateMetaName.toByteArray());
    if (stored == metas.end()) {
        m_state.node = cluster::randomId();
        return std::nullopt;
    }
    auto state = cluster::decodeState(stored->second);
    if (!state) {
        return StartFailure{ExitCode::BadData,
                            "the node's identity in " + m_options.dataDir.toUtf8() +
                                "/storage.db cannot be read: " + state.error().message};
    }
    m_state = std::move(*state);
    m_state.mayLack = m_state.mayLack || m_report.mayLack; // Of an earlier start or of this one.
    m_table->setTreeKey(m_state.clusterId);
    return std::nullopt;
}

/// Logs damage that was found in the data file. Runs before any other step can fail, because a torn
/// end is reported only by the start that cuts it off.
void DaemonApp::logFileProblems() const
{
    if (m_report.tornBytes > 0) {
        qCWarning(lcApp,
                  "the data file ended with %lld bytes of an unfinished write; they were removed",
                  static_cast<long long>(m_report.tornBytes));
    }
    if (m_report.isSuperblockDamaged) {
        qCWarning(lcApp, "one of the data file's two superblocks is damaged; the other one is "
                         "intact, and the file is being rewritten. Check the disk");
    }
}

std::optional<StartFailure> DaemonApp::startNode()
{
    const QStringList setAside = tools::filesSetAside(m_options.dataDir);
    if (auto refused =
            refusedByOrigin({m_storage->metas(), m_state, m_table->recordCount(),
                             !m_options.join.empty(), !setAside.isEmpty(), !m_secrets.empty()}))
        return refused;
    for (const QString &name : setAside) {
        m_options.remarks.push_back(
            QDir(m_options.dataDir).absoluteFilePath(name).toUtf8() +
            " holds the data of an earlier node; read it with `dynakvd export`, or remove "
            "it if you no longer need it");
    }
    JoinPlan plan = planJoin(m_options.join, m_listen, ownHosts(), m_options.advertise);
    m_options.remarks.insert(m_options.remarks.end(), plan.remarks.begin(), plan.remarks.end());
    if (const auto warning = advertiseWarning(m_options.advertise, plan.targets, ownHosts()))
        m_options.remarks.push_back(*warning);

    m_mayBeLostMember =
        plan.targets.empty() && m_table->liveCount() == 0 && !m_state.hasMetOthers();

    cluster::NodeServiceConfig config;
    const bool hasFile = m_options.durability != core::Durability::Memory;
    if (hasFile)
        tools::addRevokedTokens(m_options.dataDir, m_state);
    m_isImporting = hasFile && tools::hasFilesToImport(m_options.dataDir);
    config.state = m_state;
    for (const security::ClusterSecret &secret : m_secrets)
        config.linkKeys += secret.derive("link psk v1", cluster::kLinkKeyBytes);
    config.apiState = [this] {
        const std::scoped_lock lock(m_tokenMutex);
        return core::ApiState{m_certificate ? m_certificate->expiryWarning() : QByteArray(),
                              base::monotonicMs() < m_apiFullUntilMs,
                              m_requestsPerSecond,
                              m_meanLatencyUs,
                              m_isImporting,
                              m_options.redisPort,
                              m_tokenWarning,
                              m_doubtfulFile,
                              redis::mainRefusals(),
                              base::WritesBeyondLimit::ofProcess().warning()};
    };
    config.saveDoubtful = [this](const std::vector<core::Record> &records) {
        const std::scoped_lock lock(m_doubtfulMutex);
        return tools::saveDoubtfulKeys(base::realFileSystem(), m_options.dataDir, records);
    };
    config.eraseFromOtherFiles = [this](const core::ErasedKeys &keys) {
        return tools::eraseFromOtherFiles(base::realFileSystem(), m_options.dataDir, keys,
                                          m_doubtfulMutex);
    };
    config.backlogPool.bytesMax = std::min(config.backlogPool.bytesMax, m_bufferBytesMax);
    config.node.api = m_listen;
    if (m_options.advertise.port != 0)
        config.node.api.port = m_options.advertise.port;
    config.advertisedPort = m_options.advertisedClusterPort;
    config.node.cluster = {m_listen.host, m_options.clusterPort};
    config.node.advertisedHost = m_options.advertise.host;
    config.node.join = std::move(plan.targets);
    config.node.listedAs = plan.listedAs;
    config.node.isListed = plan.isListed;
    config.node.clusterSize = m_options.clusterSize;
    config.node.zone = m_options.zone;
    config.node.durability = m_options.durability;
    config.node.writeConcern = m_options.writeConcern;
    config.node.readConcern = m_options.readConcern;
    config.node.memoryBytesMax = m_memoryBytesMax;
    config.node.purgeDelayMs = qint64{m_options.purgeAfterS} * 1000;
    config.node.mayRetire = !m_options.neverRetires;
    config.node.functions = updates::functions();
    m_audience = std::make_shared<redis::Audience>();
    // Also without the Redis port: this node is the home of keys that clients of other nodes write.
    config.node.functions[redis::kUpdateFunction] = redis::updateFunction(m_budget, m_audience);
    config.node.programVersion = DYNAKV_VERSION;
    m_node = std::make_unique<cluster::NodeService>(std::move(config), *m_table, *m_storage);
    if (const auto started = m_node->start(); !started) {
        const bool isFile = started.error().code == base::ErrorCode::NoSpace ||
                            started.error().code == base::ErrorCode::Io;
        return isFile ? storageFailure(started.error())
                      : StartFailure{ExitCode::Unavailable, started.error().message};
    }
    if (hasFile)
        m_import = std::make_unique<tools::KeyImport>(
            m_options.dataDir, *m_node, m_isImporting,
            pages::Shape{m_options.valueBytesMax, m_options.pageBytes});
    return updateNotes();
}

/// Clears the note that `dynakvd recover` left in the file: the stored state of the node now says
/// that data may be missing. Adds a note that the node is protected, see origin_rule.h.
std::optional<StartFailure> DaemonApp::updateNotes()
{
    const storage::Metas &present = m_storage->metas();
    storage::CommitRequest request;
    const auto loss = present.find(storage::kLossMetaName.toByteArray());
    if (loss != present.end() && !loss->second.isEmpty()) {
        m_options.remarks.push_back("the data file was written by `dynakvd recover`: " +
                                    loss->second);
        request.metas[storage::kLossMetaName.toByteArray()] = {};
    }
    const QByteArray isProtected = kProtectedMetaName.toByteArray();
    if (!m_secrets.empty() && !present.contains(isProtected))
        request.metas[isProtected] = "yes";
    if (request.metas.empty())
        return std::nullopt;
    if (const auto stored = m_storage->commitAndWait(std::move(request)); !stored)
        return storageFailure(stored.error());
    return std::nullopt;
}

void DaemonApp::chooseMemoryLimit()
{
    m_memoryBytesMax = m_options.memoryMax.bytes;
    const qint64 machine = machineMemoryBytes();
    if (machine != 0 && m_memoryBytesMax > machine)
        m_options.remarks.push_back("--max-memory is more than the " + sizeText(machine) +
                                    " of this machine, so the system may end this node; lower it");
    if (m_memoryBytesMax != 0)
        return;
    // The process and the changes that watchers may ask for need memory too. In a small container
    // the share would leave too little for them.
    constexpr qint64 kBesidesDataBytes = qint64{160} << 20;
    m_memoryBytesMax = std::min(machine / 100 * m_options.memoryMax.percent,
                                std::max(machine / 4, machine - kBesidesDataBytes));
    if (m_memoryBytesMax == 0)
        m_options.remarks.push_back("there is no memory limit, because this system does not "
                                    "report its memory; set --max-memory to a size");
}

std::optional<StartFailure> DaemonApp::startApi()
{
    rest::RestServerConfig config;
    config.listen = m_listen;
    config.server.firstWaitMs = m_mayBeLostMember ? int{core::Dialer::kFirstWaitMs} : 0;
    config.server.memory = m_budget;
    config.server.hosts.isOff = m_options.allowsRemote && m_options.allowedHosts.empty();
    config.server.hosts.names = m_options.allowedHosts;
    config.server.hosts.origins = m_options.allowedOrigins;
    config.server.hosts.names.push_back(m_options.listen.host);
    if (!m_options.advertise.isEmpty())
        config.server.hosts.names.push_back(m_options.advertise.host);
    if (!m_options.redisAdvertise.isEmpty())
        config.server.hosts.names.push_back(m_options.redisAdvertise.host);
    config.secrets = m_secrets;
    config.certificate = m_certificate;
    // Only a name server could tell which name in the list is that of this node.
    std::vector<QByteArray> allowed = config.server.hosts.names;
    for (const base::JoinTarget &target : m_options.join) {
        if (QHostAddress(QString::fromUtf8(target.api.host)).isNull())
            allowed.push_back(target.api.host);
    }
    config.certificateNames = [allowed] {
        std::vector<QByteArray> names = ownHosts();
        names.insert(names.end(), allowed.begin(), allowed.end());
        return names;
    };
    config.api.valueBytesMax = m_options.valueBytesMax;
    config.api.pageBytes = m_options.pageBytes;
    config.server.connectionsMax = m_options.connectionsMax;
    config.server.whenFull = [this] {
        constexpr qint64 kShownMs = 10'000;
        m_apiFullUntilMs = base::monotonicMs() + kShownMs;
    };
    // Idle connections are closed only at this limit, so keep it below the limit on open files.
    if (const auto files = processStats().descriptorsMax) {
        const qint64 usable =
            std::max(*files - 2 * qint64{config.server.descriptorsSpare}, *files / 4);
        config.server.connectionsMax =
            static_cast<int>(std::min<qint64>(m_options.connectionsMax, usable));
    }
    // A connection with TLS can take 64 KiB, also before it has sent a token.
    constexpr qint64 kMachineBytesPerConnection = 4 * 64 * 1024;
    if (const qint64 machine = machineMemoryBytes();
        machine > 0 && m_options.connectionsMax == base::limits::kConnectionsDefault)
        config.server.connectionsMax = static_cast<int>(
            std::min<qint64>(config.server.connectionsMax, machine / kMachineBytesPerConnection));
    config.threads = m_options.httpThreads > 0 ? m_options.httpThreads : defaultHttpThreads();
    config.api.durability = m_options.durability;
    config.api.writeConcern = m_options.writeConcern;
    config.api.readConcern = m_options.readConcern;
    config.api.programVersion = DYNAKV_VERSION;
    config.api.process = {processStats, changeLogRules, m_memoryBytesMax};
    config.api.process.sharedArguments = m_options.sharedArguments;
    config.server.slowRequestMs = m_options.slowRequestMs;
    for (const redis::Command &command : redis::commands())
        config.api.process.redisCommands.append(command.name.toByteArray());
    config.api.process.missingRedisSubcommands = redis::unsupportedSubcommands();
    addRedisCommands(config);
    if (m_options.redisPort != 0)
        addRedisPort(config);
    // Also without the Redis port: scripts run here, and need to know the subscribers.
    if (const auto started = m_redis->channels.start(); !started)
        return StartFailure{ExitCode::Unavailable, started.error().message};
    m_node->listen(std::bind_front(&redis::Channels::hear, &m_redis->channels));
    m_rest = std::make_unique<rest::RestServer>(config, *m_table, *m_node, m_storage->keeper());
    if (const auto started = m_rest->start(); !started)
        return StartFailure{ExitCode::Unavailable, started.error().message};
    return std::nullopt;
}

void DaemonApp::addRedisCommands(rest::RestServerConfig &config)
{
    m_redis =
        std::make_unique<redis::Context>(*m_table, *m_node, rest::clockOf(*m_node), m_audience);
    m_redis->valueBytesMax = m_options.valueBytesMax;
    m_redis->pageBytes = m_options.pageBytes;
    m_redis->programVersion = DYNAKV_VERSION;
    m_redis->memoryBytesMax = m_memoryBytesMax;
    m_redis->port = m_options.redisPort;
    m_redis->clientsMax = config.server.connectionsMax * 3 / 4;
    m_redis->machineBytes = machineMemoryBytes();
    m_redis->residentBytes = [] { return processStats().residentBytes.value_or(0); };
    m_redis->runsScripts = m_options.redisPort != 0;
    m_redis->memory = config.server.memory;
    m_redis->channels.members = m_node.get();
    config.api.redis = m_redis.get();
}

void DaemonApp::addRedisPort(rest::RestServerConfig &config)
{
    const base::Endpoint &named = m_options.redisAdvertise;
    // CLIENT KILL ID works on the whole cluster, and JavaScript has 53 bits for a number.
    m_redis->lastClientId = qint64{QRandomGenerator::global()->bounded(1 << 20)} << 32;
    m_redis->sentinel = {m_options.redisService,
                         {named.isEmpty() ? m_options.advertise.host : named.host,
                          named.port == 0 ? m_options.redisPort : named.port},
                         !named.isEmpty()};
    m_redis->channels.subscriptions.bytesMax =
        std::max(m_bufferBytesMax / 4, 3 * m_options.valueBytesMax);
    const quint16 restPort =
        m_options.advertise.port != 0 ? m_options.advertise.port : m_listen.port;
    config.server.secondPort = redis::makePort(m_options.redisPort, restPort, *m_redis);
    config.api.process.redisStats = [this] {
        rest::RedisStats stats{m_options.redisPort, m_redis->clients, m_redis->refusals,
                               m_redis->unknownOutcomes};
        for (std::size_t i = 0; const redis::Command &command : redis::commands())
            stats.commands.emplace_back(command.name.toByteArray(), m_redis->calls[i++].count);
        stats.commands.emplace_back("other", m_redis->calls.back().count);
        stats.refusalsByKind = redis::refusals();
        return stats;
    };
}

void DaemonApp::logStart() const
{
    const bool isMemory = m_options.durability == core::Durability::Memory;
    const table::TableStats stats = m_table->stats();
    const QByteArray file =
        isMemory ? "no data file"
                 : QDir(m_options.dataDir).absoluteFilePath(QStringLiteral("storage.db")).toUtf8() +
                       " (" + sizeText(m_report.fileBytes) + (m_report.isNew ? ", new)" : ")");
    qCInfo(lcApp,
           "dynakvd %s: API %s://%s, cluster %s, node %s, %s, %s, durability %s, "
           "memory limit %s",
           DYNAKV_VERSION, m_secrets.empty() ? "http" : "https", m_listen.toString().constData(),
           base::Endpoint{m_listen.host, m_node->clusterPort()}.toString().constData(),
           core::toHex16(m_state.node).constData(),
           base::api::countText(stats.keys(), "key").constData(), file.constData(),
           core::toText(m_options.durability).constData(),
           m_memoryBytesMax == 0 ? "none" : sizeText(m_memoryBytesMax).constData());
    if (m_options.redisPort != 0)
        qCInfo(lcApp, "Redis clients: %s://%s", m_secrets.empty() ? "redis" : "rediss",
               base::Endpoint{m_listen.host, m_options.redisPort}.toString().constData());
    for (const QByteArray &remark : m_options.remarks)
        qCWarning(lcApp, "%s", remark.constData());
    if (isMemory)
        qCWarning(lcApp,
                  "--durability memory: nothing is written to disk; a restart loses all data, "
                  "and in a cluster it takes a minute");
    if (!m_listen.isLoopback() && m_secrets.empty()) {
        qCWarning(lcApp,
                  "--insecure-allow-remote: every machine that can connect to %s can read and "
                  "change everything, and any node can join; use it only in a network that you "
                  "trust",
                  m_listen.toString().constData());
    }
}

int DaemonApp::serve()
{
    QObject::connect(&m_signals, &console::StopSignals::stopRequested, qApp,
                     &QCoreApplication::quit);
    QObject::connect(&m_statusTimer, &QTimer::timeout, &m_statusTimer, [this] { reportStatus(); });
    m_statusTimer.start(kStatusMs);
    QObject::connect(&m_memoryTimer, &QTimer::timeout, &m_memoryTimer, [] { returnFreeMemory(); });
    m_memoryTimer.start(kMemoryMs);
    QObject::connect(&m_joinTimer, &QTimer::timeout, &m_joinTimer, [this] { followJoin(); });
    m_joinTimer.start(core::kTickMs);
    QObject::connect(&m_channelsTimer, &QTimer::timeout, &m_channelsTimer, [this] {
        if (m_redis)
            m_redis->tick();
    });
    m_channelsTimer.start(redis::Channels::kTickMs);
    notifyServiceManager("READY=1");
    reportStatus();
    const int code = QCoreApplication::exec();
    qCInfo(lcApp, "stopping");
    stop();
    qCInfo(lcApp, "stopped");
    return code;
}

/// Starts again with an empty data file, if the node needs that to join.
void DaemonApp::followJoin()
{
    const auto view = m_node->clusterView();
    if (view->readiness != core::Readiness::Joining)
        m_joinTimer.stop();
    if (!view->needsEmptyFile)
        return;
    m_joinTimer.stop();
    qCInfo(lcApp, "this node has run alone. It joins as a new node, and then imports its keys");
    stopParts();
    m_options.remarks.clear();
    m_requestsUs = {};
    const auto path = tools::setAsideForImport(m_options.dataDir);
    if (const auto failure = path ? start() : storageFailure(path.error())) {
        m_statusTimer.stop();
        QCoreApplication::exit(reportFailure(*failure));
    }
}

/// Warns if this machine has lost the IP address on which the node listens.
void DaemonApp::checkListenAddress()
{
    if (m_listen.isWildcard() || m_listen.isLoopback())
        return;
    const bool hasAddress = std::ranges::count(ownHosts(), m_listen.host) > 0;
    if (std::exchange(m_hasListenAddress, hasAddress) && !hasAddress) {
        qCWarning(lcApp,
                  "this machine has lost the address %s, on which this node listens: nobody can "
                  "reach the node until the address is back. To use another one, restart the node "
                  "with that, or with 0.0.0.0 for any address",
                  m_listen.host.constData());
    }
}

void DaemonApp::measureLoad()
{
    const base::HistogramCounts before = std::exchange(m_requestsUs, m_rest->keyRequestsUs());
    const qint64 nowMs = base::monotonicMs();
    const qint64 passedMs = std::max<qint64>(nowMs - std::exchange(m_measuredMs, nowMs), 1);
    const qint64 requests = m_requestsUs.count - before.count;
    // Rounded up, so that a single request shows.
    m_requestsPerSecond = static_cast<quint32>((requests * 1000 + passedMs - 1) / passedMs);
    m_meanLatencyUs =
        static_cast<quint32>((m_requestsUs.sum - before.sum) / std::max<qint64>(requests, 1));
}

void DaemonApp::reportStatus()
{
    // The free memory of the heap counts as used, and so keeps the budget of the clients small.
    if (const auto spare = spareMemoryBytes(); spare && *spare < base::MemoryBudget::kBytesMax)
        returnFreeMemory();
    measureLoad();
    m_rest->sampleLoad(m_table->stats().memoryBytes);
    {
        const QByteArray warning = m_rest->tokenWarning();
        const QString doubtful = tools::doubtfulKeysPath(m_options.dataDir);
        const bool hasDoubtful = QFile::exists(doubtful);
        const std::scoped_lock lock(m_tokenMutex);
        m_tokenWarning = warning;
        m_doubtfulFile = hasDoubtful ? doubtful.toUtf8() : QByteArray();
    }
    checkListenAddress();
    const auto view = m_node->clusterView();
    const auto alive =
        std::ranges::count(view->members, core::MemberState::Alive, &core::MemberView::state);
    const QByteArray status = view->readiness == core::Readiness::Ready
                                  ? "STATUS=Ready; " + QByteArray::number(alive) + " of " +
                                        QByteArray::number(view->members.size()) + " members alive"
                                  : "STATUS=Not ready: " + view->detail;
    if (status == m_status)
        return;
    m_status = status;
    notifyServiceManager(status);
}

void DaemonApp::stop()
{
    m_statusTimer.stop();
    m_joinTimer.stop();
    notifyServiceManager("STOPPING=1\nSTATUS=Stopping");
    stopParts();
}

void DaemonApp::stopParts()
{
    constexpr std::chrono::seconds kPatience(10);
    std::promise<void> allStopped;
    base::TaskThread watchdog;
    watchdog.post([stopped = allStopped.get_future().share(), kPatience] {
        if (stopped.wait_for(kPatience) == std::future_status::timeout)
            qCWarning(lcApp, "the node has not stopped yet. It probably still waits for the disk; "
                             "check the data directory");
    });
    // Stop the API first, while the node can still answer its open requests. Then stop the node,
    // while the storage can still write its last records.
    std::promise<void> apiStopped;
    const auto stopApi = [this, &apiStopped] {
        if (m_rest)
            m_rest->stop();
        apiStopped.set_value();
    };
    {
        const auto stopped = apiStopped.get_future();
        base::TaskThread thread;
        if (!thread.post(stopApi))
            stopApi();
        // Without its API the node must not stay up, or the other members would show it as healthy.
        stopped.wait_for(kPatience);
        if (m_node)
            m_node->stop();
    }
    m_rest.reset();
    m_import.reset();
    if (m_redis)
        m_redis->channels.stop();
    m_node.reset();
    m_redis.reset();
    m_storage.reset();
    allStopped.set_value();
}

int runDaemon(const Options &options)
{
    startLogging(options.logRules, options.logFormat);
    prepareProcess();
    // Lua and INCRBYFLOAT use the C library. Their results must be the same on all members.
    for (const int category : {LC_NUMERIC, LC_COLLATE})
        std::setlocale(category, "C");
    if (options.exitsWithStdin)
        exitAtEndOfInput();
    DaemonApp daemon(options);
    if (const auto failure = daemon.start())
        return reportFailure(*failure);
    const int code = daemon.serve();
    finishLogging();
    return code;
}

} // namespace dynakv::app
