// SPDX-License-Identifier: GPL-3.0-or-later

// Fuzzes the readers of MessagePack and CBOR in the desktop application. No value may crash them,
// and the text must stay in proportion.
#include "admin-gui/values/display/value_binary.h"
#include "tests/fuzz/require.h"

#include <cstdint>

using namespace dynakv::admin;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t *data, std::size_t size)
{
    const QByteArray bytes(reinterpret_cast<const char *>(data), static_cast<qsizetype>(size));
    for (const auto read : {readMessagePack, readCbor}) {
        const auto text = read(bytes, true);
        // A byte that opens a container gets two lines of at most 64 spaces.
        require(!text || text->size() <= 150 * bytes.size());
        require(!read(bytes, false) || text);
    }
    return 0;
}
