// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/request.h"

/// The history of keys: `/v1/history` and its setting.
namespace dynakv::client {

/// One version of a key.
struct HistoryEntry
{
    QByteArray key = {};
    QByteArray version = {}; ///< A later version has a greater text.
    qint64 updatedAtMs = 0;  ///< Unix ms.
    bool isDelete = false;
    QByteArray token = {};           ///< Id of the token that wrote. Empty: none, or not known.
    QByteArray name = {};            ///< Name of that token, or `secret`. Can be empty.
    std::optional<Value> value = {}; ///< Only of a put, and only if values were asked for.
    QByteArray json = {};            ///< The entry as the node has sent it.
    bool isCreation = false;         ///< The key had neither a value nor a history before.
    bool isFound = false;            ///< The version was written while history was off.
    /// Changes are missing after this version. The key is known to have had it before this time.
    std::optional<qint64> untilMs = {};
    qint64 absentSinceMs = 0; ///< Of a creation: the key is known to have had no value since then.
    bool operator==(const HistoryEntry &) const = default;
};

struct HistoryQuery
{
    QByteArray name = {}; ///< A key, or a prefix.
    bool isPrefix = false;
    bool hasValues = false;
    QByteArray after = {}; ///< The `next` of the previous page; empty for the first page.
    bool isShown = false;  ///< See Request::isShown.
};

/// Entries by key, and for each key the newest first. Even an empty page can have a `next`.
struct HistoryPage
{
    int keep = 0; ///< The number of versions that the key or prefix keeps. 0: history is off.
    std::vector<HistoryEntry> entries = {};
    QByteArray next = {};
    qint64 sinceMs = 0;       ///< If history is on: the Unix time since which it is.
    bool isPartlyOff = false; ///< History is off for a longer prefix.
};

struct ErasedPage
{
    qint64 erased = 0;    ///< The number of entries.
    QByteArray next = {}; ///< Empty after the last page.
    qint64 expired = 0;   ///< The number of expired values that were erased.
};

Request historyRequest(const HistoryQuery &query);
/// Erases one page of entries. After the last one, it waits for the members to compact their files.
Request eraseRequest(const HistoryQuery &query);
/// Asks how many versions the keys of each prefix keep.
Request historyRulesRequest();
/// Lets the keys of \a prefix keep so many versions.
Request keepRequest(const QByteArray &prefix, qint64 keep);

/// Returns the Unix time from which it is not known whether the key still had the version of
/// \a entry. Nothing if no change is missing between it and \a newer, the next version of the key.
/// That is null if there is none.
std::optional<qint64> gapAfter(const HistoryEntry &entry, const HistoryEntry *newer);

/// Says why the history of a key has no version from before \a oldest, which is its oldest entry.
/// The text is a clause, such as "older versions were dropped".
QByteArray whyHistoryBeginsWith(const HistoryEntry &oldest);

/// Sorts entries of several keys, the newest first.
void sortByTime(std::vector<HistoryEntry> &entries);

/// Returns the text in which people compare versions of \a value: JSON with one member in each
/// line, and a JSON string with several lines without its escapes. Nothing if the bytes are no
/// text.
std::optional<QByteArray> comparableText(const Value &value);

} // namespace dynakv::client
