// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/cluster_load.h"

#include "shared/client/result_reader.h"

#include <algorithm>

namespace dynakv::client {
namespace {

using base::api::LoadReport;

/// The responses of the members so far.
struct LoadRound
{
    ClusterLoad load = {};
    Failure failure = {};
    int missing = 0;
    Callback<ClusterLoad> done = {};

    void add(const QByteArray &address, const Result<LoadReport> &result);
    void finish();
};

void LoadRound::add(const QByteArray &address, const Result<LoadReport> &result)
{
    if (result.ok()) {
        const LoadReport &report = *result.value;
        load.nodes.push_back({address, report.protocols});
        std::ranges::copy(report.keys, std::back_inserter(load.busiest.keys));
        std::ranges::copy(report.clients, std::back_inserter(load.busiest.clients));
        load.busiest.mayHideKeys |= report.mayHideKeys;
    } else {
        load.nodes.push_back({address, {}, result.failure.message});
        if (failure.kind != FailureKind::Refused) // A refusal says more than a dead node.
            failure = result.failure;
    }
    if (--missing == 0)
        finish();
}

void LoadRound::finish()
{
    if (std::ranges::none_of(load.nodes, &QByteArray::isEmpty, &ClusterLoad::Node::failure))
        return done({{}, failure});
    std::ranges::sort(load.nodes, {}, &ClusterLoad::Node::address);
    load.busiest.keys = base::api::busiestOf(load.busiest.keys, LoadReport::kRowsMax);
    load.busiest.clients = base::api::busiestOf(load.busiest.clients, LoadReport::kRowsMax);
    done({load});
}

base::Result<LoadReport> readLoadReport(const Response &response)
{
    return base::api::loadReportFromJson(objectOf(response));
}

} // namespace

void askLoad(RestClient &client, const base::api::ClusterStatus &status,
             const base::Endpoint &source, QObject *context, Callback<ClusterLoad> done)
{
    const auto round = std::make_shared<LoadRound>(LoadRound{.done = std::move(done)});
    const auto ask = [&](const QByteArray &id, const QByteArray &address, const auto &nodes) {
        ++round->missing;
        client.send({.target = "/v1/top", .nodes = nodes, .member = id, .isOneRound = true},
                    readLoadReport, context,
                    [round, address](const auto &result) { round->add(address, result); });
    };
    for (const base::api::MemberStatus &member : status.members) {
        const auto address = base::parseEndpoint(member.address);
        if (member.isSelf || member.state == "left" || !address)
            continue;
        // A dead machine would delay each report by a time-out.
        if (member.state == "down")
            round->load.nodes.push_back({member.address, {}, "it is down"});
        else
            ask(member.id, member.address, std::vector{*address});
    }
    // The source can be a forwarded port or a load balancer, so both of its addresses are tried.
    std::vector<base::Endpoint> own{source};
    const QByteArray ownAddress = status.self().address;
    if (const auto address = base::parseEndpoint(ownAddress); address && *address != source)
        own.push_back(*address);
    ask(status.nodeId, ownAddress.isEmpty() ? source.toString() : ownAddress, own);
}

} // namespace dynakv::client
