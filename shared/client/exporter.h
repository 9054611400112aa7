// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/rest_client.h"
#include "shared/client/selection_reader.h"
#include "shared/client/snapshot.h"
#include "shared/transfer/export_file.h"

namespace dynakv::client {

/// The deadline of each request of an export or import. A third of it is more than a node needs.
inline constexpr int kTransferDeadlineMs = 60'000;

/// Writes the keys of a cluster to one file, for a backup or an export. The file has every write
/// that a majority acknowledged before start(). It is one Snapshot, and begins again if that ends.
/// Without a snapshot, each page comes from a majority of each partition. Without a majority it
/// fails and leaves an older file alone, unless the client's SafetyPolicy waives the majority.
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
        bool wantsSnapshot = true; ///< It counts as false if the majority is waived.
    };

    Exporter(RestClient &client, Options options);
    ~Exporter() override;

    /// Ends with exactly one of finished(), requestFailed() and fileFailed().
    void start();
    /// Ends with requestFailed() and the message \a why, unless the export has already ended.
    void stop(const QByteArray &why);
    /// Returns the number of keys in the file so far.
    [[nodiscard]] qint64 records() const { return m_file.records() - m_entries; }
    /// Returns the number of history entries in it.
    [[nodiscard]] qint64 entries() const { return m_entries; }
    /// Returns whether a later export can continue this one. Otherwise its file is removed.
    [[nodiscard]] bool isResumable() const;
    /// Returns whether the file has been opened.
    [[nodiscard]] bool hasBegun() const { return m_hasBegun; }
    /// Returns why the cluster has made no snapshot, as a clause. Empty if it has, or was not
    /// asked.
    [[nodiscard]] const QByteArray &whyNoSnapshot() const { return m_whyNoSnapshot; }

Q_SIGNALS:
    /// \a total is an estimate.
    void progressed(qint64 records, qint64 total);
    /// The records so far are dropped, because their snapshot is gone.
    void beganAgain();
    void warned(const QByteArray &text);
    void finished(const dynakv::transfer::ExportTrailer &trailer);
    void requestFailed(const dynakv::client::Failure &failure);
    void fileFailed(const dynakv::base::Error &error);

private:
    void begin(const base::api::ClusterStatus &status);
    void addRevokedTokens();
    void addHistoryRules();
    void openFile();
    void openSnapshot();
    void beginFile(const OpenedSnapshot &snapshot);
    void readPages();
    void requestPage();
    void failPage(Failure failure);
    void write(const std::shared_ptr<const SelectionReader::Page> &page, std::size_t first);
    void writeLarge(const std::shared_ptr<const SelectionReader::Page> &page, std::size_t index);
    void finish();
    void fail(const Failure &failure);
    void fail(const base::Error &error);
    void end(bool isComplete, std::function<void()> report);

    RestClient &m_client;
    const Options m_options;
    const bool m_mayBeStale;
    transfer::ExportFile m_file;
    transfer::ExportHeader m_header = {}; ///< Without the snapshot.
    Snapshot m_snapshot;
    std::unique_ptr<QObject> m_running = std::make_unique<QObject>(); ///< Null after the end.
    std::optional<SelectionReader> m_pages;
    QByteArray m_whyNoSnapshot = {};
    QByteArray m_resumedKey = {}; ///< The last key of the file that this export continues.
    transfer::Coverage m_coverage = {};
    qint64 m_total = 0;
    qint64 m_entries = 0;
    bool m_hasBegun = false;
};

} // namespace dynakv::client
