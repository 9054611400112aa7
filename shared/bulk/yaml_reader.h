// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/text/strict_json.h"

#include <functional>

namespace dynakv::bulk {

/// The time that libyaml needs grows with the square of the depth.
inline constexpr int kYamlLevelsMax = 100;

/// One step of a YAML text.
struct YamlEvent
{
    enum class Kind : quint8 { Scalar, Alias, Sequence, Mapping, End };

    Kind kind = Kind::Scalar;
    QByteArray value = {};  ///< The text of a scalar.
    QByteArray anchor = {}; ///< For an alias, the anchor that it names.
    QByteArray tag = {};
    bool isPlain = false; ///< A scalar without quotes, whose text decides its type.
    int line = 1;
};

/// Returns why an event is refused, as a clause. Empty if it is accepted.
using YamlHandler = std::function<QByteArray(const YamlEvent &)>;

/// Passes the nodes of all documents in \a text to \a handler, and returns the first fault. A key
/// that comes twice in one mapping is a fault too.
std::optional<text::JsonFault> readYaml(const QByteArray &text, const YamlHandler &handler);

/// Returns the first fault that YAML itself forbids, or more than 100 levels. The check ends
/// without a fault where the text has something valid that readYaml() cannot read.
std::optional<text::JsonFault> findYamlFault(const QByteArray &text);

} // namespace dynakv::bulk
