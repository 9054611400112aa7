// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/coordinator.h"
#include "daemon/rest/metrics/request_log.h"
#include "shared/base/request_scope.h"
#include "shared/security/access_token.h"

#include <QDateTime>
#include <QElapsedTimer>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <vector>

/// Measures what the metrics and the check of a token cost for each request, in nanoseconds (median
/// of eleven runs of a million).
namespace {

using namespace dynakv;

template <typename Work>
double nsOf(Work work)
{
    constexpr int kRounds = 11;
    constexpr int kTimes = 1'000'000;
    std::vector<double> all;
    for (int round = 0; round < kRounds; ++round) {
        const auto start = std::chrono::steady_clock::now();
        for (int i = 0; i < kTimes; ++i)
            work(i);
        const std::chrono::duration<double, std::nano> took =
            std::chrono::steady_clock::now() - start;
        all.push_back(took.count() / kTimes);
    }
    std::sort(all.begin(), all.end());
    return all[kRounds / 2];
}

/// Measures the check of a known token on a node with many revoked ones.
double nsOfTokenCheck()
{
    const security::ClusterSecret secret = security::ClusterSecret::generate();
    const QByteArray token = security::issueToken(secret, {.id = 7, .readPrefixes = {"app:"}});
    security::TokenVerifier verifier({secret});
    std::vector<core::RevokedToken> revoked;
    for (quint64 id = 0; id < 10'000; ++id)
        revoked.push_back({id * 1'000 + 1, 0});
    qint64 refused = 0;
    const double ns = nsOf([&](int) {
        const auto rights = verifier.rightsOf(token, QDateTime::currentSecsSinceEpoch());
        refused += !rights || core::isRevoked(revoked, rights->id) ? 1 : 0;
    });
    return refused == 0 ? ns : qQNaN();
}

} // namespace

int main()
{
    rest::HttpMetrics metrics;
    rest::RequestLog log(metrics, 1000);
    QElapsedTimer clock;
    clock.start();
    const QByteArray id("37e84bee-1");
    const QByteArray path("/key/greeting");
    const auto nowUs = [&clock] { return clock.nsecsElapsed() / 1000; };
    qint64 sink = 0;
    const auto request = [&](int i) {
        metrics.door.heads.add();
        metrics.door.bytesReceived.add(i & 511);
        metrics.door.bytesSent.add(i & 1023);
        const qint64 startUs = nowUs();
        const base::RequestScope scope(id);
        const rest::RequestTrace trace{1, http::Method::Get, path, id, startUs};
        log.answered(trace, 200, nowUs());
    };
    std::printf("counter                %6.1f ns\n", nsOf([&](int) { metrics.door.heads.add(); }));
    std::printf("histogram              %6.1f ns\n",
                nsOf([&](int i) { metrics.endpoints[1].add(200, i & 8191); }));
    std::printf("reading the clock      %6.1f ns\n", nsOf([&](int) { sink += nowUs(); }));
    std::printf("whole request          %6.1f ns\n", nsOf(request));
    std::printf("token, 10,000 revoked  %6.1f ns\n", nsOfTokenCheck());
    return sink == 0 ? 1 : 0;
}
