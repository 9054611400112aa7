// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/command.h"

#include "clients/cli/keys/key_options.h"
#include "clients/cli/output.h"
#include "shared/base/api/timestamp.h"
#include "shared/base/file_system.h"
#include "shared/client/redis_port.h"
#include "shared/client/result_reader.h"
#include "shared/security/access_token.h"

#include <QDateTime>
#include <QFileInfo>
#include <QHostAddress>
#include <QRandomGenerator>

#include <algorithm>
#include <memory>

/// The files that protect a cluster and let programs use it.
namespace dynakv::cli {
namespace {

Option newFileOption(QString &file)
{
    return {.name = "file",
            .form = Option::Word,
            .store = into(file, console::parseNewFile),
            .isRequired = true,
            .help = "the file to write; only you can read it"};
}

/// Writes \a content to a file that only its owner can read, and says \a next.
ExitCode save(const QString &path, const QByteArray &content, const QByteArray &next)
{
    // A cluster needs its old secret, and the token in an old file would stay valid.
    if (QFileInfo::exists(path))
        return fail(ExitCode::Conflict,
                    path.toUtf8() + " exists already and may be in use; choose another name");
    if (const auto saved = base::writeFile(base::realFileSystem(), path, content); !saved)
        return fail(saved.error());
    return print(next + '\n');
}

ExitCode runSecret(const QString &path)
{
    return save(
        path, security::ClusterSecret::generate().toText() + '\n',
        "Copy " + path.toUtf8() +
            " to all nodes and start them with --cluster-secret-file. Keep it private: it gives "
            "full control of the cluster.");
}

/// Returns the secrets of the cluster that the session uses, or says that there are none.
const security::ClusterSecrets &secretsOf(const Session &session)
{
    if (session.access().secrets.empty())
        printNote("this needs the secret of the cluster; name its file with --access-file");
    return session.access().secrets;
}

struct TokenOptions
{
    QString file = {};
    security::Rights rights = {};
    qint64 seconds = 90 * 86'400;
};

base::Result<QByteArray> parseTokenName(const QByteArray &text)
{
    if (!security::isNewTokenName(text))
        return base::Error{base::ErrorCode::Invalid,
                           "a name is a printable text of at most 32 bytes, and not 'secret'"};
    return text;
}

/// Returns a function for a switch that allows all keys.
Option::Store intoAllKeys(std::vector<QByteArray> &prefixes)
{
    return [&prefixes](const QByteArray &) -> base::Result<void> {
        prefixes.emplace_back("");
        return {};
    };
}

/// What a file for others needs to know of the cluster.
struct ClusterFacts
{
    std::vector<base::Endpoint> nodes = {}; ///< Those of the user, and those that the members list.
    qint64 nowMs = 0;                       ///< The clock that decides when a token expires.
    std::optional<base::Endpoint> redis = {}; ///< The Redis port of one member.
};

/// Takes addresses from both lists in turn. A client that reaches only those of one list must find
/// one before its time is up.
std::vector<base::Endpoint> interleave(const std::vector<base::Endpoint> &first,
                                       const std::vector<base::Endpoint> &second)
{
    std::vector<base::Endpoint> all;
    for (std::size_t i = 0; i < std::max(first.size(), second.size()); ++i) {
        for (const auto *list : {&first, &second}) {
            if (i < list->size() && std::ranges::count(all, list->at(i)) == 0)
                all.push_back(list->at(i));
        }
    }
    return all;
}

/// If no node answers, returns the known nodes and the time of this machine.
ClusterFacts factsOf(Session &session)
{
    ClusterFacts facts{session.nodes(), QDateTime::currentMSecsSinceEpoch()};
    const Response response = session.askCluster();
    const auto status = client::readCluster(response);
    if (!status || !isDone(response)) {
        printNote("no node could be asked, so the expiry follows the clock of this machine: " +
                  (isDone(response) ? status.error().message : response.failure.message));
        return facts;
    }
    if (isClockInDoubt(*status))
        printNote("the expiry follows the clock of this machine: " + response.node.toString() +
                  " has another time, but is not ready or is cut off");
    else
        facts.nowMs = status->timeMs;
    facts.nodes = interleave(facts.nodes, client::addressesOf(*status, response.node));
    facts.redis = client::redisAddressOf(*status, response.node);
    return facts;
}

/// Says how a Redis client uses the token in \a file. The token itself stays off the screen.
QByteArray redisHelp(const QByteArray &file, const security::Rights &rights,
                     const base::Endpoint &redis)
{
    const auto isForRedis = [](const QByteArray &prefix) { return prefix.startsWith("redis/"); };
    if (!rights.mayRead("redis/") && std::ranges::none_of(rights.readPrefixes, isForRedis) &&
        std::ranges::none_of(rights.writePrefixes, isForRedis))
        return {};
    return "\nRedis clients need the token as the password, and " + file +
           " as the CA file:\n"
           "  TOKEN=$(sed -n 's/^Authorization: Bearer //p' " +
           file +
           ")\n"
           "  REDIS_URL=" +
           client::redisUrlOf(redis, "$TOKEN") +
           "\n"
           "  REDISCLI_AUTH=$TOKEN redis-cli --tls --cacert " +
           file + " -h " + redis.host + " -p " + QByteArray::number(redis.port) + " ping";
}

ExitCode runToken(Session &session, TokenOptions options)
{
    constexpr qsizetype tokenBytesMax = 4096; // Nodes accept header fields of 8 KiB.
    security::Rights &rights = options.rights;
    const bool isLimited =
        rights.canMonitor || !rights.readPrefixes.empty() || !rights.writePrefixes.empty();
    if (!isLimited && !rights.isUnlimited)
        return fail(ExitCode::Usage, "name the rights of the token: --read PREFIX, --write PREFIX, "
                                     "--read-all, --write-all, --monitor, or --unlimited for "
                                     "everything");
    if (isLimited && rights.isUnlimited)
        return fail(ExitCode::Usage,
                    "--unlimited allows everything; remove either it or the other rights");
    const auto &secrets = secretsOf(session);
    if (secrets.empty())
        return ExitCode::Usage;
    if (rights.name.isEmpty())
        rights.name = security::tokenNameFor(options.file);
    rights.id = QRandomGenerator::system()->generate64() | 1;
    const auto [nodes, nowMs, redis] = factsOf(session);
    rights.issuedSeconds = nowMs / 1000;
    rights.untilSeconds = rights.issuedSeconds + options.seconds;
    const QByteArray token = security::issueToken(secrets.front(), rights);
    if (token.size() > tokenBytesMax)
        return fail(ExitCode::Usage, "these are too many or too long prefixes for one token");
    const QByteArray file = options.file.toUtf8();
    if (std::ranges::all_of(nodes, &base::Endpoint::isLoopback))
        printNote("the file will name only loopback addresses, such as " +
                  nodes.front().toString() + "; on other machines, use it with --node ADDRESS");
    return save(options.file, client::accessText(secrets, token, nodes),
                "The token " + security::tokenIdText(rights.id) +
                    (rights.name.isEmpty() ? QByteArray() : " (" + rights.name + ')') +
                    " is valid until " + base::api::toTimestamp(rights.untilSeconds * 1000) +
                    ". Use it with:\n  dynakv --access-file " + file + " status\n  curl " +
                    client::curlOptions(file) + " https://NODE/key/KEY" +
                    (redis ? redisHelp(file, rights, *redis) : QByteArray()));
}

ExitCode listRevoked(Session &session)
{
    const Response response = session.ask(client::revokedTokensRequest());
    return withResult(response, client::readRevokedTokens, [](const auto &tokens) {
        QByteArray text;
        for (const auto &[id, untilSeconds] : tokens)
            text += safe(id) + "  would be valid until " +
                    base::api::toTimestamp(untilSeconds * 1000) + '\n';
        return print(text);
    });
}

/// Sends \a revocation to the members with the addresses in \a missing, because this machine may
/// reach both sides of a cut. Returns the members that still accept the token.
QByteArrayList revokeAt(Session &session, client::Request revocation, QByteArrayList missing)
{
    if (missing.isEmpty())
        return missing;
    const Response found = session.askCluster();
    const auto status = client::readCluster(found);
    if (!status)
        return missing;
    for (const base::api::MemberStatus &member : status->members) {
        const auto address = base::parseEndpoint(member.address);
        if (!address || !missing.contains(member.address))
            continue;
        revocation.member = member.id;
        revocation.nodes = {*address};
        revocation.isOneRound = true;
        const auto result = client::resultOf(session.ask(revocation), client::readRevocation);
        if (!result.ok() || !result.value->detail.isEmpty())
            continue;
        missing.removeIf(
            [&](const QByteArray &each) { return !result.value->notReached.contains(each); });
    }
    return missing;
}

/// \a name is the file of a token, or its id.
ExitCode runRevoke(Session &session, const QByteArray &name)
{
    if (name.isEmpty())
        return listRevoked(session);
    client::Request revocation = client::revokeRequest(name, std::nullopt);
    const QString path = QString::fromUtf8(name);
    if (QFileInfo::exists(path)) {
        const auto file = client::readAccessFile(path);
        const auto rights = file ? security::readToken(file->credentials->token) : nullptr;
        if (!rights || rights->id == 0)
            return fail(ExitCode::Usage,
                        file ? name + " has no token that can be revoked" : file.error().message);
        const security::ClusterSecrets &secrets = session.access().secrets;
        if (!secrets.empty() &&
            !security::TokenVerifier(secrets).rightsOf(file->credentials->token, 0))
            return fail(ExitCode::Usage,
                        "the token in " + name + " was not made with the secret of this cluster");
        // Revoke an expired token too, because the clock of this machine may be wrong.
        revocation = client::revokeRequest(security::tokenIdText(rights->id), rights->untilSeconds);
    } else if (name.size() != 16 || QByteArray::fromHex(name).toHex() != name) {
        return fail(ExitCode::Usage, name + " is neither a file nor the id of a token");
    }
    const Response response = session.ask(revocation);
    if (!isDone(response))
        return fail(response);
    const auto result = client::readRevocation(response);
    if (!result)
        return failToRead(response, result.error());
    if (!result->notReached.isEmpty())
        printNote("revoked on " + countText(result->members, "node") + " so far; trying to reach " +
                  result->notReached.join(' ') + " from this machine");
    const QByteArrayList missing = revokeAt(session, revocation, result->notReached);
    const qint64 count = result->members + result->notReached.size() - missing.size();
    print("revoked " + safe(name) + " on " + countText(count, "node") + '\n');
    if (!QFileInfo::exists(path))
        printNote("nodes keep no list of tokens, so they cannot tell whether this id is right");
    if (!result->isOnDisk)
        printNote("warning: these nodes run with --durability memory, so they accept the token "
                  "again after they have all restarted; change the secret to end it permanently");
    if (!missing.isEmpty())
        printNote("not reached: " + missing.join(' ') +
                  "; these nodes accept the token until they reach a node that refuses it");
    if (result->detail.isEmpty())
        return ExitCode::Done;
    printNote(safe(result->detail));
    return ExitCode::OutcomeUnknown;
}

} // namespace

Command secretCommand()
{
    const auto file = std::make_shared<QString>();
    return {.name = "secret",
            .topic = Topic::Security,
            .summary = "make the secret that protects a new cluster",
            .details =
                "All nodes of a cluster need the same file. With it they speak HTTPS and accept "
                "only\nclients that have the secret or a token.",
            .options = {newFileOption(*file)},
            .examples = {{"secret cluster.secret", "make a secret, then copy it to all nodes"}},
            .synonyms = {"password", "auth", "key"},
            .run = [file](Session &) { return runSecret(*file); }};
}

Command tokenCommand()
{
    const auto options = std::make_shared<TokenOptions>();
    security::Rights &rights = options->rights;
    return {
        .name = "token",
        .topic = Topic::Security,
        .summary = "make a file that lets a program or a colleague use a protected cluster",
        .details =
            "The token gets only the rights that you name. Keep the file as safe as a password.\n"
            "`dynakv revoke` ends a token early.",
        .options = {newFileOption(options->file),
                    {.name = "read",
                     .form = Option::List,
                     .store = into(rights.readPrefixes, console::asBytes),
                     .value = "PREFIX",
                     .help = "allow reading keys that begin with PREFIX"},
                    {.name = "write",
                     .form = Option::List,
                     .store = into(rights.writePrefixes, console::asBytes),
                     .value = "PREFIX",
                     .help = "allow reading and changing keys that begin with PREFIX"},
                    {.name = "read-all",
                     .form = Option::Switch,
                     .store = intoAllKeys(rights.readPrefixes),
                     .help = "allow reading all keys"},
                    {.name = "write-all",
                     .form = Option::Switch,
                     .store = intoAllKeys(rights.writePrefixes),
                     .help = "allow reading and changing all keys"},
                    toggle("monitor", rights.canMonitor,
                           "allow reading metrics, statistics and the list of jobs"),
                    toggle("unlimited", rights.isUnlimited,
                           "allow everything: all keys, monitoring, and operating the cluster"),
                    option("name", "NAME", into(rights.name, parseTokenName),
                           "who uses it, for the history and the audit log (default: the name of "
                           "FILE without its extension)"),
                    option("expires", "TIME", into(options->seconds, parseDuration),
                           "how long the token is valid (default: 90d)")},
        .examples = {{"token ci.access --read config/ --write config/ci/",
                      "for a program that needs some keys only"},
                     {"token prometheus.access --monitor --expires 365d", "for monitoring"},
                     {"token admin.access --unlimited --expires 8h", "for everything, today"}},
        .synonyms = {"header", "credentials", "user", "account", "certificate", "ca"},
        .run = [options](Session &session) { return runToken(session, *options); }};
}

Command revokeCommand()
{
    const auto name = std::make_shared<QByteArray>();
    return {.name = "revoke",
            .topic = Topic::Security,
            .summary = "end a token before it expires",
            .details =
                "All connected nodes refuse the token immediately. Without TOKEN, the command "
                "lists revoked tokens.",
            .options = {{.name = "token",
                         .form = Option::Word,
                         .store = into(*name, console::asBytes),
                         .help = "the file of the token, or the id that `dynakv token` printed"}},
            .examples = {{"revoke ci.access", "the token in this file"},
                         {"revoke 5f0c2a9be4d17733", "a token whose file is lost"},
                         {"revoke", "list revoked tokens"}},
            .synonyms = {"logout", "ban", "block", "invalidate"},
            .run = [name](Session &session) { return runRevoke(session, *name); }};
}

} // namespace dynakv::cli
