// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/editing/value_saver.h"

#include "admin-gui/connection/place.h"
#include "admin-gui/values/display/value_display.h"
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/values/editing/value_edit.h"
#include "admin-gui/values/editing/value_files.h"
#include "admin-gui/values/tables/cell_text.h"
#include "admin-gui/values/tables/collection_table.h"
#include "admin-gui/widgets/banner.h"
#include "admin-gui/widgets/display_text.h"

#include <utility>

namespace dynakv::admin {

ValueSaver::ValueSaver(KeyDocument &document, ValueDisplay &display, Banner &notice, QWidget *panel)
    : QObject(panel)
    , m_document(document)
    , m_display(display)
    , m_editor(*display.editor())
    , m_notice(notice)
    , m_panel(panel)
{
    connect(&document, &KeyDocument::stateChanged, this, [this] {
        const KeyDocument::State state = m_document.state();
        if (state == KeyDocument::State::Empty || state == KeyDocument::State::Loading) {
            cancelAfterSave();
            m_sent = {};
        }
    });
    connect(&document, &KeyDocument::outdated, this,
            [this] { m_dialog = isAsking() ? Dialog::OpenAndOutdated : Dialog::Closed; });
    connect(&document, &KeyDocument::removeRefused, this, &ValueSaver::askToDeleteAnyway);
    connect(&document, &KeyDocument::saved, this, &ValueSaver::finishSave);
    connect(&document, &KeyDocument::saveDelayed, this, [this](const QString &why) {
        Q_EMIT statusMessage(tr("Not saved yet, trying again. %1").arg(why));
    });
    connect(&document, &KeyDocument::saveFailed, this, &ValueSaver::showSaveFailure);
    connect(&document, &KeyDocument::conflictFound, this, &ValueSaver::showConflict);
}

bool ValueSaver::isModified() const
{
    return m_document.isOpen() && m_display.view().isEditable() &&
           m_editor.document()->isModified();
}

bool ValueSaver::isAsking() const
{
    return m_dialog == Dialog::Open || m_dialog == Dialog::OpenAndOutdated;
}

void ValueSaver::setDialogOpen(bool isOpen)
{
    if (m_dialog == Dialog::Closed || m_dialog == Dialog::Open)
        m_dialog = isOpen ? Dialog::Open : Dialog::Closed;
    else
        m_dialog = isOpen ? Dialog::OpenAndOutdated : Dialog::ClosedAndOutdated;
}

void ValueSaver::checkMissedChange()
{
    if (m_dialog != Dialog::ClosedAndOutdated)
        return;
    m_dialog = Dialog::Closed;
    m_document.check();
}

bool ValueSaver::isStillOpen(const QByteArray &key)
{
    if (key == m_document.key())
        return true;
    Q_EMIT statusMessage(
        tr("Another key is open now. “%1” was not changed.").arg(displayNameAndPlace(key)));
    return false;
}

void ValueSaver::askAboutKey(Question question)
{
    const std::function<void()> cancel = question.choices.back().run;
    for (auto choice = question.choices.begin(); choice + 1 != question.choices.end(); ++choice) {
        choice->run = [this, key = m_document.key(), run = choice->run, cancel] {
            if (const auto &chosen = isStillOpen(key) ? run : cancel)
                chosen();
        };
    }
    ask(m_panel, question);
}

void ValueSaver::askAboutValue(Question question)
{
    setDialogOpen(true);
    for (Question::Choice &choice : question.choices) {
        choice.run = [this, run = choice.run] {
            setDialogOpen(false);
            if (run)
                run();
        };
    }
    askAboutKey(std::move(question));
}

bool ValueSaver::takesAnyText() const
{
    const client::Value &stored = m_document.value();
    return Place::of(m_document.key()).isDatabase() && m_editor.isJson() &&
           !stored.bytes.startsWith('"') && !isJsonTree(stored.bytes);
}

client::Value ValueSaver::editedValue() const
{
    client::Value value = m_document.value();
    if (takesAnyText()) {
        const client::Value typed = redisStringOf(m_editor.utf8());
        value.bytes = typed.bytes;
        value.isRaw = typed.isRaw;
        value.contentType = typed.contentType;
        return value;
    }
    value.bytes = m_display.view().toStored(m_editor.utf8());
    return value;
}

void ValueSaver::save()
{
    if (m_display.table().hasTypedCell())
        return m_display.table().acceptCell();
    if (m_document.state() == KeyDocument::State::Saving) {
        if (m_afterSave == AfterSave::Nothing)
            m_afterSave = AfterSave::SaveNewerText;
        return;
    }
    if (!isModified() || m_document.state() != KeyDocument::State::Ready)
        return cancelAfterSave();
    const auto fault = takesAnyText() ? std::nullopt : m_editor.fault();
    if (!fault)
        return send(editedValue(), {});
    Q_EMIT faultFound();
    m_editor.goTo(fault->line, fault->column);
    if (m_editor.isJson())
        cancelAfterSave();
    else
        askAboutFault(*fault);
}

/// A template for YAML is often no valid YAML, so the user may save it.
void ValueSaver::askAboutFault(const text::JsonFault &fault)
{
    askAboutValue(
        {Tone::Warning,
         tr("This is not valid %1").arg(displaySyntax(m_editor.syntax())),
         displaySentence(toText(fault)),
         {{tr("Save anyway"), Question::Kind::Destructive, [this] { send(editedValue(), {}); }},
          {tr("Keep editing"), Question::Kind::Plain, [this] { cancelAfterSave(); }}}});
}

void ValueSaver::send(const client::Value &value, const QString &file)
{
    m_sent = {value, file, m_editor.document()->revision()};
    Q_EMIT saveStarted();
    m_document.save(value, false, m_sent.scope());
}

void ValueSaver::finishSave(const QByteArray &key, bool isMerged)
{
    // Text that was typed or undone during the save is still unsaved.
    const bool hasNewerEdits = m_editor.document()->revision() != m_sent.revision;
    const bool isFromFile = !m_sent.file.isEmpty();
    if (!isFromFile || (!hasNewerEdits && m_afterSave == AfterSave::Nothing))
        m_editor.document()->setModified(hasNewerEdits);
    Q_EMIT saved();
    Q_EMIT statusMessage(
        (isMerged ? tr("Saved “%1”, and kept the changes of another client") : tr("Saved “%1”"))
            .arg(displayNameAndPlace(key)));
    if (m_afterSave != AfterSave::Nothing && isModified()) {
        if (m_afterSave == AfterSave::SaveNewerText)
            m_afterSave = AfterSave::Nothing;
        return save();
    }
    const std::function<void()> proceed = m_proceed;
    cancelAfterSave();
    if (proceed)
        proceed();
    else if (isFromFile)
        handleNewerVersion(); // The editor still shows the previous value.
}

void ValueSaver::cancelAfterSave()
{
    m_afterSave = AfterSave::Nothing;
    m_proceed = nullptr;
}

void ValueSaver::showSaveFailure(const QString &why, bool outcomeUnknown)
{
    cancelAfterSave();
    m_notice.showMessage(
        Tone::Bad,
        outcomeUnknown
            ? tr("It is not known whether the value was saved. Your text is kept here. %1").arg(why)
            : tr("Not saved. Your text is kept here. %1").arg(why),
        {tr("Save again"), [this] { retrySave(); }});
}

void ValueSaver::retrySave()
{
    if (m_document.state() != KeyDocument::State::Ready)
        return;
    if (!m_sent.file.isEmpty())
        askToReplace(m_sent.value, m_sent.file);
    else if (isModified())
        save();
    else // The user has undone the edit, so show which value is stored.
        m_document.reload();
}

void ValueSaver::dropEdits()
{
    cancelAfterSave();
    m_editor.document()->setModified(false);
}

void ValueSaver::finishEditing(std::function<void()> proceed)
{
    if (m_display.table().hasTypedCell()) {
        const auto discardCell = [this, proceed] {
            m_display.table().closeCellEditor();
            proceed();
        };
        return askAboutKey({Tone::Warning,
                            tr("Discard your changes?"),
                            tr("A row of “%1” has unsaved text. Enter saves it.")
                                .arg(displayNameAndPlace(m_document.key())),
                            {{tr("Discard changes"), Question::Kind::Destructive, discardCell},
                             {tr("Keep editing")}}});
    }
    if (!isModified())
        return proceed();
    const auto discardFirst = [this, proceed] {
        dropEdits();
        Q_EMIT discarded(); // The tab may stay open.
        m_document.check();
        proceed();
    };
    const auto saveFirst = [=, this] {
        if (!isModified()) // A running save has ended since the question opened.
            return discardFirst();
        m_afterSave = AfterSave::SaveNewerTextAndProceed;
        m_proceed = proceed;
        save();
    };
    askAboutKey({Tone::Warning,
                 tr("Save the changes?"),
                 tr("“%1” has unsaved changes.").arg(displayNameAndPlace(m_document.key())),
                 {{tr("Save"), Question::Kind::Main, saveFirst},
                  {tr("Discard changes"), Question::Kind::Destructive, discardFirst},
                  {tr("Cancel"), Question::Kind::Plain, [this] { cancelAfterSave(); }}}});
}

void ValueSaver::askToDiscard()
{
    if (!isModified() || m_document.state() != KeyDocument::State::Ready)
        return;
    const auto discard = [this] {
        dropEdits();
        Q_EMIT discarded();
        m_document.check();
    };
    askAboutKey(
        {Tone::Warning,
         tr("Discard your changes?"),
         tr("“%1” will show its stored value again.").arg(displayNameAndPlace(m_document.key())),
         {{tr("Discard changes"), Question::Kind::Destructive, discard},
          {tr("Keep editing"), Question::Kind::Plain, [this] { m_document.check(); }}}});
}

void ValueSaver::askToDelete()
{
    if (!m_document.isOpen() || m_document.isBusy() || !m_document.mayWrite())
        return;
    const QString unsaved =
        isModified() ? QLatin1Char(' ') + tr("Your unsaved changes will be lost.") : QString();
    askAboutValue(
        {Tone::Bad,
         tr("Delete this key?"),
         tr("“%1” will be deleted from the whole cluster.")
                 .arg(displayNameAndPlace(m_document.key())) +
             unsaved + (isPaged(m_document.value()) ? tr(" This cannot be undone.") : QString()),
         {{tr("Delete key"), Question::Kind::Destructive, [this] { m_document.remove(); }},
          {tr("Cancel")}}});
}

/// A key that changes all the time could not be deleted otherwise.
void ValueSaver::askToDeleteAnyway()
{
    m_dialog = Dialog::Closed; // The notice about the refusal offers the new value.
    askAboutValue(
        {Tone::Warning,
         tr("Another client changed this key"),
         tr("“%1” has a value that you have not seen, so it was not deleted.")
             .arg(displayNameAndPlace(m_document.key())),
         {{tr("Delete anyway"), Question::Kind::Destructive, [this] { m_document.remove(true); }},
          {tr("Keep it")}}});
}

void ValueSaver::replaceFromFile()
{
    if (m_document.state() != KeyDocument::State::Ready || !m_document.mayWrite())
        return;
    askForFile(m_panel, tr("Replace the value with a file"), {}, [this](const QString &path) {
        client::Value value = m_document.value();
        const auto bytes = readValueFile(path, !value.isRaw);
        if (!bytes)
            return m_notice.showMessage(Tone::Bad, QString::fromUtf8(bytes.error().message));
        value.bytes = *bytes;
        askToReplace(value, path);
    });
}

void ValueSaver::askToReplace(const client::Value &value, const QString &path)
{
    askAboutValue({Tone::Warning,
                   tr("Replace the value?"),
                   tr("“%1” will get the content of %3 (%2).")
                           .arg(displayNameAndPlace(m_document.key()),
                                displaySize(value.bytes.size()), path) +
                       (isModified() ? QLatin1Char(' ') + tr("Your unsaved changes will be lost.")
                                     : QString()),
                   {{tr("Replace"), Question::Kind::Destructive, [=, this] { send(value, path); }},
                    {tr("Cancel")}}});
}

} // namespace dynakv::admin
