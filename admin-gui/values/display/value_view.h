// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/text/json_text.h"
#include "admin-gui/values/display/syntax.h"
#include "admin-gui/values/display/value_kind.h"
#include "admin-gui/values/display/value_lines.h"
#include "shared/client/result.h"

#include <QString>

namespace dynakv::admin {

/// The format that the user chose for a value. By default, it is recognised automatically.
struct ValueChoice
{
    std::optional<ValueKind> kind = {};
    bool isAsStored = false; ///< Whether a compressed value is shown without unpacking it.
    std::optional<Syntax> syntax = {}; ///< The language, if the kind is text.
    bool operator==(const ValueChoice &) const = default;
};

/// Describes how a value is shown. Only text of moderate size with short lines gets into the text
/// editor, because Qt's editor needs minutes for a line of a megabyte.
struct ValueView
{
    /// Whether the user can edit the value.
    enum class Edit : quint8 {
        Now,
        OnRequest, ///< Only if the user asks for it, because the editor needs much memory.
        TooLarge,
        LongText, ///< No, because the editor is too slow for one of its lines.
        Never,    ///< No, because the text shown cannot be converted back.
    };

    ValueLines::Form form = ValueLines::Form::Json;
    Edit edit = Edit::Never;
    ValueKind kind = ValueKind::Json;
    Syntax syntax = Syntax::Json; ///< The language in the editor.
    QString packing = {};         ///< The format that was unpacked: `gzip`, `zlib` or empty.
    QString fault = {};           ///< Why the value is not shown in its format, as a sentence.
    /// Set if the value is stored on one line with these spaces, but shown on several lines.
    std::optional<text::JsonSpaces> oneLine = {};
    bool isString = false;     ///< The text is stored as a JSON string.
    bool hasCrLf = false;      ///< The lines of the text end as on Windows.
    bool isCollection = false; ///< The value can be shown as a table.
    bool isTable = false;
    QByteArray text = {}; ///< The JSON, the text, the image file or the raw bytes.

    [[nodiscard]] bool isEditable() const { return edit == Edit::Now; }
    /// Returns whether the text is short enough for the editor, which can fold JSON.
    [[nodiscard]] bool fitsEditor() const;
    /// Returns why the value cannot be edited or is not shown in its format, or an empty text.
    [[nodiscard]] QString hint(qint64 storedBytes) const;
    /// Converts the text of the editor to the form in which it is stored.
    [[nodiscard]] QByteArray toStored(const QByteArray &edited) const;
};

inline constexpr qsizetype kAutoEditBytesMax = qsizetype{256} << 10;
inline constexpr qsizetype kEditBytesMax = qsizetype{4} << 20;
inline constexpr qsizetype kLineBytesMax = qsizetype{64} << 10;

/// Returns whether \a choice shows the stored JSON.
bool isStoredJson(const client::Value &value, const ValueChoice &choice);
/// Returns how to show a value. If it would make the editor slow, it is editable only with
/// \a onRequest.
ValueView viewOf(const client::Value &value, bool onRequest, const ValueChoice &choice = {});
/// Changes \a view to text or a hex dump, because the value is not in the expected format. \a fault
/// is the reason.
void showPlain(ValueView &view, const QString &fault);

/// Converts JSON to text for the editor. Replaces characters by JSON escapes if QTextDocument would
/// treat them as line breaks or uses them internally.
QString toEditorText(QByteArrayView json);
/// Converts the text of the editor back to UTF-8. Pass QTextDocument::toRawText() as \a rawText,
/// because toPlainText() replaces no-break spaces.
QByteArray fromEditorText(QString rawText);

} // namespace dynakv::admin
