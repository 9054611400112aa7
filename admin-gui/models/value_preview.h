// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/result.h"

#include <QString>

namespace dynakv::admin {

/// What a list shows of a value.
struct ValuePreview
{
    const char *icon = "type-unknown"; ///< The name of the icon for its type.
    QString text = {};                 ///< Its start, on one line.
};

ValuePreview previewOf(const client::Value &value);

} // namespace dynakv::admin
