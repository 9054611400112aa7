// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/editing/value_saver.h"

#include "admin-gui/connection/place.h"
#include "admin-gui/values/display/value_display.h"
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/values/editing/compare_dialog.h"
#include "admin-gui/widgets/banner.h"
#include "admin-gui/widgets/display_text.h"
#include "shared/text/json_text.h"

/// The part of ValueSaver that handles the changes of other clients.
namespace dynakv::admin {

/// Returns a value as the editor would show it as text, or nothing if it cannot.
static std::optional<QByteArray> textOf(const client::Value &value)
{
    const ValueView view = viewOf(value, true, {ValueKind::Text});
    return view.isEditable() ? std::optional(toEditorText(view.text).toUtf8()) : std::nullopt;
}

void ValueSaver::handleNewerVersion()
{
    if (isAsking() || m_document.state() != KeyDocument::State::Ready)
        return;
    if (!isModified())
        return m_document.reload();
    m_notice.showMessage(
        Tone::Accent, tr("This key was changed after you opened it. Saving keeps those changes."),
        {tr("Discard mine and reload"), [this] { discardAndReload(); }});
}

void ValueSaver::discardAndReload()
{
    m_editor.document()->setModified(false);
    m_document.reload();
}

Question ValueSaver::conflictQuestion(KeyDocument::Conflict conflict)
{
    using Conflict = KeyDocument::Conflict;
    const QString key = displayNameAndPlace(m_document.key());
    const auto overwrite = [this] { m_document.overwrite(m_sent.value, m_sent.scope()); };
    const Question::Choice reload{tr("Discard mine and reload"), Question::Kind::Plain, [this] {
                                      dropEdits();
                                      handleNewerVersion();
                                  }};
    const Question::Choice keepEditing{tr("Keep editing"), Question::Kind::Plain, [this, conflict] {
                                           cancelAfterSave();
                                           if (conflict == Conflict::Changed)
                                               handleNewerVersion();
                                       }};
    if (conflict == Conflict::Changed)
        return {
            Tone::Warning,
            tr("Another client changed this key"),
            tr("“%1” was saved after you opened it. Saving yours replaces that value.").arg(key),
            {{tr("Overwrite"), Question::Kind::Destructive, overwrite}, reload, keepEditing}};
    if (conflict == Conflict::Unchecked) {
        // Enough nodes may answer by now, so the save tries the check again.
        const auto force = [this] { m_document.save(m_sent.value, true, m_sent.scope()); };
        return {
            Tone::Warning,
            tr("Not saved: too few nodes accept writes"),
            tr("It is not known whether another client has changed “%1”. If you save it anyway, "
               "your value can replace theirs.")
                .arg(key),
            {{tr("Save anyway"), Question::Kind::Destructive, force}, reload, keepEditing}};
    }
    const bool hasExpired = conflict == Conflict::Expired;
    const auto close = [this] {
        dropEdits();
        m_document.close();
    };
    return {Tone::Warning,
            hasExpired ? tr("The key has expired") : tr("This key was deleted"),
            hasExpired
                ? tr("“%1” expired after you opened it. Saving creates it again for %2.")
                      .arg(key, displayDuration(m_document.ttlSeconds()))
                : tr("“%1” was deleted after you opened it. Saving creates it again.").arg(key),
            {{tr("Create it again"),
              hasExpired ? Question::Kind::Main : Question::Kind::Destructive, overwrite},
             {tr("Discard mine"), Question::Kind::Plain, close},
             keepEditing}};
}

/// Shows a comparison if another client saved the same kind of value. Otherwise asks.
void ValueSaver::showConflict(KeyDocument::Conflict conflict)
{
    if (conflict != KeyDocument::Conflict::Changed || !m_sent.file.isEmpty() ||
        !m_display.view().isEditable())
        return askAboutValue(conflictQuestion(conflict));
    m_document.fetchStored([this, conflict](const client::Result<client::Value> &found) {
        if (!found.ok() && !found.hasStatus(404))
            showSaveFailure(displaySentence(found.failure.message), false);
        else if (found.ok() && found.value->isRaw == m_document.value().isRaw &&
                 found.value->contentType == m_document.value().contentType &&
                 (m_editor.isJson() || textOf(*found.value)) &&
                 found.value->bytes.size() <= kEditBytesMax)
            compare(tr("Another client changed this key"),
                    tr("You both changed the same part of “%1”. Click the version to keep. The "
                       "green lines are saved, and later changes of other parts stay.")
                        .arg(displayNameAndPlace(m_document.key())),
                    *found.value);
        else
            askAboutValue(conflictQuestion(conflict));
    });
}

void ValueSaver::compare(const QString &title, const QString &text, const client::Value &theirs)
{
    const QByteArray mine = m_editor.utf8();
    // The user may have typed or saved again before the stored value arrived.
    if (isAsking())
        return;
    const bool isText = !m_editor.isJson();
    if (!isText && m_editor.fault())
        return cancelAfterSave();
    setDialogOpen(true);
    const auto shown = [isText](const client::Value &value) {
        return isText ? textOf(value).value_or("") : value.bytes;
    };
    const bool isNewer = theirs.version != m_document.value().version;
    auto *dialog = new CompareDialog(
        title, text, {shown(m_document.value()), shown(theirs), mine, isText}, m_panel);
    dialog->setAttribute(Qt::WA_DeleteOnClose);
    const QByteArray key = m_document.key();
    // The time to live runs on while the dialog is open.
    const QDeadlineTimer expiry = KeyDocument::expiryOf(theirs.ttlSeconds);
    connect(dialog, &CompareDialog::saveRequested, this, [=, this](const QByteArray &merged) {
        setDialogOpen(false);
        if (!isStillOpen(key))
            return;
        if (isNewer)
            m_document.markAsResolved(theirs, expiry, editedValue());
        const bool isOneLine = !isText && !mine.contains('\n');
        if (isText || text::compactJson(merged) != text::compactJson(mine))
            m_editor.replaceText(toEditorText(
                isOneLine
                    ? text::compactJson(merged, text::spacesOf(mine).value_or(text::JsonSpaces()))
                    : merged));
        if (isNewer) // An older text lacks their changes, and its save would take them back.
            m_editor.document()->clearUndoRedoStacks();
        m_editor.document()->setModified(true);
        save();
    });
    connect(dialog, &CompareDialog::discardRequested, this, [this, key] {
        setDialogOpen(false);
        cancelAfterSave();
        if (isStillOpen(key))
            discardAndReload();
    });
    connect(dialog, &CompareDialog::rejected, this, [this, key, isNewer] {
        setDialogOpen(false);
        cancelAfterSave();
        if (isNewer && key == m_document.key())
            handleNewerVersion();
    });
    dialog->open();
}

void ValueSaver::review()
{
    if (isModified() && m_display.view().isEditable() &&
        m_document.state() == KeyDocument::State::Ready)
        compare(
            tr("Your changes"),
            tr("“%1” as it was read, and as you edited it. For each difference, click the version "
               "to keep. The green lines are saved.")
                .arg(displayNameAndPlace(m_document.key())),
            m_document.value());
}

} // namespace dynakv::admin
