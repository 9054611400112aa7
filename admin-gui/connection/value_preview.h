// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/connection/key_kind.h"
#include "shared/client/result.h"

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

} // namespace dynakv::admin
