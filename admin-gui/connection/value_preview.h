// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/connection/key_kind.h"
#include "shared/client/result.h"
#include "shared/text/collection.h"

#include <QString>

namespace dynakv::admin {

/// What a list shows of a value.
struct ValuePreview
{
    const char *icon = "type-unknown"; ///< The name of the icon for its type.
    QString text = {};                 ///< Its start, on one line.
    std::optional<KeyKind> kind = {};
};

ValuePreview previewOf(const client::Value &value);
/// Returns a preview such as `5 fields`.
ValuePreview previewOf(text::Collection::Kind kind, qint64 rows);

} // namespace dynakv::admin
