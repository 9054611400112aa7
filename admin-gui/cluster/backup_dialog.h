// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/exporter.h"

#include <QProgressDialog>

namespace dynakv::admin {

class Session;

/// Writes a backup of the whole cluster to a file, and shows its progress and its result. If the
/// user stops it, no file is written. Deletes itself.
class BackupDialog final : public QProgressDialog
{
    Q_OBJECT
public:
    BackupDialog(const Session &session, const QString &path, QWidget *parent);

private:
    void finish(const transfer::ExportTrailer &trailer, const QString &path);
    void fail(const QByteArray &why);

    const std::unique_ptr<client::RestClient> m_client;
    client::Exporter m_exporter;
    QByteArrayList m_warnings;
};

} // namespace dynakv::admin
