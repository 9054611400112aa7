// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/tables/row_inspector.h"

#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/values/display/value_view.h"
#include "admin-gui/values/tables/cell_text.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/text_label.h"

namespace dynakv::admin {

RowInspector::RowInspector(QWidget *parent)
    : QWidget(parent)
    , m_title(named(new TextLabel(this), "inspectorTitle", "muted"))
    , m_text(named(new ValueEditor(this), "rowInspector"))
{
    m_title->setContentsMargins(space::kMedium, space::kSmall, space::kMedium, space::kSmall);
    m_text->setAccessibleName(tr("The selected row"));
    m_text->setReadOnly(true);
    m_text->setWrapping(true);
    m_text->setMinimumHeight(48);
    fillBox(
        new QVBoxLayout(this), {}, 0,
        {fillBox(new QHBoxLayout, {space::kMedium, space::kTiny, 0, space::kTiny}, 0, {m_title}),
         BoxPart(m_text, 1)});
    hide();
}

void RowInspector::showRow(const text::Collection::Entry *entry, text::Collection::Kind kind)
{
    constexpr qsizetype kShownBytesMax = qsizetype{32} << 10;
    // A job stays readable when a worker has taken it.
    if (entry == nullptr)
        return m_title->setFullText(tr("The row that was selected last"));
    show();
    const RowPart part = textPartOf(kind);
    QStringList title{part == RowPart::Value ? excerptOf(entry->name) : titleOf(part, kind)};
    const auto timePart = timePartOf(kind);
    if (const auto unixMs = timePart ? unixMsOf(bytesOf(*entry, *timePart)) : std::nullopt)
        title += displayTime(*unixMs);
    const QByteArray bytes = bytesOf(*entry, part);
    title += bytes.size() > kShownBytesMax ? tr("the start of %1").arg(displaySize(bytes.size()))
                                           : displaySize(bytes.size());
    m_title->setFullText(title.join(QStringLiteral("  ·  ")));
    if (std::exchange(m_shown, bytes) == bytes)
        return;
    const QByteArray start = bytes.left(kShownBytesMax);
    const bool isJson = isJsonTree(start);
    m_text->setSyntax(isJson ? Syntax::Json : Syntax::Plain);
    m_text->setPlainText(isJson ? toEditorText(text::prettyJson(start))
                         : start.isValidUtf8() && !start.contains('\0') ? toEditorText(start)
                                                                        : displayKey(start));
}

} // namespace dynakv::admin
