// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "clients/cli/transfer/import_input.h"
#include "clients/cli/transfer/importer.h"
#include "shared/transfer/future_entries.h"

namespace dynakv::cli {

/// Runs `dynakv import FILE`: checks the whole file, then writes the records that differ as new
/// versions. Saves its progress in a file next to it, for --resume. Standard input is checked while
/// it is written, unless only its end says whether it is complete.
class FileImporter : public Importer
{
public:
    FileImporter(Session &session, const TransferOptions &options, QByteArray verb = "imported");

    void start();

protected:
    // Restorer changes these. Those that return false have ended the command.

    /// Decides whether to begin. \a listed is the response to a list of one key.
    virtual bool beforeWrites(const Response &listed);
    virtual bool afterWrites() { return true; }
    [[nodiscard]] virtual bool writesHistory() const { return false; }
    /// Returns a clause with the way to import the \a intact records of a file with an error.
    [[nodiscard]] virtual QByteArray adviceOnDamage(qint64 intact, bool isExport) const;

    [[nodiscard]] ImportInput &input() { return m_input; }
    /// Returns the result of the check. A stream has none.
    [[nodiscard]] const transfer::ImportPlan &plan() const { return m_plan.value(); }

private:
    /// Returns \a text with the name of the file in front.
    [[nodiscard]] QByteArray withFileName(const QByteArray &text) const;
    /// The writer also counts the keys that it prunes.
    [[nodiscard]] qint64 recordsDone() const
    {
        return std::min(writer().done(), m_source->records());
    }
    [[nodiscard]] bool isWanted(const QByteArray &key) const;
    bool check();
    /// Reports \a key, which the source has just returned, if it must not be imported.
    bool leavesOut(const QByteArray &key);
    QByteArray checkCoverage(const transfer::Coverage &coverage);
    bool mayPrune();
    void begin();
    /// Returns the progress to start from. Conflict if the saved progress is of another import.
    base::Result<ImportProgress> startingPoint(const QByteArray &clusterId);
    base::Result<void> openAfter(qint64 records);
    [[nodiscard]] client::Result<bulk::Page> readPage();
    void supplyPage(const client::Callback<bulk::Page> &done);
    void saveProgress();
    void finishStopped();

    [[nodiscard]] bool skips(const bulk::Change &change) const override;
    [[nodiscard]] bool mustWait() const override;
    void show(const bulk::Change &change) override;
    void noteRefusal(qint64 line, const QByteArray &key, const QByteArray &why) override;
    void noteProgress() override;
    void finishDryRun() override;
    void finish() override;

    const QByteArray m_verb;
    ImportInput m_input;
    std::optional<transfer::ImportPlan> m_plan; ///< Nothing for a stream.
    std::unique_ptr<transfer::ImportSource> m_source;
    transfer::FutureEntries m_futureEntries;
    QByteArray m_readError = {}; ///< It follows the records of the last page.
    std::optional<client::Result<bulk::Page>> m_nextPage = {}; ///< It was read ahead.
    std::unique_ptr<ImportProgressFile> m_progressFile;        ///< Null if it cannot be written.
    ImportProgress m_progress = {}; ///< The progress that was saved last.
    qint64 m_savedAtMs = 0;
    ExitCode m_stopCode = ExitCode::Stopped;
    qint64 m_refusals = 0;
    qint64 m_leftOut = 0; ///< The records that would change their meaning here.
};

} // namespace dynakv::cli
