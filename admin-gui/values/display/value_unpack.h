// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QString>

#include <optional>

namespace dynakv::admin {

/// The largest value that is unpacked. A few kilobytes can unpack to gigabytes.
inline constexpr qsizetype kUnpackedBytesMax = qsizetype{64} << 20;

/// The result of unpack().
struct Unpacked
{
    QString format = {};                  ///< `gzip` or `zlib`.
    std::optional<QByteArray> bytes = {}; ///< Nothing if the value cannot be unpacked.
    QString fault = {};                   ///< The reason if it cannot be unpacked, as a sentence.
};

/// Unpacks a value that gzip or zlib compressed. Returns nothing if it is not compressed.
std::optional<Unpacked> unpack(const QByteArray &bytes);

} // namespace dynakv::admin
