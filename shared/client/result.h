// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/key_page.h"
#include "shared/base/api/problem.h"
#include "shared/base/endpoint.h"
#include "shared/transfer/export_line.h"

#include <QByteArray>

#include <functional>
#include <optional>
#include <vector>

namespace dynakv::client {

enum class FailureKind : quint8 {
    Unreachable, ///< No connection, or it was closed before the response.
    TimedOut,    ///< A node accepted the request and did not answer in time.
    Refused,     ///< A node answered with an error; `problem` has the details.
    BadResponse, ///< The response does not follow this API. Perhaps it is not a DynaKV node.
    TooLarge,    ///< The response is larger than Request::responseBytesMax.
    NoMajority,  ///< The response was stale, and the SafetyPolicy has refused it.
    NoSnapshot,  ///< A Snapshot has ended early, or the nodes could not open one in time.
};

/// Describes why a request failed.
struct Failure
{
    FailureKind kind = FailureKind::Unreachable;
    QByteArray message = {};         ///< The cause, for people (UTF-8).
    base::api::Problem problem = {}; ///< The error response; its status is 0 if there was none.
    /// The write was sent and not confirmed. Read the key to find out whether it was stored.
    bool outcomeUnknown = false;
    /// The certificate of a node does not match the access file, or the node has no TLS.
    bool isUntrusted = false;
};

/// The result of a request: a value, or a failure.
template <typename T>
struct Result
{
    std::optional<T> value = {};
    Failure failure = {};
    base::Endpoint node = {}; ///< The node that this result comes from.
    int latencyMs = 0;        ///< Duration of the request to that node, without earlier attempts.

    [[nodiscard]] bool ok() const { return value.has_value(); }
    [[nodiscard]] bool hasStatus(int status) const
    {
        return !ok() && failure.problem.status == status;
    }
};

template <typename T>
using Callback = std::function<void(const Result<T> &)>;

/// A stored value, byte for byte.
struct Value
{
    QByteArray bytes = {};       ///< The JSON text exactly as it was stored, or the raw bytes.
    bool isRaw = false;          ///< The value has a content type: raw bytes, or a collection.
    QByteArray contentType = {}; ///< Media type of a raw value; empty for JSON.
    QByteArray version = {};
    /// Time to live, counted from the write or from the read, rounded up; 0 if it never expires.
    qint64 ttlSeconds = 0;
    qint64 updatedAtMs = 0; ///< Time of the write, Unix ms; 0 if unknown.
    /// For a write with a version: the key keeps its expiry, and `ttlSeconds` is ignored.
    bool keepsExpiry = false;
    qint64 expiresAtMs = 0; ///< The expiry of a write without a time to live, in Unix ms. 0: never.
    /// If it is not 0, the value is a collection with so many entries. It has no bytes then,
    /// because a node gives it only in parts.
    qint64 largeCount = 0;
    bool operator==(const Value &) const = default;
};

/// Selects the keys to list.
struct ListQuery
{
    QByteArray prefix = {};
    QByteArray from = {};  ///< Skip all keys before this one; empty to skip none.
    QByteArray after = {}; ///< The `next` of the previous page; empty for the first page.
    int limit = 100;       ///< 1 to limits::kPageKeysMax, or 0 for the default of the node.
    /// Groups keys like files in folders: keys that are equal up to the first delimiter after the
    /// prefix become one entry of KeyPage::prefixes. Empty: no groups.
    QByteArray delimiter = {};
    QByteArray search = {};  ///< Only keys that contain this text. Pages may be empty then.
    bool hasHistory = false; ///< Whether history entries are listed too, as for a backup.
    bool isReverse = false;
    bool hasValues = false;
    QByteArray valueSearch = {}; ///< Works like `search`, but looks in the values.
    bool mayBePartial = false;   ///< In an outage, the keys that can be reached are enough.
    bool isShown = false;        ///< See Request::isShown.
    bool isOfMajority = false;   ///< Each partition is read from a majority of its members.
    QByteArray kind =
        {}; ///< Only values of this kind, such as `hash`. It makes the listing a search.
    QByteArray snapshot = {}; ///< The id of the Snapshot to read. Empty: the keys as they are now.
    bool leavesParts = false; ///< A SelectionReader does not read them, see Value::largeCount.
};

struct ListedValue
{
    base::api::KeyEntry entry = {};
    Value value = {};
    bool operator==(const ListedValue &) const = default;
};

/// A page of keys with their values. Even an empty page can have a `next`.
struct ValuePage
{
    std::vector<ListedValue> keys = {};
    qint64 totalEstimate = 0;
    QByteArray next = {};
    transfer::Coverage coverage = {}; ///< The coverage of a page that was read from a majority.
    /// A majority has stored each key as the page shows it, and the deletion of those it omits.
    bool isOnMajority = false;
    bool operator==(const ValuePage &) const = default;
};

/// The confirmation of a write.
struct Receipt
{
    QByteArray version = {};
    bool existed = false;       ///< Whether the key existed; only for a delete.
    QByteArray durability = {}; ///< The `DynaKV-Durability` header.
    bool operator==(const Receipt &) const = default;
};

/// The result of one line of a batch.
struct LineResult
{
    int status = 0; ///< The HTTP status that a separate request would have got.
    QByteArray version = {};
    QByteArray detail = {};      ///< Why it failed, for people.
    bool outcomeUnknown = false; ///< The line may have been stored.
    QByteArray code = {};        ///< The name of the error, for programs.
    bool operator==(const LineResult &) const = default;
};

} // namespace dynakv::client
