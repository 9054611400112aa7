// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArray>

#include <vector>

namespace dynakv::base::api {

class JsonWriter;

/// Who has sent a request.
struct Caller
{
    QByteArray address = {}; ///< An IP address.
    QByteArray token = {};   ///< The id of its token. Empty: it has none, or uses the secret.
    QByteArray name = {};    ///< The name of that token. Can be empty.

    /// All callers with one token count as one client, wherever they run.
    [[nodiscard]] const QByteArray &identity() const { return token.isEmpty() ? address : token; }
    /// Returns a text such as `10.0.0.9 with token 00000000000000ab (shop)`.
    [[nodiscard]] QByteArray text() const;
    bool operator==(const Caller &) const = default;
};

/// A key or a client with many requests. Each key of a batch or of a command counts as a request.
struct BusyRow
{
    QByteArray key = {}; ///< Empty in the row of a client.
    Caller caller = {};  ///< One of the last callers.
    double perSecond = 0;
    bool isEstimated = false;
    bool operator==(const BusyRow &) const = default;
};

/// Adds up the rows of the same key or client. Returns the first \a limit, the busiest first.
std::vector<BusyRow> busiestOf(const std::vector<BusyRow> &rows, std::size_t limit);

/// The requests of one protocol at one node.
struct ProtocolLoad
{
    QByteArray protocol = {}; ///< `rest` or `redis`.
    double requestsPerSecond = 0;
    double errorsPerSecond = 0;
    qint64 p50Us = 0; ///< The time until the response, at most 25 % too high. 0: no request.
    qint64 p99Us = 0;
    bool operator==(const ProtocolLoad &) const = default;
};

/// The response of `GET /v1/top`: what the clients of one node have done in the last seconds.
struct LoadReport
{
    static constexpr std::size_t kRowsMax = 100;

    std::vector<ProtocolLoad> protocols = {};
    std::vector<BusyRow> keys = {};
    std::vector<BusyRow> clients = {};
    bool mayHideKeys = false; ///< The token does not allow reading all keys.
    bool operator==(const LoadReport &) const = default;
};

/// Adds the member `protocols` to the open object of \a json.
void writeProtocols(JsonWriter &json, const std::vector<ProtocolLoad> &protocols);
/// Adds the other members of \a report.
void writeBusiest(JsonWriter &json, const LoadReport &report);

} // namespace dynakv::base::api
