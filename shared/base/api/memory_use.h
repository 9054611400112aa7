// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/amount_text.h"

namespace dynakv::base::api {

/// The parts of the memory that counts for a node's limit, in bytes. They are estimates.
struct MemoryUse
{
    qint64 valueBytes = 0;   ///< Live keys and their values.
    qint64 historyBytes = 0; ///< Earlier versions.
    qint64 deletedBytes = 0; ///< Deleted and expired keys that wait for the purge.

    /// Names the three parts, for people.
    [[nodiscard]] QByteArray text() const
    {
        return sizeText(valueBytes) + " for values, " + sizeText(historyBytes) + " for history, " +
               sizeText(deletedBytes) + " for deleted keys that wait for the purge";
    }
    bool operator==(const MemoryUse &) const = default;
};

} // namespace dynakv::base::api
