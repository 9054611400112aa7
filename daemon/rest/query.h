// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArray>

#include <array>
#include <optional>
#include <utility>
#include <vector>

namespace dynakv::rest {

/// Names of parameters; null pointers fill the rest.
using ParameterNames = std::array<const char *, 15>;

/// The parameters of a request, percent-decoded once to bytes. A `+` stays a plus, as in keys.
class Query
{
public:
    /// Returns Invalid if a parameter appears twice or a `%` is malformed.
    static base::Result<Query> parse(QByteArrayView text);

    /// Returns the first parameter that is not in \a known.
    [[nodiscard]] std::optional<QByteArray> unknown(const ParameterNames &known) const;

    [[nodiscard]] std::optional<QByteArray> value(const char *name) const;
    [[nodiscard]] bool has(const char *name) const { return value(name).has_value(); }
    /// `?name`, `=true` and `=1` are true; `=false`, `=0` and a missing parameter are false.
    [[nodiscard]] base::Result<bool> flag(const char *name) const;
    /// Returns a decimal number from \a least to \a most, or \a absent if the parameter is missing.
    [[nodiscard]] base::Result<qint64> number(const char *name, qint64 absent, qint64 least,
                                              qint64 most) const;

private:
    std::vector<std::pair<QByteArray, QByteArray>> m_parameters = {};
};

} // namespace dynakv::rest
