// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/views/value_panel.h"

#include "admin-gui/dialogs/compare_dialog.h"
#include "admin-gui/dialogs/question_dialog.h"
#include "admin-gui/models/display_text.h"
#include "admin-gui/values/value_editor.h"
#include "shared/text/json_text.h"
#include "admin-gui/values/value_display.h"
#include "admin-gui/widgets/banner.h"
#include "admin-gui/widgets/parts.h"

#include <QTextBlock>

#include <utility>

/// The part of the value panel that saves and deletes. Asks before unsaved text is lost.
namespace dynakv::admin {

/// Returns a value as the editor would show it as text, or nothing if it cannot.
static std::optional<QByteArray> textOf(const client::Value &value)
{
    const ValueView view = viewOf(value, true, {ValueKind::Text});
    return view.isEditable() ? std::optional(toEditorText(view.text).toUtf8()) : std::nullopt;
}

Question ValuePanel::conflictQuestion(KeyDocument::Conflict conflict) const
{
    const QString key = displayKey(m_document.key());
    if (conflict == KeyDocument::Conflict::Changed)
        return {Tone::Warning,
                tr("Somebody else changed this key"),
                tr("Another client saved “%1” after you opened it. Saving yours replaces that "
                   "value.")
                    .arg(key),
                {{tr("Replace with mine"), Question::Kind::Destructive},
                 {tr("Discard mine and reload")},
                 {tr("Keep editing")}}};
    using Kind = Question::Kind;
    if (conflict == KeyDocument::Conflict::Unchecked)
        return {
            Tone::Warning,
            tr("Not saved: too few nodes take writes"),
            tr("Nobody can tell whether another client has changed “%1”. If you save it anyway, "
               "your value can replace theirs.")
                .arg(key),
            {{tr("Save anyway"), Kind::Destructive},
             {tr("Discard mine and reload")},
             {tr("Keep editing")}}};
    const bool hasExpired = conflict == KeyDocument::Conflict::Expired;
    return {Tone::Warning,
            hasExpired ? tr("The key has expired") : tr("This key was deleted"),
            hasExpired
                ? tr("“%1” expired after you opened it. Saving creates it again for %2.")
                      .arg(key, displayDuration(m_document.ttlSeconds()))
                : tr("“%1” was deleted after you opened it. Saving creates it again.").arg(key),
            {{tr("Create it again"), hasExpired ? Kind::Main : Kind::Destructive},
             {tr("Discard mine")},
             {tr("Keep editing")}}};
}

bool ValuePanel::isStillOpen(const QByteArray &key)
{
    if (key == m_document.key())
        return true;
    Q_EMIT statusMessage(tr("Another key is open now. “%1” was not changed.").arg(displayKey(key)));
    return false;
}

void ValuePanel::askAboutKey(const Question &question, std::function<void(int)> answered)
{
    const int last = static_cast<int>(question.choices.size()) - 1;
    ask(this, question,
        [this, last, key = m_document.key(), answered = std::move(answered)](int choice) {
            answered(choice == last || isStillOpen(key) ? choice : last);
        });
}

client::Value ValuePanel::editedValue() const
{
    client::Value value = m_document.value();
    value.bytes = m_display->view().toStored(m_editor->utf8());
    return value;
}

void ValuePanel::save()
{
    if (m_document.state() == KeyDocument::State::Saving) {
        m_isSavePending = true;
        return;
    }
    if (!isModified() || m_document.state() != KeyDocument::State::Ready)
        return cancelFollowUps();
    const auto fault = m_editor->fault();
    if (!fault)
        return send(editedValue(), {});
    checkText();
    m_editor->goTo(fault->line, fault->column);
    if (m_editor->isJson())
        cancelFollowUps();
    else
        askAboutFault(*fault);
}

/// A template for YAML is often no valid YAML, so the user may save it.
void ValuePanel::askAboutFault(const text::JsonFault &fault)
{
    m_isAsking = true;
    askAboutKey({Tone::Warning,
                 tr("This is not valid %1").arg(displaySyntax(m_editor->syntax())),
                 displaySentence(toText(fault)),
                 {{tr("Save anyway"), Question::Kind::Destructive}, {tr("Keep editing")}}},
                [this](int choice) {
                    m_isAsking = false;
                    if (choice == 0)
                        send(editedValue(), {});
                    else
                        cancelFollowUps();
                });
}

void ValuePanel::send(const client::Value &value, const QString &file)
{
    m_sent = {value, file, m_editor->document()->revision()};
    m_news.clear();
    m_document.save(value);
}

bool ValuePanel::hasNewerEdits() const
{
    return m_editor->document()->revision() != m_sent.revision;
}

void ValuePanel::saved()
{
    // Text that was typed or undone during the save is still unsaved.
    const bool isFromFile = !m_sent.file.isEmpty();
    if (!isFromFile || (!hasNewerEdits() && !m_isSavePending))
        m_editor->document()->setModified(hasNewerEdits());
    showFacts();
    showNotice();
    updateControls();
    Q_EMIT statusMessage(tr("Saved “%1”").arg(displayKey(m_document.key())));
    if (std::exchange(m_isSavePending, false) && isModified()) {
        m_isSavePending = m_afterSave != nullptr;
        save();
    } else if (const auto afterSave = std::exchange(m_afterSave, nullptr)) {
        afterSave();
    } else if (isFromFile) {
        handleNewerVersion(); // The editor still shows the previous value.
    }
}

void ValuePanel::cancelFollowUps()
{
    m_isSavePending = false;
    m_afterSave = nullptr;
}

void ValuePanel::showSaveFailure(const QString &why, bool outcomeUnknown)
{
    cancelFollowUps();
    m_notice->showMessage(
        Tone::Bad,
        outcomeUnknown
            ? tr("It is not known whether the value was saved. Your text is kept here. %1").arg(why)
            : tr("Not saved. Your text is kept here. %1").arg(why),
        {tr("Save again"), [this] { retrySave(); }});
}

void ValuePanel::retrySave()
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

/// Shows a comparison if another client saved the same kind of value. Otherwise asks.
void ValuePanel::showConflict(KeyDocument::Conflict conflict)
{
    if (conflict != KeyDocument::Conflict::Changed || !m_sent.file.isEmpty())
        return askAboutConflict(conflict);
    m_document.fetchStored([this, conflict](const client::Answer<client::Value> &found) {
        if (found.ok() && found.value->isRaw == m_document.value().isRaw &&
            (m_editor->isJson() || textOf(*found.value)) &&
            found.value->bytes.size() <= kEditBytesMax)
            compare(tr("Somebody else changed this key"),
                    tr("“%1” was saved after you opened it. For each difference, click the "
                       "version to keep. The green lines are saved.")
                        .arg(displayKey(m_document.key())),
                    *found.value);
        else
            askAboutConflict(conflict);
    });
}

void ValuePanel::compare(const QString &title, const QString &text, const client::Value &theirs)
{
    const QByteArray mine = m_editor->utf8();
    // The user may have typed or saved again before the stored value arrived.
    if (m_isAsking)
        return;
    const bool isText = !m_editor->isJson();
    if (!isText && m_editor->fault())
        return cancelFollowUps();
    m_isAsking = true;
    const auto shown = [isText](const client::Value &value) {
        return isText ? textOf(value).value_or("") : value.bytes;
    };
    auto *dialog = new CompareDialog(
        title, text, {shown(m_document.value()), shown(theirs), mine, isText}, this);
    dialog->setAttribute(Qt::WA_DeleteOnClose);
    const QByteArray key = m_document.key();
    const bool isNewer = theirs.version != m_document.value().version;
    // The time to live runs on while the dialog is open.
    const QDeadlineTimer expiry = KeyDocument::expiryOf(theirs.ttlSeconds);
    connect(dialog, &CompareDialog::saveRequested, this, [=, this](const QByteArray &merged) {
        m_isAsking = false;
        if (!isStillOpen(key))
            return;
        if (isNewer)
            m_document.markAsSeen(theirs, expiry);
        const bool isOneLine = !isText && !mine.contains('\n');
        if (isText || text::compactJson(merged) != text::compactJson(mine))
            m_editor->replaceText(toEditorText(
                isOneLine
                    ? text::compactJson(merged, text::spacesOf(mine).value_or(text::JsonSpaces()))
                    : merged));
        m_editor->document()->setModified(true);
        save();
    });
    connect(dialog, &CompareDialog::discardRequested, this, [this, key] {
        m_isAsking = false;
        cancelFollowUps();
        if (isStillOpen(key))
            discardAndReload();
    });
    connect(dialog, &CompareDialog::rejected, this, [this, key, isNewer] {
        m_isAsking = false;
        cancelFollowUps();
        if (isNewer && key == m_document.key())
            handleNewerVersion();
    });
    dialog->open();
}

void ValuePanel::review()
{
    if (isModified() && m_document.state() == KeyDocument::State::Ready)
        compare(
            tr("Your changes"),
            tr("“%1” as it was read, and as you edited it. For each difference, click the version "
               "to keep. The green lines are saved.")
                .arg(displayKey(m_document.key())),
            m_document.value());
}

void ValuePanel::editString()
{
    if (!canReformat())
        return;
    const QString json = m_editor->document()->toRawText();
    const QByteArray latin = json.toLatin1(); // Has the same positions as the editor.
    QTextCursor cursor = m_editor->textCursor();
    const qsizetype from = cursor.selectionStart();
    const qsizetype lineEnd = cursor.block().position() + cursor.block().length();
    cursor.clearSelection();
    for (qsizetype at = 0, end = 0; (at = latin.indexOf('"', end)) >= 0;) {
        end = text::afterString(latin, at);
        const bool isAtCursor =
            at < lineEnd && end >= from && !latin.mid(end, 9).trimmed().startsWith(':');
        if (isAtCursor || (!cursor.hasSelection() && latin.mid(at, end - at).contains("\\n"))) {
            cursor.setPosition(int(at));
            cursor.setPosition(int(end), QTextCursor::KeepAnchor);
        }
        if (isAtCursor)
            break;
    }
    const ValueView view = viewOf({cursor.selectedText().toUtf8()}, true, {ValueKind::Text});
    if (!view.isString || !view.isEditable())
        return Q_EMIT statusMessage(view.isString ? view.fault : tr("Click into a string first"));
    auto *text = named(new ValueEditor, "stringEditor");
    text->setAccessibleName(tr("String"));
    text->setSyntax(syntaxOf({}, {}, view.text));
    text->setPlainText(toEditorText(view.text));
    text->setMinimumSize(640, 280);
    m_isAsking = true;
    askAboutKey({Tone::Accent,
                 tr("Edit the string as text"),
                 tr("Line breaks and quotes are escaped for you."),
                 {{tr("&Apply"), Question::Kind::Main}, {tr("Cancel")}},
                 text},
                [=, this](int choice) mutable {
                    m_isAsking = false;
                    if (choice == 0 && text->document()->isModified())
                        cursor.insertText(toEditorText(view.toStored(text->utf8())));
                });
}

void ValuePanel::askAboutConflict(KeyDocument::Conflict conflict)
{
    const bool isGone =
        conflict == KeyDocument::Conflict::Deleted || conflict == KeyDocument::Conflict::Expired;
    m_isAsking = true;
    const bool isUnchecked = conflict == KeyDocument::Conflict::Unchecked;
    askAboutKey(conflictQuestion(conflict), [this, isGone, isUnchecked](int choice) {
        m_isAsking = false;
        if (choice == 0 && isUnchecked) // Enough nodes may answer by now.
            return m_document.save(m_sent.value, true);
        if (choice == 0)
            return m_document.overwrite(m_sent.value);
        cancelFollowUps();
        if (choice == 1)
            m_editor->document()->setModified(false);
        if (!isGone && (!isUnchecked || choice == 1))
            handleNewerVersion();
        else if (choice == 1)
            m_document.close();
    });
}

void ValuePanel::finishEditing(std::function<void()> proceed)
{
    if (!isModified())
        return proceed();
    const Question question{
        Tone::Warning,
        tr("Save the changes?"),
        tr("The text of “%1” has changes that are not saved.").arg(displayKey(m_document.key())),
        {{tr("Save"), Question::Kind::Main},
         {tr("Discard changes"), Question::Kind::Destructive},
         {tr("Cancel")}}};
    askAboutKey(question, [this, proceed = std::move(proceed)](int choice) {
        cancelFollowUps(); // An earlier answer may have left some.
        if (choice == 0 && isModified()) {
            m_afterSave = proceed;
            m_isSavePending = true;
            save();
        } else if (choice != 2) {
            m_editor->document()->setModified(false);
            proceed();
        }
    });
}

void ValuePanel::discard()
{
    if (!isModified() || m_document.state() != KeyDocument::State::Ready)
        return;
    const Question question{
        Tone::Warning,
        tr("Discard your changes?"),
        tr("“%1” goes back to what is stored.").arg(displayKey(m_document.key())),
        {{tr("Discard changes"), Question::Kind::Destructive}, {tr("Keep editing")}}};
    askAboutKey(question, [this](int choice) {
        if (choice == 0)
            showValue(true);
        m_document.check();
    });
}

void ValuePanel::askToDelete()
{
    if (!m_document.isOpen() || m_document.isBusy() || !m_document.mayWrite())
        return;
    const QString unsaved =
        isModified() ? QLatin1Char(' ') + tr("Your unsaved text goes with it.") : QString();
    const Question question{
        Tone::Bad,
        tr("Delete this key?"),
        tr("“%1” is deleted in the whole cluster.").arg(displayKey(m_document.key())) + unsaved,
        {{tr("Delete key"), Question::Kind::Destructive}, {tr("Cancel")}}};
    m_isAsking = true;
    askAboutKey(question, [this](int choice) {
        m_isAsking = false;
        if (choice == 0)
            m_document.remove();
    });
}

} // namespace dynakv::admin
