// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/app/options.h"

#include "daemon/http/host_rule.h"
#include "daemon/pages/collection_view.h"
#include "shared/base/limits.h"
#include "shared/console/address.h"

#include <algorithm>
#include <optional>

namespace dynakv::app {
namespace {

using base::Endpoint;
using base::ErrorCode;
using base::Result;
using console::asBytes;
using console::asPath;
using console::checkAddress;
using console::into;
using console::makeCanonical;
using console::Option;
using console::parseAddress;

bool hasOnlyDigits(const QByteArray &text)
{
    return !text.isEmpty() &&
           std::all_of(text.begin(), text.end(), [](char c) { return c >= '0' && c <= '9'; });
}

Result<Endpoint> parseListen(const QByteArray &text)
{
    return parseAddress(text, 0);
}

Result<base::JoinTarget> parseJoin(const QByteArray &text)
{
    if (const auto checked = checkAddress(text); !checked)
        return checked.error();
    auto target = base::parseJoinTarget(text);
    if (!target)
        return target;
    if (const auto canonical = makeCanonical(target->api.host); !canonical)
        return canonical.error();
    target->cluster.host = target->api.host;
    return target;
}

/// Returns whether the valid address \a text has a port: only then a default port has no effect.
bool hasPort(const QByteArray &text)
{
    return base::parseEndpoint(text, 1)->port == base::parseEndpoint(text, 2)->port;
}

Result<Endpoint> parseAdvertise(const QByteArray &text)
{
    auto endpoint = parseAddress(text, 1);
    if (!endpoint)
        return endpoint;
    if (endpoint->isWildcard()) {
        return base::Error{ErrorCode::Invalid, "other machines cannot connect to '" + text +
                                                   "'; use an address of this machine"};
    }
    if (!hasPort(text))
        endpoint->port = 0;
    return endpoint;
}

Result<QByteArray> parseAllowedHost(const QByteArray &text)
{
    const auto endpoint = base::parseEndpoint(text, 1);
    if (!endpoint || hasPort(text))
        return base::Error{ErrorCode::Invalid,
                           "'" + text + "' is not a host name; write it without a port"};
    return endpoint->host;
}

/// Returns the origin as a browser sends it: in lower case, and without a default port.
Result<QByteArray> parseAllowedOrigin(const QByteArray &text)
{
    const QByteArray origin = text.toLower();
    const bool isHttps = origin.startsWith("https://");
    if ((!isHttps && !origin.startsWith("http://")) || origin.endsWith(':') ||
        !http::parseAuthority(QByteArrayView(origin).sliced(origin.indexOf("//") + 2))) {
        return base::Error{
            ErrorCode::Invalid,
            "'" + text +
                "' is not an origin such as https://app.example.org; write it without a path"};
    }
    return origin.endsWith(isHttps ? ":443" : ":80") ? origin.left(origin.lastIndexOf(':'))
                                                     : origin;
}

Result<QByteArray> parseZone(const QByteArray &text)
{
    const auto isPrintable = [](char c) { return c >= ' ' && c <= '~'; };
    if (text.size() <= base::limits::kZoneBytesMax && std::ranges::all_of(text, isPrintable))
        return text;
    return base::Error{ErrorCode::Invalid, "'" + text + "' is not a zone; use at most " +
                                               QByteArray::number(base::limits::kZoneBytesMax) +
                                               " printable ASCII characters"};
}

Result<QByteArray> parseRedisService(const QByteArray &text)
{
    const auto isVisible = [](char c) { return c > ' ' && c <= '~'; };
    if (!text.isEmpty() && text.size() <= 128 && std::ranges::all_of(text, isVisible))
        return text;
    return base::Error{ErrorCode::Invalid,
                       "'" + text +
                           "' is not a service name; use at most 128 printable ASCII "
                           "characters without spaces"};
}

/// Returns a parser for numbers from \a least to \a most. \a what completes "is not a ...".
auto number(int least, int most, const char *what = "number")
{
    return [=](const QByteArray &text) -> Result<int> {
        bool isNumber = false;
        const int value = text.toInt(&isNumber);
        if (!isNumber || value < least || value > most) {
            return base::Error{ErrorCode::Invalid, "'" + text + "' is not a " + what + " from " +
                                                       QByteArray::number(least) + " to " +
                                                       QByteArray::number(most)};
        }
        return value;
    };
}

/// Returns the bytes of a size such as `512`, `64K` or `1T`. 0: no size, or more than a pebibyte.
qint64 sizeFrom(const QByteArray &text)
{
    constexpr qint64 bytesMax = qint64{1} << 50;
    const qsizetype unit = QByteArrayView("BKMGT").indexOf(text.back());
    const QByteArray digits = unit < 0 ? text : text.chopped(1);
    const qint64 unitBytes = qint64{1} << (10 * std::max<qsizetype>(unit, 0));
    const qint64 count = hasOnlyDigits(digits) ? digits.toLongLong() : 0; // 0 if it does not fit.
    return count > bytesMax / unitBytes ? 0 : count * unitBytes;
}

Result<qsizetype> parseValueBytes(const QByteArray &text)
{
    const qint64 bytes = sizeFrom(text.toUpper());
    if (bytes < 1 || bytes > base::limits::kValueBytesMax) {
        return base::Error{ErrorCode::Invalid,
                           "'" + text + "' is not a size from 1 to 16M, such as 512K"};
    }
    return static_cast<qsizetype>(bytes);
}

Result<MemoryLimit> parseMemory(const QByteArray &text)
{
    constexpr qint64 bytesMin = qint64{1} << 20;
    if (text.endsWith('%')) {
        const QByteArray digits = text.chopped(1);
        const int percent = hasOnlyDigits(digits) ? digits.toInt() : 0;
        if (percent >= 1 && percent <= 100)
            return MemoryLimit{0, percent};
    } else if (const qint64 bytes = sizeFrom(text.toUpper()); bytes >= bytesMin) {
        return MemoryLimit{bytes, 0};
    }
    return base::Error{ErrorCode::Invalid,
                       "'" + text +
                           "' is not an amount of memory; use a size of at least 1M, for "
                           "example 512M or 4G, or a share from 1% to 100%"};
}

/// Returns a parser for numbers of replicas that uses \a parse.
auto replicas(std::optional<core::WriteConcern> (*parse)(QByteArrayView))
{
    return [parse](const QByteArray &text) -> Result<core::WriteConcern> {
        const auto concern = parse(text);
        if (!concern || concern->count > base::limits::kMembersMax) {
            return base::Error{ErrorCode::Invalid,
                               "'" + text +
                                   "' is not a number of replicas; use quorum, all or a "
                                   "number from 1"};
        }
        return *concern;
    };
}

Result<core::Durability> parseDurability(const QByteArray &text)
{
    if (const auto durability = core::parseDurability(text))
        return *durability;
    return base::Error{ErrorCode::Invalid,
                       "'" + text + "' is not a durability; use sync, interval, os or memory"};
}

Result<LogFormat> parseLogFormat(const QByteArray &text)
{
    if (text != "text" && text != "json")
        return base::Error{ErrorCode::Invalid,
                           "'" + text + "' is not a log format; use text or json"};
    return text == "json" ? LogFormat::Json : LogFormat::Text;
}

Result<bool> parseSwitch(const QByteArray &text)
{
    const QByteArray lower = text.toLower();
    if (lower == "true" || lower == "yes" || lower == "on" || lower == "1")
        return true;
    if (lower == "false" || lower == "no" || lower == "off" || lower == "0")
        return false;
    return base::Error{ErrorCode::Invalid, "'" + text + "' is neither true nor false"};
}

Option row(const char *name, Option::Form form, const char *value, Option::Store store,
           const char *help, QByteArray defaultValue = {})
{
    return {.name = name,
            .form = form,
            .store = std::move(store),
            .value = value,
            .help = help,
            .defaultValue = std::move(defaultValue)};
}

/// Makes the options that a new node should copy add their values to \a arguments.
std::vector<Option> withSharing(std::vector<Option> rows, QByteArrayList &arguments)
{
    const QByteArrayList shared{
        "redis-service",   "durability",    "write-replicas", "read-replicas",   "max-memory",
        "max-value-bytes", "purge-after-s", "no-retiring",    "max-connections", "allowed-host",
        "allowed-origin",  "log-level",     "log-format",     "slow-request-ms", "page-bytes"};
    for (Option &each : rows) {
        if (!shared.contains(each.name))
            continue;
        each.store = [&arguments, plain = each](const QByteArray &text) {
            const QByteArray name = "--" + plain.name;
            if (plain.form != Option::List) // The last value counts.
                arguments.removeIf([&name](const QByteArray &old) {
                    return old == name || old.startsWith(QByteArray(name + '='));
                });
            if (plain.form != Option::Switch && text != plain.defaultValue)
                arguments += name + '=' + text;
            else if (const auto isOn = parseSwitch(text);
                     plain.form == Option::Switch && isOn && *isOn)
                arguments += name;
            return plain.store(text);
        };
    }
    return rows;
}

} // namespace

std::vector<Option> nodeOptions(Options &options, QByteArray &configFile)
{
    using namespace base::limits;
    using enum Option::Form;
    // The name, the form, what the value is, where it goes, the help, and the default.
    std::vector<Option> rows{
        row("config", Value, "FILE", into(configFile, asBytes),
            "a file with lines of `name = value`. The names are those of these options without the "
            "dashes, and listen and join"),
        row("listen", Word, "", into(options.listen, parseListen),
            "HOST:PORT of the REST API of this node"),
        row("join", Words, "", into(options.join, parseJoin),
            "HOST:APIPORT[/CLUSTERPORT] of members to join. If all of these nodes are new and have "
            "the same list, they start a new cluster as soon as all of them run"),
        row("data-dir", Value, "DIR", into(options.dataDir, asPath),
            "the directory of storage.db. Without this option it is dynakv-PORT in the working "
            "directory"),
        row("cluster-port", Value, "PORT", into(options.clusterPort, number(1, 65535, "port")),
            "the port for other nodes. Without this option it is the API port + 10000, or - 10000 "
            "if that would be above 65535"),
        row("redis-port", Value, "PORT", into(options.redisPort, number(1, 65535, "port")),
            "also serve Redis clients at this port, such as 6379"),
        row("redis-service", Value, "NAME", into(options.redisService, parseRedisService),
            "the name of the primary that Redis clients in Sentinel mode ask for", "mymaster"),
        row("redis-advertise", Value, "HOST[:PORT]", into(options.redisAdvertise, parseAdvertise),
            "the address of this node for Redis clients in Sentinel mode, if they reach it through "
            "NAT or a mapped port"),
        row("cluster-secret-file", Value, "FILE", into(options.clusterSecretFile, asPath),
            "the secret of the cluster, the same file on all nodes. Clients then need TLS and a "
            "token, and nodes encrypt what they send each other. Make it with: dynakv secret FILE"),
        row("tls-cert", Value, "FILE", into(options.tlsCertificate, asPath),
            "another certificate, for clients that ask for a host name, such as browsers. The node "
            "reads it again when it changes. Needs --cluster-secret-file"),
        row("tls-key", Value, "FILE", into(options.tlsKey, asPath),
            "the private key of that certificate"),
        row("advertise", Value, "HOST[:PORT]", into(options.advertise, parseAdvertise),
            "the API address for other nodes and clients, if the node detects a wrong one"),
        row("cluster-size", Value, "N",
            into(options.clusterSize, number(1, kMembersMax, "number of nodes")),
            "how many new nodes start a cluster. Needed only if one JOIN name has the IP addresses "
            "of several nodes"),
        row("zone", Value, "NAME", into(options.zone, parseZone),
            "the rack or room of this machine. The copies of a key go to different zones"),
        row("durability", Value, "MODE", into(options.durability, parseDurability),
            "when to acknowledge a write: sync (it is on disk), interval (written, and on disk "
            "within a second), os (written) or memory (there is no file)",
            "sync"),
        row("write-replicas", Value, "N",
            into(options.writeConcern, replicas(core::parseWriteConcern)),
            "how many nodes must store a write before it is acknowledged: reachable (all that have "
            "the key and are up and not slow), quorum, all or a number. A request can override it "
            "with ?w=",
            "reachable"),
        row("read-replicas", Value, "N",
            into(options.readConcern, replicas(core::parseReadConcern)),
            "how many nodes to ask when a key is read: quorum, all or a number. A request can "
            "override it with ?r=",
            "1"),
        row("max-memory", Value, "SIZE", into(options.memoryMax, parseMemory),
            "memory for the data: 512M, 4G, or a share of the memory of the machine or container. "
            "Values are refused at 95 % of it, and only caches are evicted",
            "70%"),
        row("max-value-bytes", Value, "SIZE", into(options.valueBytesMax, parseValueBytes),
            "the largest value, for example 512K, and at most 16M",
            QByteArray::number(kValueBytesDefault >> 20) + 'M'),
        row("page-bytes", Value, "BYTES",
            into(options.pageBytes, number(pages::Shape::kPageBytesMin, pages::Shape::kPageBytesMax,
                                           "number of bytes")),
            "the size of the pages of large Redis collections. Those of up to 64 pages stay one "
            "value",
            QByteArray::number(pages::Shape::kPageBytesDefault)),
        row("purge-after-s", Value, "SECONDS",
            into(options.purgeAfterS, number(1, 30 * 24 * 3600, "number of seconds")),
            "keep the records of deleted and expired keys for this time. Those of deleted keys go "
            "sooner if memory is short",
            "300"),
        row("no-retiring", Switch, "", into(options.neverRetires, parseSwitch),
            "never purge those records without a dead or sick member, even if they fill the "
            "memory"),
        row("max-connections", Value, "N", into(options.connectionsMax, number(1, kConnectionsMax)),
            "the limit of client connections. At the limit, idle ones are closed",
            QByteArray::number(kConnectionsDefault)),
        row("http-threads", Value, "N", into(options.httpThreads, number(1, kHttpThreadsMax)),
            "threads for client requests. Without this option they are half of the cores, from 1 "
            "to 8"),
        row("allowed-host", List, "NAME", into(options.allowedHosts, parseAllowedHost),
            "accept this name in the Host header of a request. Can be repeated"),
        row("allowed-origin", List, "ORIGIN", into(options.allowedOrigins, parseAllowedOrigin),
            "let web pages of this origin use the API (CORS). Can be repeated"),
        row("insecure-allow-remote", Switch, "", into(options.allowsRemote, parseSwitch),
            "without a secret, allow a LISTEN address that other machines can reach. They can then "
            "read and change everything"),
        row("exit-with-stdin", Switch, "", into(options.exitsWithStdin, parseSwitch),
            "exit when standard input is closed, so that the node ends with the program that "
            "started it"),
        row("log-level", Value, "RULES", into(options.logRules, LogRules::parse),
            "debug, info, warning or error, also for single parts: info,cluster=debug", "info"),
        row("log-format", Value, "FORMAT", into(options.logFormat, parseLogFormat), "text or json",
            "text"),
        row("slow-request-ms", Value, "MS",
            into(options.slowRequestMs, number(0, 3'600'000, "number of milliseconds")),
            "log requests that take longer than this. 0 logs none", "1000"),
    };
    return withSharing(std::move(rows), options.sharedArguments);
}

} // namespace dynakv::app
