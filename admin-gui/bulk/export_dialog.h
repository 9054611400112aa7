// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/widgets/progress_dialog.h"
#include "shared/client/exporter.h"

namespace dynakv::admin {

class Session;

/// Writes a backup or an export to a file, and shows its progress and its result. If the user stops
/// it, no file is written. Deletes itself.
class ExportDialog final : public ProgressDialog
{
    Q_OBJECT
public:
    /// \a expected is the number of keys, or 0 for the estimate of the node.
    ExportDialog(const Session &session, const client::Exporter::Options &options, QWidget *parent,
                 qint64 expected = 0);

Q_SIGNALS:
    /// The file of an export is complete. \a summary is for the status bar.
    void exported(const QString &summary);

private:
    void showResult(const transfer::ExportTrailer &trailer);
    void fail(const QByteArray &why);

    const QString m_path;
    const bool m_isBackup;
    const std::unique_ptr<client::RestClient> m_client;
    const std::unique_ptr<client::Exporter> m_exporter;
    QByteArrayList m_warnings;
};

} // namespace dynakv::admin
