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
};

struct ErasedPage
{
    qint64 erased = 0;    ///< The number of entries.
    QByteArray next = {}; ///< Empty after the last page.
    qint64 expired = 0;   ///< The number of expired values that were erased.
};

Request historyRequest(const HistoryQuery &query);
/// Erases one page of entries.
Request eraseRequest(const HistoryQuery &query);
/// Asks how many versions the keys of each prefix keep.
Request historyRulesRequest();
/// Lets the keys of \a prefix keep so many versions.
Request keepRequest(const QByteArray &prefix, qint64 keep);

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
