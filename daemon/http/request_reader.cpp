// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/http/request_reader.h"
#include "shared/base/writes_beyond_limit.h"
#include "shared/text/field_text.h"

#include <algorithm>
#include <utility>

#include <openssl/crypto.h>

namespace dynakv::http {
namespace {

constexpr qsizetype kParseStep = 1024;
/// Largest buffer that is kept for an idle client.
constexpr qsizetype kKeptInputBytes = 8 * 1024;

constexpr Refusal kBadChunk{400, "bad_framing", "The chunked body is malformed."};

/// Ids from outside go into logs and answers, so only plain ones are accepted.
bool isRequestId(QByteArrayView text)
{
    return !text.isEmpty() && text.size() <= 64 &&
           std::all_of(text.begin(), text.end(), isNameByte);
}

constexpr Refusal unauthorized(const char *detail)
{
    return {.status = 401, .code = "unauthorized", .detail = detail, .isForToken = true};
}

constexpr Refusal kNoToken =
    unauthorized("This cluster wants a valid token: Authorization: Bearer TOKEN.");

Refusal refusalFor(server::TokenFault fault)
{
    switch (fault) {
    case server::TokenFault::Invalid:
        break;
    case server::TokenFault::Expired:
        return unauthorized("The token has expired. Make a new one with `dynakv token`.");
    case server::TokenFault::Revoked:
        return unauthorized("The token was revoked. Make a new one with `dynakv token`.");
    case server::TokenFault::InDoubt:
        return {.status = 503,
                .code = "not_ready",
                .detail = "The token has expired by the clock of this node, which no "
                          "majority confirms now. Use a new token, or ask another node.",
                .isForToken = true};
    }
    return unauthorized("The token is damaged, or was not made with the secret of this cluster.");
}

/// Returns the bearer token. Empty if there is none.
QByteArrayView tokenOf(const RequestHead &head)
{
    constexpr QByteArrayView scheme = "bearer ";
    const QByteArrayView field = head.value("authorization");
    if (field.size() < scheme.size() ||
        !text::equalsIgnoringCase(field.first(scheme.size()), scheme))
        return {};
    return field.sliced(scheme.size());
}

/// Returns what the client may do. Null without a valid token.
std::shared_ptr<const security::Rights> rightsOf(const RequestHead &head, const HttpConfig &config)
{
    if (!config.rightsOf)
        return security::unlimitedRights();
    const QByteArrayView token = tokenOf(head);
    return token.isEmpty() ? nullptr : config.rightsOf(token);
}

/// A token can expire or be revoked while the body of its request arrives.
std::optional<server::TokenFault> lateFaultOf(const security::Rights *rights,
                                              const HttpConfig &config)
{
    if (!rights || rights->id == 0)
        return std::nullopt;
    if (config.isRevoked(rights->id))
        return server::TokenFault::Revoked;
    if (config.wallMs() / 1000 >= rights->untilSeconds)
        return server::TokenFault::Expired;
    return std::nullopt;
}

bool isOpenToAll(const RequestHead &head, const HttpConfig &config)
{
    const QByteArrayView path = head.path;
    // The start page tells people how to get a token.
    if (path == "/" && head.method == Method::Get && head.value("accept").startsWith("text/html"))
        return true;
    return std::find(config.openPaths.begin(), config.openPaths.end(), path) !=
           config.openPaths.end();
}

const BodyLimit &bodyLimitOf(QByteArrayView path, const HttpConfig &config)
{
    for (const auto &[each, limit] : config.bodyOf) {
        if (path == each)
            return limit;
    }
    return config.body;
}

/// \a limit must outlive the result.
Refusal bodyTooLarge(const BodyLimit &limit)
{
    base::WritesBeyondLimit::ofProcess().add("a REST request, because its body is too large");
    return {413, "too_large", limit.excess.constData()};
}

void take(QByteArray &text, QByteArrayView value)
{
    if (text.isNull())
        text = value.toByteArray();
    else
        text.append(", ").append(value);
}

void take(std::optional<QByteArray> &text, QByteArrayView value)
{
    if (!text)
        text = value.toByteArray();
    else
        take(*text, value);
}

void takeField(HttpRequest &request, const HeadField &field)
{
    // The length is compared first, because it excludes most other fields.
    const auto is = [&field](QByteArrayView name) {
        return field.name.size() == name.size() && text::equalsIgnoringCase(field.name, name);
    };
    if (is("accept"))
        take(request.accept, field.value);
    else if (is("if-match"))
        take(request.ifMatch, field.value);
    else if (is("content-type"))
        take(request.contentType, field.value);
    else if (is("if-none-match"))
        take(request.ifNoneMatch, field.value);
    else if (is("last-event-id"))
        take(request.lastEventId, field.value);
    else if (is("dynakv-cluster"))
        take(request.cluster, field.value);
    else if (is("dynakv-at-least"))
        take(request.atLeast, field.value);
    else if (is("dynakv-snapshot"))
        take(request.snapshot, field.value);
    else if (is("content-encoding"))
        take(request.contentEncoding, field.value);
}

} // namespace

HttpRequest requestFrom(const RequestHead &head, const QByteArray &requestId)
{
    HttpRequest request;
    request.method = head.method == Method::Head ? Method::Get : head.method;
    request.path = head.path.toByteArray();
    request.query = head.query.toByteArray();
    request.requestId = requestId;
    request.hasBody = head.framing != BodyFraming::None;
    for (const HeadField &field : head.fields)
        takeField(request, field);
    return request;
}

RequestReader::RequestReader(const HttpConfig &config, std::function<QByteArray()> newRequestId)
    : m_config(config)
    , m_newRequestId(std::move(newRequestId))
{
}

RequestReader::Result RequestReader::read()
{
    if (m_hasHead)
        return readBody();
    if (!isWorthParsing())
        return NeedMore{};
    const HeadResult result = parseHead(m_input, m_config.head);
    if (const auto *refusal = std::get_if<Refusal>(&result))
        return *refusal;
    const auto *head = std::get_if<RequestHead>(&result);
    if (!head) {
        m_parsedBytes = m_input.size();
        return NeedMore{};
    }
    if (const auto refusal = begin(*head))
        return *refusal;
    return readBody();
}

/// Returns whether parsing the head again can give another result: at its first byte, at the end of
/// a line, or at a limit. Without this check, a client that sends single bytes would make the node
/// parse the same head again for each byte.
bool RequestReader::isWorthParsing() const
{
    const QByteArrayView fresh = QByteArrayView(m_input).sliced(m_parsedBytes);
    return (m_parsedBytes == 0 && !fresh.isEmpty()) || fresh.contains('\n') ||
           m_input.size() / kParseStep != m_parsedBytes / kParseStep;
}

std::optional<Refusal> RequestReader::begin(const RequestHead &head)
{
    m_hasHead = true;
    const QByteArrayView id = head.value("x-request-id");
    m_exchange = {isRequestId(id) ? id.toByteArray() : m_newRequestId(),
                  head.method == Method::Head, head.isHttp10, head.keepsAlive,
                  // Not if the body is already arriving.
                  head.expectsContinue && m_input.size() == head.size};
    m_exchange.allowedOrigin = allowedOriginOf(head, m_config.hosts);
    m_exchange.isEventSource = std::ranges::contains(m_config.eventsPaths, head.path) &&
                               head.method == Method::Get && head.value("accept") == kEventsType;
    // Browsers send no token with a preflight request.
    const bool isPreflight = head.method == Method::Options && !m_exchange.allowedOrigin.isEmpty();
    auto rights = rightsOf(head, m_config);
    if (const auto refusal = refusalOf(head, m_config.hosts))
        return refusal;
    if (!rights && !isPreflight && !isOpenToAll(head, m_config)) {
        // Keep the connection if possible: clients with an old token retry often, and a new
        // connection costs far more than a refusal.
        const QByteArrayView token = tokenOf(head);
        Refusal refusal = token.isEmpty() ? kNoToken : refusalFor(m_config.faultOf(token));
        refusal.endsConnection = head.framing != BodyFraming::None;
        m_input.remove(0, head.size);
        return refusal;
    }
    // A chunked body has no length to check, and could arrive very slowly.
    if (!rights && (head.contentLength > 0 || head.framing == BodyFraming::Chunked))
        return Refusal{413, "too_large", "Without a token, no body is allowed."};
    m_bodyLimit = &bodyLimitOf(head.path, m_config);
    if (head.contentLength > m_bodyLimit->bytesMax)
        return bodyTooLarge(*m_bodyLimit);
    m_request = requestFrom(head, m_exchange.requestId);
    m_request.rights = std::move(rights);
    m_contentLength = head.contentLength;
    if (head.framing == BodyFraming::Chunked)
        m_chunks.emplace(m_bodyLimit->bytesMax);
    m_input.remove(0, head.size); // The views in `head` are invalid from here on.
    return std::nullopt;
}

RequestReader::Result RequestReader::readBody()
{
    m_bodyWireBytes += m_input.size();
    QByteArray &body = m_request.body;
    QByteArrayView rest(m_input);
    bool isWhole = false;
    if (m_chunks) {
        const text::ChunkedDecoder::Status status = m_chunks->feed(rest, body);
        if (status == text::ChunkedDecoder::Status::Malformed)
            return kBadChunk;
        if (status == text::ChunkedDecoder::Status::TooLarge)
            return bodyTooLarge(*m_bodyLimit);
        isWhole = status == text::ChunkedDecoder::Status::Done;
    } else {
        const auto part =
            static_cast<qsizetype>(std::min<qint64>(m_contentLength - body.size(), rest.size()));
        body.append(rest.first(part));
        rest = rest.sliced(part);
        isWhole = body.size() == m_contentLength;
    }
    m_input.remove(0, m_input.size() - rest.size());
    if (!isWhole)
        return NeedMore{};
    if (const auto fault =
            m_request.hasBody ? lateFaultOf(m_request.rights.get(), m_config) : std::nullopt)
        return refusalFor(*fault);
    return &m_request;
}

void RequestReader::startNext()
{
    m_hasHead = false;
    m_parsedBytes = 0;
    m_bodyWireBytes = 0;
    m_exchange = {};
    m_chunks.reset();
    if (m_input.isEmpty() && m_input.capacity() > kKeptInputBytes)
        m_input = QByteArray();
}

void RequestReader::clear()
{
    m_input = QByteArray();
    m_request = {};
}

} // namespace dynakv::http
