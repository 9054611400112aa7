// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/daemon/rest/api_test.h"

namespace dynakv::test {

using http::HttpRequest;
using http::HttpResponse;
using http::Method;

void ApiTest::init()
{
    m_api = std::make_unique<ApiFixture>(kNowMs, kValueBytesMax);
    m_clock = quint64{1'600'000'000'123} << 16;
}

HttpRequest ApiTest::request(Method method, const QByteArray &target)
{
    return requestFor(method, target);
}

HttpRequest ApiTest::put(const QByteArray &target, const QByteArray &body,
                         const QByteArray &contentType)
{
    HttpRequest put = request(Method::Put, target);
    put.hasBody = true;
    put.body = body;
    put.contentType = contentType;
    return put;
}

HttpResponse ApiTest::response(const HttpRequest &request)
{
    auto answer = m_api->route(request);
    while (const auto *listing = std::get_if<rest::Pending<core::ListingRequest>>(&answer)) {
        core::ListingOutcome outcome;
        m_api->coordinator.submit(listing->request, [&outcome](auto each) { outcome = each; });
        answer = listing->toResponse(outcome);
    }
    HttpResponse made{-1, {}, "a write", {}};
    if (const auto *response = std::get_if<HttpResponse>(&answer))
        made = *response;
    if (const auto *read = std::get_if<rest::Pending<core::ReadRequest>>(&answer)) {
        m_api->coordinator.submit(read->request, [&made, read](const core::ReadOutcome &outcome) {
            made = std::get<HttpResponse>(read->toResponse(outcome));
        });
    }
    return made;
}

HttpResponse ApiTest::get(const QByteArray &target)
{
    return response(request(Method::Get, target));
}

rest::Pending<core::WriteRequest> ApiTest::write(const HttpRequest &request)
{
    auto answer = rest::route(request, m_api->context);
    if (auto *write = std::get_if<rest::Pending<core::WriteRequest>>(&answer))
        return *write;
    return {};
}

void ApiTest::store(const QByteArray &key, const QByteArray &value, const QByteArray &contentType,
                    qint64 expiresAtMs)
{
    m_api->table.apply(core::Record{
        key, core::RecordKind::Value, {++m_clock, 0xab}, expiresAtMs, contentType, {}, value});
}

} // namespace dynakv::test
