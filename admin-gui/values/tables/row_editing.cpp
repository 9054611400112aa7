// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/tables/row_editing.h"

#include "admin-gui/connection/session.h"
#include "admin-gui/values/editing/key_document.h"
#include "admin-gui/values/tables/collection_table.h"
#include "admin-gui/values/tables/row_dialog.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/question_dialog.h"

#include <QComboBox>
#include <QLineEdit>

namespace dynakv::admin {

RowEditing::RowEditing(KeyDocument &document, CollectionTable &table, QWidget *panel)
    : QObject(panel)
    , m_document(document)
    , m_table(table)
    , m_panel(panel)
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
    connect(&table, &CollectionTable::moveRequested, this, &RowEditing::askToMove);
}

void RowEditing::updateRights()
{
    if (mayWriteRows(m_document.session(), m_document.key()))
        m_table.setReadOnly({});
    else if (m_document.mayWrite())
        m_table.setReadOnly(tr("Outside of a Redis database, choose JSON to edit"));
    else
        m_table.setReadOnly(tr("Read only"));
}

RowDialog *RowEditing::openDialog(const RowChange &draft)
{
    auto *dialog = new RowDialog(draft, mayWriteRows(m_document.session(), draft.key), m_panel);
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
    QString text = objection.isEmpty() ? tr("Undo brings it back.") : objection;
    if (m_table.length() == 1)
        text += tr(" It is the last row, so the key is deleted too.");
    confirm(m_panel,
            {Tone::Warning,
             tr("Delete this row?"),
             name + QLatin1String("\n\n") + text,
             {{objection.isEmpty() ? tr("Delete row") : tr("Delete row anyway"),
               Question::Kind::Destructive}}},
            [this, change] { write(change); });
}

void RowEditing::askToMove(RowChange change)
{
    auto *fields = new QWidget;
    QLineEdit *const name = newField("moveTarget", tr("Name of the list"), fields);
    name->setText(m_lastTarget);
    auto *end = named(new QComboBox(fields), "moveEnd");
    end->setAccessibleName(tr("End of the list"));
    end->addItems({tr("At the head (LPUSH)"), tr("At the tail (RPUSH)")});
    fillBox(new QHBoxLayout(fields), {}, space::kSmall, {BoxPart(name, 1), end});
    fields->setFocusProxy(name);
    const auto check = [name, own = displayName(change.key)](const Question::Verdict &verdict) {
        verdict(keyFromDisplay(name->text()).value_or(QByteArray()).isEmpty() || name->text() == own
                    ? tr("Enter the name of another list.")
                    : QString());
    };
    const auto move = [this, change, name, end]() mutable {
        m_lastTarget = name->text();
        change.otherList = keyFromDisplay(m_lastTarget).value_or(QByteArray());
        change.isOtherAtHead = end->currentIndex() == 0;
        write(change);
    };
    ask(m_panel, {Tone::Accent,
                  tr("Move this row"),
                  tr("It leaves this key and enters a list of the same database, in one step. A "
                     "missing list is created."),
                  {{tr("Move row"), Question::Kind::Main, move}, {tr("Cancel")}},
                  fields,
                  check});
}

void RowEditing::write(const RowChange &change, RowDialog *dialog)
{
    Session &session = m_document.session();
    if (!session.client())
        return showRefusal(change, {.why = "the connection was closed"}, dialog);
    const bool isMove = !change.otherList.isEmpty();
    Q_EMIT statusMessage(change.entry ? tr("Saving the row…")
                         : isMove     ? tr("Moving the row…")
                                      : tr("Deleting the row…"));
    const auto done = [this, change, isMove, ticket = session.writes().begin(),
                       source = QPointer(dialog)](const EditOutcome &outcome) {
        m_document.check();
        if (outcome.kind != EditOutcome::Kind::Unknown &&
            (outcome.kind != EditOutcome::Kind::Saved || !outcome.row))
            Q_EMIT m_document.session().writes().refused(*ticket);
        if (outcome.kind != EditOutcome::Kind::Saved)
            return showRefusal(change, outcome, source);
        if (source)
            source->accept();
        m_table.selectResultOf(change);
        if (outcome.row)
            Q_EMIT m_document.changed({.key = change.key,
                                       .kind = KeyDocument::Change::Kind::Row,
                                       .write = *ticket,
                                       .reversal = outcome.row});
        Q_EMIT written();
        Q_EMIT statusMessage((change.entry ? tr("Saved a row of “%1”")
                              : isMove     ? tr("Moved a row of “%1”")
                                           : tr("Deleted a row of “%1”"))
                                 .arg(displayName(change.key)));
    };
    writeEdit(session, {.key = change.key, .row = change}, this, done);
}

void RowEditing::showRefusal(const RowChange &change, const EditOutcome &outcome, RowDialog *dialog)
{
    Q_EMIT statusMessage({});
    QString why = displaySentence(outcome.why);
    if (outcome.kind == EditOutcome::Kind::Unknown)
        why = tr("It is not known whether the row was changed. %1").arg(why);
    if (change.entry)
        (dialog ? dialog : openDialog(change))->showRefusal(why, outcome.row);
    else if (!change.otherList.isEmpty())
        showText(m_panel, tr("The move of the row has failed"), why);
    else if (outcome.row)
        askToDelete(*outcome.row, why);
    else
        showText(m_panel, tr("The deletion of the row has failed"), why);
}

} // namespace dynakv::admin
