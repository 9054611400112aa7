// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/rest_client.h"
#include "shared/client/selection_reader.h"
#include "shared/transfer/export_file.h"

namespace dynakv::client {

/// The deadline of each request of an export or import. A third of it is more than a node needs.
inline constexpr int kTransferDeadlineMs = 60'000;

/// Writes the keys of a cluster to one file, for a backup or an export. It reads them page by page
/// from a majority of each partition, so the file has every write that a majority acknowledged
/// before start(). Keys that change meanwhile have their old or their new value. Without a majority
/// it fails and leaves an older file alone, unless the client's SafetyPolicy waives the majority.
///
/// Thread: that of the client, which must outlive it.
class Exporter final : public QObject
{
    Q_OBJECT
public:
    struct Options
    {
        QString path = {}; ///< Empty: standard output.
        QByteArray prefix = {};
        bool resumes = false;
        /// The file gets the settings, the revoked tokens and the history too. An unfinished one
        /// is removed.
        bool isBackup = false;
        /// If it has ranges, only their keys are written. They begin with `prefix`. An unfinished
        /// file is removed.
        Selection selection = {};
    };

    Exporter(RestClient &client, Options options);
    ~Exporter() override;

    /// Ends with exactly one of finished(), requestFailed() and fileFailed().
    void start();
    /// Returns the number of keys in the file so far.
    [[nodiscard]] qint64 records() const { return m_file.records() - m_entries; }
    /// Returns the number of history entries in it.
    [[nodiscard]] qint64 entries() const { return m_entries; }
    /// Returns whether a later export can continue this one. Otherwise its file is removed.
    [[nodiscard]] bool isResumable() const;
    /// Returns whether the file has been opened.
    [[nodiscard]] bool hasBegun() const { return m_hasBegun; }

Q_SIGNALS:
    /// \a total is an estimate.
    void progressed(qint64 records, qint64 total);
    void warned(const QByteArray &text);
    void finished(const dynakv::transfer::ExportTrailer &trailer);
    void requestFailed(const dynakv::client::Failure &failure);
    void fileFailed(const dynakv::base::Error &error);

private:
    void begin(const base::api::ClusterStatus &status);
    void addRevokedTokens(transfer::ExportHeader header);
    void addHistoryRules(transfer::ExportHeader header);
    void open(const transfer::ExportHeader &header);
    void requestPage();
    base::Result<void> write(const SelectionReader::Page &page);

    RestClient &m_client;
    const Options m_options;
    const bool m_mayBeStale;
    transfer::ExportFile m_file;
    std::optional<SelectionReader> m_pages;
    QByteArray m_resumedKey = {}; ///< The last key of the file that this export continues.
    transfer::Coverage m_coverage = {};
    qint64 m_total = 0;
    qint64 m_entries = 0;
    bool m_hasBegun = false;
};

} // namespace dynakv::client
