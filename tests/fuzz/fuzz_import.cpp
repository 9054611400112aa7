// SPDX-License-Identifier: GPL-3.0-or-later

// Fuzzes the files of `dynakv import`: the export file and the progress file next to it. An
// accepted line must stay the same when it is written and read again, and the value of each record
// must be a valid body of a PUT, also if the file comes from another program.
#include "clients/cli/transfer/import_progress.h"
#include "shared/text/strict_json.h"
#include "shared/transfer/import_source.h"

#include <QByteArrayList>

#include <cstdint>
#include <cstdlib>

namespace {

using namespace dynakv;

void checkRecord(const transfer::ExportRecord &record)
{
    if (!record.contentType.isEmpty())
        return;
    const auto envelope = text::parsePutBody("{\"value\":" + record.value + "}");
    if (!envelope || envelope->value != record.value || envelope->ttl)
        std::abort();
}

void checkLine(QByteArrayView line)
{
    const auto parsed = transfer::parseExportLine(line);
    if (!parsed)
        return;
    const QByteArray text = toLine(*parsed);
    if (text.count('\n') != 1 || !text.endsWith('\n'))
        std::abort();
    const auto again = transfer::parseExportLine(QByteArrayView(text).chopped(1));
    if (!again || *again != *parsed)
        std::abort();
    if (const auto *record = std::get_if<transfer::ExportRecord>(&*parsed)) {
        if (record->key.isEmpty() || record->key.size() > base::limits::kKeyBytesMax)
            std::abort();
        checkRecord(*record);
    }
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t *data, std::size_t size)
{
    const QByteArray text(reinterpret_cast<const char *>(data), static_cast<qsizetype>(size));
    for (const QByteArray &line : text.split('\n'))
        checkLine(line);

    transfer::ImportSource source([&text, place = qsizetype{0}](qint64) mutable {
        const QByteArray piece = text.sliced(place, qMin<qsizetype>(61, text.size() - place));
        place += piece.size();
        return base::Result<QByteArray>(piece);
    });
    for (auto record = source.next(); record && *record; record = source.next())
        checkRecord(**record);

    if (const auto progress = cli::parseImportProgress(text)) {
        const auto again = cli::parseImportProgress(toText(*progress));
        if (!again || *again != *progress)
            std::abort();
    }
    return 0;
}
