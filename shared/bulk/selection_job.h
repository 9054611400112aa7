// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/bulk/checked_writer.h"
#include "shared/bulk/matches.h"
#include "shared/client/selection_reader.h"

#include <memory>

namespace dynakv::bulk {

/// Counts, copies, renames or deletes the keys of a selection, or changes their expiry. It works
/// page by page, so there can be any number of keys. It never replaces a key, and goes on past a
/// key that another client has changed. It stops at the first error, and can then be repeated.
///
/// Call one of the functions that begin the work. The job ends with finished().
class SelectionJob final : public QObject
{
    Q_OBJECT
public:
    struct Report
    {
        static constexpr std::size_t kExamplesMax = 5;

        qint64 done = 0; ///< The keys that are as wanted now, or that were counted.
        qint64 leftAlone = 0;
        /// The first keys that were left alone, each with the reason as a clause.
        std::vector<std::pair<QByteArray, QByteArray>> examples = {};
        CheckedWriter::Error error = {};
        bool wasStopped = false; ///< stop() has ended the job before its last key.

        [[nodiscard]] bool isComplete() const { return error.why.isEmpty() && !wasStopped; }
    };

    /// \a client outlives the job. \a wallMs returns the Unix time of the cluster.
    SelectionJob(client::RestClient &client, client::Selection selection,
                 std::function<qint64()> wallMs, QObject *parent);

    /// Counts the keys exactly.
    void count();
    /// Adds the keys that \a search finds to \a matches. Report::done counts the searched keys.
    void find(const client::ListQuery &search, const std::shared_ptr<Matches> &matches);
    /// Copies each key with its expiry. In the new name, \a name replaces that of the only range.
    /// With \a isMove, deletes each key that has its copy. An equal key counts as a copy. If all of
    /// that fits into a transaction at the cluster's \a featureLevel, it is one.
    void copy(const QByteArray &name, bool isMove, qint64 featureLevel);
    /// Lets the keys expire after \a seconds, or never if that is 0.
    void setExpiry(qint64 seconds);
    /// Deletes each single key if it has the version of its range, and all keys of the prefixes.
    void remove();
    /// Deletes the chosen keys of an earlier find(), unless they have changed since.
    void removeMatches(const client::ListQuery &search, const std::shared_ptr<Matches> &matches);
    /// Ends the job after its current page, so that no renamed key exists twice.
    void stop();

    [[nodiscard]] const Report &report() const { return m_report; }

Q_SIGNALS:
    /// report() has changed. \a totalEstimate is the node's estimate for the current range, or 0.
    void progressed(qint64 totalEstimate);
    void finished();

private:
    using Listed = client::SelectionReader::Page;
    using Next = std::function<void()>;
    using Step = std::function<void(const Listed &, const Next &)>;
    using Writes = std::vector<CheckedWriter::Write>;

    /// Returns whether all keys that begin with \a prefix are selected.
    [[nodiscard]] bool isWhole(const QByteArray &prefix) const;
    void forEachPage(const client::ListQuery &query, const Step &step);
    void readPages(const Step &step, const Next &then);
    /// Calls \a next, or ends the job if it has failed or was stopped.
    void proceed(const Next &next);
    void write(Writes writes, const Next &next);
    using Sources = std::vector<client::ListedValue>;
    [[nodiscard]] QByteArray newNameOf(const QByteArray &key, const QByteArray &name) const;
    /// Returns why no copy may have the name \a key. Empty if it may.
    [[nodiscard]] QByteArray whyNoCopyAt(const QByteArray &key) const;
    void copyTogether(const Sources &sources, const QByteArray &name, bool isMove,
                      qint64 featureLevel);
    void commitCopies(const Sources &sources, const Plan &plan, const QByteArray &name, bool isMove,
                      qint64 featureLevel);
    /// Lists the selection from its start, and copies it page by page.
    void copyInSteps(const QByteArray &name, bool isMove);
    void copyPage(const Listed &page, const QByteArray &name, bool isMove, const Next &next);
    void removeCopied(const std::vector<base::api::KeyEntry> &copied, const Next &next);
    void renew(const std::shared_ptr<QByteArrayList> &keys, qint64 seconds, const Next &next);
    void removeRanges(std::size_t first);
    void removePrefix(const QByteArray &prefix, const Next &next);
    void leaveAlone(const QByteArray &key, const QByteArray &why);

    client::RestClient &m_client;
    const client::Selection m_selection;
    std::function<qint64()> m_wallMs;
    std::unique_ptr<client::SelectionReader> m_reader;
    CheckedWriter m_writer;
    Report m_report;
    bool m_isReading = false; ///< The job waits for a page, so no write is open.
    bool m_isStopping = false;
};

} // namespace dynakv::bulk
