// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/result.h"

#include <QByteArrayList>

namespace dynakv::admin {

/// What the user has changed in a value. It can be applied to a later version of that value: by
/// members and elements for JSON and for Redis collections, and by lines for text.
struct ValueEdit
{
    client::Value base = {}; ///< The value that the user has seen. No version: the key was missing.
    client::Value mine = {};
    bool isWhole = false;     ///< `mine` replaces the value, and is never merged.
    bool prefersMine = false; ///< The user's side wins wherever both sides have changed.
    /// The places where the user has chosen their side already, from overlapsWith().
    QByteArrayList decided = {};

    /// Returns the bytes of \a stored with the user's changes. Returns nothing if the user has to
    /// decide, because both sides have changed the same place.
    [[nodiscard]] std::optional<QByteArray> appliedTo(const client::Value &stored) const;
    /// Returns the user's text for each place that \a stored has changed too.
    [[nodiscard]] QByteArrayList overlapsWith(const client::Value &stored) const;
    /// Returns whether the user has chosen to replace all of \a stored, whatever it becomes.
    [[nodiscard]] bool replacesAll(const client::Value &stored) const;

    /// Returns a merge patch (RFC 7396) that makes \a merged of \a stored, and names only what the
    /// user has changed. Returns nothing if there is none, for example for a new `null`.
    [[nodiscard]] std::optional<QByteArray> patchFor(const client::Value &stored,
                                                     const QByteArray &merged) const;
    /// Returns one Redis command that runs commandsFor() unless another client has changed one of
    /// its rows since. Returns no words if there is none.
    [[nodiscard]] QByteArrayList checkedCommandFor(const QByteArray &name,
                                                   const client::Value &stored,
                                                   const QByteArray &merged) const;
};

/// Returns the Redis commands that make \a merged of the collection \a stored, whose name is
/// \a name. They name no positions, so they stay right while other entries come and go. Returns
/// none if that is not possible.
std::vector<QByteArrayList> commandsFor(const QByteArray &name, const client::Value &stored,
                                        const QByteArray &merged);

/// Returns \a typed as the command SET stores it.
client::Value redisStringOf(const QByteArray &typed);

/// Returns whether \a value stands for a collection that is too large for one value. Only its rows
/// can be read.
bool isPaged(const client::Value &value);

/// Compares two values. Ignores spaces around JSON, because a node does not store them.
bool isSameContent(const client::Value &one, const client::Value &other);

} // namespace dynakv::admin
