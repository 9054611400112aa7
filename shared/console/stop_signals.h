// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QDeadlineTimer>
#include <QObject>

#include <memory>

namespace dynakv::console {

/// Emits a Qt signal on SIGTERM, SIGINT and SIGHUP, or on Windows on Ctrl-C, Ctrl-Break, a closed
/// console and shutdown. Ctrl-C after that ends the process immediately. Under `nohup`, SIGHUP
/// stays ignored.
///
/// Create at most one object at a time, on the main thread.
class StopSignals final : public QObject
{
    Q_OBJECT
public:
    explicit StopSignals(QObject *parent = nullptr);
    ~StopSignals() override;

    /// Ends this process with SIGINT if that was the signal: a shell stops its script only after
    /// such an end. Does nothing on Windows.
    static void passOnInterrupt();
    /// The first process of a container ignores signals that it does not handle. Makes the stop
    /// signals end it like any other process. Does nothing on Windows.
    static void endFirstProcessToo();
    /// Blocks until standard input can be read. Returns false if a stop is requested or \a deadline
    /// passes first. Does not block on Windows.
    static bool waitForInput(QDeadlineTimer deadline);

Q_SIGNALS:
    void stopRequested();

private:
    class Impl;
    std::unique_ptr<Impl> m_impl;
};

} // namespace dynakv::console
