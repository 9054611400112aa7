// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/redis/redis_source.h"

#include "clients/cli/redis/redis_stream.h"
#include "shared/base/api/amount_text.h"
#include "shared/text/collection.h"
#include "shared/text/typed_value.h"

#include <QRegularExpression>

#include <algorithm>
#include <array>
#include <cmath>

namespace dynakv::cli {
namespace {

constexpr int kRedisDatabases = 16;
/// The longest name, which leaves space for `redis/15/`.
constexpr qsizetype kRedisNameBytesMax = base::limits::kKeyBytesMax - 9;
/// The end of the year 9999, which is the latest expiry of a node.
constexpr qint64 kLatestExpiryMs = 253'402'300'799'999;

/// Returns the Unix ms in a reply to TIME.
qint64 redisTimeMs(const RedisReply &time)
{
    return qint64{time.text().toUInt()} * 1000 + time.items.value(1).toUInt() / 1000;
}

/// Returns why the keys of the server with this \a info are not current or not complete, or null.
const char *whyUnfit(const QByteArray &info)
{
    if (infoField(info, "cluster_enabled") == "1" || info.contains("_mode:cluster"))
        return "it is part of a Redis Cluster, which cannot be imported; copy the keys to a single "
               "Redis first";
    if (info.contains("_mode:sentinel"))
        return "it is a Sentinel; use the address of its master";
    const QByteArray link = infoField(info, "master_link_status");
    if (infoField(info, "master_sync_in_progress") == "1")
        return "it is a replica that is still copying its primary; wait, or import from the "
               "primary";
    if (!link.isEmpty() && link != "up")
        return "it is a replica that has lost its primary, so its data may be old; import from the "
               "primary";
    if (infoField(info, "loading") == "1" || infoField(info, "async_loading") == "1")
        return "it is still loading its data; try again later";
    return nullptr;
}

/// Returns a text that changes when another process answers, or a replica follows another primary.
/// A primary also changes its replication id when it gets its first replica, so that is left out.
QByteArray originIn(const QByteArray &info)
{
    const bool isReplica = !infoField(info, "master_link_status").isEmpty();
    return infoField(info, "run_id") + (isReplica ? infoField(info, "master_replid") : "");
}

/// Returns the command that asks when the fields in \a hash expire, which is a reply to HGETALL.
QByteArrayList fieldTtlCommand(const QByteArray &name, const RedisReply &hash)
{
    QByteArrayList command{"HTTL", name, "FIELDS", QByteArray::number(hash.items.size() / 2)};
    for (qsizetype i = 0; i < hash.items.size(); i += 2)
        command.append(hash.items[i]);
    return command;
}

/// Returns nothing if \a reply does not fit \a kind.
std::optional<QByteArray> collectionJson(text::Collection::Kind kind, const RedisReply &reply)
{
    using Kind = text::Collection::Kind;
    if (kind == Kind::Stream && reply.kind == RedisReply::Kind::Value)
        return streamJsonOf(reply);
    const QByteArrayList &items = reply.items;
    const qsizetype step = kind == Kind::Hash || kind == Kind::SortedSet ? 2 : 1;
    if (items.size() % step != 0)
        return std::nullopt;
    text::Collection collection{kind};
    for (qsizetype i = 0; i < items.size(); i += step) {
        text::Collection::Entry &entry = collection.entries.emplace_back();
        entry.name = items[i];
        bool isValid = true;
        if (kind == Kind::Hash)
            entry.value = items[i + 1];
        else if (kind == Kind::SortedSet)
            entry.score = items[i + 1].toDouble(&isValid);
        if (!isValid || std::isnan(entry.score))
            return std::nullopt;
    }
    collection.sort();
    return collection.toJson();
}

} // namespace

/// A type of Redis that DynaKV has too.
struct RedisSource::Type
{
    QByteArray name;
    std::optional<text::Collection::Kind> kind; ///< Nothing for a string.
    QByteArray lengthCommand;
    QByteArrayList readCommand; ///< The words before the key.
    QByteArrayList readOptions = {};
};

RedisSource::RedisSource(Ask ask, Options options, Leave leave)
    : m_ask(std::move(ask))
    , m_options(std::move(options))
    , m_leave(std::move(leave))
{
}

QByteArray RedisSource::prefixOf(int database)
{
    return "redis/" + QByteArray::number(database) + '/';
}

bool RedisSource::overlap(const QByteArray &a, const QByteArray &b)
{
    return a.startsWith(b) || b.startsWith(a);
}

bool RedisSource::covers(const QByteArray &key) const
{
    for (int database = 0; database < kRedisDatabases; ++database) {
        if (m_options.database.value_or(database) == database && key.startsWith(prefixOf(database)))
            return true;
    }
    return false;
}

base::Result<RedisReply> RedisSource::call(const QByteArrayList &command)
{
    constexpr qint64 kListingBytesMax = qint64{64} << 20;
    auto replies = m_ask({command}, kListingBytesMax);
    if (!replies)
        return replies.error();
    RedisReply &reply = replies->front();
    if (reply.kind == RedisReply::Kind::Value && !reply.items.isEmpty())
        return std::move(reply);
    return base::Error{
        base::ErrorCode::Denied,
        command.first() + " failed: " +
            (reply.isError() ? reply.text() : QByteArray("the reply is empty or too large"))};
}

base::Result<void> RedisSource::open(const std::function<qint64()> &clusterTime)
{
    // A smaller difference can be the delay of a reply.
    constexpr qint64 kClockSlackMs = 5000;
    if (const auto found = findDatabases(); !found)
        return found;
    m_clusterTime = clusterTime;
    // Some hosted services refuse TIME. Their keys then keep the time that they have left.
    const auto time = call({"TIME"});
    m_hasTime = time.has_value();
    const qint64 offsetMs = time ? clusterTime() - redisTimeMs(*time) : 0;
    m_clockShiftMs = qAbs(offsetMs) > kClockSlackMs ? offsetMs : 0;
    m_hasExpireTime = m_hasTime && call({"PEXPIRETIME", "dynakv"}).has_value();
    const auto probe =
        m_ask({{"HTTL", "dynakv", "FIELDS", "1", "a"}}, RedisReplyReader::kLineBytesMax);
    if (!probe)
        return probe.error();
    // A server that knows the command can refuse this key, with NOPERM or WRONGTYPE.
    m_hasFieldExpiry = !probe->front().text().startsWith("ERR");
    return {};
}

base::Result<std::map<QByteArray, qint64>> RedisSource::usedCommands()
{
    // Before Redis 7, the statistics have no subcommands.
    static const QByteArrayList notOfPrograms{"httl",  "memory",   "memory|usage",
                                              "psync", "replconf", "sync"};
    static const QRegularExpression line(
        QStringLiteral("\\ncmdstat_([^:\\s]{1,64}):calls=([1-9]\\d{0,17})"));
    const auto info = call({"INFO", "commandstats"});
    if (!info)
        return info.error();
    std::map<QByteArray, qint64> calls;
    for (const auto &match : line.globalMatch(QString::fromLatin1(info->text())))
        calls[match.captured(1).toLatin1().toLower()] = match.captured(2).toLongLong();
    // The import has sent commands itself.
    if (calls.empty())
        return base::Error{base::ErrorCode::Unsupported,
                           "the server has no statistics of its commands"};
    std::erase_if(calls, [](const auto &each) { return notOfPrograms.contains(each.first); });
    return calls;
}

base::Result<QByteArray> RedisSource::checkedInfo()
{
    const auto info = call({"INFO"});
    if (!info)
        return info.error();
    if (const char *const why = whyUnfit(info->text()))
        return base::Error{base::ErrorCode::Unsupported, why};
    return info->text();
}

base::Result<void> RedisSource::findDatabases()
{
    const auto info = checkedInfo();
    if (!info)
        return info.error();
    m_origin = originIn(*info);
    static const QRegularExpression line(QStringLiteral("\\ndb(\\d{1,9}):keys="));
    if (m_options.database) {
        m_databases = {*m_options.database};
    } else {
        for (const auto &match : line.globalMatch(QString::fromLatin1(*info)))
            m_databases.push_back(match.captured(1).toInt());
    }
    std::erase_if(m_databases,
                  [this](int database) { return !overlap(prefixOf(database), m_options.prefix); });
    std::ranges::copy_if(m_databases, std::back_inserter(m_imported),
                         [](int database) { return database < kRedisDatabases; });
    return {};
}

base::Result<bulk::Page> RedisSource::next()
{
    if (m_pending.empty()) {
        for (const auto step :
             {&RedisSource::scan, &RedisSource::readTypes, &RedisSource::readSizes}) {
            if (const auto done = (this->*step)(); !done)
                return done.error();
        }
    }
    auto page = readValues();
    if (!page)
        return page;
    // The check follows the reads, so that it covers them.
    const auto info = checkedInfo();
    if (!info)
        return info.error();
    if (originIn(*info) != m_origin)
        return base::Error{
            base::ErrorCode::Unsupported,
            "it was restarted, or has changed its role or its primary, during the import"};
    page->isLast = m_pending.empty() && !m_cursor && m_databases.empty();
    return page;
}

base::Result<void> RedisSource::scan()
{
    if (!m_cursor) {
        if (m_databases.empty())
            return {};
        // A connection begins in database 0. Services that have only that one may refuse SELECT.
        const bool isSelected =
            std::exchange(m_database, m_databases.front()) == m_databases.front();
        m_databases.pop_front();
        if (!isSelected) {
            if (const auto selected = call({"SELECT", QByteArray::number(m_database)}); !selected)
                return selected.error();
        }
    }
    const auto scanned = call({"SCAN", m_cursor.value_or("0"), "COUNT", "900"});
    if (!scanned)
        return scanned.error();
    m_cursor = scanned->text() == "0" ? std::nullopt : std::optional(scanned->text());
    for (const QByteArray &name : scanned->items.sliced(1)) {
        if (!QByteArray(prefixOf(m_database) + name).startsWith(m_options.prefix))
            continue;
        if (m_database >= kRedisDatabases)
            leave({name}, "the database is above 15");
        else if (name.size() > kRedisNameBytesMax)
            leave({name}, "the name has more than 1,015 bytes");
        else
            m_pending.push_back({name});
    }
    return {};
}

base::Result<void> RedisSource::filter(const std::function<QByteArrayList(const Key &)> &commandOf,
                                       const std::function<bool(Key &, const RedisReply &)> &keeps)
{
    Keys kept;
    Keys asked;
    std::vector<QByteArrayList> commands;
    for (const Key &key : m_pending) {
        QByteArrayList command = commandOf(key);
        (command.isEmpty() ? kept : asked).push_back(key);
        if (!command.isEmpty())
            commands.push_back(std::move(command));
    }
    const auto replies = m_ask(commands, RedisReplyReader::kLineBytesMax);
    if (!replies)
        return replies.error();
    for (std::size_t i = 0; i < asked.size(); ++i) {
        if (keeps(asked[i], (*replies)[i]))
            kept.push_back(asked[i]);
    }
    m_pending = std::move(kept);
    return {};
}

base::Result<void> RedisSource::readTypes()
{
    using Kind = text::Collection::Kind;
    static const std::array<Type, 6> types{{
        {"string", std::nullopt, "STRLEN", {"GET"}},
        {"hash", Kind::Hash, "HLEN", {"HGETALL"}},
        {"set", Kind::Set, "SCARD", {"SMEMBERS"}},
        {"zset", Kind::SortedSet, "ZCARD", {"ZRANGE"}, {"0", "-1", "WITHSCORES"}},
        {"list", Kind::List, "LLEN", {"LRANGE"}, {"0", "-1"}},
        {"stream", Kind::Stream, "XLEN", {"XINFO", "STREAM"}, {"FULL", "COUNT", "0"}},
    }};
    return filter(
        [](const Key &key) {
            return QByteArrayList{"TYPE", key.name};
        },
        [this](Key &key, const RedisReply &reply) {
            if (reply.isError())
                return leaveFailed(key, reply);
            if (reply.text() == "none")
                return false;
            const auto type = std::ranges::find(types, reply.text(), &Type::name);
            if (type != types.end() && type->kind == Kind::Stream && !m_options.hasLargeCollections)
                return leave(key, "streams work when all members are upgraded");
            if (type == types.end())
                return leave(key, "the type is " + reply.text().left(32));
            key.type = &*type;
            return true;
        });
}

qint64 RedisSource::bytesMaxOf(bool isCollection) const
{
    constexpr qint64 kNoLimitBytes = qint64{1} << 50;
    return isCollection && m_options.hasLargeCollections ? kNoLimitBytes : m_options.valueBytesMax;
}

base::Result<void> RedisSource::readSizes()
{
    constexpr qint64 kJsonEntryBytesMin = 3;    // As in `"",`.
    constexpr qint64 kRedisEntryBytesMax = 160; // The memory that Redis needs to manage an entry.
    constexpr qint64 kSlackBytes = qint64{1} << 20;
    const qint64 bytesMax = m_options.valueBytesMax;
    const auto counted = filter(
        [](const Key &key) {
            return QByteArrayList{key.type->lengthCommand, key.name};
        },
        [&](Key &key, const RedisReply &reply) {
            if (reply.isError())
                return leaveFailed(key, reply);
            key.bytes = key.length = qMax<qint64>(reply.number(), 0);
            return key.length <=
                       (key.type->kind ? bytesMaxOf(true) / kJsonEntryBytesMin : bytesMax) ||
                   leaveTooLarge(key);
        });
    if (!counted)
        return counted;
    // A few entries can be huge too. MEMORY USAGE visits all entries, so it comes after their
    // count.
    return filter(
        [](const Key &key) {
            return key.type->kind ? QByteArrayList{"MEMORY", "USAGE", key.name, "SAMPLES", "0"}
                                  : QByteArrayList();
        },
        [&](Key &key, const RedisReply &reply) {
            const qint64 overhead = key.length * kRedisEntryBytesMax;
            // Some servers do not allow the command. A high guess keeps their pipelines short.
            key.bytes =
                reply.isError() ? overhead + bytesMax / 16 : qMax<qint64>(reply.number(), 0);
            return key.bytes <= 2 * bytesMaxOf(true) + overhead + kSlackBytes || leaveTooLarge(key);
        });
}

base::Result<bulk::Page> RedisSource::readValues()
{
    Keys keys;
    std::vector<QByteArrayList> commands;
    for (qint64 bytes = 0;
         !m_pending.empty() && bytes < bulk::Page::kBytesMax && keys.size() < bulk::Page::kKeysMax;
         m_pending.pop_front()) {
        const Key &key = keys.emplace_back(m_pending.front());
        bytes += key.bytes;
        commands.push_back(key.type->readCommand + QByteArrayList{key.name} +
                           key.type->readOptions);
        commands.push_back({m_hasExpireTime ? "PEXPIRETIME" : "PTTL", key.name});
        if (!m_hasExpireTime && m_hasTime)
            commands.push_back({"TIME"});
    }
    // A reply can be longer than the JSON, because Redis writes the score 0.1 with 17 digits.
    const qint64 replyBytesMax = 4 * bytesMaxOf(true) + RedisReplyReader::kLineBytesMax;
    const auto replies = m_ask(commands, replyBytesMax);
    if (!replies)
        return replies.error();
    bulk::Page page;
    std::vector<std::pair<Key, client::Value>> hashes;
    std::vector<QByteArrayList> ttlCommands;
    for (std::size_t i = 0; i < keys.size(); ++i) {
        const std::size_t count = commands.size() / keys.size();
        const auto own = std::span(*replies).subspan(i * count, count);
        auto value = valueOf(keys[i], own);
        if (value && m_hasFieldExpiry && keys[i].type->kind == text::Collection::Kind::Hash) {
            hashes.emplace_back(keys[i], *std::move(value));
            ttlCommands.push_back(fieldTtlCommand(keys[i].name, own[0]));
        } else if (value) {
            page.add({prefixOf(m_database) + keys[i].name, std::move(value)});
        }
    }
    const auto ttls = m_ask(ttlCommands, replyBytesMax);
    if (!ttls)
        return ttls.error();
    for (std::size_t i = 0; auto &[key, value] : hashes) {
        if (hasLastingFields(key, (*ttls)[i++]))
            page.add({prefixOf(m_database) + key.name, std::move(value)});
    }
    return page;
}

std::optional<client::Value> RedisSource::valueOf(const Key &key,
                                                  std::span<const RedisReply> replies)
{
    constexpr qint64 kNoSuchKey = -2;
    if (replies[1].number() == kNoSuchKey)
        return std::nullopt;
    if (const auto error = std::ranges::find_if(replies, &RedisReply::isError);
        error != replies.end()) {
        leaveFailed(key, *error);
        return std::nullopt;
    }
    const RedisReply &content = replies[0];
    const qint64 expiry = qMin(replies[1].number(), kLatestExpiryMs);
    const bool isTooLarge = content.kind == RedisReply::Kind::TooLarge;
    if (content.items.isEmpty() && !isTooLarge)
        return std::nullopt;

    const auto &kind = key.type->kind;
    const auto bytes = kind ? collectionJson(*kind, content) : content.text();
    if (!bytes) {
        leave(key, "the reply does not fit the type");
        return std::nullopt;
    }
    const auto isLargeEntry = [this](const QByteArray &item) {
        return item.size() > m_options.valueBytesMax;
    };
    if (isTooLarge || bytes->size() > bytesMaxOf(kind.has_value()) ||
        std::ranges::any_of(content.items, isLargeEntry)) {
        leaveTooLarge(key);
        return std::nullopt;
    }
    client::Value value{.bytes = *bytes, .isRaw = kind || !text::isStoredAsJson(*bytes)};
    if (value.isRaw)
        value.contentType = kind ? text::contentTypeOf(*kind) : "application/octet-stream";
    if (expiry >= 0) {
        const qint64 atMs = expiry + (m_hasExpireTime ? 0
                                      : m_hasTime     ? redisTimeMs(replies[2])
                                                      : m_clusterTime());
        value.expiresAtMs = std::clamp<qint64>(atMs + m_clockShiftMs, 1, kLatestExpiryMs);
    }
    return value;
}

bool RedisSource::hasLastingFields(const Key &key, const RedisReply &ttls)
{
    if (ttls.isError())
        return leaveFailed(key, ttls);
    if (std::ranges::any_of(ttls.items, [](const QByteArray &ttl) { return !ttl.startsWith('-'); }))
        return leave(key, "a field has an expiry, and would never expire here");
    // A field that is gone may just have expired.
    return (!ttls.items.isEmpty() && ttls.items.count("-1") == ttls.items.size()) ||
           leave(key, "a field was deleted or has expired during the import");
}

bool RedisSource::leave(const Key &key, const QByteArray &why)
{
    m_leave(prefixOf(m_database) + key.name, why);
    return false;
}

bool RedisSource::leaveTooLarge(const Key &key)
{
    return leave(key, "the value is larger than " + base::api::sizeText(m_options.valueBytesMax) +
                          " (--max-value-bytes)");
}

bool RedisSource::leaveFailed(const Key &key, const RedisReply &error)
{
    // The rest of the error can name the key, and the keys are counted by their reason.
    const QByteArray code = error.text().split(' ').first().left(32);
    return leave(key, code == "WRONGTYPE" ? QByteArray("the type changed during the import")
                      : code == "NOPERM"  ? QByteArray("the user has no permission (NOPERM)")
                                          : "Redis replied with the error " + code);
}

} // namespace dynakv::cli
