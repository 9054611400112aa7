// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/transfer/json_objects.h"

namespace dynakv::transfer {

/// The first bytes of a gzip file (RFC 1952).
inline constexpr QByteArrayView kGzipMagic("\x1F\x8B");

/// Returns a source that decompresses \a source if it begins like gzip, and passes it on otherwise.
/// It holds one piece in memory, whatever the compression ratio is.
///
/// The new source returns Corrupt if the gzip data is truncated or damaged. The checksum comes
/// last, so only a reader that reaches the end knows that the data was intact.
JsonObjects::Source decompressed(JsonObjects::Source source);

} // namespace dynakv::transfer
