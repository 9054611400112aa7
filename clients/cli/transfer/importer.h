// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "clients/cli/transfer/plan_output.h"
#include "clients/cli/transfer/transfer_command.h"
#include "shared/transfer/future_entries.h"
#include "shared/transfer/spool.h"

#include <deque>

namespace dynakv::cli {

/// Runs `dynakv import` and `restore`: checks the whole file, then writes the records that differ
/// as new versions. Saves its progress in a file next to it, for --resume. `import` checks standard
/// input while it writes, unless only its end says whether it is complete. Such input, and that of
/// `restore`, is checked first, and then written from a temporary copy.
class Importer final : public TransferCommand
{
public:
    Importer(Session &session, const TransferOptions &options);

    void start();

private:
    [[nodiscard]] bool isStandardInput() const { return options().file == QLatin1String("-"); }
    /// Returns whether the records are written while they arrive.
    [[nodiscard]] bool isStream() const { return isStandardInput() && !m_checksFirst; }
    /// Returns \a text with the name of the file in front.
    [[nodiscard]] QByteArray withFileName(const QByteArray &text) const;
    [[nodiscard]] QByteArray verb() const { return options().isBackup ? "restored" : "imported"; }
    [[nodiscard]] bool writesHistory() const;
    /// The writer also counts the keys that it prunes.
    [[nodiscard]] qint64 recordsDone() const
    {
        return std::min(m_writer->done(), m_source->records());
    }
    [[nodiscard]] bool isWanted(const QByteArray &key) const;
    /// Opens the input from its start. A stream cannot be opened a second time.
    base::Result<std::unique_ptr<transfer::ImportSource>> openSource();
    bool check();
    /// Reads the start of a stream, and leaves it for the next reader.
    bool isStreamJudgedByEnd();
    /// Reports \a key, which the source has just returned, if it must not be imported.
    bool leavesOut(const QByteArray &key);
    QByteArray checkCoverage(const transfer::Coverage &coverage);
    bool mayWrite();
    bool mayPrune();
    bool restoreSettings(const base::api::ClusterStatus &status);
    bool restoreHistoryRules();
    bool succeeded(const Response &response);
    void begin(const base::api::ClusterStatus &status);
    /// Returns the progress to start from. Conflict if the saved progress is of another import.
    base::Result<ImportProgress> startingPoint(const QByteArray &clusterId);
    base::Result<void> openAfter(qint64 records);

    void pump();
    [[nodiscard]] client::Result<bulk::Page> readPage();
    void supplyPage(const client::Callback<bulk::Page> &done);
    void planMore();
    void show(const bulk::Change &change);
    void finishDryRun();
    void saveProgress();
    void noteEndOfRestore();
    void finish();
    void finishStopped();

    Session &m_session;
    transfer::JsonObjects::Source m_input;      ///< What is left of standard input.
    bool m_checksFirst;                         ///< Standard input is checked before it is written.
    std::optional<transfer::ImportPlan> m_plan; ///< Nothing for a stream.
    std::optional<transfer::Spool> m_spool; ///< The copy of standard input, if it is checked first.
    std::unique_ptr<transfer::ImportSource> m_source;
    transfer::FutureEntries m_futureEntries;
    QByteArray m_readError = {}; ///< It follows the records of the last page.
    std::unique_ptr<bulk::Planner> m_planner;
    std::deque<bulk::Change> m_planned; ///< The changes that the writer has not got yet.
    std::optional<client::Result<bulk::Page>> m_nextPage = {}; ///< It was read ahead.
    bool m_isPlanning = false;
    std::unique_ptr<bulk::ChangeWriter> m_writer;
    std::function<qint64()> m_nodeTime;                 ///< The Unix time of the cluster.
    PlanCounts m_shown = {};                            ///< What a dry run has found.
    std::map<QByteArray, qint64> m_historyRules = {};   ///< The settings to apply after the keys.
    std::unique_ptr<ImportProgressFile> m_progressFile; ///< Null if it cannot be written.
    ImportProgress m_progress = {};                     ///< The progress that was saved last.
    qint64 m_savedAtMs = 0;
    ExitCode m_stopCode = ExitCode::Stopped;
    bool m_isRead = false; ///< The planner has yielded its last page.
    qint64 m_refusals = 0;
    qint64 m_leftOut = 0; ///< The records that would change their meaning here.
};

} // namespace dynakv::cli
