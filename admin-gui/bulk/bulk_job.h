// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/bulk/preview_dialog.h"
#include "admin-gui/connection/connections.h"
#include "shared/bulk/change_writer.h"
#include "shared/transfer/import_source.h"

#include <QPointer>

namespace dynakv::admin {

class ProgressDialog;
class Session;

/// One bulk change: compares a source with a cluster, shows the preview, and writes the changes
/// that the user chooses. A key that another client changes after the comparison is left alone.
///
/// Call one of the four functions that begin a change. The job deletes itself at its end.
class BulkJob final : public QObject
{
    Q_OBJECT
public:
    /// \a session must outlive \a page. \a clusterName is what the user calls its cluster.
    BulkJob(QWidget *page, Session &session, QString clusterName);
    ~BulkJob() override;

    void importFile(const QString &path);
    /// Restores the keys of \a prefix from a backup.
    void restore(const QString &path, const QByteArray &prefix);
    /// Gives the keys of \a prefix the values that they had at the Unix time \a unixMs.
    void revert(const QByteArray &prefix, qint64 unixMs);
    /// Copies the keys of \a prefix to the cluster of \a target.
    void copy(const QByteArray &prefix, const Connection &target);

Q_SIGNALS:
    /// Keys may have changed. \a summary says how many, and where.
    void wrote(const QString &summary);

private:
    void openProgress(const QString &text);
    void closeProgress();
    void end();
    void fail(const QString &why);
    void countFile(const bulk::Source &source, qint64 count, const std::function<void()> &then);
    void estimateKeys(const QByteArray &prefix, const std::function<void()> &then);
    void compareFile(const QString &path, transfer::ImportFormat format,
                     const bulk::Planner::Options &options);
    void recogniseTarget(Connection target);
    void compareClusters();
    void swapDirection();
    void compare(bulk::Source source, const bulk::Planner::Options &options);
    void showCompared(qint64 keys);
    void showPlan(const client::Result<bulk::Plan> &plan);
    void write(std::vector<bulk::Change> changes);
    void noteEndOfRestore();
    void showWritten(bulk::ChangeWriter &writer);

    QWidget *m_page;
    Session &m_session;
    Session *m_target; ///< The session of the window, or a child of this job.
    QString m_targetName;
    Session *m_source; ///< The other one of the two in a copy.
    QString m_sourceName;
    QByteArray m_copiedPrefix;
    PreviewDialog::Content m_preview;
    bulk::Premise m_premise;
    QPointer<ProgressDialog> m_progress;
    bool m_isRestore = false;
    bool m_isTotalEstimated = false;
    /// The prefix whose keys are all back at the end. Nothing if the user leaves a missing key out.
    std::optional<QByteArray> m_restoredPrefix;
    qint64 m_total = 0;   ///< The keys to compare, and later those to write.
    QStringList m_faults; ///< The first keys that were not written, each with the reason.
};

} // namespace dynakv::admin
