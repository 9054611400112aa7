// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/app/options.h"

#include "daemon/http/host_rule.h"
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
        return {ErrorCode::Invalid,
                "other nodes cannot connect to '" + text + "'; use an address of this machine"};
    }
    if (!hasPort(text))
        endpoint->port = 0;
    return endpoint;
}

Result<QByteArray> parseAllowedHost(const QByteArray &text)
{
    const auto endpoint = base::parseEndpoint(text, 1);
    if (!endpoint || hasPort(text))
        return {ErrorCode::Invalid, "'" + text + "' is not a host name; write it without a port"};
    return endpoint->host;
}

/// Returns the origin as a browser sends it: in lower case, and without a default port.
Result<QByteArray> parseAllowedOrigin(const QByteArray &text)
{
    const QByteArray origin = text.toLower();
    const bool isHttps = origin.startsWith("https://");
    if ((!isHttps && !origin.startsWith("http://")) || origin.endsWith(':') ||
        !http::parseAuthority(QByteArrayView(origin).sliced(origin.indexOf("//") + 2))) {
        return {ErrorCode::Invalid,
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
    return {ErrorCode::Invalid, "'" + text + "' is not a zone; use at most " +
                                    QByteArray::number(base::limits::kZoneBytesMax) +
                                    " printable ASCII characters"};
}

/// Returns a parser for numbers from \a least to \a most. \a what completes "is not a ...".
auto number(int least, int most, const char *what = "number")
{
    return [=](const QByteArray &text) -> Result<int> {
        bool isNumber = false;
        const int value = text.toInt(&isNumber);
        if (!isNumber || value < least || value > most) {
            return {ErrorCode::Invalid, "'" + text + "' is not a " + what + " from " +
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
        return {ErrorCode::Invalid, "'" + text + "' is not a size from 1 to 16M, such as 512K"};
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
    return {ErrorCode::Invalid, "'" + text +
                                    "' is not an amount of memory; use a size of at least 1M, for "
                                    "example 512M or 4G, or a share from 1% to 100%"};
}

/// Returns a parser for numbers of replicas that uses \a parse.
auto replicas(std::optional<core::WriteConcern> (*parse)(QByteArrayView))
{
    return [parse](const QByteArray &text) -> Result<core::WriteConcern> {
        const auto concern = parse(text);
        if (!concern || concern->count > base::limits::kMembersMax) {
            return {ErrorCode::Invalid, "'" + text +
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
    return {ErrorCode::Invalid,
            "'" + text + "' is not a durability; use sync, interval, os or memory"};
}

Result<LogFormat> parseLogFormat(const QByteArray &text)
{
    if (text != "text" && text != "json")
        return {ErrorCode::Invalid, "'" + text + "' is not a log format; use text or json"};
    return text == "json" ? LogFormat::Json : LogFormat::Text;
}

Result<bool> parseSwitch(const QByteArray &text)
{
    const QByteArray lower = text.toLower();
    if (lower == "true" || lower == "yes" || lower == "on" || lower == "1")
        return true;
    if (lower == "false" || lower == "no" || lower == "off" || lower == "0")
        return false;
    return {ErrorCode::Invalid, "'" + text + "' is neither true nor false"};
}

} // namespace

std::vector<Option> nodeOptions(Options &options, QByteArray &configFile)
{
    using namespace base::limits;
    return {
        {"config", Option::Value, into(configFile, asBytes)},
        {"listen", Option::Word, into(options.listen, parseListen)},
        {"join", Option::Words, into(options.join, parseJoin)},
        {"cluster-size", Option::Value,
         into(options.clusterSize, number(1, kMembersMax, "number of nodes"))},
        {"zone", Option::Value, into(options.zone, parseZone)},
        {"data-dir", Option::Value, into(options.dataDir, asPath)},
        {"cluster-port", Option::Value, into(options.clusterPort, number(1, 65535, "port"))},
        {"redis-port", Option::Value, into(options.redisPort, number(1, 65535, "port"))},
        {"cluster-secret-file", Option::Value, into(options.clusterSecretFile, asPath)},
        {"tls-cert", Option::Value, into(options.tlsCertificate, asPath)},
        {"tls-key", Option::Value, into(options.tlsKey, asPath)},
        {"advertise", Option::Value, into(options.advertise, parseAdvertise)},
        {"durability", Option::Value, into(options.durability, parseDurability)},
        {"write-replicas", Option::Value,
         into(options.writeConcern, replicas(core::parseWriteConcern))},
        {"read-replicas", Option::Value,
         into(options.readConcern, replicas(core::parseReadConcern))},
        {"max-memory", Option::Value, into(options.memoryMax, parseMemory)},
        {"max-value-bytes", Option::Value, into(options.valueBytesMax, parseValueBytes)},
        {"max-connections", Option::Value,
         into(options.connectionsMax, number(1, kConnectionsMax))},
        {"http-threads", Option::Value, into(options.httpThreads, number(1, kHttpThreadsMax))},
        {"purge-after-s", Option::Value,
         into(options.purgeAfterS, number(1, 30 * 24 * 3600, "number of seconds"))},
        {"no-retiring", Option::Switch, into(options.neverRetires, parseSwitch)},
        {"slow-request-ms", Option::Value,
         into(options.slowRequestMs, number(0, 3'600'000, "number of milliseconds"))},
        {"log-level", Option::Value, into(options.logRules, LogRules::parse)},
        {"log-format", Option::Value, into(options.logFormat, parseLogFormat)},
        {"allowed-host", Option::List, into(options.allowedHosts, parseAllowedHost)},
        {"allowed-origin", Option::List, into(options.allowedOrigins, parseAllowedOrigin)},
        {"insecure-allow-remote", Option::Switch, into(options.allowsRemote, parseSwitch)},
        {"exit-with-stdin", Option::Switch, into(options.exitsWithStdin, parseSwitch)},
    };
}

} // namespace dynakv::app
