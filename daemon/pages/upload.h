// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/write_condition.h"
#include "daemon/pages/collection_view.h"

#include <optional>

namespace dynakv::pages {

/// Adds one part to a collection that arrives in parts, as the function of a transaction. The key
/// gets the collection with the last part. Until then the root is in the anchor, where no client
/// sees it, and the sweep takes an upload that is given up.
struct Upload
{
    /// The reply of the transaction.
    struct Outcome
    {
        enum class Status : quint8 {
            Done,
            Unknown, ///< There is no such upload for this key and kind, or a part was left out.
            ConditionFailed,
            LacksPage,
        };
        Status status = Status::Done;
        core::TreeId tree = 0;
        std::optional<core::Version> existing = {}; ///< The tag of the value that the key had.
    };

    QByteArray key = {};
    Kind kind = Kind::List;
    QByteArray json = {}; ///< A small collection. A name that an earlier part has is replaced.
    Shape shape = {};
    core::TreeId tree = 0; ///< Outcome::tree of the first part. 0 for that one.
    qint64 part = 0;       ///< Counts from 0. A part that was added already changes nothing.
    bool isLast = false;
    core::WriteCondition condition = {}; ///< These two count for the last part.
    qint64 expiresAtMs = 0;

    [[nodiscard]] core::TransactionRequest toRequest() const;
    core::TransactionResult operator()(const core::TransactionInput &input) const;

private:
    QByteArray rootAfter(const core::Anchor &anchor, core::TreeId id, PageSet &pages) const;
};

} // namespace dynakv::pages
