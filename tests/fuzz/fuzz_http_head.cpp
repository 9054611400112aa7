// SPDX-License-Identifier: GPL-3.0-or-later

// Fuzzes the parsers for request heads and chunked bodies. They must not read beyond the input, and
// the result must not depend on the size of the pieces. Handlers must get the target unchanged.
#include "daemon/http/head_parser.h"
#include "daemon/http/host_rule.h"
#include "daemon/http/request_reader.h"
#include "shared/text/chunked_decoder.h"
#include "tests/fuzz/require.h"

#include <cstdint>

using namespace dynakv;
using namespace dynakv::http;

namespace {

struct Decoded
{
    text::ChunkedDecoder::Status status;
    QByteArray body;
    qsizetype taken;
};

Decoded decode(QByteArrayView bytes, qsizetype pieceBytes)
{
    text::ChunkedDecoder decoder(4096);
    Decoded decoded{text::ChunkedDecoder::Status::NeedMore, {}, 0};
    while (decoded.status == text::ChunkedDecoder::Status::NeedMore &&
           decoded.taken < bytes.size()) {
        QByteArrayView piece =
            bytes.sliced(decoded.taken, qMin(pieceBytes, bytes.size() - decoded.taken));
        const qsizetype before = piece.size();
        decoded.status = decoder.feed(piece, decoded.body);
        decoded.taken += before - piece.size();
    }
    return decoded;
}

void checkAccepted(const RequestHead &head, QByteArrayView bytes)
{
    require(head.size <= bytes.size() && head.contentLength >= 0);
    require(head.path.startsWith('/') || head.path == "*");
    refusalOf(head, HostRule{});
    const HttpRequest request = requestFrom(head, "id");
    require(request.path == head.path && request.query == head.query);
    for (const QByteArray *text : {&request.accept, &request.contentType, &request.atLeast})
        require(!text->contains('\r') && !text->contains('\n'));
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t *data, std::size_t size)
{
    const QByteArrayView bytes(data, static_cast<qsizetype>(size));
    const HeadLimits limits{512, 1024, 256, 20};
    const HeadResult result = parseHead(bytes, limits);
    if (const auto *head = std::get_if<RequestHead>(&result)) {
        checkAccepted(*head, bytes);
        const HeadResult part = parseHead(bytes.first(head->size - 1), limits);
        require(std::holds_alternative<NeedMore>(part));
    }
    const Decoded whole = decode(bytes, bytes.size());
    const Decoded piecewise = decode(bytes, 3);
    require(whole.body.size() <= 4096);
    require(whole.status == piecewise.status);
    if (whole.status == text::ChunkedDecoder::Status::Done)
        require(whole.body == piecewise.body && whole.taken == piecewise.taken);
    return 0;
}
