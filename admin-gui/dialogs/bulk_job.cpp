// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/dialogs/bulk_job.h"

#include "admin-gui/dialogs/question_dialog.h"
#include "admin-gui/models/display_text.h"
#include "admin-gui/session/session.h"

#include <QProgressBar>
#include <QProgressDialog>

namespace dynakv::admin {
namespace {

QProgressDialog *openProgress(QWidget *parent, const QString &title, qint64 total)
{
    auto *const dialog = new QProgressDialog(title, tr("Stop"), 0, static_cast<int>(total), parent);
    dialog->setWindowTitle(title);
    dialog->setMinimumWidth(360);
    dialog->QDialog::open();
    return dialog;
}

void closeProgress(QProgressDialog *dialog)
{
    dialog->hide();
    dialog->deleteLater();
}

} // namespace

void planChanges(QWidget *parent, Session &session, const QString &title, bulk::Source source,
                 std::function<void(const bulk::Plan &)> done)
{
    QProgressDialog *const dialog = openProgress(parent, title, 0);
    auto *const planner = new bulk::Planner(*session.client(), {}, std::move(source), dialog);
    QObject::connect(dialog, &QProgressDialog::canceled, dialog, &QObject::deleteLater);
    planner->planAll(
        session.status().timeMs,
        [=](const client::Result<bulk::Plan> &plan) {
            closeProgress(dialog);
            if (plan.ok())
                done(*plan.value);
            else
                showText(parent, tr("Nothing was changed"), displaySentence(plan.failure.message));
        },
        [dialog](qint64 keys) {
            dialog->setLabelText(tr("Compared %1 so far").arg(displayKeyCount(keys)));
        });
}

void writeChanges(QWidget *parent, Session &session, const QString &title,
                  std::vector<bulk::Change> changes,
                  std::function<void(const bulk::WriteCounts &)> done)
{
    constexpr qsizetype kFaultsShown = 5;
    using bulk::ChangeWriter;
    const qint64 total = std::ssize(changes);
    QProgressDialog *const dialog = openProgress(parent, title, total);
    auto *const writer = new ChangeWriter(*session.client(), bulk::WriteMode::AsPlanned,
                                          [&session] { return session.status().timeMs; });
    writer->setParent(dialog);
    const auto faults = std::make_shared<QStringList>();
    const auto addFault = [faults](const QByteArray &key, const QString &why) {
        if (faults->size() < kFaultsShown)
            *faults += tr("“%1”: %2").arg(displayKey(key), why);
    };
    QObject::connect(writer, &ChangeWriter::conflicted, dialog, [=](const QByteArray &key) {
        addFault(key, tr("Another client has changed it since the comparison."));
    });
    QObject::connect(writer, &ChangeWriter::recordRefused, dialog,
                     [=](qint64, const QByteArray &key, const QByteArray &why) {
                         addFault(key, displaySentence(why));
                     });
    const auto update = [=] {
        dialog->setLabelText(
            tr("%1 of %2").arg(displayCount(writer->done()), displayKeyCount(total)));
        // QProgressDialog::setValue() would handle events in the middle of this callback.
        dialog->findChild<QProgressBar *>()->setValue(static_cast<int>(writer->done()));
        if (!writer->isIdle())
            return;
        writer->disconnect(dialog);
        closeProgress(dialog);
        const bulk::WriteCounts &counts = writer->counts();
        const qint64 changed = counts.written + counts.deleted;
        if (!writer->stopReason().isEmpty())
            *faults += displaySentence(writer->stopReason()) + u' ' +
                       tr("Some other keys may have been changed too.");
        if (!faults->isEmpty())
            showText(parent,
                     tr("Changed only %1 of %2").arg(displayCount(changed), displayKeyCount(total)),
                     faults->join(u'\n'));
        done(counts);
    };
    QObject::connect(writer, &ChangeWriter::progressed, dialog, update);
    QObject::connect(dialog, &QProgressDialog::canceled, writer, [writer] {
        writer->stop("you have stopped it");
        Q_EMIT writer->progressed();
    });
    writer->addAll(std::move(changes));
}

} // namespace dynakv::admin
