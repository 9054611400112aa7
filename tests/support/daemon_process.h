// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/endpoint.h"
#include "tests/support/rest_probe.h"

#include <QByteArray>
#include <QProcess>
#include <QString>
#include <QStringList>

#include <functional>
#include <memory>

namespace dynakv::test {

/// A cluster secret, and the token that is derived from it.
inline constexpr char kTestSecret[] = "dks1_AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh9jDc0p";
inline constexpr char kTestToken[] = "dkt1_7WD4nWYnUFmfzIJZ8tLYbFXt7C9KBRbjwJENJIDlgbE";

/// Returns a loopback address with a free API port whose cluster port is free too. The kernel does
/// not use these ports for outgoing connections, so a stopped node gets its port back.
base::Endpoint freeAddress();

/// Returns the path of the `dynakvd` of this build.
QString daemonPath();

/// Makes the system kill \a process when this process ends. Call it before the start.
void dieWithParent(QProcess &process);

/// Runs the event loop until \a condition is true. Returns false after \a timeoutMs.
bool waitUntil(const std::function<bool()> &condition, int timeoutMs);

/// The exit code and the output of a program.
struct ExitResult
{
    int code = -1; ///< -1 if the program was killed or did not end in time.
    QByteArray out = {};
    QByteArray err = {};
};
/// Runs dynakvd in \a directory and waits until it ends. It does not inherit the DYNAKV_ variables
/// of this process.
ExitResult runDaemon(const QStringList &arguments, const QString &directory,
                     const QMap<QString, QString> &environment = {}, int timeoutMs = 120'000);

/// Does the same with `dynakv`, the program for clients. It has no saved settings.
ExitResult runClient(const QStringList &arguments, const QString &directory,
                     const QMap<QString, QString> &environment = {}, int timeoutMs = 120'000);

/// Starts `dynakv` in \a directory and returns the running process. \a input and \a output are
/// optional files for its standard input and output.
std::unique_ptr<QProcess> startClient(const QStringList &arguments, const QString &directory,
                                      const QString &input = {}, const QString &output = {});

/// One dynakvd with its own address. Its data and its log file remain when it is restarted. The
/// destructor kills the process.
class DaemonProcess
{
public:
    /// \a directory must exist. The node keeps its data in a subdirectory, see dataDirectory().
    DaemonProcess(base::Endpoint address, QString directory);
    ~DaemonProcess();
    Q_DISABLE_COPY_MOVE(DaemonProcess)

    /// Sets additional command line options for all following starts.
    void setOptions(QStringList options) { m_options = std::move(options); }
    /// Protects the node from its next start. rest() uses the token for kTestSecret.
    void protect(const QByteArray &secrets = kTestSecret);
    /// Makes the node listen on \a host, e.g. 0.0.0.0. rest() still uses the loopback address.
    void setListenHost(const QByteArray &host) { m_listenHost = host; }
    /// Starts the node with the members \a join. Returns true when its API answers, even if the
    /// node is not ready.
    bool start(const QList<QByteArray> &join = {});
    /// Starts the process without waiting for the API.
    bool launch(const QList<QByteArray> &join = {});
    /// Calls start() with the same members as the last time.
    bool restart() { return start(m_join); }

    void killHard(); ///< Sends SIGKILL and waits for the end.
    void pause();    ///< Sends SIGSTOP and waits until the process has stopped.
    void resume();   ///< Sends SIGCONT.
    /// Sends SIGTERM. Returns the exit code, or -1 if the process was killed or did not end in
    /// time.
    int terminate(int timeoutMs = 20'000);

    [[nodiscard]] bool isRunning() const { return m_process.state() != QProcess::NotRunning; }
    /// Returns the exit code, or -1 if the process was killed.
    [[nodiscard]] int exitCode() const;
    [[nodiscard]] qint64 processId() const { return m_process.processId(); }
    [[nodiscard]] const base::Endpoint &address() const { return m_address; }
    [[nodiscard]] RestProbe rest() const { return RestProbe(m_address, m_token); }
    [[nodiscard]] QString dataDirectory() const;
    [[nodiscard]] QByteArray log() const;

private:
    void signal(int number);

    base::Endpoint m_address;
    QByteArray m_listenHost;
    QString m_directory;
    QString m_logPath;
    QStringList m_options;
    QStringList m_secretOptions;
    QByteArray m_token;
    QList<QByteArray> m_join;
    QProcess m_process;
};

} // namespace dynakv::test
