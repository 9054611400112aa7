// SPDX-License-Identifier: GPL-3.0-or-later

// Fuzzes percent-encoding and query parameters. Decoded text must never be longer than its encoded
// form. Encoded text must decode to the original. Each parameter must be found under its exact
// name.
#include "daemon/rest/query.h"
#include "shared/base/api/key_text.h"
#include "tests/fuzz/require.h"

#include <QByteArrayList>

#include <cstdint>
#include <set>

namespace {

using namespace dynakv;
using base::api::percentDecoded;
using rest::Query;

void checkDecoding(const QByteArray &text)
{
    const auto decoded = percentDecoded(text);
    if (decoded) {
        require(decoded->size() + 2 * text.count('%') == text.size());
        require(text.contains('%') || *decoded == text);
    }
    const QByteArray encoded = base::api::toTargetSegment(text);
    require(!encoded.contains('/') && !encoded.contains('?') && encoded != "." && encoded != "..");
    const auto again = percentDecoded(encoded);
    require(again && *again == text);
}

/// Compares the query parser with a simple one.
void checkQuery(const QByteArray &text)
{
    std::set<QByteArray> names;
    QByteArrayList values;
    bool isIntact = true;
    for (const QByteArray &part : text.split('&')) {
        if (part.isEmpty())
            continue;
        const qsizetype equals = part.indexOf('=');
        const auto name = percentDecoded(equals < 0 ? part : part.first(equals));
        const auto value = percentDecoded(equals < 0 ? QByteArray() : part.sliced(equals + 1));
        isIntact = isIntact && name && value && names.insert(*name).second;
        if (isIntact && *name == "limit")
            values.append(*value);
    }
    const auto query = Query::parse(text);
    require(query.has_value() == isIntact);
    if (!query)
        return;
    require(query->value("limit") ==
            (values.isEmpty() ? std::optional<QByteArray>() : std::optional(values.first())));
    names.erase("limit");
    require(query->unknown({"limit"}).has_value() == !names.empty());
    if (const auto limit = query->number("limit", 1, 1, 1000))
        require(*limit >= 1 && *limit <= 1000);
    if (const auto flag = query->flag("limit"); flag && *flag)
        require(query->has("limit"));
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t *data, std::size_t size)
{
    const QByteArray text(reinterpret_cast<const char *>(data), static_cast<qsizetype>(size));
    checkDecoding(text);
    checkQuery(text);
    checkQuery("limit=" + text);
    return 0;
}
