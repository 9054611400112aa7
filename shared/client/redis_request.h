// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/client/request.h"

#include <QByteArrayList>

class QObject;

/// Redis commands over REST, with `POST /v1/redis`.
namespace dynakv::client {

class RestClient;

/// One command, or several that run as one MULTI and so use one key.
struct RedisRequest
{
    int database = 0;
    /// The words of each command. Keys have the names that Redis clients use, without `redis/N/`.
    std::vector<QByteArrayList> commands = {};
    /// Nothing runs unless the key has this Value::version: the request fails with status 412.
    QByteArray ifVersion = {};
    /// The node refuses commands that could change something. Only such a request passes a
    /// read-only client, and only such a request is repeated if its response is lost.
    bool isReadOnly = false;
};

/// The reply to one command, in the types of RESP2.
struct RedisReply
{
    enum class Type : quint8 { Null, Integer, String, Status, Error, Array };

    Type type = Type::Null;
    QByteArray bytes = {}; ///< The string, the status, or the error with its code.
    qint64 integer = 0;
    std::vector<RedisReply> elements = {};

    [[nodiscard]] bool isError() const { return type == Type::Error; }
    bool operator==(const RedisReply &) const = default;
};
using RedisReplies = std::vector<RedisReply>;

/// Sends \a request, and gives one reply for each command. A command that has run and failed, for
/// example with WRONGTYPE, has a reply with isError(), and the others have run all the same. If the
/// node has refused the request, the result is a failure that says so.
void runRedis(RestClient &client, const RedisRequest &request, QObject *context,
              Callback<RedisReplies> done);

/// The two halves of runRedis().
Request toRequest(const RedisRequest &request);
base::Result<RedisReplies> readRedisReplies(const Response &response);

} // namespace dynakv::client
