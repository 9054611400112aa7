// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/locks/process_group.h"

#include "clients/cli/without_glib.h"
#include "shared/console/core_dumps.h"

#include <QFile>
#include <QFileInfo>
#include <QProcess>
#include <QStandardPaths>

#include <array>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <ctime>
#include <map>
#include <utility>

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

namespace dynakv::cli {
namespace {

constexpr std::array kPassedSignals{SIGTERM, SIGINT, SIGQUIT, SIGHUP, SIGUSR1, SIGUSR2};

// A signal handler can safely use only simple variables such as these.
volatile std::sig_atomic_t g_command = 0;
volatile std::sig_atomic_t g_earlySignal = 0; ///< It came while the command was being started.
volatile std::sig_atomic_t g_wasInterrupted = 0;
volatile std::sig_atomic_t g_wasTerminated = 0;

extern "C" void passSignalOn(int number)
{
    const int savedErrno = errno;
    if (number == SIGINT)
        g_wasInterrupted = 1;
    if (number == SIGTERM)
        g_wasTerminated = 1;
    if (g_command == 0) {
        g_earlySignal = number;
    } else if (number == SIGTERM || number == SIGINT || number == SIGQUIT) {
        ::killpg(g_command, number);
        ::killpg(g_command, SIGCONT); // A stopped process would not handle the signal.
    } else {
        ::kill(g_command, number); // Its other processes would die of a request to reload.
    }
    errno = savedErrno;
}

/// Lets /bin/sh run \a command if it is a script without `#!`, as shells and `env` do.
void useShellForPlainScript(QProcess &command)
{
    const QString name = command.program();
    const QFileInfo program(name.contains(u'/') ? name : QStandardPaths::findExecutable(name));
    QFile file(program.filePath());
    if (!program.isFile() || !program.isExecutable() || !file.open(QIODevice::ReadOnly))
        return;
    const QByteArray head = file.read(80);
    if (head.startsWith("#!") || head.contains('\0')) // Binary programs have null bytes there.
        return;
    command.setArguments(QStringList{program.filePath()} + command.arguments());
    command.setProgram(QStringLiteral("/bin/sh"));
}

} // namespace

struct ProcessGroup::Impl
{
    /// Reads the id of the group, and kills the group when the pipe from this process is closed.
    QProcess guard;
    std::array<int, 2> pipe = {-1, -1};
    pid_t id = 0; ///< 0 unless the command has been started and the group still exists.
    bool hasTerminal = false;
    bool hadTerminal = false;
    std::map<int, struct sigaction> previousActions;
};

ProcessGroup::ProcessGroup()
    : m_impl(std::make_unique<Impl>())
{
    if (::pipe(m_impl->pipe.data()) != 0)
        return; // start() reports it.
    for (const int end : m_impl->pipe)
        ::fcntl(end, F_SETFD, FD_CLOEXEC);
    m_impl->guard.setChildProcessModifier([this] {
        ::dup2(m_impl->pipe[0], STDIN_FILENO);
        ::setsid();
        for (const int number : {SIGTERM, SIGINT, SIGHUP})
            std::signal(number, SIG_IGN);
    });
    m_impl->guard.start(QStringLiteral("/bin/sh"),
                        {QStringLiteral("-c"),
                         QStringLiteral("read -r id && { read -r end; kill -s KILL -- -$id; }")});
}

ProcessGroup::~ProcessGroup()
{
    kill();
    m_impl->guard.waitForFinished();
    for (const int end : m_impl->pipe)
        ::close(end);
}

base::Result<void> ProcessGroup::start(QProcess &command)
{
    if (!m_impl->guard.waitForStarted())
        return base::Error{base::ErrorCode::Io, "/bin/sh: " + m_impl->guard.errorString().toUtf8()};
    // The terminal must not stop this process while the command goes on.
    for (const int number : {SIGTSTP, SIGTTIN, SIGTTOU})
        std::signal(number, SIG_IGN);
    // Only one group can read from the terminal. In a pipeline, a pager may need it.
    m_impl->hasTerminal = ::tcgetpgrp(STDIN_FILENO) == ::getpgrp() && ::isatty(STDOUT_FILENO) == 1;
    m_impl->hadTerminal = m_impl->hasTerminal;
    // The command leads the group. Otherwise a program such as `timeout` would leave it.
    command.setChildProcessModifier([this] {
        ::setpgid(0, 0);
        std::array<char, 24> line = {};
        char *end = std::to_chars(line.data(), &line.back(), ::getpid()).ptr;
        *end++ = '\n';
        (void)!::write(m_impl->pipe[1], line.data(), static_cast<std::size_t>(end - line.data()));
        if (m_impl->hasTerminal)
            ::tcsetpgrp(STDIN_FILENO, ::getpid());
        // Programs such as Node.js stop although their parent ignores Ctrl-Z. If the command stops
        // too, undoSuspend() notices that.
        std::signal(SIGTSTP, SIG_DFL);
        console::restoreCoreDumps();
    });
    useShellForPlainScript(command);
    struct sigaction action = {};
    action.sa_handler = passSignalOn;
    action.sa_flags = SA_RESTART;
    for (const int number : kPassedSignals) {
        struct sigaction &previous = m_impl->previousActions[number];
        ::sigaction(number, nullptr, &previous);
        if (previous.sa_handler != SIG_IGN) // For example under `nohup`.
            ::sigaction(number, &action, nullptr);
    }
    command.start();
    m_impl->id = static_cast<pid_t>(command.processId());
    if (!command.waitForStarted())
        return base::Error{base::ErrorCode::Io, command.errorString().toUtf8()};
    g_command = m_impl->id;
    if (g_earlySignal != 0)
        passSignalOn(g_earlySignal);
    return {};
}

void ProcessGroup::terminate()
{
    if (m_impl->id == 0)
        return;
    ::killpg(m_impl->id, SIGTERM);
    ::killpg(m_impl->id, SIGCONT); // A stopped process would not handle the signal.
}

bool ProcessGroup::isEmpty() const
{
    return m_impl->id == 0 || ::killpg(m_impl->id, 0) != 0;
}

bool ProcessGroup::wasTerminated()
{
    return g_wasTerminated != 0;
}

void ProcessGroup::kill()
{
    for (const auto &[number, action] : std::exchange(m_impl->previousActions, {}))
        ::sigaction(number, &action, nullptr);
    g_command = 0;
    if (m_impl->id != 0)
        ::killpg(std::exchange(m_impl->id, 0), SIGKILL);
    m_impl->guard.kill();
    if (std::exchange(m_impl->hasTerminal, false))
        ::tcsetpgrp(STDIN_FILENO, ::getpgrp());
}

void ProcessGroup::release()
{
    m_impl->id = 0;
    kill();
}

void ProcessGroup::undoSuspend() const
{
    siginfo_t stop = {};
    if (m_impl->id != 0 &&
        ::waitid(P_PID, static_cast<id_t>(m_impl->id), &stop, WSTOPPED | WNOHANG) == 0 &&
        stop.si_pid != 0 && stop.si_status == SIGTSTP)
        ::killpg(m_impl->id, SIGCONT);
}

void ProcessGroup::reapOrphans(const QProcess &command) const
{
    for (siginfo_t ended = {}; ::waitid(P_ALL, 0, &ended, WEXITED | WNOHANG | WNOWAIT) == 0;) {
        const pid_t id = std::exchange(ended.si_pid, 0);
        if (id == 0 || id == command.processId() || id == m_impl->guard.processId())
            return; // Qt waits for its own processes.
        ::waitpid(id, nullptr, WNOHANG);
    }
}

void ProcessGroup::passOnInterrupt(const QProcess &command) const
{
    const bool hasDiedOfIt =
        command.exitStatus() == QProcess::CrashExit && command.exitCode() == SIGINT;
    if (!hasDiedOfIt || (!m_impl->hadTerminal && g_wasInterrupted == 0))
        return;
    std::signal(SIGINT, SIG_DFL);
    // The terminal has signalled only the group of the command, and not the script around it.
    ::kill(m_impl->hadTerminal ? 0 : ::getpid(), SIGINT);
}

int exitCodeOf(const QProcess &command)
{
    // After a signal, Qt has its number as the exit code.
    return command.exitCode() + (command.exitStatus() == QProcess::CrashExit ? 128 : 0);
}

base::Result<int> becomeProgram(const QStringList &words,
                                const std::map<QByteArray, QByteArray> &variables)
{
    restoreEnvironment();
    for (const auto &[name, value] : variables)
        qputenv(name.constData(), value);
    std::vector<QByteArray> bytes;
    std::vector<char *> arguments;
    bytes.reserve(static_cast<std::size_t>(words.size()));
    for (const QString &word : words)
        arguments.push_back(bytes.emplace_back(word.toUtf8()).data());
    arguments.push_back(nullptr);
    std::signal(SIGPIPE, SIG_DFL); // Qt ignores it, and a program would inherit that.
    console::restoreCoreDumps();
    ::execvp(arguments.front(), arguments.data());
    return base::Error{base::ErrorCode::Io, qt_error_string(errno).toUtf8()};
}

void setShellLine(QProcess &command, const QString &line)
{
    command.setProgram(QStringLiteral("/bin/sh"));
    command.setArguments({QStringLiteral("-c"), line});
}

qint64 sinceBootMs()
{
    timespec now = {};
#ifdef CLOCK_BOOTTIME
    ::clock_gettime(CLOCK_BOOTTIME, &now);
#else
    ::clock_gettime(CLOCK_MONOTONIC, &now); // On macOS, it runs during sleep.
#endif
    return qint64{now.tv_sec} * 1000 + now.tv_nsec / 1'000'000;
}

} // namespace dynakv::cli
