// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

#include <compare>
#include <optional>

namespace dynakv::core {

using NodeId = quint64;

/// The version of a record: a hybrid logical clock (Kulkarni et al. 2014) and the process that
/// wrote it. The greater version wins; the order is clock, then writer.
struct Version
{
    quint64 clock = 0;
    /// A random number of the process. So no version repeats, even if a node's clock or file went
    /// back.
    quint64 writer = 0;

    /// Returns the milliseconds of the clock. They are no time of day, see HybridClock.
    [[nodiscard]] qint64 clockMs() const { return static_cast<qint64>(clock >> 16); }
    /// Returns 16 hex digits of the clock, '-', and 16 of the writer. Texts sort like versions.
    [[nodiscard]] QByteArray toString() const;
    auto operator<=>(const Version &) const = default;
};

/// Reads the form that toString() writes. Returns nothing for any other text.
std::optional<Version> parseVersion(QByteArrayView text);

/// Returns 16 lower-case hex digits, the form of node and cluster ids.
QByteArray toHex16(quint64 number);
std::optional<quint64> parseHex16(QByteArrayView text);

} // namespace dynakv::core
