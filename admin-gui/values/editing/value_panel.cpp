// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/editing/value_panel.h"

#include "admin-gui/connection/place.h"
#include "admin-gui/values/display/value_display.h"
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/values/display/value_find_bar.h"
#include "admin-gui/values/display/value_kind_button.h"
#include "admin-gui/values/editing/heap.h"
#include "admin-gui/values/editing/value_files.h"
#include "admin-gui/values/tables/collection_table.h"
#include "admin-gui/values/tables/row_editing.h"
#include "admin-gui/widgets/banner.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/empty_state.h"
#include "admin-gui/widgets/expiry_popover.h"
#include "admin-gui/widgets/icon.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/pill.h"
#include "admin-gui/widgets/text_label.h"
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
constexpr int kToolTextWidthMin = 900;
constexpr int kKeyNameWidthMin = 200; ///< The part of the header that labels do not take.

ValuePanel::ValuePanel(Session &session, QWidget *parent)
    : QWidget(parent)
    , m_document(session)
    , m_stack(new QStackedWidget(this))
    , m_empty(new EmptyState(this))
    , m_page(new QWidget(this))
    , m_key(named(new TextLabel(this), "valueKey", "title"))
    , m_place(named(new Pill(this), "valuePlace"))
    , m_kind(new ValueKindButton(this))
    , m_modified(named(new Pill(this), "valueModified"))
    , m_facts(named(new TextLabel(this), "valueFacts", "muted"))
    , m_notice(named(new Banner(this), "valueNotice"))
    , m_display(new ValueDisplay(this))
    , m_editor(m_display->editor())
    , m_saver(new ValueSaver(m_document, *m_display, *m_notice, this))
    , m_checkIcon(new QLabel(this))
    , m_check(named(new TextLabel(this), "valueCheck"))
    , m_save(named(new QPushButton(tr("Save"), this), "saveButton", "primary"))
    , m_discard(named(new QPushButton(tr("Discard"), this), "discardButton"))
{
    setObjectName(QStringLiteral("valuePanel"));
    setAttribute(Qt::WA_StyledBackground);
    fillBox(new QVBoxLayout(m_page), {}, 0,
            {newHeader(), BoxPart(m_display, 1), m_notice, newFooter()});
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
    connect(new RowEditing(m_document, m_display->table(), this), &RowEditing::statusMessage, this,
            &ValuePanel::statusMessage);
    connect(m_kind, &ValueKindButton::chosen, this, [this](const ValueChoice &choice) {
        m_display->showValue(m_document.key(), m_document.value(), false, choice);
    });
    connect(m_save, &QPushButton::clicked, m_saver, &ValueSaver::save);
    connect(m_discard, &QPushButton::clicked, m_saver, &ValueSaver::askToDiscard);
    connect(m_empty, &EmptyState::actionTriggered, this, [this] { m_document.reload(); });
    returnLargeBlocksImmediately();
    m_expiryTimer.start(1000);
    connect(&m_expiryTimer, &QTimer::timeout, this, &ValuePanel::updateExpiry);
    connectDocument();
    connectSaver();
    showDocument();
}

QWidget *ValuePanel::newHeader()
{
    auto *header = setRole(new QFrame(m_page), "panelHeader");
    m_facts->setElideMode(Qt::ElideRight);
    m_modified->setContent(Tone::Warning, tr("Unsaved"));
    const auto add = [header](const char *name, const char *iconName, const QString &help,
                              const QString &label = {}) {
        QToolButton *tool = newTool(name, icon(iconName), help, header);
        tool->setText(label);
        return tool;
    };
    auto *formatTool =
        add("formatButton", "format", tr("Indent the JSON (Ctrl+Shift+F)"), tr("Format"));
    auto *minifyTool = add("minifyButton", "compact",
                           tr("Remove all optional white space (Ctrl+Shift+M)"), tr("Minify"));
    auto *stringTool = add("stringButton", "type-string",
                           tr("Edit the string at the cursor as text (Ctrl+E)"), tr("String"));
    m_find = add("findButton", "search", tr("Find in the value (F3, or Ctrl+F in it)"), tr("Find"));
    auto *history = add("historyButton", "history", tr("History (Ctrl+Shift+H)"), tr("History"));
    connect(history, &QToolButton::clicked, this, &ValuePanel::historyRequested);
    auto *locate = add("locateButton", "locate", tr("Where is this key?"), tr("Nodes"));
    connect(locate, &QToolButton::clicked, this, &ValuePanel::locateRequested);
    auto *rename = add("renameButton", "edit", tr("Rename this key"), tr("Rename"));
    connect(rename, &QToolButton::clicked, this, [this] { Q_EMIT duplicateRequested(true); });
    auto *duplicate = add("duplicateButton", "copy", tr("Duplicate this key"), tr("Duplicate"));
    connect(duplicate, &QToolButton::clicked, this, [this] { Q_EMIT duplicateRequested(false); });
    auto *remove = add("deleteButton", "delete", tr("Delete this key"), tr("Delete"));
    m_expiry = add("expiryButton", "expiry", tr("Change the expiry"));
    m_flag = add("flagButton", "type-true", tr("Switch the flag. Save stores it."));
    for (QToolButton *tool : {m_expiry, m_flag})
        setRole(tool, "chip")->setToolButtonStyle(Qt::ToolButtonTextBesideIcon);
    connect(m_expiry, &QToolButton::clicked, this, &ValuePanel::askForExpiry);
    connect(m_flag, &QToolButton::clicked, this, &ValuePanel::toggleFlag);
    m_textTools = {formatTool, minifyTool, stringTool};
    m_keyTools = {rename, duplicate, remove, history, m_find, locate};
    m_writeTools = {rename, duplicate, remove, m_expiry};
    connect(formatTool, &QToolButton::clicked, this, &ValuePanel::format);
    connect(minifyTool, &QToolButton::clicked, this, &ValuePanel::minify);
    connect(stringTool, &QToolButton::clicked, this, &ValuePanel::editString);
    connect(m_find, &QToolButton::clicked, &m_display->findBar(), &ValueFindBar::open);
    connect(remove, &QToolButton::clicked, m_saver, &ValueSaver::askToDelete);

    fillBox(new QVBoxLayout(header), {space::kLarge, space::kMedium, space::kMedium, space::kSmall},
            space::kTiny,
            {fillBox(new QHBoxLayout, {}, space::kSmall,
                     {m_key, m_place, m_modified, spring(1),
                      fillBox(new QHBoxLayout, {}, 0,
                              {m_find, history, locate, rename, duplicate, remove})}),
             fillBox(new QHBoxLayout, {}, space::kSmall,
                     {m_kind, m_flag, m_expiry, BoxPart(m_facts, 1), formatTool, minifyTool,
                      stringTool, strut(32)})});
    return header;
}

QWidget *ValuePanel::newFooter()
{
    auto *footer = setRole(new QFrame(m_page), "panelFooter");
    m_save->setToolTip(tr("Save (Ctrl+S) stores your changes on more than half of the nodes.\n"
                          "It keeps what other clients have changed, and asks if you both\n"
                          "have changed the same part."));
    m_discard->setToolTip(tr("Go back to the stored value"));
    m_checkIcon->setObjectName(QStringLiteral("valueCheckIcon"));
    m_toFile =
        newTool("toFileButton", icon("download"), tr("Save the stored value to a file"), footer);
    m_toFile->setText(tr("To file"));
    auto *fromFile =
        newTool("fromFileButton", icon("upload"), tr("Replace the value with a file"), footer);
    fromFile->setText(tr("From file"));
    connect(m_toFile, &QToolButton::clicked, this, &ValuePanel::saveToFile);
    connect(fromFile, &QToolButton::clicked, m_saver, &ValueSaver::replaceFromFile);
    m_fileTools = {m_toFile, fromFile};
    m_writeTools.push_back(fromFile);
    fillBox(new QHBoxLayout(footer), {space::kLarge, space::kSmall, space::kMedium, space::kSmall},
            space::kSmall,
            {m_checkIcon, BoxPart(m_check, 1),
             fillBox(new QHBoxLayout, {}, 0, {m_toFile, fromFile}), m_discard, m_save});
    connect(m_display, &ValueDisplay::shown, footer,
            [this, footer] { footer->setVisible(!m_display->view().isTable); });
    return footer;
}

void ValuePanel::resizeEvent(QResizeEvent *event)
{
    QWidget::resizeEvent(event);
    fitLabels();
}

/// Gives labels to as many tools as the width allows. The name and the facts keep their space.
void ValuePanel::fitLabels()
{
    const auto setLabel = [](QToolButton *tool, bool hasLabel) {
        tool->setToolButtonStyle(hasLabel ? Qt::ToolButtonTextBesideIcon : Qt::ToolButtonIconOnly);
    };
    for (const auto &tools : {m_textTools, m_fileTools})
        for (QToolButton *tool : tools)
            setLabel(tool, width() >= kToolTextWidthMin);
    int spare = width() - kKeyNameWidthMin;
    for (QToolButton *tool : m_keyTools) {
        setLabel(tool, false);
        spare -= tool->sizeHint().width();
    }
    for (QToolButton *tool : m_keyTools) {
        spare -= tool->fontMetrics().horizontalAdvance(tool->text()) + space::kSmall;
        setLabel(tool, spare >= 0);
    }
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
        showFacts();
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
        const std::optional<int> database = Place::of(m_document.key()).database();
        m_key->setFullText(displayName(m_document.key()));
        m_place->setContent(Tone::Muted, tr("DB %1").arg(database.value_or(0)));
        m_place->setToolTip(Place::of(m_document.key()).title());
        m_place->setVisible(database.has_value());
        m_kind->setWaiting();
        m_facts->setFullText(tr("Loading…"));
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
    m_kind->setView(m_display->view(), m_display->choice());
    showFacts();
    showNotice();
    checkText();
    updateControls();
}

void ValuePanel::showFacts()
{
    const client::Value &value = m_document.value();
    QStringList facts{displaySize(value.bytes.size())};
    if (!m_display->detail().isEmpty())
        facts += m_display->detail();
    if (const auto kind = text::tableKindOf(value.contentType))
        facts += tr("Redis %1").arg(QString::fromLatin1(toText(*kind)));
    else if (value.isRaw && value.contentType != "application/octet-stream")
        facts += displayKey(value.contentType);
    const qint64 now = QDateTime::currentMSecsSinceEpoch();
    const qint64 expiry = m_document.expiresAtMs();
    m_expiry->setText(expiry == 0    ? tr("No expiry")
                      : expiry > now ? tr("Expires in %1").arg(displayTimeLeft(expiry, now))
                                     : tr("Expired"));
    if (value.updatedAtMs != 0)
        facts.prepend(tr("changed %1").arg(m_document.ageText()));
    m_facts->setFullText(facts.join(QStringLiteral("  ·  ")));
    m_facts->setToolTip(
        toolTipOf(tr("%1\nversion %2").arg(m_facts->fullText(), displayKey(value.version))));
}

/// Updates the times. Reads the key again when it expires, unless there is unsaved text.
void ValuePanel::updateExpiry()
{
    const qint64 expiry = m_document.expiresAtMs();
    if (m_document.state() != KeyDocument::State::Ready || !m_display->isShown())
        return;
    m_saver->checkMissedChange();
    showFacts();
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
    const bool canEdit =
        m_display->view().isEditable() && m_document.isOpen() && m_document.mayWrite();
    const bool isAnyText = canEdit && m_saver->takesAnyText();
    const auto fault = canEdit && !isAnyText ? m_editor->fault() : std::nullopt;
    m_hasJsonFault = fault && m_editor->isJson();
    m_editor->markFaultyLine(fault ? fault->line : 0);
    const QString facts = m_display->view().oneLine
                              ? tr("stored on one line")
                              : displayCount(m_editor->blockCount(), tr("1 line"), tr("%1 lines"));
    const auto show = [this](const char *iconName, Tone tone, const QString &text) {
        setRole(m_check, tone == Tone::Bad ? "bad" : "muted")->setFullText(text);
        m_checkIcon->setPixmap(iconPixmap(iconName, tone, 18, devicePixelRatioF()));
    };
    const QString language = displaySyntax(m_editor->syntax());
    if (fault)
        show("error", Tone::Bad, QString::fromUtf8(toText(*fault)));
    else if (isAnyText)
        show("text", Tone::Muted, tr("Redis string  ·  %1").arg(facts));
    else if (canEdit && isChecked(m_editor->syntax()))
        show("good", Tone::Good, tr("Valid %1  ·  %2").arg(language, facts));
    else if (canEdit)
        show("text", Tone::Muted, tr("%1, not checked  ·  %2").arg(language, facts));
    else
        show("lock", Tone::Muted,
             m_document.mayWrite() ? tr("Read only")
                                   : tr("Read only: you may not change this key"));
    updateControls();
}

void ValuePanel::updateControls()
{
    const bool isReady = m_document.state() == KeyDocument::State::Ready;
    const bool mayWrite = m_document.mayWrite();
    const bool canEdit = canWrite() && m_display->view().isEditable();
    m_editor->setReadOnly(!canType());
    m_kind->setEnabled(isReady && !isModified());
    m_find->setEnabled(m_display->findBar().hasTarget());
    m_modified->setVisible(isModified());
    m_discard->setEnabled(isReady && isModified());
    const std::optional<bool> isOn = flag();
    m_flag->setVisible(isOn.has_value());
    m_flag->setEnabled(canEdit);
    m_flag->setText(isOn == true ? tr("On") : tr("Off"));
    m_flag->setIcon(isOn == true ? icon("type-true", Tone::Good) : icon("type-false", Tone::Muted));
    m_save->setEnabled(canWrite() && isModified() && !m_hasJsonFault);
    m_save->setText(m_document.state() == KeyDocument::State::Saving ? tr("Saving…") : tr("Save"));
    for (QWidget *tool : m_textTools) {
        tool->setVisible(mayWrite && !isOn && m_editor->isJson() && m_display->view().isEditable());
        tool->setEnabled(canEdit && !m_hasJsonFault);
    }
    m_toFile->setEnabled(isReady);
    for (QWidget *tool : m_writeTools)
        tool->setEnabled(canWrite());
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
    auto *popover = new ExpiryPopover(m_document.expiresAtMs() != 0, this, *m_expiry);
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
