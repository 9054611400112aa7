// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/tables/row_editing.h"

#include "admin-gui/connection/session.h"
#include "admin-gui/values/editing/key_document.h"
#include "admin-gui/values/tables/collection_table.h"
#include "admin-gui/values/tables/row_dialog.h"
#include "admin-gui/widgets/question_dialog.h"

namespace dynakv::admin {

RowEditing::RowEditing(KeyDocument &document, CollectionTable &table, QWidget *panel)
    : QObject(panel)
    , m_document(document)
    , m_table(table)
    , m_panel(panel)
    , m_writer(document.session())
{
    connect(&document, &KeyDocument::stateChanged, this, &RowEditing::updateRights);
    connect(&document, &KeyDocument::loaded, this,
            [this] { m_cluster = m_document.session().status().clusterId; });
    connect(&table, &CollectionTable::cellEdited, this,
            [this](const RowChange &change) { write(change); });
    // Queued, because the table may be in the middle of a click or of an update.
    connect(&table, &CollectionTable::editorRequested, this, [this](const RowChange &draft) {
        QMetaObject::invokeMethod(
            this, [this, draft] { openDialog(draft); }, Qt::QueuedConnection);
    });
    connect(&table, &CollectionTable::deletionRequested, this,
            [this](const RowChange &change) { askToDelete(change, {}); });
}

void RowEditing::updateRights()
{
    if (m_writer.mayWrite(m_document.key()))
        m_table.setReadOnly({});
    else if (m_document.mayWrite())
        m_table.setReadOnly(tr("Outside of a Redis database, choose JSON to edit"));
    else
        m_table.setReadOnly(tr("Read only"));
}

RowDialog *RowEditing::openDialog(const RowChange &draft)
{
    auto *dialog = new RowDialog(draft, m_writer.mayWrite(draft.key), m_panel);
    connect(dialog, &RowDialog::saveRequested, this,
            [this, dialog, cluster = m_cluster](const RowChange &change) {
                if (cluster == m_document.session().status().clusterId)
                    write(change, dialog);
                else
                    dialog->showRefusal(tr("The window has left the cluster of this row."), {});
            });
    dialog->open();
    return dialog;
}

void RowEditing::askToDelete(const RowChange &change, const QString &objection)
{
    const QString name = excerptOf(change.seenEntry()->name);
    QString text = objection.isEmpty() ? tr("This cannot be undone.") : objection;
    if (change.seen->entries.size() == 1)
        text += tr(" It is the last row, so the key is deleted too.");
    confirm(
        m_panel,
        {Tone::Warning,
         tr("Delete the row “%1”?").arg(name),
         text,
         {{objection.isEmpty() ? tr("Delete") : tr("Delete anyway"), Question::Kind::Destructive}}},
        [this, change] { write(change); });
}

void RowEditing::write(const RowChange &change, RowDialog *dialog)
{
    Q_EMIT statusMessage(change.entry ? tr("Saving the row…") : tr("Deleting the row…"));
    const UserWrites::Ticket ticket = m_document.session().writes().begin();
    m_writer.write(change,
                   [this, change, ticket, source = QPointer(dialog)](const RowOutcome &outcome) {
                       m_document.check();
                       if (outcome.kind == RowOutcome::Kind::Refused)
                           return showRefusal(change, outcome, source);
                       if (source)
                           source->accept();
                       m_table.selectResultOf(change);
                       Q_EMIT statusMessage(
                           (change.entry ? tr("Saved a row of “%1”") : tr("Deleted a row of “%1”"))
                               .arg(displayName(change.key)));
                   });
}

void RowEditing::showRefusal(const RowChange &change, const RowOutcome &outcome, RowDialog *dialog)
{
    Q_EMIT statusMessage({});
    if (change.entry)
        (dialog ? dialog : openDialog(change))->showRefusal(outcome.text, outcome.remedy);
    else if (outcome.remedy)
        askToDelete(*outcome.remedy, outcome.text);
    else
        showText(m_panel, tr("The deletion of the row has failed"), outcome.text);
}

} // namespace dynakv::admin
