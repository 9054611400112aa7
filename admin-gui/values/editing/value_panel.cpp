// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/editing/value_panel.h"

#include "admin-gui/connection/place.h"
#include "admin-gui/values/display/value_display.h"
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/values/display/value_find_bar.h"
#include "admin-gui/values/display/value_kind_button.h"
#include "admin-gui/values/editing/heap.h"
#include "admin-gui/values/editing/value_files.h"
#include "admin-gui/values/editing/value_footer.h"
#include "admin-gui/values/editing/value_header.h"
#include "admin-gui/values/tables/collection_table.h"
#include "admin-gui/values/tables/row_editing.h"
#include "admin-gui/values/tables/row_reader.h"
#include "admin-gui/widgets/banner.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/empty_state.h"
#include "admin-gui/widgets/expiry_popover.h"
#include "admin-gui/widgets/parts.h"
#include "shared/text/json_text.h"
#include "shared/text/strict_json.h"
#include "shared/text/collection.h"

#include <QDateTime>
#include <QLabel>
#include <QPushButton>
#include <QStackedWidget>
#include <QTextBlock>
#include <QToolButton>

#include <utility>

namespace dynakv::admin {

constexpr int kCheckDelayMs = 150;

ValuePanel::ValuePanel(Session &session, QWidget *parent)
    : QWidget(parent)
    , m_document(session)
    , m_stack(new QStackedWidget(this))
    , m_empty(new EmptyState(this))
    , m_page(new QWidget(this))
    , m_notice(named(new Banner(this), "valueNotice"))
    , m_display(new ValueDisplay(this))
    , m_editor(m_display->editor())
    , m_saver(new ValueSaver(m_document, *m_display, *m_notice, this))
    , m_header(new ValueHeader(m_document, *m_display, this))
    , m_footer(new ValueFooter(m_document, *m_display, this))
{
    setObjectName(QStringLiteral("valuePanel"));
    setAttribute(Qt::WA_StyledBackground);
    fillBox(new QVBoxLayout(m_page), {}, 0, {m_header, BoxPart(m_display, 1), m_notice, m_footer});
    m_stack->addWidget(m_empty);
    m_stack->addWidget(m_page);
    fillBox(new QVBoxLayout(this), {}, 0, {m_stack});

    m_checkTimer.setSingleShot(true);
    m_checkTimer.setInterval(kCheckDelayMs);
    connect(&m_checkTimer, &QTimer::timeout, this, &ValuePanel::checkText);
    connect(m_editor, &QPlainTextEdit::textChanged, this, [this] { m_checkTimer.start(); });
    connect(m_editor->document(), &QTextDocument::modificationChanged, this,
            &ValuePanel::updateControls);
    connect(m_display, &ValueDisplay::shown, this, &ValuePanel::refreshDetails);
    connect(&m_display->table(), &CollectionTable::typed, this, &ValuePanel::updateControls);
    connect(m_empty, &EmptyState::actionTriggered, this, [this] { m_document.reload(); });
    returnLargeBlocksImmediately();
    m_expiryTimer.start(1000);
    connect(&m_expiryTimer, &QTimer::timeout, this, &ValuePanel::updateExpiry);
    connectParts();
    connectDocument();
    connectSaver();
    showDocument();
}

void ValuePanel::connectParts()
{
    auto *editing = new RowEditing(m_document, m_display->table(), this);
    auto *reader = new RowReader(m_document, m_display->table(), this);
    connect(editing, &RowEditing::statusMessage, this, &ValuePanel::statusMessage);
    connect(editing, &RowEditing::written, reader, &RowReader::restart);
    connect(reader, &RowReader::failed, this, &ValuePanel::statusMessage);
    connect(reader, &RowReader::loaded, m_header, &ValueHeader::showFacts);
    connect(&m_header->kindButton(), &ValueKindButton::chosen, this,
            [this](const ValueChoice &choice) {
                m_display->showValue(m_document.key(), m_document.value(), false, choice);
            });
    using enum ValueHeader::Tool;
    const auto onClick = [this](ValueHeader::Tool tool, auto *receiver, auto run) {
        connect(&m_header->tool(tool), &QToolButton::clicked, receiver, run);
    };
    onClick(Format, this, &ValuePanel::format);
    onClick(Minify, this, &ValuePanel::minify);
    onClick(String, this, &ValuePanel::editString);
    onClick(Find, &m_display->findBar(), &ValueFindBar::open);
    onClick(History, this, &ValuePanel::historyRequested);
    onClick(Locate, this, &ValuePanel::locateRequested);
    onClick(Rename, this, [this] { Q_EMIT duplicateRequested(true); });
    onClick(Duplicate, this, [this] { Q_EMIT duplicateRequested(false); });
    onClick(Delete, m_saver, &ValueSaver::askToDelete);
    onClick(Expiry, this, &ValuePanel::askForExpiry);
    onClick(Flag, this, &ValuePanel::toggleFlag);
    onClick(Favourite, this, &ValuePanel::favouriteToggled);
    connect(m_footer, &ValueFooter::saveRequested, m_saver, &ValueSaver::save);
    connect(m_footer, &ValueFooter::discardRequested, m_saver, &ValueSaver::askToDiscard);
    connect(m_footer, &ValueFooter::toFileRequested, this, &ValuePanel::saveToFile);
    connect(m_footer, &ValueFooter::fromFileRequested, m_saver, &ValueSaver::replaceFromFile);
}

void ValuePanel::setFavourite(bool isOn)
{
    m_header->setFavourite(isOn);
}

std::optional<ValuePanel::Draft> ValuePanel::draft() const
{
    if (!m_saver->isModified())
        return std::nullopt;
    const ValueView &view = m_display->view();
    return Draft{m_document.value(), m_editor->utf8(), view.kind, view.oneLine.has_value()};
}

void ValuePanel::openDraft(const QByteArray &key, const Draft &draft)
{
    m_document.openWith(key, draft.base);
    m_display->showValue(key, draft.base, true, {draft.kind});
    if (!draft.isOnOneLine)
        m_display->storeAsShown();
    m_editor->replaceText(toEditorText(draft.text));
    checkText();
}

void ValuePanel::connectDocument()
{
    connect(&m_document, &KeyDocument::stateChanged, this, &ValuePanel::showDocument);
    connect(&m_document, &KeyDocument::loaded, this, [this] { showValue(false); });
    connect(&m_document, &KeyDocument::loadFailed, this, [this](const QString &why, bool isGone) {
        if (isGone)
            m_empty->setContent(
                "empty", tr("This key no longer exists"),
                tr("“%1” was deleted or has expired.").arg(displayNameAndPlace(m_document.key())));
        else
            m_empty->setContent("warning", tr("The value could not be read"), why, tr("Try again"));
    });
    connect(&m_document, &KeyDocument::outdated, this, &ValuePanel::showOutdated);
    connect(&m_document, &KeyDocument::removed, this, [this](const QByteArray &key) {
        Q_EMIT statusMessage(tr("Deleted “%1”").arg(displayNameAndPlace(key)));
    });
    connect(&m_document, &KeyDocument::expiryChanged, this, [this](const QByteArray &key) {
        Q_EMIT statusMessage(tr("Changed the expiry of “%1”").arg(displayNameAndPlace(key)));
        updateExpiry();
    });
    connect(&m_document, &KeyDocument::expiryFailed, this,
            [this](const QString &why, bool outcomeUnknown) {
                const QString text = outcomeUnknown
                                         ? tr("It is not known whether the expiry was changed: %1")
                                         : tr("The expiry was not changed: %1");
                m_notice->showMessage(Tone::Bad, text.arg(why));
            });
    connect(&m_document, &KeyDocument::removeRefused, this, [this] {
        Q_EMIT statusMessage(tr("The key was not deleted"));
        m_notice->showMessage(Tone::Warning,
                              tr("Not deleted: the value has changed since you opened it."),
                              {tr("Show the new value"), [this] { m_document.reload(); }});
    });
    connect(&m_document, &KeyDocument::removeFailed, this,
            [this](const QString &why, bool outcomeUnknown) {
                Q_EMIT statusMessage({});
                m_notice->showMessage(
                    Tone::Bad, outcomeUnknown
                                   ? tr("It is not known whether the key was deleted: %1").arg(why)
                                   : tr("The key was not deleted: %1").arg(why));
            });
}

void ValuePanel::connectSaver()
{
    connect(m_saver, &ValueSaver::statusMessage, this, &ValuePanel::statusMessage);
    connect(m_saver, &ValueSaver::faultFound, this, &ValuePanel::checkText);
    connect(m_saver, &ValueSaver::discarded, this, [this] { showValue(true); });
    connect(m_saver, &ValueSaver::saveStarted, this, [this] { m_news.clear(); });
    connect(m_saver, &ValueSaver::saved, this, [this] {
        m_header->showFacts();
        showNotice();
        updateControls();
    });
}

void ValuePanel::showDocument()
{
    using State = KeyDocument::State;
    const State state = m_document.state();
    if (state == State::Removing)
        Q_EMIT statusMessage(tr("Deleting “%1”…").arg(displayNameAndPlace(m_document.key())));
    if (state == State::Empty) {
        clearValue();
        m_empty->setContent(
            "key", tr("Select a key to see its value"),
            tr("Ctrl+L finds a key, Ctrl+N creates one, Ctrl+K lists all commands."));
    }
    if (state == State::Loading) {
        clearValue();
        m_header->showLoading();
    }
    m_stack->setCurrentWidget(hasPage() ? m_page : static_cast<QWidget *>(m_empty));
    updateControls();
}

bool ValuePanel::hasPage() const
{
    return m_document.isOpen() && m_document.state() != KeyDocument::State::Failed;
}

bool ValuePanel::canWrite() const
{
    return m_document.state() == KeyDocument::State::Ready && m_document.mayWrite();
}

bool ValuePanel::canType() const
{
    return m_display->view().isEditable() && (canWrite() || m_document.isBusy());
}

void ValuePanel::clearValue()
{
    const bool wasLarge = m_display->shownBytes() > kAutoEditBytesMax;
    m_news.clear();
    m_display->clear();
    m_notice->hide();
    if (wasLarge)
        returnFreeMemory();
}

void ValuePanel::showValue(bool isForEditing)
{
    const bool isSameKey = std::exchange(m_shownKey, m_document.key()) == m_document.key();
    m_display->showValue(m_document.key(), m_document.value(), isForEditing,
                         isSameKey ? ValueChoice(m_display->choice()) : ValueChoice());
}

void ValuePanel::refreshDetails()
{
    m_header->kindButton().setView(m_display->view(), m_display->choice());
    m_header->showFacts();
    showNotice();
    checkText();
    updateControls();
}

/// Updates the times. Reads the key again when it expires, unless there is unsaved text.
void ValuePanel::updateExpiry()
{
    const qint64 expiry = m_document.expiresAtMs();
    if (m_document.state() != KeyDocument::State::Ready || !m_display->isShown())
        return;
    m_saver->checkMissedChange();
    m_header->showFacts();
    if (expiry != 0 && expiry <= QDateTime::currentMSecsSinceEpoch() && !m_saver->isModified() &&
        !m_saver->isAsking())
        m_document.refresh();
}

void ValuePanel::showNotice()
{
    const ValueView &view = m_display->view();
    const QString notice =
        QString(m_news + QLatin1Char(' ') + view.hint(m_document.value().bytes.size())).trimmed();
    BannerAction edit;
    if (view.edit == ValueView::Edit::OnRequest)
        edit = {tr("Edit"), [this] { showValue(true); }};
    if (notice.isEmpty() || view.isTable)
        m_notice->hide();
    else
        m_notice->showMessage(view.fault.isEmpty() ? Tone::Muted : Tone::Warning, notice, edit);
}

void ValuePanel::showOutdated(const std::optional<client::Value> &stored)
{
    if (!stored && m_saver->isModified())
        return m_notice->showMessage(
            Tone::Warning, tr("This key was deleted or has expired. Your text is kept here."));
    if (!stored || m_saver->isModified() || m_saver->isAsking())
        return m_saver->handleNewerVersion();
    // A large value would leave the editor, which the user has just asked for.
    if (m_display->view().isEditable() && m_document.value().bytes.size() > kAutoEditBytesMax)
        return m_notice->showMessage(Tone::Accent, tr("This key was changed after you opened it."),
                                     {tr("Show the new value"), [this] { m_document.reload(); }});
    m_document.markAsSeen(*stored, KeyDocument::expiryOf(stored->ttlSeconds));
    m_news = tr("This key was changed at %1. You see the new value.")
                 .arg(displayTime(stored->updatedAtMs));
    m_display->showUpdate(*stored);
}

bool ValuePanel::isModified() const
{
    return m_saver->isModified() || m_display->table().hasTypedCell();
}

void ValuePanel::checkText()
{
    m_checkTimer.stop();
    m_footer->checkText(m_saver->takesAnyText());
    updateControls();
}

void ValuePanel::updateControls()
{
    m_editor->setReadOnly(!canType());
    m_header->showState(isModified(), m_footer->hasJsonFault(), flag());
    m_footer->showState(isModified());
    Q_EMIT stateChanged();
}

std::optional<bool> ValuePanel::flag() const
{
    constexpr int lengthMax = 16; // With white space.
    if (!m_display->view().isEditable() || !m_editor->isJson() ||
        m_editor->document()->characterCount() > lengthMax)
        return std::nullopt;
    const QByteArray json = m_editor->utf8().trimmed();
    return json == "true" || json == "false" ? std::optional(json == "true") : std::nullopt;
}

void ValuePanel::toggleFlag()
{
    if (const std::optional<bool> isOn = flag(); isOn && canType()) {
        m_editor->replaceText(*isOn ? QStringLiteral("false") : QStringLiteral("true"));
        if (m_editor->utf8() == m_document.value().bytes.trimmed() && !m_document.isBusy())
            m_editor->document()->setModified(false);
        checkText();
    }
}

void ValuePanel::askForExpiry()
{
    if (!canWrite())
        return;
    auto *popover = new ExpiryPopover(m_document.expiresAtMs() != 0, this,
                                      m_header->tool(ValueHeader::Tool::Expiry));
    connect(popover, &ExpiryPopover::chosen, this, [this, key = m_document.key()](qint64 seconds) {
        if (key == m_document.key())
            m_document.changeExpiry(seconds);
    });
}

void ValuePanel::focusValue()
{
    for (QWidget *view : m_display->findChildren<QAbstractScrollArea *>())
        if (view->isVisible())
            view->setFocus();
}

void ValuePanel::format()
{
    if (canReformat())
        replaceLayout(text::prettyJson(m_editor->utf8()));
}

void ValuePanel::minify()
{
    if (!canReformat())
        return;
    const QByteArray compact = text::compactJson(m_editor->utf8());
    if (compact.size() > kLineBytesMax)
        return m_notice->showMessage(Tone::Warning,
                                     tr("The value would be a line of %1, too long to edit.")
                                         .arg(displaySize(compact.size())));
    replaceLayout(compact);
}

bool ValuePanel::canReformat() const
{
    return canType() && m_editor->isJson() && !m_editor->fault();
}

void ValuePanel::replaceLayout(const QByteArray &json)
{
    m_display->storeAsShown();
    if (json != m_editor->utf8())
        m_editor->replaceText(toEditorText(json));
    checkText();
}

void ValuePanel::find(int step)
{
    if (hasPage())
        m_display->findBar().find(step);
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
        return Q_EMIT statusMessage(view.isString ? view.fault
                                                  : tr("Put the cursor in a string first"));
    auto *text = named(new ValueEditor, "stringEditor");
    text->setAccessibleName(tr("String"));
    text->setSyntax(syntaxOf({}, {}, view.text));
    text->setPlainText(toEditorText(view.text));
    text->setMinimumSize(640, 280);
    const auto apply = [=]() mutable {
        if (text->document()->isModified())
            cursor.insertText(toEditorText(view.toStored(text->utf8())));
    };
    m_saver->askAboutValue({Tone::Accent,
                            tr("Edit the string as text"),
                            tr("Line breaks and quotes are escaped for you."),
                            {{tr("&Apply"), Question::Kind::Main, apply}, {tr("Cancel")}},
                            text});
}

void ValuePanel::saveToFile()
{
    if (m_document.state() != KeyDocument::State::Ready)
        return;
    if (isPaged(m_document.value()))
        return Q_EMIT statusMessage(tr("This collection is too large for that. Export its key."));
    const auto write = [this, bytes = m_document.value().bytes](const QString &path) {
        if (const auto written = writeValueFile(path, bytes))
            Q_EMIT statusMessage(tr("Saved %1 to %2").arg(displaySize(bytes.size()), path));
        else
            m_notice->showMessage(Tone::Bad, QString::fromUtf8(written.error().message));
    };
    askForFile(this, tr("Save the stored value to a file"),
               fileNameFor(m_document.value(), m_document.key()), write);
}

} // namespace dynakv::admin
