// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/cluster_load.h"

#include "shared/client/result_reader.h"
#include "shared/text/report_readers.h"

#include <QTimer>

#include <algorithm>
#include <utility>

namespace dynakv::client {
namespace {

using base::api::LoadReport;

/// A member that hangs must not make the figures of the others old.
constexpr int kLoadWaitMs = 2000;

/// The responses of the members so far.
struct LoadRound
{
    ClusterLoad load = {};
    Failure failure = {FailureKind::TimedOut, "no member has answered in time"};
    int missing = 0;
    Callback<ClusterLoad> done = {}; ///< Empty after finish().

    void add(std::size_t index, const Result<LoadReport> &result);
    void finish();
};

void LoadRound::add(std::size_t index, const Result<LoadReport> &result)
{
    if (!done)
        return;
    ClusterLoad::Node &node = load.nodes[index];
    node.failure = result.failure.message;
    if (node.failure.startsWith(node.address + ": "))
        node.failure.remove(0, node.address.size() + 2);
    if (result.ok()) {
        const LoadReport &report = *result.value;
        node.protocols = report.protocols;
        std::ranges::copy(report.keys, std::back_inserter(load.busiest.keys));
        std::ranges::copy(report.clients, std::back_inserter(load.busiest.clients));
        load.busiest.mayHideKeys |= report.mayHideKeys;
    } else if (failure.kind != FailureKind::Refused) { // A refusal says more than a dead node.
        failure = result.failure;
    }
    if (--missing == 0)
        finish();
}

void LoadRound::finish()
{
    const Callback<ClusterLoad> then = std::exchange(done, {});
    if (!then)
        return;
    if (std::ranges::none_of(load.nodes, &QByteArray::isEmpty, &ClusterLoad::Node::failure))
        return then({{}, failure});
    std::ranges::sort(load.nodes, {}, &ClusterLoad::Node::address);
    load.busiest.keys = base::api::busiestOf(load.busiest.keys, LoadReport::kRowsMax);
    load.busiest.clients = base::api::busiestOf(load.busiest.clients, LoadReport::kRowsMax);
    then({load});
}

base::Result<LoadReport> readLoadReport(const Response &response)
{
    return text::loadReportFromJson(response.body);
}

} // namespace

void askLoad(RestClient &client, const base::api::ClusterStatus &status,
             const base::Endpoint &source, QObject *context, Callback<ClusterLoad> done)
{
    const auto round = std::make_shared<LoadRound>(LoadRound{.done = std::move(done)});
    const auto ask = [&](const QByteArray &id, const QByteArray &address, const auto &nodes) {
        ++round->missing;
        const std::size_t index = round->load.nodes.size();
        round->load.nodes.push_back({address, {}, "it did not answer in time"});
        client.send({.target = "/v1/top", .nodes = nodes, .member = id, .isOneRound = true},
                    readLoadReport, context,
                    [round, index](const auto &result) { round->add(index, result); });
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
    QTimer::singleShot(kLoadWaitMs, context, [round] { round->finish(); });
}

} // namespace dynakv::client
