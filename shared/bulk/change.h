// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/result.h"

namespace dynakv::bulk {

/// What a source wants for one key, and what the cluster has for it.
struct Change
{
    enum class Kind : quint8 {
        Unread, ///< The cluster's value is not known. `fault` may say why.
        Same,   ///< The key is as the source wants it.
        Create,
        Update,
        Delete,
    };

    QByteArray key = {};
    std::optional<client::Value> after =
        {};          ///< The wanted value. Nothing: the key shall not exist.
    qint64 line = 0; ///< Its line in a file, or 0.
    Kind kind = Kind::Unread;
    std::optional<client::Value> before = {}; ///< The stored value, with its version and its times.
    QByteArray fault = {};
    /// It was compared without a majority, so its write cannot have a condition.
    bool isStale = false;

    /// Sets `before` and `kind`. Two values are the same if their bytes and their content types are
    /// equal, and their expiries differ by less than a second. A time to live always differs.
    void compareWith(std::optional<client::Value> stored);
    /// Whether the wanted value has expired at the Unix time \a nowMs.
    [[nodiscard]] bool hasExpired(qint64 nowMs) const;
    bool operator==(const Change &) const = default;
};

/// Returns the change that stores \a record, which is in \a line of its file.
Change changeOf(transfer::ExportRecord record, qint64 line = 0);

} // namespace dynakv::bulk
