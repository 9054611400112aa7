// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/command.h"

#include "clients/cli/keys/key_options.h"
#include "clients/cli/locks/lease.h"
#include "clients/cli/locks/process_group.h"
#include "clients/cli/output.h"
#include "clients/cli/without_glib.h"
#include "shared/client/result_reader.h"
#include "shared/console/stop_signals.h"

#include <QEventLoop>
#include <QProcess>
#include <QSysInfo>

#include <algorithm>
#include <memory>

namespace dynakv::cli {
namespace {

/// Shares of the TTL without a renewal after which the command gets SIGTERM and SIGKILL.
constexpr qint64 kTerminatePercent = 70;
constexpr qint64 kKillPercent = 90;
/// Time for the remaining processes of a command that has ended, such as a filter of its log.
constexpr int kRemainingMs = 2000;
constexpr int kRemainingPollMs = 10;

/// Runs a command while it holds a lock. It prints nothing while the command runs, because a
/// blocked standard error would keep it from ending the command.
class LockedCommand final : public QObject
{
public:
    LockedCommand(const Access &access, const LeaseOptions &options, const QStringList &words);

    ExitCode run();

private:
    void start();
    void checkLease();
    void onStopRequested();
    void awaitRemaining(QDeadlineTimer deadline);
    void onFinished();

    const QByteArray m_key;
    Lease m_lease;
    QProcess m_command;
    ProcessGroup m_group;
    console::StopSignals m_signals;
    QTimer m_check; ///< Active while the command runs.
    QEventLoop m_loop;
    QByteArray m_lossReason = {};
    ExitCode m_code = ExitCode::Interrupted;
};

LockedCommand::LockedCommand(const Access &access, const LeaseOptions &options,
                             const QStringList &words)
    : m_key(options.key)
    , m_lease(access, options)
{
    m_command.setProgram(words.first());
    m_command.setArguments(words.mid(1));
    m_command.setProcessChannelMode(QProcess::ForwardedChannels);
    m_command.setInputChannelMode(QProcess::ForwardedInputChannel);
    m_check.setInterval(static_cast<int>(std::min<qint64>(options.ttlSeconds * 10, 250)));
    connect(&m_check, &QTimer::timeout, this, &LockedCommand::checkLease);
    connect(&m_check, &QTimer::timeout, this, [this] {
        m_group.undoSuspend();
        m_group.reapOrphans(m_command);
    });
    connect(&m_signals, &console::StopSignals::stopRequested, this,
            &LockedCommand::onStopRequested);
    connect(&m_lease, &Lease::acquired, this, &LockedCommand::start);
    connect(&m_lease, &Lease::released, &m_loop, &QEventLoop::quit);
    connect(&m_lease, &Lease::failed, this, [this](ExitCode code) {
        m_code = code;
        m_loop.quit();
    });
    connect(&m_lease, &Lease::lost, this, [this] {
        m_lossReason = "its key has expired, or was deleted or replaced";
        m_group.kill(); // The next holder may be at work already.
    });
}

ExitCode LockedCommand::run()
{
    dropBlockedNotes(); // A service manager must see the end of this process, to start it again.
    m_lease.acquire();
    m_loop.exec();
    m_group.passOnInterrupt(m_command);
    return m_code;
}

void LockedCommand::start()
{
    restoreEnvironment();
    QProcessEnvironment environment = QProcessEnvironment::systemEnvironment();
    environment.insert(QStringLiteral("DYNAKV_FENCING_TOKEN"),
                       QString::fromLatin1(m_lease.version()));
    m_command.setProcessEnvironment(environment);
    if (const auto started = m_group.start(m_command); !started) {
        m_group.kill();
        m_code = fail(ExitCode::CannotRun, "cannot run " + m_command.program().toUtf8() + ": " +
                                               started.error().message);
        return m_lease.release();
    }
    connect(&m_command, &QProcess::finished, this,
            [this] { awaitRemaining(QDeadlineTimer(kRemainingMs)); });
    m_check.start();
}

void LockedCommand::checkLease()
{
    const qint64 used = m_lease.usedPercent();
    if (used >= kKillPercent)
        m_group.kill();
    if (used < kTerminatePercent || !m_lossReason.isEmpty())
        return;
    // If a renewal still succeeds, the command has more time to end.
    m_lossReason = "it was not renewed in time: " + m_lease.renewalProblem();
    m_group.terminate();
}

void LockedCommand::onStopRequested()
{
    if (m_check.isActive())
        m_group.terminate();
    else
        m_lease.release();
}

void LockedCommand::awaitRemaining(QDeadlineTimer deadline)
{
    if (m_group.isEmpty() || deadline.hasExpired())
        return onFinished();
    QTimer::singleShot(kRemainingPollMs, this, [this, deadline] { awaitRemaining(deadline); });
}

void LockedCommand::onFinished()
{
    m_group.kill(); // Processes that the command left behind would work without the lock.
    m_check.stop();
    checkLease(); // This process may have been paused.
    if (m_lossReason.isEmpty()) {
        m_code = static_cast<ExitCode>(exitCodeOf(m_command));
        return m_lease.release();
    }
    m_code = fail(ExitCode::LockLost,
                  "lost the lock " + m_key + " and ended the command: " + m_lossReason);
    if (!m_lease.version().isEmpty() && m_lease.usedPercent() < kTerminatePercent)
        return m_lease.release(); // A late renewal has succeeded.
    m_loop.quit();
}

base::Result<QByteArray> parseUtf8(const QByteArray &text)
{
    if (!text.isValidUtf8())
        return base::Error{base::ErrorCode::Invalid, "the text is not UTF-8"};
    return text;
}

base::Result<qint64> parseLockTtl(const QByteArray &text)
{
    const auto seconds = parseDuration(text);
    if (!seconds || *seconds > 86'400)
        return base::Error{base::ErrorCode::Invalid, "'" + text + "' is not a time from 1s to 1d"};
    return *seconds;
}

ExitCode runLeader(Session &session, const QByteArray &key, bool isJson)
{
    const Response response = session.ask(client::getRequest(key, "quorum"));
    if (response.failure.problem.code == "not_found")
        return fail(ExitCode::NotFound, "the lock " + key + " is free");
    if (!isDone(response))
        return fail(response);
    const QJsonValue holder =
        client::objectOf(response).value(QLatin1String("value"))[QLatin1String("holder")];
    if (!holder.isString())
        return fail(ExitCode::Conflict, key + " is not a lock: its value names no holder");
    return print((isJson ? response.body : oneLine(holder.toString().toUtf8())) + '\n');
}

} // namespace

ExitCode runLocked(const Access &access, const LeaseOptions &options, const QStringList &words)
{
    return LockedCommand(access, options, words).run();
}

Command lockCommand()
{
    const auto options = std::make_shared<LeaseOptions>();
    const auto words = std::make_shared<QStringList>();
    return {
        .name = "lock",
        .summary = "run a command while holding a lock",
        .usage = "KEY [OPTIONS] -- COMMAND...",
        .details =
            "Waits for the lock, renews it while the command runs, and then releases it. If the "
            "lock cannot\nbe renewed, the command is ended before the lock expires.\n"
            "A paused machine can still work too long. So the command gets DYNAKV_FENCING_TOKEN, "
            "a text that\nis greater for each later holder. Let the protected service refuse "
            "smaller ones.\n"
            "The exit code is that of the command, or 3 if the lock stayed taken, 75 if it was "
            "lost, and 127\nif the command cannot be started.",
        .options = {keyOption(options->key),
                    commandOption(words),
                    option("ttl", "TIME", into(options->ttlSeconds, parseLockTtl),
                           "the lock expires this long after its last renewal (default: 15s)"),
                    option("wait", "TIME", into(options->waitSeconds, parseDuration),
                           "give up if the lock is still taken after this time"),
                    {.name = "no-wait",
                     .form = Option::Switch,
                     .store = into(options->waitSeconds, console::always(0)),
                     .help = "give up immediately if the lock is taken"},
                    option("holder", "NAME", into(options->holder, parseUtf8),
                           "what `dynakv leader` prints (default: the name of this machine)")},
        .examples = {{"lock locks/db -- ./migrate.sh", "run it on one machine at a time"},
                     {"lock locks/mail --no-wait -- ./send.sh", "skip it if it runs elsewhere"},
                     {"lock locks/app --holder web1:80 -- ./app", "elect a leader"}},
        .synonyms = {"elect", "lease", "mutex", "flock"},
        .run = [options, words](Session &session) {
            if (options->holder.isEmpty())
                options->holder = QSysInfo::machineHostName().toUtf8();
            return runLocked(session.access(), *options, *words);
        }};
}

Command leaderCommand()
{
    const auto key = std::make_shared<QByteArray>();
    const auto isJson = std::make_shared<bool>();
    return {.name = "leader",
            .summary = "print who holds a lock",
            .details = "The exit code is 1 if the lock is free.",
            .options = {keyOption(*key),
                        toggle("json", *isJson,
                               "print its times and its version too, which is the fencing token")},
            .examples = {{"leader locks/app", "print the name of the holder"}},
            .synonyms = {"holder", "owner"},
            .run = [key, isJson](Session &session) { return runLeader(session, *key, *isJson); }};
}

} // namespace dynakv::cli
