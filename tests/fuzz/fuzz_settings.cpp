// SPDX-License-Identifier: GPL-3.0-or-later
// Fuzzes what `dynakv apply` parses. Each setting must be a value that a node accepts.
#include "shared/bulk/ignore_rules.h"
#include "shared/bulk/settings_file.h"
#include "shared/text/strict_json.h"

#include <cstdint>
#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t *data, std::size_t size)
{
    using namespace dynakv;
    using Format = bulk::SettingsFormat;
    const QByteArray bytes(reinterpret_cast<const char *>(data), static_cast<qsizetype>(size));
    for (const Format format : {Format::Json, Format::Yaml, Format::Env, Format::Properties}) {
        const auto settings = bulk::readSettings(bytes, format);
        if (!settings)
            continue;
        for (const auto &[name, value] : settings->values) {
            if (!value.isRaw && !text::isJsonValue(value.bytes))
                std::abort();
        }
    }
    if (!text::findJsonFault(bytes) && text::findJsonSyntaxFault(bytes))
        std::abort();
    bulk::IgnoreRules rules;
    rules.add({}, QString::fromUtf8(bytes));
    (void)rules.covers(QStringLiteral("a/b.c"));
    return 0;
}
