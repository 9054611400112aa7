// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/text/strict_json.h"

#include <QString>

#include <optional>

namespace dynakv::admin {

/// The language of a text in the editor. It decides the colours and the check.
enum class Syntax : quint8 { Plain, Json, Yaml, Toml, Ini, Xml };
/// The languages of a value that is stored as text.
inline constexpr Syntax kTextSyntaxes[] = {Syntax::Plain, Syntax::Yaml, Syntax::Toml, Syntax::Ini,
                                           Syntax::Xml};

/// Returns the name of the language for the user.
QString displaySyntax(Syntax syntax);

/// Recognises the language of a text by its media type, else by the extension of its key, else by
/// its first line. Returns one of kTextSyntaxes.
Syntax syntaxOf(const QByteArray &key, const QByteArray &mediaType, const QByteArray &text);

/// Returns whether findFault() checks this language. It checks JSON and YAML.
bool isChecked(Syntax syntax);
/// Returns the first syntax error in the UTF-8 \a text, or nothing if there is none or the language
/// is not checked.
std::optional<text::JsonFault> findFault(Syntax syntax, const QByteArray &text);

} // namespace dynakv::admin
