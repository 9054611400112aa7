// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/values/tables/row_match.h"

#include <QByteArrayList>
#include <QString>

#include <memory>

namespace dynakv::admin {

using SharedCollection = std::shared_ptr<const text::Collection>;

/// The addition, the edit or the deletion of one row of a collection.
struct RowChange
{
    QByteArray key = {};
    SharedCollection seen = {}; ///< The collection as the user saw it when the change began.
    int row = kNoRow;           ///< The position in `seen`, or kNoRow for a new row.
    std::optional<text::Collection::Entry> entry = {}; ///< The row afterwards. Nothing deletes it.
    bool isAtHead = false; ///< A new element becomes the first of its list instead of the last.
    bool isForced = false; ///< The user wants to replace what another client did to the row.
    int place = kNoRow; ///< A new element comes before this one of `seen`, if that is still there.
    /// The name of a list in the same database. A deleted row moves there, and a new one comes from
    /// there.
    QByteArray otherList = {};
    bool isOtherAtHead = false;
    /// If set, a new row may create the key. It gets this time to live, or none for 0.
    std::optional<qint64> newKeyTtlSeconds = {};

    /// Returns the row as the user saw it, or null for a new row.
    [[nodiscard]] const text::Collection::Entry *seenEntry() const
    {
        return row == kNoRow ? nullptr : &seen->entries[std::size_t(row)];
    }
};

/// The Redis commands that apply a RowChange to one version of the collection, or why there are
/// none. Without both, the collection already is as the user wants it.
struct RowPlan
{
    std::vector<QByteArrayList> commands = {}; ///< They need exactly that version.
    /// The same change for any version in which the row is unchanged, see ifRowsUnchanged(). Empty
    /// for an element that a list has twice, because only its position tells it from the other one.
    QByteArrayList checkedCommand = {};
    /// The deletion of the old name after a renaming. It must wait for the success of `commands`,
    /// because MULTI goes on after an error.
    std::optional<RowChange> next = {};
    QString objection = {};               ///< A sentence for the user.
    std::optional<RowChange> forced = {}; ///< The change that overrules the objection.
    RowChange effect = {};                ///< What the commands do to that version.
    /// Whether a deleted element was in the first half of a list, if `effect` has only a part of
    /// it.
    std::optional<bool> wasNearHead = {};
};

/// Plans \a change for \a stored, which has the same kind. Only what the user has changed is
/// written: a row that only gets a new name keeps its stored value or score. \a stored needs only
/// the rows that the change names, if the plan's `commands` are not used.
RowPlan planRowChange(const RowChange &change, const SharedCollection &stored,
                      bool keyExists = true);
/// Returns the change that takes back what \a done has written.
RowChange reversalOf(const RowChange &done);

} // namespace dynakv::admin
