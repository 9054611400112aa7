// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/tables/row_dialog.h"

#include "admin-gui/connection/place.h"
#include "admin-gui/values/display/value_display.h"
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/widgets/banner.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/question_dialog.h"
#include "admin-gui/widgets/text_label.h"
#include "shared/text/strict_json.h"

#include <QComboBox>
#include <QLabel>
#include <QLineEdit>
#include <QPushButton>

#include <limits>

namespace dynakv::admin {

using text::Collection;

RowDialog::RowDialog(RowChange draft, bool mayWrite, QWidget *parent)
    : QDialog(parent)
    , m_draft(std::move(draft))
    , m_textPart(textPartOf(m_draft.seen->kind))
    , m_linePart(m_textPart == RowPart::Value ? RowPart::Name : RowPart::Score)
    , m_line(named(new QLineEdit(this), "rowLine"))
    , m_end(named(new QComboBox(this), "rowEnd"))
    , m_text(new ValueDisplay(this))
    , m_notice(named(new Banner(this), "rowNotice"))
    , m_save(named(new QPushButton(this), "rowSave", "primary"))
{
    const Collection::Kind kind = m_draft.seen->kind;
    const bool isNew = m_draft.row == kNoRow;
    const bool hasLine = kind == Collection::Kind::Hash || kind == Collection::Kind::SortedSet;
    setObjectName(QStringLiteral("rowDialog"));
    setAttribute(Qt::WA_DeleteOnClose);
    setWindowModality(Qt::WindowModal);
    setWindowTitle(isNew ? tr("Add a row") : mayWrite ? tr("Edit the row") : tr("Row"));
    auto *key = setRole(new TextLabel(this), "title");
    key->setFullText(displayNameAndPlace(m_draft.key));
    m_line->setAccessibleName(titleOf(m_linePart, kind));
    m_line->setMaxLength(std::numeric_limits<int>::max());
    m_line->setText(lineOf(bytesOf(*m_draft.entry, m_linePart)));
    m_line->setReadOnly(!mayWrite);
    QLabel *lineLabel = newFieldLabel(QLatin1Char('&') + m_line->accessibleName(), m_line);
    lineLabel->setVisible(hasLine);
    m_line->setVisible(hasLine);
    m_end->setAccessibleName(tr("Position"));
    m_end->addItems({tr("At the end"), tr("At the start")});
    m_end->setVisible(isNew && kind == Collection::Kind::List);
    ValueEditor *const editor = named(m_text->editor(), "rowText");
    editor->setAccessibleName(titleOf(m_textPart, kind));
    QLabel *textLabel = newFieldLabel(QLatin1Char('&') + editor->accessibleName(), editor);
    auto *cancel = named(new QPushButton(mayWrite ? tr("Cancel") : tr("Close"), this), "rowCancel");
    auto *frame = setRole(new QFrame(this), "input");
    fillBox(new QVBoxLayout(frame), QMargins() + 1, 0, {m_text});
    fillBox(new QVBoxLayout(this), kDialogMargins, space::kSmall,
            {key, lineLabel, m_line, fillBox(new QHBoxLayout, {}, 0, {textLabel, spring(), m_end}),
             BoxPart(frame, 1), m_notice, gap(space::kSmall),
             fillBox(new QHBoxLayout, {}, space::kSmall, {spring(), cancel, m_save})});
    resize(620, 480);

    connect(m_save, &QPushButton::clicked, this, [this] { submit(m_draft); });
    connect(cancel, &QPushButton::clicked, this, &RowDialog::reject);
    m_save->setVisible(mayWrite);
    m_save->setDefault(true);
    m_save->setToolTip(tr("Ctrl+Enter"));
    showText();
    setBusy(false);
    if (hasLine && (isNew || !m_text->view().isEditable()))
        m_line->setFocus();
    else if (m_text->view().fitsEditor())
        editor->setFocus();
}

void RowDialog::showText()
{
    const QByteArray bytes = bytesOf(*m_draft.entry, m_textPart);
    m_text->showValue({}, {bytes, !isJsonTree(bytes)}, true, {});
    m_notice->hide();
    if (!m_text->view().isEditable() && !m_line->isReadOnly())
        m_notice->showMessage(
            Tone::Muted, tr("The editor cannot change these bytes, so they stay as they are."));
}

void RowDialog::setBusy(bool isBusy)
{
    m_isBusy = isBusy;
    m_save->setEnabled(!isBusy);
    m_save->setText(isBusy ? tr("Saving…") : m_draft.row == kNoRow ? tr("Add") : tr("Save"));
    m_save->setShortcut(Qt::CTRL | Qt::Key_Return); // A new text removes the shortcut.
    m_line->setEnabled(!isBusy);
    m_text->editor()->setReadOnly(isBusy || m_line->isReadOnly() || !m_text->view().isEditable());
}

void RowDialog::submit(RowChange change)
{
    auto entry = withTyped(*m_draft.entry, m_linePart, m_line->text());
    if (!entry)
        return m_notice->showMessage(Tone::Bad, QString::fromUtf8(entry.error().message));
    if (const ValueEditor &editor = *m_text->editor(); editor.document()->isModified()) {
        const auto fault = editor.isJson() ? editor.fault() : std::nullopt;
        if (fault && !m_isAsTyped) {
            const auto saveAsText = [this, change] {
                m_isAsTyped = true;
                submit(change);
            };
            return m_notice->showMessage(Tone::Bad,
                                         QString::fromUtf8(toText(*fault)) + QLatin1Char('.'),
                                         {tr("Save as text"), saveAsText});
        }
        (m_textPart == RowPart::Value ? entry->value : entry->name) =
            fault ? editor.utf8() : m_text->view().toStored(editor.utf8());
    }
    if (m_draft.seenEntry() && *entry == *m_draft.seenEntry())
        return accept();
    change.entry = *entry;
    change.isAtHead = m_end->currentIndex() == 1;
    m_notice->hide();
    setBusy(true);
    Q_EMIT saveRequested(change);
}

void RowDialog::showRefusal(const QString &why, const std::optional<RowChange> &forced)
{
    setBusy(false);
    if (forced)
        m_notice->showMessage(Tone::Warning, why,
                              {tr("Save anyway"), [this, change = *forced] { submit(change); }});
    else
        m_notice->showMessage(Tone::Bad, why);
}

void RowDialog::reject()
{
    if (!m_isBusy && !m_line->isModified() && !m_text->editor()->document()->isModified())
        return QDialog::reject();
    const auto close = [this] { QDialog::reject(); };
    if (m_isBusy)
        return ask(this, {Tone::Warning,
                          tr("Close without waiting?"),
                          tr("No node has answered yet. The row may still be saved."),
                          {{tr("Close"), Question::Kind::Plain, close}, {tr("Wait")}}});
    ask(this, {Tone::Warning,
               tr("Discard your changes?"),
               tr("What you typed has not been saved."),
               {{tr("Discard"), Question::Kind::Destructive, close}, {tr("Keep editing")}}});
}

} // namespace dynakv::admin
