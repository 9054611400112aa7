// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "clients/cli/session.h"
#include "clients/cli/transfer/import_progress.h"
#include "clients/cli/transfer/transfer_pace.h"
#include "shared/base/api/cluster_status.h"
#include "shared/client/rest_client.h"
#include "shared/console/exit_code.h"
#include "shared/console/stop_signals.h"
#include "shared/transfer/import_source.h"

#include <QElapsedTimer>
#include <QObject>

#include <functional>
#include <memory>

namespace dynakv::cli {

/// The options of `export` and `import`.
struct TransferOptions
{
    QString file = {};      ///< Export: empty for standard output. Import: `-` for standard input.
    QByteArray prefix = {}; ///< Export: only keys that begin with it.
    ImportMode mode = ImportMode::OnlyMissing;
    transfer::ImportFormat format = transfer::ImportFormat::Records;
    bool resumes = false;
    bool isForced = false; ///< Import: accepts a file whose end is missing.
    bool showsProgress = false;
    bool operator==(const TransferOptions &) const = default;
};

/// How long a node may be silent. It answers within three seconds; the rest is for large values on
/// a slow connection.
inline constexpr int kTransferSilenceMs = 30'000;

/// The common part of `export` and `import`. They ask for the cluster, show their progress
/// on standard error, stop at the first signal and end the event loop with an exit code.
class TransferCommand : public QObject
{
public:
    TransferCommand(const Session &session, TransferOptions options, QByteArray verb);

    /// Runs the event loop until end() is called. Returns the exit code.
    ExitCode run();

protected:
    using Begin = std::function<void(const base::api::ClusterStatus &)>;

    /// Asks the node for its cluster and calls \a begin. If there is none, the command ends.
    /// After a 503 it asks again for some seconds, which \a waited counts.
    void askCluster(Begin begin, QElapsedTimer waited = {});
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
    [[nodiscard]] client::RestClient &node() { return *m_client; }
    [[nodiscard]] qint64 elapsedMs() const { return m_elapsed.elapsed(); }

private:
    const TransferOptions m_options;
    const std::unique_ptr<client::RestClient> m_client;
    std::unique_ptr<console::StopSignals> m_signals;
    ProgressMeter m_meter;
    bool m_showsProgress = false;
    bool m_isOver = false;
    ExitCode m_code = ExitCode::Done;
    QElapsedTimer m_elapsed;
};

} // namespace dynakv::cli
