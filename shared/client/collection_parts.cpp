// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/collection_parts.h"

#include "shared/base/limits.h"
#include "shared/client/result_reader.h"
#include "shared/text/collection_parts.h"
#include "shared/text/member_reader.h"

#include <memory>
#include <utility>

namespace dynakv::client {
namespace {

base::Result<Part> readPart(const Response &response)
{
    text::MemberReader fields(response.body, "part");
    return fields.result(
        Part{fields.source("value").toByteArray(), fields.has("next") ? fields.number("next") : 0});
}

/// An upload that is under way.
struct Uploading
{
    RestClient &client;
    Request put;
    QByteArray target;
    QByteArray expiry; ///< The query of `put` that sets it.
    QObject *context;
    Callback<Receipt> done;
    QByteArray id = {};
    qint64 part = 0;
    qsizetype at = 0;
};

void sendNextPart(const std::shared_ptr<Uploading> &all)
{
    constexpr int kTimeoutMs = 10'000;
    Request request{.method = Method::Post,
                    .target = all->target,
                    .body = text::takePart(all->put.body, all->at),
                    .contentType = all->put.contentType,
                    .responseBytesMax = kSmallResponseMax,
                    .extraWaitMs = kTimeoutMs};
    addParameter(request.target, "upload", all->id);
    addParameter(request.target, "part", QByteArray::number(all->part++));
    addParameter(request.target, "timeout", QByteArray::number(kTimeoutMs));
    if (all->at == all->put.body.size()) {
        request.target += "&last=true" + all->expiry;
        request.ifMatch = all->put.ifMatch;
        request.ifNoneMatch = all->put.ifNoneMatch;
        return all->client.send(std::move(request), readReceipt, all->context, all->done);
    }
    request.isRepeatable = true;
    const auto readId = [](const Response &response) {
        text::MemberReader fields(response.body, "upload");
        return fields.result(fields.text("upload"));
    };
    all->client.send(std::move(request), readId, all->context, [all](Result<QByteArray> answer) {
        answer.failure.outcomeUnknown = false; // The key changes only with the last part.
        if (!answer.ok())
            return all->done({.failure = answer.failure, .node = answer.node});
        all->id = answer.value.value_or(QByteArray());
        sendNextPart(all);
    });
}

} // namespace

void readParts(RestClient &client, const base::api::KeyEntry &row, const QByteArray &snapshot,
               QObject *context, const std::function<bool(const Result<Part> &)> &take, qint64 from)
{
    Request request{.target = keyTarget(row.key, "/v1/parts"),
                    .ifMatch = '"' + row.version + '"',
                    .snapshot = snapshot,
                    .responseBytesMax = base::limits::kValueBytesMax + kSmallResponseMax};
    addParameter(request.target, "from", QByteArray::number(from));
    client.send(std::move(request), readPart, context, [=, &client](Result<Part> part) {
        if (part.hasStatus(412))
            part.failure.message = row.key.toPercentEncoding("/:") + ": " + part.failure.message;
        if (take(part) && part.value && part.value->next > from)
            readParts(client, row, snapshot, context, take, part.value->next);
    });
}

void writeParts(RestClient &client, const QByteArray &key, Request put, QObject *context,
                const Callback<Receipt> &done)
{
    QByteArray expiry;
    for (const QByteArray &each : put.target.mid(put.target.indexOf('?') + 1).split('&')) {
        if (each.startsWith("ttl=") || each.startsWith("expires_at="))
            expiry += '&' + each;
    }
    sendNextPart(std::make_shared<Uploading>(client, std::move(put), keyTarget(key, "/v1/parts"),
                                             expiry, context, done));
}

} // namespace dynakv::client
