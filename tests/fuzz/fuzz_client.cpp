// SPDX-License-Identifier: GPL-3.0-or-later

// Fuzzes the client. No answer may crash it. The daemon must read the right key and value from each
// batch line of the client.
#include "daemon/rest/keys/batch_line.h"
#include "daemon/rest/keys/key_response.h"
#include "shared/base/limits.h"
#include "shared/client/result_reader.h"
#include "shared/client/request.h"
#include "shared/client/response_reader.h"
#include "shared/text/field_text.h"
#include "shared/text/strict_json.h"
#include "tests/fuzz/require.h"

#include <cstdint>

namespace {

using namespace dynakv;

void checkReaders(const QByteArray &text)
{
    client::Response exchange;
    exchange.status = 200;
    exchange.body = text;
    exchange.etag = text.left(40);
    (void)client::readCluster(exchange);
    (void)client::readReceipt(exchange);
    (void)client::readLines(exchange);
    if (const auto value = client::readValue(exchange); value && !value->isRaw)
        require(text::isJsonValue(value->bytes));
    const auto page = client::readPage(exchange);
    const auto withValues = client::readValuePage(exchange);
    if (page && withValues)
        require(page->keys.size() == withValues->keys.size() && page->next == withValues->next);
}

/// The result must not depend on where the input is split.
void checkResponse(QByteArrayView bytes)
{
    client::ResponseReader whole;
    client::ResponseReader split;
    QByteArray wholeBody;
    QByteArray splitBody;
    const qsizetype half = bytes.size() / 2;
    auto progress = split.read(bytes.first(half), splitBody);
    if (progress == client::ResponseReader::Progress::NeedMore)
        progress = split.read(bytes.sliced(half), splitBody);
    require(whole.read(bytes, wholeBody) == progress && wholeBody == splitBody);
    require(whole.status() == split.status() && whole.field("etag") == split.field("etag"));
}

void checkLine(const QByteArray &key, const client::Value &value)
{
    const auto line = client::batchLine(key, value, false);
    if (!line)
        return;
    require(line->endsWith('\n') && line->count('\n') == 1);
    const rest::BatchLine read =
        rest::parseBatchLine(QByteArrayView(*line).chopped(1), base::limits::kBatchBytesMax);
    require(!read.fault && read.op == rest::BatchLine::Op::Put && read.key == key);
    // Spaces around a JSON value are not part of it.
    require(read.value == (value.isRaw ? value.bytes : value.bytes.trimmed()));
    require(read.contentType.isEmpty() != value.isRaw);
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t *data, std::size_t size)
{
    const QByteArray text(reinterpret_cast<const char *>(data), static_cast<qsizetype>(size));
    checkReaders(text);
    checkResponse(text);
    checkResponse(QByteArray("HTTP/1.1 200 OK\r\n" + text));
    const QByteArray key = text.isEmpty() ? QByteArray("k") : text.right(1024);
    checkLine(key, {text, false, {}, {}});
    checkLine(key, {text, true, text::isMediaType(key) ? key : QByteArray(), {}});
    return 0;
}
