// SPDX-License-Identifier: GPL-3.0-or-later

// Fuzzes the stored form of collections. REST puts that text into its responses unchecked, so it
// must be strict JSON, and mean the same collection again.
#include "shared/text/collection.h"
#include "shared/text/strict_json.h"
#include "tests/fuzz/require.h"

#include <cstdint>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t *data, std::size_t size)
{
    using namespace dynakv::text;
    using enum Collection::Kind;
    for (const Collection::Kind kind : {Hash, Set, SortedSet, List}) {
        const auto parsed = Collection::fromJson(kind, {data, static_cast<qsizetype>(size)});
        if (!parsed)
            continue;
        const QByteArray json = parsed->toJson();
        const auto again = Collection::fromJson(kind, json);
        require(isJsonValue(json) && !json.contains('\n') && again.has_value() &&
                *again == *parsed);
    }
    return 0;
}
