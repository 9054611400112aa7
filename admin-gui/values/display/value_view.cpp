// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/value_view.h"

#include "admin-gui/values/display/value_unpack.h"
#include "admin-gui/widgets/display_text.h"
#include "shared/text/collection.h"
#include "shared/text/strict_json.h"

namespace dynakv::admin {
namespace {

ValueLines::Form formOf(ValueKind kind)
{
    return kind == ValueKind::Text                              ? ValueLines::Form::Text
           : kind == ValueKind::Image || kind == ValueKind::Hex ? ValueLines::Form::Hex
                                                                : ValueLines::Form::Json;
}

void setContent(ValueView &view, const ReadValue &content)
{
    view.kind = content.kind;
    view.form = formOf(content.kind);
    view.text = content.text;
}

/// Returns whether the editor shows \a text without delay. It lays out visible lines as a whole.
bool isQuickToShow(const QByteArray &text)
{
    return text.size() <= kLineBytesMax ||
           (text.size() <= kAutoEditBytesMax && text::longestLine(text) <= 4096);
}

ValueView::Edit editFor(const QByteArray &text, bool onRequest)
{
    using Edit = ValueView::Edit;
    return text.size() > kEditBytesMax               ? Edit::TooLarge
           : text::longestLine(text) > kLineBytesMax ? Edit::LongText
           : onRequest || isQuickToShow(text)        ? Edit::Now
                                                     : Edit::OnRequest;
}

/// A text can be edited only if the editor gives back each of its bytes.
ValueView viewOfText(const QByteArray &text, bool onRequest, bool isString)
{
    ValueView view{.edit = editFor(text, onRequest), .hasCrLf = text.contains("\r\n")};
    setContent(view, {ValueKind::Text, text});
    if (view.isEditable() && view.toStored(fromEditorText(toEditorText(text))) != text) {
        view.edit = ValueView::Edit::Never;
        view.fault =
            tr("This text is read only: the editor would change its line ends or other bytes.");
    }
    view.isString = isString;
    return view;
}

ValueView viewOfStoredJson(const QByteArray &json, bool onRequest)
{
    ValueView view;
    const qsizetype longest = text::longestLine(json);
    if (longest == json.size() && longest > 2 && (json.startsWith('{') || json.startsWith('[')))
        view.oneLine = text::spacesOf(json);
    if (longest > kLineBytesMax && !view.oneLine)
        view.oneLine = text::JsonSpaces();
    view.text = view.oneLine ? text::prettyJson(json) : json;
    view.edit = editFor(view.text, onRequest);
    return view;
}

} // namespace

bool ValueView::fitsEditor() const
{
    return isEditable() || (form == ValueLines::Form::Json && isQuickToShow(text));
}

QString ValueView::hint(qint64 storedBytes) const
{
    switch (edit) {
    case Edit::Now:
        return {};
    case Edit::OnRequest:
        return tr("This value is large (%1), so it opens read only.").arg(displaySize(storedBytes));
    case Edit::TooLarge:
        return tr("This value is too large to edit here (%1). It is read only, but you can replace "
                  "it with a file.")
            .arg(displaySize(storedBytes));
    case Edit::LongText:
        return tr("This value has a line of more than 64 KiB. It is read only, but you can replace "
                  "it with a file.");
    case Edit::Never:
        break;
    }
    return fault;
}

QByteArray ValueView::toStored(const QByteArray &edited) const
{
    const QByteArray lines = hasCrLf ? QByteArray(edited).replace('\n', "\r\n") : edited;
    return isString  ? dynakv::text::toJsonString(lines)
           : oneLine ? text::compactJson(lines, *oneLine)
                     : lines;
}

bool isStoredJson(const client::Value &value, const ValueChoice &choice)
{
    return (!value.isRaw || text::tableKindOf(value.contentType)) &&
           choice.kind.value_or(ValueKind::Json) == ValueKind::Json;
}

ValueView viewOf(const client::Value &value, bool onRequest, const ValueChoice &choice)
{
    const bool wantsText =
        choice.kind ? choice.kind == ValueKind::Text : value.bytes.contains("\\n");
    if (const auto string =
            wantsText && !value.isRaw ? text::fromJsonString(value.bytes.trimmed()) : std::nullopt)
        return viewOfText(*string, onRequest, true);
    if (isStoredJson(value, choice))
        return viewOfStoredJson(value.bytes, onRequest);
    ValueView view;
    QByteArray bytes = value.bytes;
    if (const auto unpacked = choice.isAsStored ? std::nullopt : unpack(bytes)) {
        if (!unpacked->bytes) {
            view.text = bytes;
            showPlain(view, unpacked->fault);
            return view;
        }
        view.packing = unpacked->format;
        bytes = *unpacked->bytes;
    }
    if (!choice.kind) {
        setContent(view, readValue(bytes, value.contentType));
    } else if (const auto text = readValueAs(*choice.kind, bytes)) {
        setContent(view, {*choice.kind, *text});
    } else {
        view.text = bytes;
        showPlain(view, tr("This value is not %1.").arg(displayKind(*choice.kind)));
    }
    if (value.isRaw && view.kind == ValueKind::Text && view.packing.isEmpty() &&
        view.fault.isEmpty())
        return viewOfText(bytes, onRequest, false);
    return view;
}

void showPlain(ValueView &view, const QString &fault)
{
    setContent(view, readPlain(view.text));
    view.fault = fault;
}

QString toEditorText(QByteArrayView json)
{
    // QString::fromUtf8() drops a byte order mark at the start, but valid JSON has none there.
    QString text = QString::fromUtf8(json);
    text.replace(QLatin1String("\r\n"), QLatin1String("\n"));
    text.replace(QLatin1Char('\r'), QLatin1Char('\n'));
    for (const char16_t taken : {u'\u2028', u'\u2029', u'\uFDD0', u'\uFDD1', u'\uFFFC'})
        if (text.contains(QChar(taken)))
            text.replace(QChar(taken),
                         QStringLiteral("\\u%1").arg(ushort(taken), 4, 16, QLatin1Char('0')));
    return text;
}

QByteArray fromEditorText(QString rawText)
{
    rawText.replace(QChar::ParagraphSeparator, QLatin1Char('\n'));
    rawText.replace(QChar::LineSeparator, QLatin1Char('\n'));
    return rawText.toUtf8();
}

} // namespace dynakv::admin
