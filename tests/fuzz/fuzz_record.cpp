// SPDX-License-Identifier: GPL-3.0-or-later

// Fuzzes records from peers and files. The test adds a valid checksum, because the fuzzer would
// never find one. An accepted record must encode to the same bytes.
#include "daemon/storage/format/byte_io.h"
#include "daemon/storage/format/crc32c.h"
#include "daemon/storage/format/record_codec.h"
#include "tests/fuzz/require.h"

using namespace dynakv;
using namespace dynakv::storage;

namespace {

void take(const QByteArray &bytes)
{
    QByteArrayView in = bytes;
    const auto record = decodeRecord(in);
    if (!record) {
        require(in.size() == bytes.size());
        return;
    }
    require(checkRecord(*record).has_value());
    QByteArray again;
    encodeRecord(*record, again);
    require(again == bytes.first(bytes.size() - in.size()));
    require(again.size() == encodedSize(*record));
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const quint8 *data, std::size_t size)
{
    QByteArray bytes(reinterpret_cast<const char *>(data), static_cast<qsizetype>(size));
    take(bytes);
    putLittleEndian(crc32c(bytes), bytes);
    take(bytes);
    return 0;
}
