// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "clients/cli/session.h"
#include "clients/cli/transfer/import_progress.h"
#include "clients/cli/transfer/transfer_pace.h"
#include "shared/console/exit_code.h"
#include "shared/console/stop_signals.h"
#include "shared/transfer/import_source.h"

#include <QElapsedTimer>
#include <QObject>

#include <functional>
#include <memory>

namespace dynakv::cli {

/// The options of `export`, `backup`, `import` and `restore`.
struct TransferOptions
{
    QString file = {};      ///< Export: empty for standard output. Import: `-` for standard input.
    QByteArray prefix = {}; ///< Only keys that begin with it.
    WriteMode mode = WriteMode::OnlyMissing;
    transfer::ImportFormat format = transfer::ImportFormat::Records;
    bool resumes = false;
    bool skipsSnapshot = false; ///< Export: the user has given `--no-snapshot`.
    bool isForced = false;      ///< Import: accepts a file whose end is missing.
    bool showsProgress = false;
    bool isModeNamed = false; ///< Restore: the user has chosen `mode`.
    bool isBackup = false;    ///< The command is `backup` or `restore`.
    bool isDryRun = false;    ///< Import: only prints what it would change.
    bool wantsValues = false; ///< A dry run prints values also without a terminal.
    bool prunes = false;      ///< Import: deletes the keys of the prefix that are not in the file.
    bool allowsPartial = false; ///< It prunes also if the prefix ends inside a name.
    bool operator==(const TransferOptions &) const = default;
};

/// The common part of `export`, `backup`, `import` and `restore`. They show their progress
/// on standard error, stop at the first signal and end the event loop with an exit code.
class TransferCommand : public QObject
{
public:
    TransferCommand(TransferOptions options, QByteArray verb);

    /// Runs the event loop until end() is called. Returns the exit code.
    ExitCode run();

protected:
    /// From now on, the first stop signal calls \a stop instead of ending the process.
    void onSignal(const std::function<void()> &stop);

    void showProgress(qint64 done, qint64 total);
    /// Prints a line to standard error, escaped.
    void print(const QByteArray &line);
    /// Prints \a line unless it is empty, and ends the event loop. Later calls do nothing.
    void end(ExitCode code, const QByteArray &line);
    void end(const base::Error &error) { end(console::fileExitCode(error.code), error.message); }
    [[nodiscard]] bool isOver() const { return m_isOver; }

    [[nodiscard]] const TransferOptions &options() const { return m_options; }
    [[nodiscard]] qint64 elapsedMs() const { return m_elapsed.elapsed(); }

private:
    const TransferOptions m_options;
    std::unique_ptr<console::StopSignals> m_signals;
    ProgressMeter m_meter;
    bool m_showsProgress = false;
    bool m_isOver = false;
    ExitCode m_code = ExitCode::Done;
    QElapsedTimer m_elapsed;
};

} // namespace dynakv::cli
