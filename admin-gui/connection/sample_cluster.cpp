// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/sample_cluster.h"

#include "admin-gui/connection/member_model.h"
#include "admin-gui/connection/sample_data.h"
#include "admin-gui/widgets/display_text.h"
#include "shared/client/history.h"

#include <QCoreApplication>
#include <QDateTime>
#include <QFile>
#include <QStandardPaths>
#include <QTcpServer>

#include <array>
#include <cmath>

namespace dynakv::admin {
namespace {

constexpr int kFirstNodes = 3;
/// These ports and their cluster ports are far from those of a default node, of run.sh and of
/// Redis. So these can start beside a sample, and their clients never write to it.
constexpr quint16 kFirstPort = 7660;
constexpr quint16 kLastPort = 7759;
constexpr quint16 kFirstRedisPort = 7379;

quint16 redisPortBeside(quint16 apiPort)
{
    return static_cast<quint16>(kFirstRedisPort + apiPort - kFirstPort);
}

bool isFree(quint16 port)
{
    return QTcpServer().listen(QHostAddress::LocalHost, port);
}

/// Returns the environment without the options for a real node.
QProcessEnvironment plainEnvironment()
{
    QProcessEnvironment environment = QProcessEnvironment::systemEnvironment();
    for (const QString &name : environment.keys())
        if (name.startsWith(u"DYNAKV_"))
            environment.remove(name);
    return environment;
}

} // namespace

SampleCluster::SampleCluster(QObject *parent)
    : QObject(parent)
{
    m_waitTimer.setSingleShot(true);
    m_waitTimer.setInterval(100);
    connect(&m_waitTimer, &QTimer::timeout, this, &SampleCluster::waitForNodes);
    m_trafficTimer.setInterval(200);
    connect(&m_trafficTimer, &QTimer::timeout, this, &SampleCluster::sendTraffic);
}

SampleCluster::~SampleCluster()
{
    clear();
}

QString SampleCluster::findDaemon()
{
    const QString name = QStringLiteral("dynakvd");
    const QString own = QCoreApplication::applicationDirPath();
    // The portable archive, the installers, and a build directory.
    const QString beside = QStandardPaths::findExecutable(
        name, {own + QLatin1String("/../bin"), own, own + QLatin1String("/../daemon")});
    return beside.isEmpty() ? QStandardPaths::findExecutable(name) : beside;
}

QString SampleCluster::installCommand()
{
#if defined(Q_OS_WIN)
    return QStringLiteral(".\\dynakv-" DYNAKV_VERSION "-x64.exe");
#elif defined(Q_OS_MACOS)
    return QStringLiteral("sudo installer -pkg dynakv-*.pkg -target /");
#else
    return QFile::exists(QStringLiteral("/etc/debian_version"))
               ? QStringLiteral("sudo apt install ./dynakv-*.deb")
               : QStringLiteral("sudo dnf install ./dynakv-*.rpm");
#endif
}

void SampleCluster::start()
{
    if (m_nodes.empty()) {
        m_directory = std::make_unique<QTemporaryDir>();
        if (!m_directory->isValid())
            return Q_EMIT failed(
                tr("There is no temporary directory: %1").arg(m_directory->errorString()));
        m_nextPort = kFirstPort;
        QStringList founders;
        for (int i = 0; i < kFirstNodes; ++i)
            founders += QString::fromUtf8(createNode());
        for (const auto &[address, process] : m_nodes)
            process->setArguments(process->arguments() + founders);
    }
    std::vector<base::Endpoint> nodes;
    for (const auto &[address, process] : m_nodes)
        nodes.push_back(*base::parseEndpoint(address));
    m_client = std::make_unique<client::RestClient>(nodes);
    m_waitTimer.start();
    for (const base::Endpoint &node : nodes)
        startNode(node.toString());
}

void SampleCluster::cancelStart()
{
    m_waitTimer.stop();
    if (m_client) // It may be calling this function.
        m_client.release()->deleteLater();
    if (!m_hasSamples)
        clear();
}

QByteArray SampleCluster::createNode()
{
    while (m_nextPort < kLastPort &&
           !(isFree(m_nextPort) && isFree(base::defaultClusterPort(m_nextPort)) &&
             isFree(redisPortBeside(m_nextPort))))
        ++m_nextPort;
    const QString data = m_directory->filePath(QString::number(m_nextPort));
    const QString redisPort = QString::number(redisPortBeside(m_nextPort));
    const QByteArray address = base::Endpoint{"127.0.0.1", m_nextPort++}.toString();
    QProcess &process = *(m_nodes[address] = std::make_unique<QProcess>());
    process.setProgram(findDaemon());
    process.setArguments({QStringLiteral("--exit-with-stdin"), QStringLiteral("--max-memory=256M"),
                          QLatin1String("--data-dir=") + data,
                          QLatin1String("--redis-port=") + redisPort, QString::fromUtf8(address)});
    process.setProcessEnvironment(plainEnvironment());
    process.setStandardOutputFile(QProcess::nullDevice());
    process.setStandardErrorFile(data + QLatin1String(".log"));
    connect(&process, &QProcess::stateChanged, this, &SampleCluster::changed);
    // Queued, because a failure can delete the process.
    connect(
        &process, &QProcess::stateChanged, this,
        [this, address](QProcess::ProcessState state) {
            if (state == QProcess::NotRunning)
                handleExit(address);
        },
        Qt::QueuedConnection);
    return address;
}

void SampleCluster::handleExit(const QByteArray &address)
{
    if (!hasNode(address) || isRunning(address))
        return;
    const QProcess &process = *m_nodes.at(address);
    const bool hasError = process.error() == QProcess::FailedToStart ||
                          (process.exitStatus() == QProcess::NormalExit && process.exitCode() != 0);
    if (!hasError && m_hasSamples)
        return;
    QFile log(m_directory->filePath(QString::fromUtf8(address.split(':').last() + ".log")));
    const QByteArray lastLine =
        log.open(QIODevice::ReadOnly) ? log.readAll().trimmed().split('\n').last() : QByteArray();
    const QString why = lastLine.isEmpty() ? process.errorString() : QString::fromUtf8(lastLine);
    if (!m_hasSamples)
        cancelStart();
    Q_EMIT failed(tr("The node %1 did not start: %2").arg(displayKey(address), why));
}

void SampleCluster::waitForNodes()
{
    m_client->cluster(m_client.get(), [this, asked = m_client.get()](const auto &answer) {
        if (asked != m_client.get())
            return;
        const qint64 needed = m_hasSamples ? 1 : kFirstNodes;
        if (answer.ok() && answer.value->state == "ready" &&
            countUp(answer.value->members) >= needed)
            keepHistory();
        else
            m_waitTimer.start();
    });
}

void SampleCluster::keepHistory(std::size_t index)
{
    constexpr std::array prefixes{"config/", "flags/", "greeting", "users/"};
    if (m_hasSamples || index == prefixes.size())
        return writeSamples();
    m_client->ask(client::keepRequest(prefixes[index], 10), m_client.get(),
                  [=, this, asked = m_client.get()](const client::Response &response) {
                      if (asked == m_client.get()) {
                          if (response.status == 200)
                              keepHistory(index + 1);
                          else
                              m_waitTimer.start();
                      }
                  });
}

void SampleCluster::writeSamples()
{
    const auto finish = [this, node = m_client->nodeInUse()] {
        m_hasSamples = true;
        if (!m_shop)
            m_shop = std::make_unique<client::RestClient>(std::vector{node});
        m_trafficTimer.start();
        cancelStart();
        Q_EMIT ready(node);
    };
    if (m_hasSamples)
        return finish();
    m_client->batch(
        sampleLines(), m_client.get(), [=, this, asked = m_client.get()](const auto &answer) {
            const auto isStored = [](const client::LineResult &line) { return line.status == 200; };
            if (asked == m_client.get()) {
                if (answer.ok() && std::ranges::all_of(*answer.value, isStored))
                    finish();
                else
                    m_waitTimer.start();
            }
        });
}

/// Sends a few requests to each running node. Their number rises and falls, as real traffic does.
void SampleCluster::sendTraffic()
{
    constexpr int kOpenMax = 30;
    double phase = double(QDateTime::currentMSecsSinceEpoch()) / 3000;
    for (const auto &[address, process] : m_nodes) {
        const long count = std::lround(2.4 + 1.4 * std::sin(++phase));
        for (long i = 0; i < count && isRunning(address) && m_openRequests < kOpenMax; ++i) {
            client::Request request = randomSampleRequest();
            request.nodes = {*base::parseEndpoint(address)};
            request.isOneRound = true;
            ++m_openRequests;
            m_shop->ask(request, this, [this](const client::Response &) { --m_openRequests; });
        }
    }
}

bool SampleCluster::isRunning(const QByteArray &address) const
{
    return hasNode(address) && m_nodes.at(address)->state() != QProcess::NotRunning;
}

void SampleCluster::stopNode(const QByteArray &address)
{
    if (isRunning(address))
        m_nodes.at(address)->kill();
}

void SampleCluster::startNode(const QByteArray &address)
{
    if (hasNode(address) && !isRunning(address))
        m_nodes.at(address)->start();
}

void SampleCluster::addNode()
{
    QStringList running;
    for (const auto &[address, process] : m_nodes)
        if (isRunning(address))
            running += QString::fromUtf8(address);
    if (running.isEmpty())
        return Q_EMIT failed(tr("A new node needs a running one to join. Start one first."));
    QProcess &process = *m_nodes.at(createNode());
    process.setArguments(process.arguments() + running);
    process.start();
}

void SampleCluster::clear()
{
    for (const auto &[address, process] : m_nodes) {
        process->disconnect(this);
        process->kill();
        process->waitForFinished();
    }
    m_nodes.clear();
    m_directory.reset();
}

} // namespace dynakv::admin
