// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/command.h"

#include "clients/cli/cluster/cluster_report.h"
#include "clients/cli/confirmation.h"
#include "clients/cli/keys/key_options.h"
#include "clients/cli/output.h"
#include "clients/cli/session.h"
#include "shared/client/result_reader.h"

#include <algorithm>
#include <memory>

namespace dynakv::cli {
namespace {

using base::api::Cache;

struct CacheOptions
{
    QByteArray prefix = {};
    bool isOnlyExpiring = false;
    bool isOff = false;
    bool allowsPartial = false;
    bool isConfirmed = false;
};

ExitCode showCaches(const QList<Cache> &caches)
{
    if (caches.isEmpty())
        printNote("no prefix is a cache, so no key is evicted");
    QByteArray lines;
    for (const Cache &cache : caches)
        lines += cacheText(cache) + '\n';
    return print(lines);
}

ExitCode declareCache(Session &session, const Cache &cache, bool hasYes)
{
    const QByteArray &prefix = cache.prefix;
    const auto declare = [&](const auto &count) {
        const QByteArray keys = (count.isEstimated ? "about " : "") + countText(count.count, "key");
        const QByteArray question = safe(prefix) + " has " + keys + ". Delete its oldest keys " +
                                    (cache.isOnlyExpiring ? "with an expiry " : "") +
                                    "whenever memory is short?";
        if (!isConfirmed(Effect::Loss, question, hasYes))
            return ExitCode::Usage;
        const Response response = session.ask(client::cacheRequest(cache, true));
        return isDone(response) ? print(safe(prefix) + " is a cache now. It has " + keys + ".\n")
                                : fail(response);
    };
    return withResult(session.ask(client::countRequest(prefix)), client::readKeyCount, declare);
}

ExitCode endCache(Session &session, const QByteArray &prefix, const QList<Cache> &caches)
{
    const Response response = session.ask(client::cacheRequest({prefix}, false));
    if (!isDone(response))
        return fail(response);
    if (std::ranges::find(caches, prefix, &Cache::prefix) == caches.end())
        return print(safe(prefix) + " was no cache. `dynakv cache` lists them.\n");
    return print(safe(prefix) + " is no longer a cache. Its keys stay.\n");
}

ExitCode runCache(Session &session, const CacheOptions &options)
{
    if (options.prefix.isEmpty() && options.isOff)
        return fail(ExitCode::Usage, "name the prefix of the cache, such as redis/1/");
    if (const auto refused = failIfPartial(options.prefix, options.allowsPartial || options.isOff))
        return *refused;
    const auto run = [&](const base::api::ClusterStatus &status) {
        if (options.prefix.isEmpty())
            return showCaches(status.caches);
        return options.isOff ? endCache(session, options.prefix, status.caches)
                             : declareCache(session, {options.prefix, options.isOnlyExpiring},
                                            options.isConfirmed);
    };
    return withResult(session.askCluster(true), client::readCluster, run);
}

} // namespace

Command cacheCommand()
{
    const auto options = std::make_shared<CacheOptions>();
    return {.name = "cache",
            .topic = Topic::Operation,
            .summary = "let the cluster evict the keys of a prefix, or list such prefixes",
            .details = "Above 70 % of its memory limit, a node deletes the oldest keys of the "
                       "caches. Above 85 %, it\nrefuses their values. No other key is ever "
                       "evicted. A change needs an unlimited token.",
            .options = {{.name = "prefix",
                         .form = Option::Word,
                         .store = into(options->prefix, console::asBytes),
                         .help = "the keys that begin with it may be lost"},
                        toggle("only-expiring", options->isOnlyExpiring,
                               "never evict a key that has no expiry"),
                        toggle("off", options->isOff, "end the cache, and keep its keys"),
                        partialPrefixOption(options->allowsPartial),
                        yesOption(options->isConfirmed)},
            .examples = {{"cache", "list the caches"},
                         {"cache redis/1/ --yes", "use database 1 of the Redis port as a cache"},
                         {"cache redis/1/ --off", "evict none of its keys any more"}},
            .synonyms = {"eviction", "lru"},
            .run = [options](Session &session) { return runCache(session, *options); }};
}

} // namespace dynakv::cli
