// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/transfer/export_line.h"

#include "shared/text/collection.h"
#include "shared/text/field_text.h"
#include "shared/text/member_reader.h"
#include "shared/text/typed_value.h"
#include "shared/base/api/amount_text.h"
#include "shared/base/api/json_writer.h"
#include "shared/base/api/key_text.h"
#include "shared/base/api/timestamp.h"

#include <QList>

#include <algorithm>
#include <limits>
#include <vector>

namespace dynakv::transfer {
namespace {

using base::Error;
using base::ErrorCode;
using base::Result;
using text::JsonMember;
using text::MemberReader;
namespace limits = base::limits;

constexpr qsizetype kVersionBytesMax = 64;
constexpr qsizetype kShaHexBytes = 64;

Error invalid(const QByteArray &why)
{
    return {ErrorCode::Invalid, why};
}

void readSettings(MemberReader &reader, ExportHeader &header)
{
    header.copies = reader.number("copies");
    const auto tokens = text::parseJsonObject(reader.source("revoked_tokens"));
    if (!tokens)
        return reader.fail("its member 'revoked_tokens' is not an object");
    for (const JsonMember &token : *tokens) {
        const auto until = text::decimalFrom(token.text);
        if (!until)
            return reader.fail("a revoked token has no time in seconds");
        header.revokedTokens[QByteArray(token.name.constData(), token.name.size())] = *until;
    }
}

void readHistory(MemberReader &reader, ExportHeader &header)
{
    const auto rules = text::parseJsonObject(reader.source("history"));
    if (!rules)
        return reader.fail("its member 'history' is not an object");
    for (const JsonMember &rule : *rules) {
        const auto prefix = base::api::percentDecoded(rule.name);
        const auto keep = text::decimalFrom(rule.text);
        if (!prefix || !keep)
            return reader.fail("its member 'history' needs a number for each prefix");
        header.history[*prefix] = *keep;
    }
}

void readCaches(MemberReader &reader, ExportHeader &header)
{
    const auto caches = text::parseJsonObject(reader.source("caches"));
    if (!caches)
        return reader.fail("its member 'caches' is not an object");
    for (const JsonMember &cache : *caches) {
        const auto prefix = base::api::percentDecoded(cache.name);
        const bool isOnlyExpiring = cache.text == QByteArrayView(R"("expiring")");
        if (!prefix || prefix->isEmpty() ||
            (!isOnlyExpiring && cache.text != QByteArrayView("true")))
            return reader.fail("its member 'caches' needs `true` or \"expiring\" for each prefix");
        header.caches.push_back({*prefix, isOnlyExpiring});
    }
}

ExportLine readHeader(MemberReader &reader)
{
    const qint64 form = reader.number("dynakv_export");
    if (reader.ok() && form != 1)
        reader.fail("it has version " + QByteArray::number(form) +
                        " of the format, which needs a newer program",
                    ErrorCode::Unsupported);
    ExportHeader header;
    header.clusterId = reader.text("cluster_id");
    header.nodeId = reader.text("node");
    header.prefix = reader.textOrBytes("prefix", "prefix_b64");
    header.startedMs = reader.timestamp("started");
    if (reader.has("copies") || reader.has("revoked_tokens"))
        readSettings(reader, header);
    if (reader.has("history"))
        readHistory(reader, header);
    if (reader.has("caches"))
        readCaches(reader, header);
    if (reader.has("snapshot") || reader.has("snapshot_at")) {
        header.snapshot = reader.text("snapshot");
        header.snapshotAtMs = reader.timestamp("snapshot_at");
        if (header.snapshot.isEmpty())
            reader.fail("its member 'snapshot' is empty");
    }
    reader.allowOnly({"dynakv_export", "cluster_id", "node", "prefix", "prefix_b64", "started",
                      "snapshot", "snapshot_at", "copies", "revoked_tokens", "history", "caches"});
    if (header.prefix.size() > limits::kKeyBytesMax)
        reader.fail("its prefix has more than 1024 bytes");
    return header;
}

ExportLine readTrailer(MemberReader &reader)
{
    ExportTrailer trailer;
    trailer.count = reader.number("count");
    trailer.sha256 = reader.text("sha256");
    if (reader.has("without_majority") || reader.has("unread"))
        trailer.coverage = {reader.number("without_majority"), reader.number("unread")};
    reader.allowOnly({"count", "sha256", "without_majority", "unread"});
    const bool isHex = std::ranges::all_of(
        trailer.sha256, [](char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'); });
    if (trailer.sha256.size() != kShaHexBytes || !isHex)
        reader.fail("its member 'sha256' is not 64 hexadecimal digits");
    return trailer;
}

/// With \a isEncoded, `value` is base64 too.
void readValue(MemberReader &reader, ExportRecord &record, bool isEncoded)
{
    if (reader.has("content_type")) {
        record.contentType = reader.text("content_type");
        if (!text::isMediaType(record.contentType))
            reader.fail("its member 'content_type' is not a media type");
    }
    if (reader.has("value") == reader.has("value_b64")) {
        reader.fail("it needs exactly one of 'value' and 'value_b64'");
    } else if (reader.has("value") && !isEncoded) {
        record.value = reader.source("value").toByteArray();
        if (reader.has("content_type"))
            reader.fail("a value with a 'content_type' must be in 'value_b64'");
    } else {
        record.value = reader.bytes(reader.has("value") ? "value" : "value_b64");
        if (!reader.has("content_type") && !text::isJsonValue(record.value))
            reader.fail("its 'value_b64' is not JSON text and has no 'content_type'");
    }
    if (record.value.size() > limits::kValueBytesMax)
        reader.fail("its value has more than " + QByteArray::number(limits::kValueBytesMax) +
                    " bytes");
}

/// Reads the members that a record always has.
ExportRecord readKeyAndValue(MemberReader &reader, bool isEncoded = false)
{
    ExportRecord record;
    record.key = reader.textOrBytes("key", "key_b64");
    readValue(reader, record, isEncoded);
    if (reader.has("expires_at"))
        record.expiresAtMs = reader.timestamp("expires_at");
    if (record.key.isEmpty() || record.key.size() > limits::kKeyBytesMax)
        reader.fail("a key has 1 to 1024 bytes");
    return record;
}

ExportLine readRecord(MemberReader &reader)
{
    ExportRecord record = readKeyAndValue(reader);
    reader.allowOnly({"key", "key_b64", "value", "value_b64", "content_type", "version",
                      "updated_at", "expires_at", "more"});
    record.hasMore = reader.has("more");
    if (record.hasMore &&
        (reader.source("more") != "true" || !text::collectionKindOf(record.contentType)))
        reader.fail("only a part of a collection has 'more', which is true");
    record.version = reader.text("version");
    record.updatedAtMs = reader.timestamp("updated_at");
    if (record.version.isEmpty() || record.version.size() > kVersionBytesMax)
        reader.fail("a version has 1 to 64 bytes");
    return record;
}

/// Reads a record that a person has written, or that `dynakv list --json --values` has printed.
ExportRecord readPlain(MemberReader &reader)
{
    ExportRecord record = readKeyAndValue(reader, reader.has("encoding"));
    if (reader.has("encoding") && reader.text("encoding") != "base64")
        reader.fail("its member 'encoding' is not \"base64\"");
    if (reader.has("ttl")) {
        record.ttlSeconds = reader.number("ttl");
        if (record.ttlSeconds < 1 || record.ttlSeconds > limits::kTtlMsMax / 1000)
            reader.fail("its member 'ttl' is not from 1 second to ten years");
        if (record.expiresAtMs)
            reader.fail("it has both 'ttl' and 'expires_at'");
    }
    reader.allowOnly({"key", "key_b64", "value", "value_b64", "encoding", "content_type", "version",
                      "size", "updated_at", "expires_at", "ttl"});
    return record;
}

/// Returns the record for an entry of a store whose values are only bytes.
ExportRecord untypedRecord(const QByteArray &key, const QByteArray &bytes)
{
    const auto json = text::jsonFor(bytes);
    return {key, json.value_or(bytes), json ? "" : "application/octet-stream"};
}

/// Decodes the member \a name. For an empty value, etcd omits it and Consul can print null.
QByteArray base64Value(MemberReader &reader, QByteArrayView name)
{
    return reader.has(name) && reader.source(name) != QByteArrayView("null") ? reader.bytes(name)
                                                                             : QByteArray();
}

/// Returns whether etcd has printed a number other than 0 for \a name. Its HTTP gateway quotes
/// numbers.
bool hasNumber(const MemberReader &reader, QByteArrayView name)
{
    return std::ranges::any_of(reader.source(name), [](char c) { return c >= '1' && c <= '9'; });
}

OtherRecord readEtcd(MemberReader &reader)
{
    return {.record = untypedRecord(reader.bytes("key"), base64Value(reader, "value")),
            .whyLeftOut = hasNumber(reader, "lease")
                              ? "it has a lease in etcd, and would never expire here"
                              : "",
            .isOfEtcd = true,
            .hasValue = reader.has("value")};
}

/// Reads an entry of `consul kv export`, or of Consul's HTTP API, whose names have capitals. Only
/// the API has sessions. But the clients of Consul also mark locks and semaphores with flags.
OtherRecord readConsul(MemberReader &reader)
{
    constexpr quint64 kLockFlags = 0x2ddc'cbc0'58a5'0c18;
    constexpr quint64 kSemaphoreFlags = 0xe0f6'9a2b'aa41'4de0;
    const bool isOfApi = reader.has("Key");
    const quint64 flags = reader.source(isOfApi ? "Flags" : "flags").toULongLong();
    const bool isLock = flags == kLockFlags || flags == kSemaphoreFlags;
    const bool hasSession = !text::fromJsonString(reader.source("Session")).value_or("").isEmpty();
    return {.record = untypedRecord(reader.text(isOfApi ? "Key" : "key"),
                                    base64Value(reader, isOfApi ? "Value" : "value")),
            .whyLeftOut = isLock ? "its flags mark it as a lock or a semaphore of Consul, which "
                                   "would never be released here"
                          : hasSession ? "a session of Consul holds it, and would never end here"
                                       : "",
            .hasFlags = flags != 0 && !isLock};
}

/// Adds the keys below a \a node of etcd's API v2 to \a records. They expire with their folder.
base::Result<void> addEtcdNodes(const JsonMember &node, bool expires,
                                std::vector<OtherRecord> &records)
{
    MemberReader reader(node.parts);
    expires |= reader.has("ttl");
    if (const JsonMember *const children = text::findMember(node.parts, "nodes")) {
        for (const JsonMember &child : children->parts) {
            if (auto added = addEtcdNodes(child, expires, records); !added)
                return added;
        }
    }
    if (reader.has("dir"))
        return {};
    records.push_back(
        {.record = untypedRecord(reader.text("key"), reader.text("value")),
         .whyLeftOut = expires ? "it has a TTL in etcd, which its owner renews" : ""});
    return reader.ok() ? Result<void>() : reader.error();
}

/// Whether \a node has folders, and shows the content of none of them.
bool isOneLevel(const JsonMember &node)
{
    const JsonMember *const children = text::findMember(node.parts, "nodes");
    const auto anyHas = [children](QByteArrayView name) {
        return std::ranges::any_of(children->parts, [name](const JsonMember &child) {
            return text::findMember(child.parts, name) != nullptr;
        });
    };
    return children != nullptr && anyHas("dir") && !anyHas("nodes");
}

Result<std::vector<OtherRecord>> readEtcdTree(QByteArrayView object)
{
    const auto members = text::parseJsonObject(object, text::kJsonDepthMax);
    if (!members)
        return invalid(members.error().message);
    const JsonMember &root = *text::findMember(*members, "node");
    if (isOneLevel(root))
        return invalid("it lacks the keys of its folders; add ?recursive=true, or delete the "
                       "folders if all are empty");
    std::vector<OtherRecord> records;
    if (const auto added = addEtcdNodes(root, false, records); !added)
        return added.error();
    return records;
}

QByteArray textOf(const ExportHeader &header)
{
    base::api::JsonWriter json;
    json.beginObject().integer("dynakv_export", 1);
    json.text("cluster_id", header.clusterId).text("node", header.nodeId);
    json.bytes("prefix", header.prefix).timestamp("started", header.startedMs);
    if (!header.snapshot.isEmpty())
        json.text("snapshot", header.snapshot).timestamp("snapshot_at", header.snapshotAtMs);
    if (header.copies != 0) {
        json.integer("copies", header.copies).beginObject("revoked_tokens");
        for (const auto &[id, untilSeconds] : header.revokedTokens)
            json.integer(id, untilSeconds);
        json.endObject();
    }
    if (!header.history.empty()) {
        json.beginObject("history");
        for (const auto &[prefix, keep] : header.history)
            json.integer(prefix.toPercentEncoding("/:"), keep);
        json.endObject();
    }
    if (!header.caches.empty()) {
        json.beginObject("caches");
        for (const auto &[prefix, isOnlyExpiring] : header.caches) {
            if (isOnlyExpiring)
                json.text(prefix.toPercentEncoding("/:"), "expiring");
            else
                json.flag(prefix.toPercentEncoding("/:"), true);
        }
        json.endObject();
    }
    return json.endObject().endLine().take();
}

QByteArray textOf(const ExportRecord &record)
{
    base::api::JsonWriter json(record.value.size() + record.key.size() + 160);
    json.beginObject().bytes("key", record.key);
    const bool isJson = record.contentType.isEmpty();
    if (isJson && !record.value.contains('\n') && !record.value.contains('\r'))
        json.raw("value", record.value);
    else
        json.base64("value_b64", record.value);
    if (!isJson)
        json.text("content_type", record.contentType);
    json.text("version", record.version).timestamp("updated_at", record.updatedAtMs);
    if (record.expiresAtMs)
        json.timestamp("expires_at", *record.expiresAtMs);
    if (record.hasMore)
        json.flag("more", true);
    return json.endObject().endLine().take();
}

QByteArray textOf(const ExportTrailer &trailer)
{
    base::api::JsonWriter json;
    json.beginObject().integer("count", trailer.count).text("sha256", trailer.sha256);
    if (const auto [withoutMajority, unread] = trailer.coverage; withoutMajority != 0)
        json.integer("without_majority", withoutMajority).integer("unread", unread);
    return json.endObject().endLine().take();
}

} // namespace

std::vector<SettingText> describeSettings(const ExportHeader &header)
{
    using base::api::countText;
    constexpr qint64 kSecondsMax = std::numeric_limits<qint64>::max() / 1000;
    std::vector<SettingText> settings;
    if (header.copies != 0)
        settings.push_back(
            {"copies", "each key is on " + (header.copies == limits::kMembersMax
                                                ? QByteArray("all nodes")
                                                : countText(header.copies, "node"))});
    for (const auto &[prefix, keep] : header.history) {
        const QByteArray keys = prefix.isEmpty()
                                    ? QByteArray("all keys")
                                    : "keys that begin with " + prefix.toPercentEncoding("/:");
        settings.push_back(
            {"history",
             keys + " keep " + (keep == 0 ? "no versions" : countText(keep, "version"))});
    }
    for (const auto &[prefix, isOnlyExpiring] : header.caches)
        settings.push_back({"cache", "keys that begin with " + prefix.toPercentEncoding("/:") +
                                         " may be evicted" +
                                         (isOnlyExpiring ? " if they have an expiry" : "")});
    for (const auto &[id, untilSeconds] : header.revokedTokens)
        settings.push_back(
            {"revoked", "token " + id.toPercentEncoding() + ", which expires at " +
                            base::api::toTimestamp(std::min(untilSeconds, kSecondsMax) * 1000)});
    return settings;
}

QByteArray toText(const Coverage &coverage)
{
    if (coverage.withoutMajority == 0)
        return {};
    QByteArray text =
        "no majority answered for " + QByteArray::number(coverage.withoutMajority) +
        " of 256 partitions, so the file may lack recent writes and may have deleted keys";
    if (coverage.unread != 0)
        text += "; no member answered for " + QByteArray::number(coverage.unread) +
                " of them, so keys are missing";
    return text;
}

std::optional<QByteArray> restoredPrefix(const ExportHeader &header, const Coverage &coverage,
                                         const QByteArray &prefix)
{
    const bool overlaps = prefix.startsWith(header.prefix) || header.prefix.startsWith(prefix);
    if (coverage.unread > 0 || !overlaps)
        return std::nullopt;
    return prefix.size() > header.prefix.size() ? prefix : header.prefix;
}

QByteArray toLine(const ExportLine &line)
{
    return std::visit([](const auto &each) { return textOf(each); }, line);
}

Result<ExportLine> parseExportLine(QByteArrayView line)
{
    if (line.size() > kExportLineBytesMax)
        return invalid("it has more than " + QByteArray::number(kExportLineBytesMax) + " bytes");
    const auto members = text::parseJsonObject(line);
    if (!members)
        return invalid(members.error().message);
    MemberReader reader(*members);
    ExportLine parsed = reader.has("dynakv_export") ? readHeader(reader)
                        : reader.has("sha256")      ? readTrailer(reader)
                                                    : readRecord(reader);
    if (!reader.ok())
        return reader.error();
    return parsed;
}

Result<std::vector<OtherRecord>> parseOtherRecords(QByteArrayView object, bool isConsul)
{
    const auto members = text::parseJsonObject(object);
    if (!members)
        return invalid(members.error().message);
    MemberReader reader(*members);
    if (reader.has("action") && reader.source("node").startsWith('{'))
        return readEtcdTree(object);
    bool isConsulFlags = false; // Consul's flags are a number of 64 bits.
    (void)reader.source(reader.has("Key") ? "Flags" : "flags").toULongLong(&isConsulFlags);
    OtherRecord parsed;
    if (reader.has("mod_revision")) {
        parsed = readEtcd(reader);
    } else if (reader.source("header").startsWith('{') && !reader.has("key")) {
        if (hasNumber(reader, "count"))
            return invalid("it is incomplete, because etcd has only counted the keys; remove "
                           "--count-only");
        return std::vector<OtherRecord>();
    } else if (isConsul || isConsulFlags) {
        parsed = readConsul(reader);
    } else {
        if (!reader.has("key") && !reader.has("key_b64"))
            return invalid("it has no 'key'; use --format object for an object of keys and values, "
                           "or --format consul for an export of Consul without 'flags'");
        parsed.record = readPlain(reader);
    }
    if (!reader.ok())
        return reader.error();
    return std::vector{std::move(parsed)};
}

} // namespace dynakv::transfer
