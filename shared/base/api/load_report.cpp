// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/api/load_report.h"

#include "shared/base/api/json_writer.h"

#include <algorithm>
#include <cmath>
#include <map>

namespace dynakv::base::api {
namespace {

void writeRate(JsonWriter &json, QByteArrayView name, double perSecond)
{
    json.number(name, std::round(perSecond * 10) / 10);
}

void writeBusyRows(JsonWriter &json, QByteArrayView name, const std::vector<BusyRow> &rows)
{
    json.beginArray(name);
    for (const BusyRow &row : rows) {
        json.beginObject();
        if (!row.key.isEmpty())
            json.bytes("key", row.key);
        writeRate(json, "requests_per_second", row.perSecond);
        json.flag("estimated", row.isEstimated).text("address", row.caller.address);
        if (!row.caller.token.isEmpty())
            json.text("token", row.caller.token);
        if (!row.caller.name.isEmpty())
            json.text("token_name", row.caller.name);
        json.endObject();
    }
    json.endArray();
}

} // namespace

QByteArray Caller::text() const
{
    if (token.isEmpty())
        return name.isEmpty() ? address : address + " with the " + name;
    return address + " with token " + token + (name.isEmpty() ? QByteArray() : " (" + name + ')');
}

std::vector<BusyRow> busiestOf(const std::vector<BusyRow> &rows, std::size_t limit)
{
    std::vector<BusyRow> sums;
    std::map<QByteArray, std::size_t> indexes;
    for (const BusyRow &row : rows) {
        const auto [at, isNew] =
            indexes.try_emplace(row.key.isEmpty() ? row.caller.identity() : row.key, sums.size());
        if (isNew) {
            sums.push_back(row);
        } else {
            sums[at->second].perSecond += row.perSecond;
            sums[at->second].isEstimated |= row.isEstimated;
        }
    }
    std::ranges::sort(sums, [](const BusyRow &a, const BusyRow &b) {
        return a.perSecond != b.perSecond ? a.perSecond > b.perSecond : a.key < b.key;
    });
    sums.resize(std::min(sums.size(), limit));
    return sums;
}

void writeProtocols(JsonWriter &json, const std::vector<ProtocolLoad> &protocols)
{
    json.beginArray("protocols");
    for (const ProtocolLoad &load : protocols) {
        json.beginObject().text("protocol", load.protocol);
        writeRate(json, "requests_per_second", load.requestsPerSecond);
        writeRate(json, "errors_per_second", load.errorsPerSecond);
        json.integer("p50_us", load.p50Us).integer("p99_us", load.p99Us).endObject();
    }
    json.endArray();
}

void writeBusiest(JsonWriter &json, const LoadReport &report)
{
    writeBusyRows(json, "keys", report.keys);
    json.flag("may_hide_keys", report.mayHideKeys);
    writeBusyRows(json, "clients", report.clients);
}

} // namespace dynakv::base::api
