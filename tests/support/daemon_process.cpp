// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/daemon_process.h"

#include <QDir>
#include <QElapsedTimer>
#include <QFile>
#include <QProcessEnvironment>
#include <QRandomGenerator>
#include <QTcpServer>
#include <QTest>

#include <algorithm>
#include <csignal>
#include <set>

#ifdef Q_OS_LINUX
#include <sys/prctl.h>
#endif
#ifdef Q_OS_WIN
#include <windows.h>
// Windows has no signals. DaemonProcess::signal() maps these numbers to system calls.
constexpr int SIGSTOP = 19;
constexpr int SIGCONT = 18;
#endif

namespace dynakv::test {
namespace {

bool isFree(quint16 port)
{
    QTcpServer server;
    return server.listen(QHostAddress::LocalHost, port);
}

QProcessEnvironment cleanEnvironment()
{
    QProcessEnvironment environment = QProcessEnvironment::systemEnvironment();
    for (const QString &name : environment.keys()) {
        if (name.startsWith(QLatin1String("DYNAKV_")))
            environment.remove(name);
    }
    return environment;
}

/// Returns whether all threads of \a pid have stopped. The kernel stops them one after the other,
/// after kill() has returned. Only Linux shows this.
bool isStopped(qint64 pid)
{
#ifdef Q_OS_LINUX
    const QDir tasks(QStringLiteral("/proc/%1/task").arg(pid));
    const QStringList threads = tasks.entryList(QDir::Dirs | QDir::NoDotAndDotDot);
    return std::all_of(threads.begin(), threads.end(), [&](const QString &thread) {
        QFile stat(tasks.filePath(thread + QStringLiteral("/stat")));
        return !stat.open(QIODevice::ReadOnly) || stat.readAll().contains(") T ");
    });
#else
    Q_UNUSED(pid);
    return true;
#endif
}

constexpr int kPortsOfProcess = 250;

/// Returns the first port of a range that only this process uses. Otherwise, another test could
/// take the port of a node that is stopped for a moment.
int firstPort()
{
    constexpr int kProcesses = 20;
    constexpr int kMarkers = 10'980; // A process reserves a range by listening on its marker port.
    // The cluster ports end at 26000. The kernel's range for outgoing connections begins at 32768.
    constexpr int kRanges = 11'000;
    static auto *const marker = new QTcpServer; // Listens until the process ends.
    for (int attempt = 0; attempt < 1000; ++attempt) {
        const int range = QRandomGenerator::global()->bounded(kProcesses);
        if (marker->listen(QHostAddress::LocalHost, static_cast<quint16>(kMarkers + range)))
            return kRanges + range * kPortsOfProcess;
    }
    qFatal("too many tests run at once");
}

} // namespace

QString daemonPath()
{
    return QStringLiteral(DYNAKV_DAEMON_PATH);
}

void dieWithParent(QProcess &process)
{
#ifdef Q_OS_LINUX
    process.setChildProcessModifier([] { ::prctl(PR_SET_PDEATHSIG, SIGKILL); });
#else
    Q_UNUSED(process);
#endif
}

base::Endpoint freeAddress()
{
    static const int first = firstPort();
    static std::set<int> given; // A node keeps its ports while it is stopped.
    for (int attempt = 0; attempt < 1000; ++attempt) {
        const int port = first + QRandomGenerator::global()->bounded(kPortsOfProcess);
        const auto api = static_cast<quint16>(port);
        if (!given.contains(port) && isFree(api) && isFree(base::defaultClusterPort(api))) {
            given.insert(port);
            return {"127.0.0.1", api};
        }
    }
    qFatal("no free port from %d on", first);
}

bool waitUntil(const std::function<bool()> &condition, int timeoutMs)
{
    // If the whole machine halts for a while, the nodes halt too. So count at most this much time
    // per round.
    constexpr qint64 kRoundMsMax = 500;
    QElapsedTimer round;
    for (qint64 leftMs = timeoutMs; leftMs > 0;) {
        round.start();
        if (condition())
            return true;
        QTest::qWait(20);
        leftMs -= std::min(round.elapsed(), kRoundMsMax);
    }
    return condition();
}

namespace {

ExitResult run(const QString &program, const QStringList &arguments, const QString &directory,
               const QMap<QString, QString> &environment, int timeoutMs)
{
    QProcess process;
    QProcessEnvironment variables = cleanEnvironment();
    variables.insert(QStringLiteral("XDG_CONFIG_HOME"), directory); // For the saved settings.
    for (auto it = environment.begin(); it != environment.end(); ++it)
        variables.insert(it.key(), it.value());
    process.setProcessEnvironment(variables);
    process.setWorkingDirectory(directory);
    dieWithParent(process);
    process.start(program, arguments);
    const bool isOver = process.waitForFinished(timeoutMs);
    if (!isOver) {
        qWarning() << "killing" << program << arguments << "after" << timeoutMs << "ms";
        process.kill();
        process.waitForFinished();
    }
    const bool isExit = isOver && process.exitStatus() == QProcess::NormalExit;
    return {isExit ? process.exitCode() : -1, process.readAllStandardOutput(),
            process.readAllStandardError()};
}

} // namespace

ExitResult runDaemon(const QStringList &arguments, const QString &directory,
                     const QMap<QString, QString> &environment, int timeoutMs)
{
    return run(daemonPath(), arguments, directory, environment, timeoutMs);
}

ExitResult runClient(const QStringList &arguments, const QString &directory,
                     const QMap<QString, QString> &environment, int timeoutMs)
{
    return run(QStringLiteral(DYNAKV_CLIENT_PATH), arguments, directory, environment, timeoutMs);
}

std::unique_ptr<QProcess> startClient(const QStringList &arguments, const QString &directory,
                                      const QString &input, const QString &output)
{
    auto process = std::make_unique<QProcess>();
    process->setProcessEnvironment(cleanEnvironment());
    process->setWorkingDirectory(directory);
    if (!input.isEmpty())
        process->setStandardInputFile(input);
    if (!output.isEmpty())
        process->setStandardOutputFile(output);
    dieWithParent(*process);
    process->start(QStringLiteral(DYNAKV_CLIENT_PATH), arguments);
    process->waitForStarted();
    return process;
}

DaemonProcess::DaemonProcess(base::Endpoint address, QString directory)
    : m_address(std::move(address))
    , m_listenHost(m_address.host)
    , m_directory(std::move(directory))
    , m_logPath(m_directory + QStringLiteral("/node-%1.log").arg(m_address.port))
{
    m_process.setProcessEnvironment(cleanEnvironment());
    m_process.setWorkingDirectory(m_directory);
    m_process.setProcessChannelMode(QProcess::MergedChannels);
    m_process.setStandardOutputFile(m_logPath, QIODevice::Append);
    dieWithParent(m_process);
}

DaemonProcess::~DaemonProcess()
{
    killHard();
}

bool DaemonProcess::launch(const QList<QByteArray> &join)
{
    m_join = join;
    const base::Endpoint listen{m_listenHost, m_address.port};
    QStringList arguments{QString::fromLatin1(listen.toString())};
    for (const QByteArray &each : join)
        arguments.push_back(QString::fromLatin1(each));
    m_process.start(daemonPath(), arguments + m_options + m_secretOptions);
    return m_process.waitForStarted();
}

void DaemonProcess::protect(const QByteArray &secrets)
{
    const QString path = m_directory + QStringLiteral("/secret");
    QFile file(path);
    if (!file.open(QIODevice::WriteOnly) || file.write(secrets) < 0)
        qFatal("cannot write a secret");
    file.close();
    file.setPermissions(QFileDevice::ReadOwner | QFileDevice::WriteOwner);
    m_secretOptions = QStringList{QStringLiteral("--cluster-secret-file"), path};
    m_token = kTestToken;
}

bool DaemonProcess::start(const QList<QByteArray> &join)
{
    if (!launch(join))
        return false;
    constexpr int startMs = 20'000; // Enough for a sanitizer build on a busy machine.
    return waitUntil([this] { return !isRunning() || rest().get("/livez", 1000).status != 0; },
                     startMs) &&
           isRunning();
}

void DaemonProcess::killHard()
{
    if (!isRunning())
        return;
    m_process.kill();
    m_process.waitForFinished();
}

void DaemonProcess::pause()
{
    signal(SIGSTOP);
    waitUntil([this] { return isStopped(m_process.processId()); }, 5000);
}

void DaemonProcess::resume()
{
    signal(SIGCONT);
}

int DaemonProcess::terminate(int timeoutMs)
{
    signal(SIGTERM);
    return m_process.waitForFinished(timeoutMs) ? exitCode() : -1;
}

int DaemonProcess::exitCode() const
{
    return m_process.exitStatus() == QProcess::NormalExit ? m_process.exitCode() : -1;
}

QString DaemonProcess::dataDirectory() const
{
    return m_directory + QStringLiteral("/dynakv-%1").arg(m_address.port);
}

QByteArray DaemonProcess::log() const
{
    QFile file(m_logPath);
    return file.open(QIODevice::ReadOnly) ? file.readAll() : QByteArray();
}

#ifdef Q_OS_WIN
void DaemonProcess::signal(int number)
{
    if (!isRunning())
        return;
    if (number == SIGTERM) {
        m_process.kill(); // The test would receive a Ctrl-C too.
        return;
    }
    using Call = LONG(WINAPI *)(HANDLE);
    const auto call = reinterpret_cast<Call>(reinterpret_cast<void *>(::GetProcAddress(
        ::GetModuleHandleW(L"ntdll"), number == SIGSTOP ? "NtSuspendProcess" : "NtResumeProcess")));
    const HANDLE process =
        ::OpenProcess(PROCESS_SUSPEND_RESUME, FALSE, static_cast<DWORD>(m_process.processId()));
    call(process);
    ::CloseHandle(process);
}
#else
void DaemonProcess::signal(int number)
{
    if (isRunning())
        ::kill(static_cast<pid_t>(m_process.processId()), number);
}
#endif

} // namespace dynakv::test
