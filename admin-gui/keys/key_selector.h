// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/connection/key_filter.h"
#include "admin-gui/connection/key_kind.h"

namespace dynakv::admin {

/// Selects keys by their names, by a text in their values, and by their kind.
struct KeySelector
{
    KeyFilter names = KeyFilter();
    QByteArray inValues = {};
    std::optional<KeyKind> kind = {};

    /// Returns the listing. Its keys must still pass `names`.
    [[nodiscard]] client::ListQuery query() const
    {
        client::ListQuery listing = names.query();
        listing.valueSearch = inValues;
        listing.kind = kind ? parameterOf(*kind) : QByteArray();
        return listing;
    }
    [[nodiscard]] bool isByNameOnly() const { return inValues.isEmpty() && !kind; }
    /// Returns whether a node has to read keys that do not match.
    [[nodiscard]] bool isSearch() const
    {
        return !isByNameOnly() || !names.query().search.isEmpty();
    }
};

} // namespace dynakv::admin
