// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/editing/value_footer.h"

#include "admin-gui/values/display/value_display.h"
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/values/editing/key_document.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/icon.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/text_label.h"

#include <QPushButton>
#include <QToolButton>

namespace dynakv::admin {

ValueFooter::ValueFooter(const KeyDocument &document, const ValueDisplay &display, QWidget *parent)
    : QFrame(parent)
    , m_document(document)
    , m_display(display)
    , m_checkIcon(named(new QLabel(this), "valueCheckIcon"))
    , m_check(named(new TextLabel(this), "valueCheck"))
    , m_toFile(
          newTool("toFileButton", icon("download"), tr("Save the stored value to a file"), this))
    , m_fromFile(
          newTool("fromFileButton", icon("upload"), tr("Replace the value with a file"), this))
    , m_discard(named(new QPushButton(tr("Discard"), this), "discardButton"))
    , m_save(named(new QPushButton(tr("Save"), this), "saveButton", "primary"))
{
    setRole(this, "panelFooter");
    m_toFile->setText(tr("To file"));
    m_fromFile->setText(tr("From file"));
    m_save->setToolTip(tr("Save (Ctrl+S) stores your changes on more than half of the nodes.\n"
                          "It keeps what other clients have changed, and asks if you both\n"
                          "have changed the same part."));
    m_discard->setToolTip(tr("Go back to the stored value"));
    fillBox(new QHBoxLayout(this), {space::kLarge, space::kSmall, space::kMedium, space::kSmall},
            space::kSmall,
            {m_checkIcon, BoxPart(m_check, 1),
             fillBox(new QHBoxLayout, {}, 0, {m_toFile, m_fromFile}), m_discard, m_save});
    connect(m_toFile, &QToolButton::clicked, this, &ValueFooter::toFileRequested);
    connect(m_fromFile, &QToolButton::clicked, this, &ValueFooter::fromFileRequested);
    connect(m_discard, &QPushButton::clicked, this, &ValueFooter::discardRequested);
    connect(m_save, &QPushButton::clicked, this, &ValueFooter::saveRequested);
    connect(&display, &ValueDisplay::shown, this,
            [this] { setVisible(!m_display.view().isTable); });
}

void ValueFooter::resizeEvent(QResizeEvent *event)
{
    constexpr int kLabelsWidthMin = 900;
    QFrame::resizeEvent(event);
    for (QToolButton *tool : {m_toFile, m_fromFile})
        tool->setToolButtonStyle(width() >= kLabelsWidthMin ? Qt::ToolButtonTextBesideIcon
                                                            : Qt::ToolButtonIconOnly);
}

void ValueFooter::checkText(bool takesAnyText)
{
    ValueEditor &editor = *m_display.editor();
    const bool canEdit =
        m_display.view().isEditable() && m_document.isOpen() && m_document.mayWrite();
    const bool isAnyText = canEdit && takesAnyText;
    const auto fault = canEdit && !isAnyText ? editor.fault() : std::nullopt;
    m_hasJsonFault = fault && editor.isJson();
    editor.markFaultyLine(fault ? fault->line : 0);
    const QString facts = m_display.view().oneLine
                              ? tr("stored on one line")
                              : displayCount(editor.blockCount(), tr("1 line"), tr("%1 lines"));
    const auto say = [this](const char *iconName, Tone tone, const QString &text) {
        setRole(m_check, tone == Tone::Bad ? "bad" : "muted")->setFullText(text);
        m_checkIcon->setPixmap(iconPixmap(iconName, tone, 18, devicePixelRatioF()));
    };
    const QString language = displaySyntax(editor.syntax());
    if (fault)
        say("error", Tone::Bad, QString::fromUtf8(toText(*fault)));
    else if (isAnyText)
        say("text", Tone::Muted, tr("Redis string  ·  %1").arg(facts));
    else if (canEdit && isChecked(editor.syntax()))
        say("good", Tone::Good, tr("Valid %1  ·  %2").arg(language, facts));
    else if (canEdit)
        say("text", Tone::Muted, tr("%1, not checked  ·  %2").arg(language, facts));
    else
        say("lock", Tone::Muted,
            m_document.mayWrite() ? tr("Read only") : tr("Read only: you may not change this key"));
}

void ValueFooter::showState(bool isModified)
{
    const bool isReady = m_document.state() == KeyDocument::State::Ready;
    m_toFile->setEnabled(isReady);
    m_fromFile->setEnabled(isReady && m_document.mayWrite());
    m_discard->setEnabled(isReady && isModified);
    m_save->setEnabled(isReady && m_document.mayWrite() && isModified && !m_hasJsonFault);
    m_save->setText(m_document.state() == KeyDocument::State::Saving ? tr("Saving…") : tr("Save"));
}

} // namespace dynakv::admin
