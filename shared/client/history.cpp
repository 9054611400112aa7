// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/history.h"

#include "shared/text/collection.h"
#include "shared/text/json_text.h"
#include "shared/text/strict_json.h"

#include <algorithm>

namespace dynakv::client {
namespace {

QByteArray historyTarget(const HistoryQuery &query)
{
    QByteArray target = (query.isPrefix ? "/v1/history?prefix=" : "/v1/history?key=") +
                        query.name.toPercentEncoding();
    addParameter(target, "after", query.after);
    return target;
}

} // namespace

Request historyRequest(const HistoryQuery &query)
{
    return {.target =
                historyTarget(query) + "&limit=1000" + (query.hasValues ? "&values=true" : ""),
            .responseBytesMax = 2 * base::limits::kValueBytesMax,
            .isShown = query.isShown};
}

Request eraseRequest(const HistoryQuery &query)
{
    return {.method = Method::Delete,
            .target = historyTarget(query),
            .extraWaitMs = base::limits::kRequestTimeoutMsDefault,
            .isOneRound = true};
}

Request historyRulesRequest()
{
    return {.target = "/v1/admin/history"};
}

Request keepRequest(const QByteArray &prefix, qint64 keep)
{
    return {.method = Method::Post,
            .target = "/v1/admin/history?prefix=" + prefix.toPercentEncoding() +
                      "&keep=" + QByteArray::number(keep)};
}

std::optional<qint64> gapAfter(const HistoryEntry &entry, const HistoryEntry *newer)
{
    if (!entry.untilMs && (newer == nullptr || !newer->isFound))
        return std::nullopt;
    const qint64 fromMs = std::max(entry.untilMs.value_or(0), entry.updatedAtMs + 1);
    return newer == nullptr || fromMs < newer->updatedAtMs ? std::optional(fromMs) : std::nullopt;
}

QByteArray whyHistoryBeginsWith(const HistoryEntry &oldest)
{
    return oldest.isCreation ? "the key did not exist before that while history was on"
           : oldest.isFound  ? "history was off before that"
                             : "older versions were dropped";
}

void sortByTime(std::vector<HistoryEntry> &entries)
{
    std::ranges::stable_sort(entries, std::greater(), &HistoryEntry::version);
}

std::optional<QByteArray> comparableText(const Value &value)
{
    if (value.isRaw && !text::collectionKindOf(value.contentType))
        return value.bytes.isValidUtf8() ? std::optional(value.bytes) : std::nullopt;
    // A string of one line keeps its quotes. Otherwise "1" and 1 would look the same.
    const auto plain = text::fromJsonString(value.bytes);
    return plain && plain->contains('\n') ? *plain : text::prettyJson(value.bytes);
}

} // namespace dynakv::client
