// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/cluster/backup_dialog.h"

#include "admin-gui/dialogs/question_dialog.h"
#include "admin-gui/models/display_text.h"
#include "admin-gui/session/session.h"

#include <QDir>

namespace dynakv::admin {

BackupDialog::BackupDialog(const Session &session, const QString &path, QWidget *parent)
    : QProgressDialog(tr("Reading the keys…"), tr("Stop"), 0, 0, parent)
    , m_client(session.clientFor(session.nodeInUse()))
    , m_exporter(*m_client, {.path = path, .isBackup = true})
{
    using client::Exporter;
    setWindowTitle(tr("Back up the cluster"));
    setMinimumWidth(360);
    connect(this, &QProgressDialog::canceled, this, &QObject::deleteLater);
    connect(&m_exporter, &Exporter::progressed, this, [this](qint64 records, qint64 total) {
        setLabelText(
            tr("%1 of about %2 keys saved").arg(displayCount(records), displayCount(total)));
    });
    connect(&m_exporter, &Exporter::warned, this,
            [this](const QByteArray &text) { m_warnings += text; });
    connect(&m_exporter, &Exporter::finished, this,
            [this, path](const auto &trailer) { finish(trailer, path); });
    connect(&m_exporter, &Exporter::requestFailed, this,
            [this](const auto &why) { fail(why.message); });
    connect(&m_exporter, &Exporter::fileFailed, this,
            [this](const auto &why) { fail(why.message); });
    QDialog::open();
    m_exporter.start();
}

void BackupDialog::finish(const transfer::ExportTrailer &trailer, const QString &path)
{
    hide();
    deleteLater();
    if (const QByteArray lack = toText(trailer.coverage); !lack.isEmpty())
        m_warnings += lack;
    QString text =
        tr("Keys in %1: %2. To load them, choose “Restore a backup” or run “dynakv restore”.")
            .arg(QDir::toNativeSeparators(path), displayCount(m_exporter.records()));
    for (const QByteArray &warning : m_warnings)
        text += QLatin1String("\n\n") + displaySentence(warning);
    showText(parentWidget(),
             m_warnings.isEmpty() ? tr("The backup is complete")
                                  : tr("The backup may be incomplete"),
             text, m_warnings.isEmpty() ? Tone::Good : Tone::Warning);
}

void BackupDialog::fail(const QByteArray &why)
{
    hide();
    deleteLater();
    showText(parentWidget(), tr("No backup was written"), displaySentence(why));
}

} // namespace dynakv::admin
