// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/command.h"

#include "clients/cli/keys/key_options.h"
#include "clients/cli/keys/value_text.h"
#include "clients/cli/output.h"
#include "shared/base/limits.h"
#include "shared/client/result_reader.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace dynakv::cli {
namespace {

using base::Result;

struct ListOptions
{
    QByteArray prefix = {};
    QByteArray from = {};
    QByteArray search = {};
    QByteArray valueSearch = {};
    QByteArray delimiter = {};
    qint64 limit = -1; ///< -1: all.
    bool isReverse = false;
    bool isLong = false;
    bool hasValues = false;
    bool isJson = false;
};

/// A line of the output. \a name is a key or the common beginning of a group of keys.
struct Line
{
    QByteArray name = {};
    QByteArray text = {};
};

QByteArray lineOf(const base::api::KeyEntry &entry, const ListOptions &options)
{
    if (!options.isLong)
        return keyText(entry.key);
    return sizeText(entry.size).rightJustified(10) + "  " + timeText(entry.updatedAtMs) + "  " +
           (entry.expiresAtMs ? timeText(*entry.expiresAtMs) : QByteArray("never"))
               .leftJustified(19) +
           "  " + keyText(entry.key);
}

struct Page
{
    std::vector<Line> lines = {};
    QByteArray next = {}; ///< Where the next page begins; empty at the end.
};

/// Returns the exact JSON texts in the arrays `keys` and `prefixes`.
Result<Page> jsonPage(const Response &response)
{
    const auto members = text::parseJsonObject(response.body, 3);
    if (!members)
        return members.error();
    Page page{{}, text::stringMember(*members, "next")};
    for (const auto &[array, name] : {std::pair("keys", "key"), std::pair("prefixes", "prefix")})
        if (const text::JsonMember *const rows = text::findMember(*members, array))
            for (const text::JsonMember &row : rows->parts)
                page.lines.push_back(
                    {bytesMember(row.parts, name), text::toJsonLine(row.text.toByteArray())});
    return page;
}

Result<Page> textPage(const Response &response, const ListOptions &options)
{
    Page result;
    if (options.hasValues) {
        const auto page = client::readValuePage(response);
        if (!page)
            return page.error();
        for (const auto &[entry, value] : page->keys) {
            const QByteArray text = value.largeCount == 0
                                        ? oneLine(plainBytes(value))
                                        : '(' + kindOf(value) + " with " +
                                              QByteArray::number(value.largeCount) + " entries)";
            result.lines.push_back({entry.key, lineOf(entry, options) + '\t' + text});
        }
        result.next = page->next;
        return result;
    }
    const auto page = client::readPage(response);
    if (!page)
        return page.error();
    for (const base::api::KeyEntry &entry : page->keys)
        result.lines.push_back({entry.key, lineOf(entry, options)});
    for (const base::api::PrefixEntry &group : page->prefixes) {
        const QByteArray keys = (group.isEstimated ? "~" : "") + countText(group.count, "key");
        result.lines.push_back(
            {group.prefix,
             options.isLong ? keys.rightJustified(10) + QByteArray(44, ' ') + keyText(group.prefix)
                            : keyText(group.prefix)});
    }
    result.next = page->next;
    return result;
}

ExitCode runList(Session &session, const ListOptions &options)
{
    if (options.hasValues && !options.delimiter.isEmpty())
        return fail(ExitCode::Usage, "--values and --delimiter cannot be used together");
    if (options.isLong && !options.isJson)
        print("      SIZE  CHANGED              EXPIRES              KEY\n");
    qint64 left = options.limit < 0 ? std::numeric_limits<qint64>::max() : options.limit;
    QByteArray after;
    bool isEmpty = true;
    client::PageReader pages(session.client());
    do {
        const client::ListQuery query{.prefix = session.prefixToRead(options.prefix),
                                      .from = options.from,
                                      .after = after,
                                      .limit =
                                          int(std::min<qint64>(left, base::limits::kPageKeysMax)),
                                      .delimiter = options.delimiter,
                                      .search = options.search,
                                      .isReverse = options.isReverse,
                                      .hasValues = options.hasValues,
                                      .valueSearch = options.valueSearch,
                                      .isShown = true};
        const Response response = askPage(pages, query, left < qint64{2} * query.limit);
        if (!isDone(response))
            return fail(response);
        auto page = options.isJson ? jsonPage(response) : textPage(response, options);
        if (!page)
            return failToRead(response, page.error());
        // Keys and groups come as two lists, each in order.
        if (!options.delimiter.isEmpty())
            std::ranges::stable_sort(page->lines, [&](const Line &a, const Line &b) {
                return options.isReverse ? b.name < a.name : a.name < b.name;
            });
        QByteArray text;
        for (const Line &line : page->lines)
            text.append(line.text).append('\n');
        print(text);
        isEmpty = isEmpty && page->lines.empty();
        left -= static_cast<qint64>(page->lines.size());
        after = page->next;
    } while (!after.isEmpty() && left > 0);
    if (const auto refused = isEmpty ? session.failIfStale() : std::nullopt)
        return *refused;
    if (isEmpty && console::isTerminal(stdout))
        printNote(!options.valueSearch.isEmpty() ? "no value contains " + options.valueSearch
                  : !options.search.isEmpty()    ? "no key contains " + options.search
                  : options.prefix.isEmpty()     ? "there are no keys"
                                                 : "no key begins with " + options.prefix);
    return ExitCode::Done;
}

} // namespace

Command listCommand()
{
    const auto options = std::make_shared<ListOptions>();
    return {
        .name = "list",
        .summary = "list keys, also by prefix or like folders",
        .details =
            "Prints one key per line, in byte order. Control characters in keys are shown as "
            "\\u000a;\n--json has the exact keys.",
        .options = {prefixOption(options->prefix),
                    option("search", "TEXT", into(options->search, console::asBytes),
                           "only keys that contain TEXT, in any case; * is any text"),
                    option("search-values", "TEXT", into(options->valueSearch, console::asBytes),
                           "only keys whose value contains TEXT"),
                    toggle("long", options->isLong, "show size, time of change and expiry"),
                    toggle("values", options->hasValues, "show the values too"),
                    option("delimiter", "TEXT", into(options->delimiter, console::asBytes),
                           "group keys by the part before TEXT, like folders"),
                    option("from", "KEY", into(options->from, console::asBytes),
                           "begin at this key"),
                    option("limit", "N", into(options->limit, parseCount), "print at most N lines"),
                    toggle("reverse", options->isReverse, "the last key first"),
                    toggle("json", options->isJson, "print a JSON object per line")},
        .examples = {{"list", "all keys"},
                     {"list user/ --long", "keys that begin with user/, with size and times"},
                     {"list --search ada", "keys with ada, Ada or ADA in their names"},
                     {"list --search-values db.example", "keys whose values name that host"},
                     {"list --delimiter /", "the top level, like folders"},
                     {"list user/ --values", "keys and values"}},
        .synonyms = {"ls", "keys", "scan", "find", "search", "dir"},
        .run = [options](Session &session) { return runList(session, *options); }};
}

} // namespace dynakv::cli
