// SPDX-License-Identifier: GPL-3.0-or-later

// Fuzzes JSON merge patches. The input is a value, a NUL byte and a patch. The result must be a
// valid value, which the same patch does not change again.
#include "shared/text/merge_patch.h"
#include "shared/text/strict_json.h"
#include "tests/fuzz/require.h"

#include <cstdint>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t *data, std::size_t size)
{
    using namespace dynakv::text;
    const QByteArrayView input(data, static_cast<qsizetype>(size));
    const qsizetype split = input.indexOf('\0');
    if (split < 0)
        return 0;
    const QByteArrayView target = input.first(split);
    const QByteArrayView patch = input.sliced(split + 1);
    const auto merged = mergePatch(target, patch); // A peer can send invalid texts.
    const auto isObject = [](QByteArrayView text) {
        return !findJsonFault(text) && text.trimmed().startsWith('{');
    };
    if (!isObject(target) || !isObject(patch))
        return 0;
    require(merged.has_value() && isJsonValue(*merged));
    require(*mergePatch(*merged, patch) == *merged);
    return 0;
}
