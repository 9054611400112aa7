// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/text/strict_json.h"

namespace dynakv::bulk {

/// Returns the first syntax error in the YAML \a text, or nothing if there is none. A key that
/// comes twice in one mapping is an error too.
std::optional<text::JsonFault> findYamlFault(const QByteArray &text);

} // namespace dynakv::bulk
