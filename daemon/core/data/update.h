// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/requests.h"

#include <algorithm>
#include <functional>
#include <map>

namespace dynakv::core {

/// The size of an update and its value, up to which each effort is enough.
inline constexpr qsizetype kLightBytesMax = qsizetype{16} << 10;
inline constexpr qsizetype kShortBytesMax = qsizetype{128} << 10;

/// Returns the effort that \a write needs on a value of \a valueBytes.
inline Effort effortOf(const WriteRequest &write, qsizetype valueBytes)
{
    const qsizetype bytes = write.value.size() + valueBytes;
    const Effort bySize = bytes <= kLightBytesMax   ? Effort::Light
                          : bytes <= kShortBytesMax ? Effort::Short
                                                    : Effort::Long;
    // The step of a transaction only copies its value, so it must not wait behind scripts.
    return std::max(write.effort,
                    write.is<TransactionStep>() ? std::min(bySize, Effort::Short) : bySize);
}

/// What an update function does with its key.
struct Change
{
    enum class Kind : quint8 {
        None,     ///< Nothing. The update is done.
        Rejected, ///< Nothing. The outcome is WriteOutcome::Status::Rejected.
        Value,    ///< Stores a value with a new version.
        Expiry,   ///< Keeps the live value and its tag, and sets `expiresAtMs`.
        Delete,
        TooLong, ///< Nothing yet. The function needs more than WriteRequest::effort.
    };
    Kind kind = Kind::None;
    QByteArray value = {};       ///< At most limits::kValueBytesMax.
    QByteArray contentType = {}; ///< See Record.
    qint64 expiresAtMs = 0;      ///< Unix ms, 0: never.
    QByteArray reply = {};       ///< See WriteOutcome. At most limits::kValueBytesMax.
    QByteArray detail = {};      ///< Why the update is rejected, for people.
    QByteArray notes = {};       ///< See WriteOutcome.
    bool isNewPage = false;      ///< It is a page of a tree that its transaction has created.
};

/// Returns the change of a put or a delete.
inline Change replacementBy(const WriteRequest &write, qint64 wallMs)
{
    if (write.kind == RecordKind::Tombstone)
        return {Change::Kind::Delete};
    return {Change::Kind::Value, write.value, write.contentType, write.expiryAt(wallMs)};
}

/// Computes the change that \a write makes. \a live is the current value, or null if there is none.
/// \a wallMs is the Unix time of the round. \a tagClock is the clock of the last write or deletion
/// of the key, see tagOf(). It is at least NodeContext::purgeLimit().
///
/// It runs at the home of the key, after the condition of \a write was checked. The effort of
/// \a write chooses the thread. It must have no side effects, because the home may discard its
/// result and call it again. \a write can come from another node, so the function has to check its
/// arguments.
using UpdateFunction = std::function<Change(const WriteRequest &write, const Record *live,
                                            qint64 wallMs, quint64 tagClock)>;
/// By WriteRequest::function. All members must have the same functions.
using UpdateFunctions = std::map<QByteArray, UpdateFunction>;

} // namespace dynakv::core
