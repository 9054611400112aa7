// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/bulk/export_dialog.h"

#include "admin-gui/connection/session.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/question_dialog.h"

#include <QDir>

namespace dynakv::admin {

ExportDialog::ExportDialog(const Session &session, const client::Exporter::Options &options,
                           QWidget *parent, qint64 expected)
    : ProgressDialog(options.isBackup ? tr("Back up the cluster") : tr("Export"),
                     tr("Reading the keys…"), parent)
    , m_path(QDir::toNativeSeparators(options.path))
    , m_isBackup(options.isBackup)
    , m_client(session.clientFor(session.nodeInUse()))
    , m_exporter(std::make_unique<client::Exporter>(*m_client, options))
{
    using client::Exporter;
    connect(this, &ProgressDialog::stopRequested, this,
            [this] { m_exporter->stop("you stopped it"); });
    connect(m_exporter.get(), &Exporter::progressed, this, [=, this](qint64 done, qint64 total) {
        showProgress(tr("Saved %1 of %2"), done, expected > 0 ? expected : total, expected == 0);
    });
    connect(m_exporter.get(), &Exporter::warned, this,
            [this](const QByteArray &text) { m_warnings += text; });
    connect(m_exporter.get(), &Exporter::finished, this, &ExportDialog::showResult);
    connect(m_exporter.get(), &Exporter::requestFailed, this,
            [this](const auto &why) { fail(why.message); });
    connect(m_exporter.get(), &Exporter::fileFailed, this,
            [this](const auto &why) { fail(why.message); });
    m_exporter->start();
}

void ExportDialog::showResult(const transfer::ExportTrailer &trailer)
{
    finish();
    if (const QByteArray lack = toText(trailer.coverage); !lack.isEmpty())
        m_warnings += lack;
    QStringList paragraphs;
    for (const QByteArray &warning : std::as_const(m_warnings))
        paragraphs += displaySentence(warning);
    QString title = tr("The file may lack recent writes");
    const QByteArray &why = m_exporter->whyNoSnapshot();
    const QString noSnapshot =
        tr("The file is no snapshot, because %1.").arg(QString::fromUtf8(why));
    if (m_isBackup) {
        if (!why.isEmpty())
            paragraphs += noSnapshot;
        title = m_warnings.isEmpty() ? tr("The backup is complete")
                                     : tr("The backup may be incomplete");
        paragraphs.prepend(
            tr("Keys in %1: %2. To load them, choose “Restore a backup” or run “dynakv restore”.")
                .arg(m_path, displayCount(m_exporter->records())));
    } else {
        const QString summary =
            tr("Exported %1 to %2").arg(displayKeyCount(m_exporter->records()), m_path);
        Q_EMIT exported(why.isEmpty() ? summary : summary + QLatin1String(". ") + noSnapshot);
    }
    if (!paragraphs.isEmpty())
        showText(parentWidget(), title, paragraphs.join(QLatin1String("\n\n")),
                 m_warnings.isEmpty() ? Tone::Good : Tone::Warning);
}

void ExportDialog::fail(const QByteArray &why)
{
    finish();
    showText(parentWidget(), m_isBackup ? tr("No backup was written") : tr("Nothing was exported"),
             displaySentence(why));
}

} // namespace dynakv::admin
