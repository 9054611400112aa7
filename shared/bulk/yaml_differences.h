// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/text/strict_json.h"

namespace dynakv::bulk {

/// Returns the first place where libyaml would silently read something else than YAML 1.2 says.
/// It leaves all other faults to readYaml(). \a text is valid UTF-8 whose lines end with a line
/// feed.
std::optional<text::JsonFault> findYamlMisreading(const QByteArray &text);

} // namespace dynakv::bulk
