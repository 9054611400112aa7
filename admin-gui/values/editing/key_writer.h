// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/values/editing/value_edit.h"
#include "admin-gui/values/tables/row_change.h"

#include <QDeadlineTimer>

class QObject;

/// The writes of one key. Each changes only what the user has changed, also while other clients
/// write the key. A callback does not run if its context or the session's client is deleted first.
namespace dynakv::admin {

class Session;

/// A cluster needs a few seconds to notice that a node is down.
inline constexpr int kWritePatienceMs = 15'000;

struct EditRequest
{
    QByteArray key = {};
    /// A stored key keeps its expiry. A new one gets the time to live of `edit.mine`, and
    /// ValueEdit::prefersMine creates a missing key again.
    ValueEdit edit = {};
    bool isForced = false; ///< Writes also if too few nodes answer to check the version.
    int patienceMs = kWritePatienceMs;
    /// Optional. Is told why an attempt has failed, if another one follows.
    std::function<void(const QByteArray &why)> delayed = {};
    /// In place of `edit`, the change of one row of a collection of any size.
    std::optional<RowChange> row = {};
    /// Optional. Is told that an attempt has read the collection, and sends its commands now.
    std::function<void(bool hasVersion)> planned = {};
};

struct EditOutcome
{
    enum class Kind : quint8 {
        Saved,
        Overlap,   ///< Another client has changed the same place. The user has to decide.
        Missing,   ///< The key no longer exists.
        Unchecked, ///< Too few nodes answer to check the version. Nothing was saved.
        Failed,
        Unknown, ///< The edit may have been stored.
    };

    Kind kind = Kind::Failed;
    QByteArray why = {};
    std::optional<client::Value> before = {}; ///< The value that was replaced, if there was one.
    /// `before` with the edit. If the stored bytes can differ, it has the version of `before`, so
    /// that no later write takes them for known.
    client::Value after = {};
    /// For a row: the change that takes it back if it was saved, and otherwise the one that
    /// overrules the other client.
    std::optional<RowChange> row = {};
};

/// Stores an edit. If the key has changed, applies the edit to the new value. If the key changes
/// faster than that, lets the node apply it: as a merge patch, or as Redis commands.
void writeEdit(Session &session, EditRequest request, QObject *context,
               std::function<void(const EditOutcome &)> done);

/// Lets \a key expire after \a seconds, or never if that is 0. The value stays.
void writeExpiry(Session &session, const QByteArray &key, qint64 seconds, QObject *context,
                 const client::Callback<client::Receipt> &done);

/// Reads \a key from a majority if there is one, because the node in use may lack the last write.
void readStored(Session &session, const QByteArray &key, QObject *context,
                const client::Callback<client::Value> &done);

/// Gives \a done the \a answer to a read of \a key. A collection that is too large for one value
/// becomes a value without bytes, see isPaged().
void passValue(Session &session, const QByteArray &key, const client::Result<client::Value> &answer,
               QObject *context, const client::Callback<client::Value> &done);
/// Returns whether the user may change the rows of \a key. Redis commands reach only the keys of a
/// database.
bool mayWriteRows(const Session &session, const QByteArray &key);
/// Returns the time to live that ends at \a expiry: at least 1, or 0 for never.
qint64 secondsUntil(const QDeadlineTimer &expiry);

} // namespace dynakv::admin
