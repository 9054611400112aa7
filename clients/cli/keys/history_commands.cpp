// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/command.h"

#include "clients/cli/confirmation.h"
#include "clients/cli/keys/key_history.h"
#include "clients/cli/keys/key_options.h"
#include "clients/cli/keys/value_text.h"
#include "clients/cli/output.h"
#include "clients/cli/transfer/plan_output.h"
#include "shared/bulk/prefix_rule.h"
#include "shared/bulk/revert_plan.h"
#include "shared/client/result_reader.h"
#include "shared/text/field_text.h"
#include "shared/text/strict_json.h"

#include <algorithm>
#include <memory>

namespace dynakv::cli {
namespace {

using client::HistoryEntry;
using client::HistoryPage;

struct HistoryOptions
{
    std::optional<QByteArray> key = {};
    std::optional<QByteArray> prefix = {};
    qint64 keep = -1; ///< -1: the setting stays.
    qint64 limit = 0; ///< 0: none.
    bool erases = false;
    bool allowsPartial = false;
    bool isConfirmed = false;
    bool isJson = false;
};

base::Result<qint64> parseKeep(const QByteArray &text)
{
    const auto keep = text::decimalFrom(text);
    if (!keep || *keep > base::limits::kHistoryKeepMax)
        return base::Error{base::ErrorCode::Invalid,
                           "'" + text + "' is not a number from 0 to 100"};
    return *keep;
}

QByteArray keysOfPrefix(const QByteArray &prefix)
{
    return prefix.isEmpty() ? QByteArray("all keys") : "keys that begin with " + safe(prefix);
}

/// Returns who has written \a entry. Empty if that is not known.
QByteArray authorOf(const HistoryEntry &entry)
{
    if (entry.token.isEmpty())
        return entry.name.isEmpty() ? QByteArray() : "the " + safe(entry.name);
    const QByteArray token = "token " + safe(entry.token);
    return entry.name.isEmpty() ? token : safe(entry.name) + " (" + token + ')';
}

ExitCode showRules(Session &session, bool isJson)
{
    const Response response = session.ask(client::historyRulesRequest());
    if (!isDone(response))
        return fail(response);
    const auto rules = client::readHistoryRules(response);
    if (!rules)
        return failToRead(response, rules.error());
    if (isJson)
        return print(response.body + '\n');
    if (rules->empty())
        return print("History is off. To turn it on, run: dynakv history --keep 10 PREFIX\n");
    std::vector<Row> rows{{"PREFIX", "KEEPS"}};
    for (const auto &[prefix, keep] : *rules)
        rows.push_back({prefix.isEmpty() ? "(all keys)" : safe(prefix),
                        keep == 0 ? "nothing" : countText(keep, "version")});
    return print(table(rows));
}

ExitCode setRule(Session &session, const QByteArray &prefix, const HistoryOptions &options)
{
    const qint64 keep = options.keep;
    std::vector<QByteArray> erasure{"dynakv", "history", "--erase", "--prefix", prefix};
    if (bulk::isPartialPrefix(prefix)) {
        erasure.emplace_back("--partial-prefix");
        const auto now = client::resultOf(session.ask(client::historyRequest({.name = prefix})),
                                          client::readHistoryPage);
        if (!now.ok())
            return fail(now);
        // Only a lower number costs versions.
        if (const auto refused =
                failIfPartial(prefix, options.allowsPartial || keep >= now.value->keep))
            return *refused;
    }
    const Response response = session.ask(client::keepRequest(prefix, keep));
    if (!isDone(response))
        return fail(response);
    if (keep == 0)
        return print("History is off for " + keysOfPrefix(prefix) +
                     ". To remove their stored versions, run: " + safe(console::quoted(erasure)) +
                     '\n');
    return print("From now on, " + keysOfPrefix(prefix) + " keep their last " +
                 countText(keep, "version") + ".\n");
}

/// Says which files of the members are clean after an erasure. Older members do less.
QByteArray erasedFilesText(Session &session)
{
    const auto status = client::readCluster(session.askCluster());
    const auto cleans = [](const auto &member) { return member.knownLevel >= 3; };
    return QByteArray("All members have compacted their data files") +
           (status && std::ranges::all_of(status->members, cleans)
                ? ", and cleaned their files of doubtful and set-aside keys."
                : ". Older nodes keep the bytes in files of doubtful and set-aside keys.");
}

ExitCode eraseHistory(Session &session, client::HistoryQuery query, const HistoryOptions &options)
{
    if (const auto refused = failIfPartial(query.name, options.allowsPartial || !query.isPrefix))
        return *refused;
    const QByteArray keys = query.isPrefix ? keysOfPrefix(query.name) : safe(query.name);
    if (!isConfirmed(Effect::Loss,
                     "Erase all earlier, doubtful and set-aside versions of " + keys +
                         " permanently?",
                     options.isConfirmed))
        return ExitCode::Usage;
    qint64 erased = 0;
    qint64 expired = 0;
    const auto amount = [&] {
        return QByteArray(
            countText(erased, "version") +
            (expired > 0 ? " and " + countText(expired, "expired value") : QByteArray()));
    };
    do {
        const Response response = session.ask(client::eraseRequest(query));
        if (!isDone(response) && erased + expired > 0)
            printNote("erased " + amount() + ", but that is not all; repeat the command");
        if (!isDone(response))
            return fail(response);
        const auto page = client::readErasedPage(response);
        if (!page)
            return failToRead(response, page.error());
        erased += page->erased;
        expired += page->expired;
        query.after = page->next;
    } while (!query.after.isEmpty());
    print(erased + expired == 0
              ? QByteArray("There is no earlier version of " + keys + ", so nothing was erased.\n")
              : "Erased " + amount() + " of " + keys + ". Current values stay.\n");
    return print(erasedFilesText(session) + " Older backups keep the bytes.\n");
}

QByteArray changeTable(const std::vector<HistoryEntry> &entries)
{
    std::vector<Row> rows{{"TIME", "KEY", "CHANGE", "BY", "VERSION"}};
    for (const HistoryEntry &entry : entries) {
        const QByteArray author = entry.name.isEmpty() ? entry.token : entry.name;
        rows.push_back({timeText(entry.updatedAtMs), safe(entry.key),
                        entry.isDelete ? "deleted" : "written",
                        author.isEmpty() ? "-" : safe(author), safe(entry.version)});
    }
    return table(rows);
}

bool isSameValue(const client::Value &one, const client::Value &other)
{
    return one.bytes == other.bytes && one.contentType == other.contentType;
}

/// Prints the first \a count of the \a entries of one key, each with its difference.
ExitCode printLog(Session &session, const std::vector<HistoryEntry> &entries, std::size_t count)
{
    client::Request request = client::getRequest(entries.front().key);
    request.isShown = true;
    const auto read = client::currentValueOf(session.ask(request));
    if (!read.ok() && !read.hasStatus(404) && read.failure.kind != client::FailureKind::NoMajority)
        return fail(read);
    const std::optional<client::Value> &current = read.value;
    const HistoryEntry &newest = entries.front();
    // A restore gives the value a new version, but no new entry.
    const bool isRestored = current && newest.value && isSameValue(*current, *newest.value);
    if (current ? current->version > newest.version && !isRestored
                : read.hasStatus(404) && !newest.isDelete)
        printNote(current ? "the current value is not in the history"
                          : "the key has no value now, for example because it has expired");
    for (std::size_t i = 0; i < count; ++i) {
        const HistoryEntry &entry = entries[i];
        const bool isCurrent =
            current && (current->version == entry.version || (i == 0 && isRestored));
        const QByteArray author = authorOf(entry);
        if (i > 0 && gapAfter(entries, i, current))
            print("\n(a gap: history was off here, or the key has expired or was restored)\n");
        const auto before = i + 1 < entries.size() ? entries[i + 1].value : std::nullopt;
        print((i > 0 ? "\nversion " : "version ") + safe(entry.version) +
              (isCurrent ? " (current)\n" : "\n") + (entry.isDelete ? "deleted " : "written ") +
              timeText(entry.updatedAtMs) + (author.isEmpty() ? author : " by " + author) +
              (entry.value && isCollection(*entry.value) ? ", as " + kindOf(*entry.value)
                                                         : QByteArray()) +
              '\n' +
              (before || entry.value ? '\n' + differenceText(before, entry.value) : QByteArray()));
    }
    return ExitCode::Done;
}

ExitCode showHistory(Session &session, client::HistoryQuery query, const HistoryOptions &options)
{
    query.hasValues = !query.isPrefix || options.isJson;
    auto history = readHistory(session, query);
    if (const auto *const code = std::get_if<ExitCode>(&history))
        return *code;
    auto &[keep, entries, next, sinceMs, isPartlyOff] = std::get<HistoryPage>(history);
    if (entries.empty())
        return query.isPrefix && keep > 0
                   ? session.failAsMissing("no key there has changed since history was turned on")
                   : failWithoutVersion(session, query.name.isEmpty() ? "all keys" : query.name,
                                        "version", {keep});
    client::sortByTime(entries);
    const auto limit = static_cast<std::size_t>(options.limit);
    const std::size_t count = limit > 0 ? std::min(limit, entries.size()) : entries.size();
    if (query.hasValues && !options.isJson)
        return printLog(session, entries, count);
    entries.resize(count);
    if (!options.isJson)
        return print(changeTable(entries));
    for (const HistoryEntry &entry : entries)
        print(text::toJsonLine(entry.json) + '\n');
    return ExitCode::Done;
}

ExitCode runHistory(Session &session, const HistoryOptions &options)
{
    const bool setsRule = options.keep >= 0;
    if ((options.key && options.prefix) || (setsRule && options.erases))
        return fail(ExitCode::Usage, setsRule && options.erases
                                         ? "write either --keep or --erase, not both"
                                         : "write either a KEY or --prefix, not both");
    if (!options.key && !options.prefix) {
        return setsRule || options.erases
                   ? fail(ExitCode::Usage, setsRule ? "name a PREFIX, such as config/"
                                                    : "name a KEY, or a prefix with --prefix")
                   : showRules(session, options.isJson);
    }
    const QByteArray name = options.key ? *options.key : *options.prefix;
    if (setsRule)
        return setRule(session, name, options);
    const client::HistoryQuery query{name, options.prefix || name.isEmpty() || name.endsWith('/')};
    return options.erases ? eraseHistory(session, query, options)
                          : showHistory(session, query, options);
}

struct RevertOptions
{
    QByteArray key = {};
    std::optional<Moment> to = {};
    WriteOptions write = {};
    PlanOptions plan = {};
};

/// Returns the last entry of \a key that is older than \a current, and has another value.
OrExit<HistoryEntry> previousEntry(Session &session, const QByteArray &key,
                                   const std::optional<client::Value> &current)
{
    const auto history = readHistory(session, {.name = key, .hasValues = true});
    if (const auto *const code = std::get_if<ExitCode>(&history))
        return *code;
    const HistoryPage &page = std::get<HistoryPage>(history);
    for (std::size_t i = 0; i < page.entries.size(); ++i) {
        const HistoryEntry &entry = page.entries[i];
        if (current && entry.version >= current->version)
            continue;
        const bool isSame = current && entry.value && isSameValue(*entry.value, *current);
        // An expiry and a restore end a version too, but bring no other value.
        const bool mayHideValue = entry.untilMs || !(current ? isSame : i == 0);
        if (mayHideValue && gapAfter(page.entries, i, current))
            return failAtGap(session, entry, "value that is known to be the previous one");
        if (entry.value && !isSame)
            return entry;
    }
    return failWithoutVersion(session, key, "earlier value", page);
}

ExitCode revertFolder(Session &session, const RevertOptions &options)
{
    if (!options.to || !options.to->version.isEmpty() || !options.write.version.isEmpty())
        return fail(ExitCode::Usage, "a folder goes back to a time, not to a version; name one, "
                                     "such as --to 10m. `dynakv history " +
                                         options.key + "` lists the changes");
    return carryOut(session, options.plan, [&](QObject *context, const auto &done) {
        bulk::planRevert(session.client(), options.key, options.to->unixMs, context, done);
    });
}

ExitCode runRevert(Session &session, const RevertOptions &options)
{
    const QByteArray &key = options.key;
    if (key.endsWith('/'))
        return revertFolder(session, options);
    const auto read = session.readSettled(key);
    if (!read.ok() && !read.hasStatus(404))
        return fail(read);
    const std::optional<client::Value> &current = read.value;
    const QByteArray version = current ? current->version : QByteArray();
    if (!options.write.version.isEmpty() && options.write.version != version)
        return fail(ExitCode::Conflict, key + " has another version by now; nothing was changed");
    if (current && options.to && options.to->version.isEmpty() &&
        current->updatedAtMs <= options.to->unixMs)
        return print(safe(key) + " has not changed since then; nothing was changed\n");
    const auto chosen =
        options.to ? entryAt(session, key, *options.to) : previousEntry(session, key, current);
    if (const auto *const code = std::get_if<ExitCode>(&chosen))
        return *code;
    const HistoryEntry &entry = std::get<HistoryEntry>(chosen);
    if (const auto refused = session.failIfStale())
        return *refused;
    const client::Value value = *entry.value;
    if (current && isSameValue(value, *current))
        return print(safe(key) + " has this value already; nothing was changed\n");

    print(showsValues(options.plan.wantsValues)
              ? differenceText(current, value)
              : QByteArray((current ? "change " : "create ") + safe(key) + '\n'));
    if (options.plan.isDryRun)
        return ExitCode::Differs;
    if (!isConfirmed(Effect::Change, "Store this in " + key + '?', options.plan.isConfirmed))
        return ExitCode::Usage;
    // The condition makes sure that the write replaces only the value that was printed.
    const auto written = session.replace(key, current, value);
    if (written.hasStatus(412))
        return fail(ExitCode::Conflict,
                    key + " was changed by another client; nothing was reverted");
    if (!written.ok())
        return fail(written);
    if (current && current->ttlSeconds > 0)
        printNote("the key still expires in " + durationText(current->ttlSeconds * 1000) +
                  "; `dynakv put` stores a value without an expiry");
    return print("reverted " + safe(key) + " to its value of " + timeText(entry.updatedAtMs) +
                 '\n');
}

} // namespace

Command historyCommand()
{
    const auto options = std::make_shared<HistoryOptions>();
    const auto intoName = [](std::optional<QByteArray> &name) {
        return into(name, console::asBytes);
    };
    return {.name = "history",
            .summary = "show the earlier versions of a key, and who wrote them",
            .details =
                "History is off until --keep turns it on for a prefix. It needs memory for each "
                "version, so leave\nout sessions, locks and counters. Without arguments, the "
                "command lists the settings.",
            .options =
                {{.name = "key",
                  .form = Option::Word,
                  .store = intoName(options->key),
                  .canBeEmpty = true,
                  .help = "a key, or a folder such as config/. With --keep, a prefix"},
                 {.name = "prefix",
                  .store = intoName(options->prefix),
                  .canBeEmpty = true,
                  .value = "PREFIX",
                  .help = "all keys that begin with PREFIX, also deleted ones"},
                 option("keep", "N", into(options->keep, parseKeep),
                        "keep the last N versions of each key, at most 100. 0 turns history "
                        "off. The longest prefix with a setting decides"),
                 option("limit", "N", into(options->limit, parseCount),
                        "show only the newest N versions"),
                 toggle("erase", options->erases,
                        "remove all versions except the current value, and expired values, "
                        "from all members, also from their files of doubtful and set-aside keys, "
                        "and wait until they have compacted their data files"),
                 partialPrefixOption(options->allowsPartial),
                 toggle("yes", options->isConfirmed, "erase without a question; scripts need this"),
                 toggle("json", options->isJson, "print one line of JSON for each version")},
            .examples = {{"history --keep 10 config/", "turn history on"},
                         {"history config/shop", "show each change of a key"},
                         {"history config/ --limit 20", "list the last changes in a folder"},
                         {"history config/shop --erase", "remove a secret that you have replaced"}},
            .synonyms = {"versions", "diff", "blame"},
            .run = [options](Session &session) { return runHistory(session, *options); }};
}

Command revertCommand()
{
    const auto options = std::make_shared<RevertOptions>();
    return {
        .name = "revert",
        .summary = "give a key or a folder earlier values, or bring deleted keys back",
        .details =
            "Prints the difference, and asks if it runs in a terminal. If another client "
            "changes the key\nfirst, nothing is reverted. The key keeps its expiry. "
            "A deleted key returns without one.\n"
            "A KEY that ends with / is a folder, and needs a time. Keys that were created since "
            "are deleted.\nFor that, a script needs --yes.\n"
            "The changes are one transaction. More than 10,000 changes or 15 MiB need "
            "--in-steps.\n"
            "A key whose history has no version of that time is left alone, and the exit code is "
            "1.",
        .options = {keyOption(options->key),
                    {.name = "to",
                     .form = Option::Word,
                     .store = into(options->to, parseMoment),
                     .value = "VERSION",
                     .help = "a version from `dynakv history`, or a time as for `get --at` "
                             "(default: the value before the current one)"},
                    ifVersionOption(options->write),
                    dryRunOption(options->plan.isDryRun),
                    showValuesOption(options->plan.wantsValues),
                    inStepsOption(options->plan.allowsSteps),
                    yesOption(options->plan.isConfirmed)},
        .examples = {{"revert flags/beta", "take the last change back"},
                     {"revert config/shop --to 2h", "go back to the value of two hours ago"},
                     {"revert config/ --to 10m", "take all changes of a folder back"}},
        .synonyms = {"undo", "rollback", "undelete"},
        .run = [options](Session &session) { return runRevert(session, *options); }};
}

} // namespace dynakv::cli
