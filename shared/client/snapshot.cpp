// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/snapshot.h"

#include <QTimer>

#include <utility>

namespace dynakv::client {
namespace {

/// A rolling restart can end one snapshot with each node.
constexpr int kSnapshotEndingsMax = 5;
constexpr int kReleaseWaitMs = 1000;

bool lacksMajority(const Result<OpenedSnapshot> &opened)
{
    return opened.ok() && opened.value->reason == "no_majority";
}

} // namespace

Snapshot::Snapshot(RestClient &client, QByteArray prefix, QObject *parent)
    : QObject(parent)
    , m_client(&client)
    , m_prefix(std::move(prefix))
{
}

Snapshot::~Snapshot()
{
    release();
}

void Snapshot::open(QObject *context, Callback<OpenedSnapshot> done)
{
    release();
    Request request = openSnapshotRequest(m_prefix);
    // A user who has waived the majority does not want to wait for it.
    request.isOneRound = m_client->policy().isWaived;
    request.isPoor = [asksOthers = !request.isOneRound](const Response &response) {
        return asksOthers && lacksMajority(resultOf(response, readOpenedSnapshot));
    };
    const auto take = [this, context = QPointer(context),
                       done = std::move(done)](const Result<OpenedSnapshot> &opened) {
        m_id = opened.ok() ? opened.value->id : QByteArray();
        if (context)
            done(judged(opened));
    };
    m_client->send(std::move(request), readOpenedSnapshot, this, take);
}

Result<OpenedSnapshot> Snapshot::judged(Result<OpenedSnapshot> opened) const
{
    const SafetyPolicy &policy = m_client->policy();
    if (opened.failure.problem.code == "no_such_path")
        return {OpenedSnapshot{.reason = "feature_level"}};
    if (policy.isWaived && opened.hasStatus(kUnavailable))
        return {OpenedSnapshot{.reason = "no_majority"}};
    if (!policy.isWaived && lacksMajority(opened))
        return {.failure = policy.staleFailure(), .node = opened.node};
    if (opened.hasStatus(kUnavailable))
        opened.failure.kind = FailureKind::NoSnapshot;
    return opened;
}

void Snapshot::release(std::function<void()> then)
{
    if (m_id.isEmpty() || !m_client)
        return then();
    auto *const wait = new QTimer(this);
    connect(wait, &QTimer::timeout, this, [wait, then = std::move(then)] {
        wait->stop();
        wait->deleteLater();
        then();
    });
    wait->start(kReleaseWaitMs);
    m_client->ask(releaseSnapshotRequest(std::exchange(m_id, {})), wait, [wait](const Response &) {
        if (wait->isActive())
            wait->start(0);
    });
}

bool Snapshot::beginsAgainAfter(const Failure &failure)
{
    return failure.kind == FailureKind::NoSnapshot && ++m_endings <= kSnapshotEndingsMax;
}

QByteArray whyNoSnapshot(const QByteArray &reason)
{
    return reason == "feature_level"  ? QByteArray("not all members are upgraded")
           : reason == "slow_network" ? QByteArray("the network between the members is too slow")
                                      : "the cluster answers " + reason.left(64);
}

} // namespace dynakv::client
