// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArrayView>

namespace dynakv::storage {

/// Returns the CRC-32C (Castagnoli, RFC 3720) of \a bytes, continued from \a seed. The checksum of
/// two pieces is `crc32c(second, crc32c(first))`. Uses the processor's CRC instruction if possible.
///
/// Debian 12 has no library for it: its version of abseil is older than absl::crc32c.
[[nodiscard]] quint32 crc32c(QByteArrayView bytes, quint32 seed = 0);

/// The same without the processor's instruction, for old processors and to test crc32c().
[[nodiscard]] quint32 crc32cPortable(QByteArrayView bytes, quint32 seed = 0);

} // namespace dynakv::storage
