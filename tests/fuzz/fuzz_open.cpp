// SPDX-License-Identifier: GPL-3.0-or-later

// Fuzzes opening a storage.db. The first input byte selects what the rest is: the whole file, the
// part after valid superblocks, a base section with an index, or the entries of a frame with valid
// checksums. Opening must never crash. An accepted file must have the same content when it is
// opened again.
#include "daemon/storage/format/frame_codec.h"
#include "daemon/storage/storage_engine.h"
#include "tests/fuzz/require.h"
#include "tests/support/sim_disk.h"

#include <QLoggingCategory>

using namespace dynakv;
using namespace dynakv::storage;

namespace {

FileIdentity identity()
{
    return {QByteArray("0123456789abcdef"), 1};
}

/// Returns the first frame of the log with any \a payload.
QByteArray frameAround(const QByteArray &payload)
{
    FrameBuilder frame;
    frame.addEncoded(payload, 2);
    return frame.seal(chainAtStart(identity(), 1), kDataOffset).toByteArray();
}

QByteArray fileFrom(const QByteArray &bytes)
{
    if (bytes.isEmpty())
        return bytes;
    const QByteArray rest = bytes.sliced(1);
    Superblock superblock;
    superblock.identity = identity();
    switch (bytes[0] % 4) {
    case 0:
        return rest;
    case 1:
        return encodeSuperblock(superblock).repeated(2) + rest;
    case 2: {
        // A base section. Its index is the last part of the input.
        FrameBuilder index(FrameType::Index);
        const QByteArray base = rest.first(rest.size() / 2 / kFrameAlignment * kFrameAlignment);
        superblock.indexOffset = kDataOffset + base.size();
        index.addEncoded(rest.sliced(base.size()).leftJustified(40 * 256, '\0', true), 0);
        FrameChain chain = chainAtStart(identity(), 1);
        chain.offset = superblock.indexOffset;
        const QByteArray frame = index.seal(chain, 0).toByteArray();
        superblock.logOffset = superblock.indexOffset + frame.size();
        return encodeSuperblock(superblock).repeated(2) + base + frame;
    }
    default:
        break;
    }
    const qsizetype entries = rest.size() / 2;
    return encodeSuperblock(superblock).repeated(2) + frameAround(rest.first(entries)) +
           rest.sliced(entries);
}

} // namespace

extern "C" int LLVMFuzzerInitialize(int *, char ***)
{
    QLoggingCategory::setFilterRules(QStringLiteral("dynakv.*=false"));
    return 0;
}

extern "C" int LLVMFuzzerTestOneInput(const quint8 *data, std::size_t size)
{
    const QString directory = QStringLiteral("/data");
    test::DiskImage image;
    image.directories = {QStringLiteral("/"), directory};
    image.files[directory + QStringLiteral("/storage.db")] =
        fileFrom(QByteArray(reinterpret_cast<const char *>(data), static_cast<qsizetype>(size)));
    test::SimDisk disk(image);
    qint64 records = 0;
    {
        table::Table table;
        StorageEngine engine(disk, table, {core::Durability::Sync, {}, 4096});
        const auto report = engine.open(directory, identity());
        if (!report)
            return 0;
        require(!report->isNew);
        records = report->records;
    }
    table::Table table;
    StorageEngine engine(disk, table, {core::Durability::Sync, {}, 4096});
    const auto again = engine.open(directory, identity());
    require(again.has_value() && again->tornBytes == 0 && again->records == records);
    return 0;
}
