// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/pages/collection_view.h"
#include "daemon/rest/handlers.h"
#include "daemon/rest/keys/key_response.h"
#include "daemon/rest/keys/whole_values.h"
#include "shared/text/score_text.h"
#include "shared/text/search_text.h"
#include "shared/text/stream_row.h"

/// `/v1/rows`: the rows of a collection of any size, by their index or by a text in them.
namespace dynakv::rest {
namespace {

using RowKind = text::Collection::Kind;

struct RowsQuery
{
    QByteArray key = {};
    qint64 from = 0;
    qint64 limit = 0;
    QByteArray search = {};
    QByteArray mark = {};
};

/// Returns the span of the rows that clients see. A stream also has rows for its groups.
pages::Span shownSpanOf(const pages::CollectionView &view)
{
    const pages::Span all = view.all();
    if (view.kind() != RowKind::Stream || all.begin == all.end)
        return all;
    const pages::Item head = view.itemBefore(all.end);
    std::vector<QByteArray> words = text::wordsOfStreamRow(head.name());
    words.resize(3);
    return {view.moved(head.at, -qint64{words[2].toUInt()}, all), head.at};
}

std::vector<QByteArray> shownWordsOf(RowKind kind, const pages::Item &item)
{
    if (kind == RowKind::Stream)
        return text::wordsOfStreamRow(item.name());
    if (kind == RowKind::Hash || kind == RowKind::SortedSet)
        return {item.name(), kind == RowKind::Hash ? item.value() : text::scoreText(item.score())};
    return {item.name()};
}

constexpr qsizetype kLookedBytesMax = qsizetype{1} << 20;

QByteArray markOf(const pages::Item &item)
{
    return QByteArray::number(qHash(item.name(), 0), 16);
}

/// Rows move between two requests. Returns the index behind the row that the last one has ended
/// with.
qint64 startOf(const pages::CollectionView &view, const pages::Span &shown, const RowsQuery &query)
{
    constexpr qint64 kMovedRowsMax = 5000;
    const qint64 count = view.count(shown);
    qsizetype bytes = 0;
    for (qint64 moved = 0;
         !query.mark.isEmpty() && moved < kMovedRowsMax && bytes < kLookedBytesMax; ++moved) {
        for (const qint64 start : {query.from - moved, query.from + moved}) {
            if (start < 1 || start > count)
                continue;
            const pages::Item item = view.itemAt(view.moved(shown.begin, start - 1, shown));
            bytes += item.name().size();
            if (markOf(item) == query.mark)
                return start;
        }
    }
    return query.from;
}

/// One request looks at a limited part, so that it takes only milliseconds.
void writeRows(const pages::CollectionView &view, const RowsQuery &query, JsonWriter &json)
{
    constexpr qsizetype kRowBytes = 32;
    const pages::Span shown = shownSpanOf(view);
    const auto hasText = [&query](const QByteArray &word) {
        return text::foldedForSearch(word).contains(query.search);
    };
    json.integer("count", view.count(shown)).beginArray("rows");
    qint64 index = startOf(view, shown, query);
    qint64 found = 0;
    qsizetype bytes = 0;
    pages::At at = view.moved(shown.begin, index, shown);
    for (; at < shown.end && found < query.limit && bytes < kLookedBytesMax; ++index) {
        const pages::Item item = view.itemAt(at);
        at = item.next;
        const std::vector<QByteArray> words = shownWordsOf(view.kind(), item);
        text::Collection row{RowKind::List};
        for (const QByteArray &word : words) {
            bytes += word.size() + kRowBytes;
            row.entries.push_back({word});
        }
        if (!query.search.isEmpty() && std::ranges::none_of(words, hasText))
            continue;
        ++found;
        json.beginObject().integer("index", index).raw("words", row.toJson()).endObject();
    }
    json.endArray();
    if (at < shown.end)
        json.integer("next", index);
    if (at < shown.end && bytes > 0)
        json.text("mark", markOf(view.itemAt(view.moved(shown.begin, index - 1, shown))));
}

/// A response without the version, which only the outcome of the transaction knows.
struct FoundRows
{
    /// A function, because only the thread of the request knows its id.
    HttpResponse (*failure)() = nullptr;
    std::shared_ptr<JsonWriter> json = std::make_shared<JsonWriter>();
    core::Version tag = {};
};

FoundRows findRows(const RowsQuery &query, const core::TransactionInput &input)
{
    const core::Record *const live = input.live(query.key);
    if (live == nullptr)
        return {[] { return problemResponse(404, "not_found", "There is no such key."); }};
    const auto kind = text::collectionKindOf(live->contentType);
    if (!kind)
        return {[] {
            return problemResponse(409, "not_a_collection", "Only a collection of Redis has rows.");
        }};
    FoundRows found{.tag = tagOf(*live)};
    found.json->beginObject().text("content_type", text::contentTypeOf(*kind));
    found.json->integer("bytes", core::shownBytesOf(*live));
    if (live->expiresAtMs != 0)
        found.json->integer("ttl",
                            std::max<qint64>((live->expiresAtMs - input.wallMs + 999) / 1000, 1));
    pages::PageSet pages(input);
    std::optional<pages::Tree> tree;
    writeRows(core::isRoot(*live)
                  ? pages::CollectionView(tree.emplace(*kind, live->value, pages), nullptr)
                  : pages::CollectionView(text::CollectionText(*kind, live->value)),
              query, *found.json);
    return pages.isIncomplete() ? FoundRows{lostPageResponse} : found;
}

} // namespace

HandlerResult getRows(const HttpRequest &request, const Query &query, const ApiContext &context)
{
    const auto key = keyOf(request, query);
    if (!key || core::isHidden(*key))
        return problemResponse(400, "bad_key", key ? "This key is hidden." : key.error().message);
    const auto from = query.number("from", 0, 0, std::numeric_limits<qint64>::max() / 2);
    const auto limit = query.number("limit", 100, 0, base::limits::kPageKeysMax);
    if (!from || !limit)
        return problemResponse(400, "bad_parameter", (from ? limit : from).error().message);
    const QByteArray search = query.value("search").value_or(QByteArray());
    if (search.size() > base::limits::kKeyBytesMax)
        return problemResponse(400, "bad_parameter", "'search' has at most 1024 bytes.");
    const RowsQuery wanted{*key, *from, *limit, text::foldedForSearch(search),
                           query.value("mark").value_or(QByteArray())};
    const auto then = [&context](const core::TransactionOutcome &outcome) -> HandlerResult {
        if (outcome.written.status != core::WriteOutcome::Status::Done)
            return failureResponse(outcome.written, context.coordinator.clusterView()->readiness);
        auto found = std::any_cast<FoundRows>(outcome.reply);
        if (found.failure != nullptr)
            return found.failure();
        found.json->text("version", outcome.finalTag(found.tag).toString());
        return jsonResponse(found.json->endObject().take());
    };
    const auto read = [wanted](const core::TransactionInput &input) {
        return core::TransactionResult{.reply = findRows(wanted, input)};
    };
    return Pending<core::TransactionRequest>{
        {.function = read,
         .likelyKeys = {*key},
         .reads = core::ReadConcern{},
         .effort = core::Effort::Long,
         .memory = std::make_shared<base::Reservation>(context.memory, request.rights->id)},
        then};
}

} // namespace dynakv::rest
