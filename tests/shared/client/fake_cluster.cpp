// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/shared/client/fake_cluster.h"

#include "shared/base/api/cluster_status.h"
#include "shared/base/api/json_writer.h"
#include "shared/base/api/key_page.h"
#include "shared/base/api/json_writer.h"
#include "shared/base/api/key_text.h"
#include "shared/base/api/problem.h"
#include "shared/base/api/timestamp.h"
#include "shared/text/strict_json.h"

#include <QDateTime>
#include <QJsonDocument>

#include <algorithm>

namespace dynakv::test {
namespace {

constexpr qint64 kSomeTimeMs = 1'767'225'600'000; // 2026-01-01

QByteArray json(const QJsonObject &object)
{
    return QJsonDocument(object).toJson(QJsonDocument::Compact);
}

QByteArray problem(int status, const QByteArray &code, const QByteArray &detail,
                   QJsonObject members = {})
{
    members.insert(u"status", status);
    members.insert(u"code", QString::fromUtf8(code));
    members.insert(u"title", QString::fromUtf8(code));
    members.insert(u"detail", QString::fromUtf8(detail));
    members.insert(u"request_id", QLatin1String("req-1"));
    return FakeNode::response(status, json(members), {}, "application/problem+json");
}

QByteArray parameter(const QByteArray &query, const QByteArray &name)
{
    for (const QByteArray &pair : query.split('&')) {
        if (pair.startsWith(name + '='))
            return QByteArray::fromPercentEncoding(pair.sliced(name.size() + 1));
    }
    return {};
}

QByteArray nodeId(int index)
{
    return QByteArray::number(index + 1, 16).rightJustified(16, '0');
}

QByteArray valueMembers(const client::Value &value)
{
    const qint64 expiry = QDateTime::currentMSecsSinceEpoch() + value.ttlSeconds * 1000;
    const QByteArray meta =
        value.ttlSeconds > 0 ? R"(,"expires_at":")" + base::api::toTimestamp(expiry) + '"' : "";
    if (!value.isRaw)
        return "\"value\": " + value.bytes + meta;
    return "\"value\":\"" + value.bytes.toBase64() + R"(","encoding":"base64","content_type":")" +
           value.contentType + '"' + meta;
}

QByteArray versionDiffers(const client::Value *stored)
{
    const QJsonValue version =
        stored ? QJsonValue(QString::fromLatin1(stored->version)) : QJsonValue();
    return problem(412, "precondition_failed", "the stored version differs",
                   {{QStringLiteral("version"), version}});
}

} // namespace

FakeCluster::FakeCluster(int nodeCount)
{
    for (int i = 0; i < nodeCount; ++i) {
        m_nodes.push_back(std::make_unique<FakeNode>(
            [this, i](const FakeRequest &request) { return answer(i, request); }));
        m_states.push_back("alive");
    }
}

base::Endpoint FakeCluster::endpoint(int index) const
{
    return m_nodes[static_cast<std::size_t>(index)]->endpoint();
}

void FakeCluster::kill(int index)
{
    node(index).kill();
    setState(index, "down");
}

void FakeCluster::revive(int index)
{
    node(index).revive();
    setState(index, "alive");
}

void FakeCluster::setState(int index, const QByteArray &state)
{
    m_states[static_cast<std::size_t>(index)] = state;
}

void FakeCluster::put(const QByteArray &key, const client::Value &value)
{
    client::Value &stored = m_table[key];
    stored = value;
    stored.version = QByteArray::number(++m_versions, 16).rightJustified(16, '0') + '-' + nodeId(0);
}

const client::Value *FakeCluster::find(const QByteArray &key) const
{
    const auto it = m_table.find(key);
    return it == m_table.end() ? nullptr : &it->second;
}

QByteArray FakeCluster::answer(int index, const FakeRequest &request)
{
    const qsizetype mark = request.target.indexOf('?');
    const QByteArray path = mark < 0 ? request.target : request.target.first(mark);
    const QByteArray query = mark < 0 ? QByteArray() : request.target.sliced(mark + 1);
    if (path == "/v1/cluster")
        return FakeNode::response(200, answerCluster(index));
    if (path == "/v1/keys") {
        const QByteArray snapshot = request.headers.value("dynakv-snapshot");
        QByteArray page = snapshot.isEmpty() ? answerList(query) : answerListOf(snapshot, query);
        m_afterListing();
        return page;
    }
    if (path.startsWith("/v1/snapshots") && m_snapshotReason)
        return answerSnapshots(request);
    if (path == "/v1/batch" && request.method == "POST")
        return answerBatch(request.body);
    if (path == "/readyz")
        return FakeNode::response(200, "ready\n", {}, "text/plain");
    if (path == "/key") {
        const QByteArray encoded = parameter(query, "k64");
        return answerKey(QByteArray::fromBase64(encoded, QByteArray::Base64UrlEncoding), request,
                         query);
    }
    if (path.startsWith("/key/"))
        return answerKey(*base::api::percentDecoded(path.sliced(5)), request, query);
    return problem(404, "no_such_path", "there is nothing at this path");
}

QByteArray FakeCluster::answerKey(const QByteArray &key, const FakeRequest &request,
                                  const QByteArray &query)
{
    if (request.method == "PUT")
        return answerPut(key, request, query);
    if (request.method == "DELETE") {
        const QByteArray wanted = request.headers.value("if-match");
        if (!wanted.isEmpty() && (!find(key) || wanted != '"' + find(key)->version + '"'))
            return versionDiffers(find(key));
        const bool existed = m_table.erase(key) > 0;
        return FakeNode::response(200, json({{QStringLiteral("existed"), existed},
                                             {QStringLiteral("version"), QStringLiteral("v")}}));
    }
    const client::Value *value = find(key);
    if (m_staleTable) {
        if (query.contains("r=quorum"))
            return problem(503, "too_few_replicas", "the node is cut off");
        value = m_staleTable->contains(key) ? &m_staleTable->at(key) : nullptr;
    }
    if (!value)
        return problem(404, "not_found", "the key does not exist");
    const QByteArray body = '{' + valueMembers(*value) + '}';
    return FakeNode::response(200, body,
                              "ETag: \"" + value->version + "\"\r\nDynaKV-TTL: " +
                                  QByteArray::number(value->ttlSeconds) + "\r\n");
}

QByteArray FakeCluster::answerPut(const QByteArray &key, const FakeRequest &request,
                                  const QByteArray &query)
{
    const client::Value *const stored = find(key);
    if (request.headers.value("if-none-match") == "*" && stored)
        return problem(412, "precondition_failed", "the key exists");
    const QByteArray wanted = request.headers.value("if-match");
    if (!wanted.isEmpty() && m_home == Home::IsGone)
        return problem(503, "not_ready", "the home node cannot be reached");
    if (!wanted.isEmpty() && (!stored || wanted != '"' + stored->version + '"'))
        return versionDiffers(stored);
    const QByteArray ttl = parameter(query, "ttl");
    const qint64 ttlSeconds = ttl == "keep" && stored ? stored->ttlSeconds : ttl.toInt();
    if (query.split('&').contains("raw")) {
        put(key, {request.body, true, request.headers.value("content-type"), {}});
    } else {
        const auto envelope = text::parsePutBody(request.body);
        if (!envelope)
            return problem(400, "bad_json", envelope.error().message);
        putJson(key, envelope->value);
    }
    m_table[key].ttlSeconds = ttlSeconds;
    if (!wanted.isEmpty() && m_home == Home::ForgetsToAnswer)
        return problem(503, "not_ready", "the connection to the home node was lost",
                       {{QStringLiteral("outcome"), QStringLiteral("unknown")}});
    const QByteArray version = find(key)->version;
    return FakeNode::response(200, "{\"version\":\"" + version + "\"}",
                              "ETag: \"" + version +
                                  "\"\r\nDynaKV-Durability: sync; replicas=1/1\r\n");
}

/// Supports only puts and gets.
QByteArray FakeCluster::answerBatch(const QByteArray &body)
{
    QByteArray answers;
    for (const QByteArray &line : body.chopped(1).split('\n')) {
        const auto members = text::parseJsonObject(line);
        if (!members)
            return problem(400, "bad_json", members.error().message);
        const QJsonObject object = QJsonDocument::fromJson(line).object();
        const QByteArray key = *base::api::takeKey(object);
        if (object[QLatin1String("op")] == QLatin1String("get")) {
            answers += find(key) ? R"({"status":200,"version":")" + find(key)->version + "\"," +
                                       valueMembers(*find(key)) + '}'
                                 : QByteArray(R"({"status":404})");
        } else if (object.contains(QLatin1String("if_none_match")) && find(key)) {
            answers +=
                R"({"status":412,"error":{"code":"precondition_failed","detail":"it exists"}})";
        } else {
            const QByteArray bytes = object[QLatin1String("value_b64")].toString().toLatin1();
            const QByteArray type = object[QLatin1String("content_type")].toString().toUtf8();
            if (object.contains(QLatin1String("value_b64")))
                put(key, {QByteArray::fromBase64(bytes), true, type, {}});
            else
                putJson(key, text::findMember(*members, "value")->text.toByteArray());
            answers += R"({"status":200,"version":")" + find(key)->version + "\"}";
        }
        answers += '\n';
    }
    return FakeNode::response(200, answers, {}, "application/x-ndjson");
}

FakeKeys FakeCluster::keys() const
{
    if (m_generated.count > 0)
        return m_generated;
    QByteArrayList all;
    for (const auto &[key, value] : m_table)
        all.append(key);
    return {all.size(), [all](qint64 number) { return all.at(number); }};
}

QByteArray FakeCluster::answerSnapshots(const FakeRequest &request)
{
    if (request.method == "DELETE") {
        m_snapshots.erase(request.target.split('/').last());
        return FakeNode::response(200, "{}");
    }
    if (!m_snapshotReason->isEmpty())
        return FakeNode::response(200, R"({"reason":")" + *m_snapshotReason + "\"}");
    const QByteArray id = QByteArray::number(++m_snapshotIds);
    m_snapshots[id] = m_table;
    return FakeNode::response(200, R"({"snapshot":")" + id + R"(","at":")" +
                                       base::api::toTimestamp(kSomeTimeMs) + "\"}");
}

QByteArray FakeCluster::answerListOf(const QByteArray &snapshot, const QByteArray &query)
{
    if (!m_snapshots.contains(snapshot))
        return problem(410, "snapshot_ended", "The snapshot has ended.");
    m_table.swap(m_snapshots[snapshot]);
    QByteArray page = answerList(query, "DynaKV-Snapshot: " + snapshot + "\r\n");
    m_table.swap(m_snapshots[snapshot]);
    return page;
}

QByteArray FakeCluster::answerList(const QByteArray &query, const QByteArray &headers)
{
    ++m_listings;
    client::ListQuery list;
    list.prefix = parameter(query, "prefix");
    list.from = parameter(query, "from");
    list.after = parameter(query, "after");
    list.delimiter = parameter(query, "delimiter");
    list.search = parameter(query, "search");
    list.limit = std::max(parameter(query, "limit").toInt(), 1);
    base::api::KeyPage page = listKeys(keys(), list);
    std::erase_if(page.keys, [&list](const auto &each) { return !each.key.contains(list.search); });
    for (base::api::KeyEntry &entry : page.keys) {
        const client::Value *value = find(entry.key);
        entry.version = value ? value->version : "0001-0001";
        entry.size = value ? value->bytes.size() : 100;
        entry.updatedAtMs = kSomeTimeMs;
    }
    const bool hasValues = parameter(query, "values") == "true";
    QByteArrayList entries;
    for (const base::api::KeyEntry &entry : page.keys) {
        QByteArray text = base::api::toJsonObject([&](auto &row) { writeMembers(row, entry); });
        if (hasValues)
            text.insert(text.size() - 1, QByteArray(", " + valueMembers(*find(entry.key))));
        entries += text;
    }
    return FakeNode::response(
        200, base::api::toJsonObject([&](base::api::JsonWriter &body) {
            body.raw("keys", QByteArray('[' + entries.join(", ") + ']')).beginArray("prefixes");
            for (const base::api::PrefixEntry &entry : page.prefixes) {
                writeMembers(body.beginObject(), entry);
                body.endObject();
            }
            body.endArray().integer("total_estimate", page.totalEstimate);
            if (!page.next.isEmpty())
                body.text("next", page.next);
        }),
        headers);
}

QByteArray FakeCluster::answerCluster(int index) const
{
    base::api::ClusterStatus status;
    status.clusterId = "00000000000000c1";
    status.nodeId = nodeId(index);
    status.timeMs = kSomeTimeMs + 9000;
    const QByteArray &own = m_states[static_cast<std::size_t>(index)];
    status.state = own == "left" ? own : "ready";
    for (std::size_t i = 0; i < m_nodes.size(); ++i) {
        base::api::MemberStatus member;
        member.id = nodeId(static_cast<int>(i));
        const base::Endpoint endpoint = m_nodes[i]->endpoint();
        member.address = endpoint.toString();
        member.clusterAddress =
            base::Endpoint{endpoint.host, base::defaultClusterPort(endpoint.port)}.toString();
        member.state = m_states[i];
        member.sinceMs = kSomeTimeMs;
        member.isSelf = static_cast<int>(i) == index;
        if (status.state == "left" && !member.isSelf)
            continue; // It hears nothing of the others any more.
        member.version = "0.1.0";
        member.keys = std::max(m_generated.count, qint64(m_table.size()));
        member.bytes = *member.keys * 120;
        if (!member.isSelf) {
            member.rttMs = 0.4;
            member.comparedMs = status.timeMs - 6000;
            member.partitionsEqual = 256;
        }
        if (member.state != "alive")
            member.problems = {{member.state, member.address + " is " + member.state}};
        if (member.isSelf && m_problems.contains(index))
            member.problems = {{m_problems.at(index), member.address + " has a problem"}};
        status.members.push_back(member);
    }
    if (m_editStatus)
        m_editStatus(status);
    return toJson(status);
}

} // namespace dynakv::test
