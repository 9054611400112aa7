// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/version.h"

#include <algorithm>
#include <optional>
#include <vector>

namespace dynakv::core {

/// The versions in an If-Match or If-None-Match header (RFC 9110, 13.1): a list, or `*` for any.
struct VersionSet
{
    static constexpr int kVersionsMax = 16;

    bool isAny = false;
    std::vector<Version> versions = {}; ///< At most kVersionsMax.

    [[nodiscard]] bool contains(const std::optional<Version> &version) const
    {
        return version &&
               (isAny || std::find(versions.begin(), versions.end(), *version) != versions.end());
    }
    bool operator==(const VersionSet &) const = default;
};

/// What the current value of a key must fulfil, so that a write is done.
struct WriteCondition
{
    std::optional<VersionSet> ifMatch = {};
    std::optional<VersionSet> ifNoneMatch = {};

    [[nodiscard]] bool isEmpty() const { return !ifMatch && !ifNoneMatch; }
    /// \a live: the version of the current value, or nothing if there is none.
    [[nodiscard]] bool holds(const std::optional<Version> &live) const
    {
        return (!ifMatch || ifMatch->contains(live)) &&
               (!ifNoneMatch || !ifNoneMatch->contains(live));
    }
    bool operator==(const WriteCondition &) const = default;
};

} // namespace dynakv::core
