// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/rest_client.h"

#include "shared/base/api/redis_databases.h"
#include "shared/base/limits.h"
#include "shared/client/api.h"
#include "shared/client/collection_parts.h"
#include "shared/client/result_reader.h"
#include "shared/text/collection.h"
#include "shared/text/strict_json.h"

#include <utility>

/// The functions of RestClient that read and write keys.
namespace dynakv::client {
namespace {

using base::api::KeyPage;

/// A batch is answered with some hundred bytes per line, and keys may be longer when escaped.
constexpr qsizetype kLinesResponseMax = 2 * base::limits::kBatchBytesMax;

QByteArray tagOf(const QByteArray &version)
{
    return version.isEmpty() ? version : '"' + version + '"';
}

/// Returns the failure that a node reports if a condition does not hold. \a stored can be empty.
Failure conditionFailure(const QByteArray &stored)
{
    Failure failure{FailureKind::Refused,
                    "The current value does not match the condition; nothing was changed.",
                    {.status = 412, .code = "precondition_failed"}};
    if (!stored.isEmpty())
        failure.problem.extra.insert(QLatin1String("version"), QString::fromUtf8(stored));
    return failure;
}

} // namespace

void RestClient::keys(const ListQuery &query, QObject *context, Callback<KeyPage> done)
{
    send(listRequest(query), readPage, context, std::move(done));
}

void RestClient::values(ListQuery query, QObject *context, Callback<ValuePage> done)
{
    query.hasValues = true;
    send(listRequest(query), readValuePage, context, std::move(done));
}

void RestClient::valuesOfMajority(ListQuery query, QObject *context, Callback<ValuePage> done)
{
    query.isOfMajority = true;
    values(std::move(query), context, std::move(done));
}

void RestClient::get(const QByteArray &key, QObject *context, Callback<Value> done,
                     const QByteArray &unlessVersion)
{
    Request request = getRequest(key);
    request.ifNoneMatch = tagOf(unlessVersion);
    request.isShown = true;
    send(std::move(request), readValue, context, std::move(done));
}

void RestClient::getSettled(const QByteArray &key, QObject *context, Callback<Value> done)
{
    Request settled = getRequest(key, "quorum");
    settled.isWaivable = true;
    if (!m_policy.isWaived)
        return send(settled, readValue, context, std::move(done));
    ask(getRequest(key), context, [=, this, done = std::move(done)](const Response &read) {
        if (read.isStale)
            done(resultOf(read, readValue));
        else
            send(settled, readValue, context, done);
    });
}

bool RestClient::needsParts(const QByteArray &key, const Value &value) const
{
    return value.bytes.size() > m_valueBytesMax && base::api::redisDatabaseOf(key) &&
           text::collectionKindOf(value.contentType);
}

void RestClient::put(const QByteArray &key, const Value &value, QObject *context,
                     const Callback<Receipt> &done)
{
    write({key, value}, context, done);
}

void RestClient::replace(const QByteArray &key, const QByteArray &version, const Value &value,
                         QObject *context, const Callback<Receipt> &done)
{
    write({key, value, version}, context, done);
}

void RestClient::create(const QByteArray &key, const Value &value, QObject *context,
                        const Callback<Receipt> &done)
{
    write({key, value, QByteArray()}, context, done);
}

void RestClient::remove(const QByteArray &key, QObject *context, const Callback<Receipt> &done,
                        const QByteArray &ifVersion)
{
    write({key, {}, ifVersion.isEmpty() ? std::nullopt : std::optional(ifVersion)}, context, done);
}

void RestClient::write(const Write &write, QObject *context, const Callback<Receipt> &done)
{
    const bool isJson = write.value && !write.value->isRaw;
    if (const auto fault = isJson ? text::findJsonFault(write.value->bytes) : std::nullopt) {
        if (!context)
            return;
        const Result<Receipt> refused{
            .failure = {FailureKind::Refused, "the value is not JSON. " + toText(*fault)}};
        QMetaObject::invokeMethod(
            context, [done, refused] { done(refused); }, Qt::QueuedConnection);
        return;
    }
    if (!write.version || !m_policy.isWaived)
        return sendWrite(write, context, done);
    ask(getRequest(write.key), context,
        [=, this](const Response &read) { writeAfterRead(write, read, context, done); });
}

/// Only a majority can check a condition. Without one, the client checks it against the \a read of
/// the key, and sends a plain write.
void RestClient::writeAfterRead(const Write &write, const Response &read, QObject *context,
                                const Callback<Receipt> &done)
{
    if (!read.isStale)
        return sendWrite(write, context, done);
    const Result<Value> found = resultOf(read, readStoredValue);
    if (!found.ok() && !found.hasStatus(404))
        return done({.failure = found.failure, .node = found.node});
    const Value stored = found.value.value_or(Value());
    if (stored.version != write.version)
        return done({.failure = conditionFailure(stored.version), .node = found.node});
    Write plain{write.key, write.value};
    if (plain.value && std::exchange(plain.value->keepsExpiry, false)) {
        plain.value->ttlSeconds = 0;
        plain.value->expiresAtMs = stored.expiresAtMs;
    }
    sendWrite(plain, context, done);
}

void RestClient::sendWrite(const Write &write, QObject *context, const Callback<Receipt> &done)
{
    Request request = write.value ? putRequest(write.key, *write.value)
                                  : Request{.method = Method::Delete,
                                            .target = keyTarget(write.key),
                                            .responseBytesMax = kSmallResponseMax};
    if (write.version) {
        request.ifMatch = tagOf(*write.version);
        request.ifNoneMatch = write.version->isEmpty() ? "*" : "";
        request.isWaivable = true;
    }
    if (write.value && needsParts(write.key, *write.value))
        return writeParts(*this, write.key, std::move(request), context, done);
    send(std::move(request), readReceipt, context, done);
}

void RestClient::batch(const QByteArray &lines, QObject *context,
                       Callback<std::vector<LineResult>> done, bool isAtomic)
{
    Request request{.method = Method::Post,
                    .target = "/v1/batch?timeout=" + QByteArray::number(m_deadlineMs / 4),
                    .body = lines,
                    .contentType = "application/x-ndjson",
                    .responseBytesMax = kLinesResponseMax,
                    .isWaivable = true};
    addParameter(request.target, "w", m_policy.bulkReplicas());
    addParameter(request.target, "atomic", isAtomic ? "true" : "");
    const qsizetype count = lines.count('\n');
    // A node gives a transaction 1 ms more for each key, and for each 2,000 bytes of old and new
    // values. The old ones are taken to be as large as the new ones.
    if (isAtomic)
        request.extraWaitMs = static_cast<int>(count + lines.size() / 1000);
    const auto read = [count](const Response &response) -> base::Result<std::vector<LineResult>> {
        auto answers = readLines(response);
        if (answers && static_cast<qsizetype>(answers->size()) != count)
            return base::Error{base::ErrorCode::Invalid,
                               "the number of lines differs from the request"};
        return answers;
    };
    send(std::move(request), read, context, std::move(done));
}

} // namespace dynakv::client
