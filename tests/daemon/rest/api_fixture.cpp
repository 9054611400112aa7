// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/daemon/rest/api_fixture.h"

#include "daemon/rest/router.h"

#include <QJsonDocument>

namespace dynakv::test {

ApiFixture::ApiFixture(qint64 nowMs, qsizetype valueBytesMax)
    : deletions(
          std::make_unique<rest::PrefixDeletions>(table, coordinator, [nowMs] { return nowMs; }))
    , context{
          table, coordinator, file, *deletions, [nowMs] { return nowMs; }, {valueBytesMax, "1.2.3"}}
{
}

rest::HandlerResult ApiFixture::route(const http::HttpRequest &request)
{
    rest::HandlerResult answer = rest::route(request, context);
    const auto carryOut = [&]<typename Request>(std::type_identity<Request>) {
        if (const auto *const pending = std::get_if<rest::Pending<Request>>(&answer)) {
            typename Request::Outcome outcome{};
            coordinator.submit(pending->request, [&outcome](auto each) { outcome = each; });
            answer = pending->toResponse(outcome);
        }
    };
    carryOut(std::type_identity<core::WaitForWrites>());
    carryOut(std::type_identity<core::CutRequest>());
    carryOut(std::type_identity<core::SnapshotRequest>());
    carryOut(std::type_identity<core::EndSnapshot>());
    const auto *const work = std::get_if<rest::Pending<rest::FileWork>>(&answer);
    return work != nullptr ? work->request.run() : answer;
}

http::HttpRequest requestFor(http::Method method, const QByteArray &target)
{
    http::HttpRequest request;
    request.method = method;
    const qsizetype question = target.indexOf('?');
    request.path = question < 0 ? target : target.first(question);
    request.query = question < 0 ? QByteArray() : target.sliced(question + 1);
    request.requestId = "id-1";
    request.rights = security::unlimitedRights();
    return request;
}

QByteArray headerOf(const http::HttpResponse &response, const char *name)
{
    for (const auto &[each, value] : response.headers) {
        if (each == name)
            return value;
    }
    return {};
}

QJsonObject objectOf(const http::HttpResponse &response)
{
    return QJsonDocument::fromJson(response.body).object();
}

} // namespace dynakv::test
