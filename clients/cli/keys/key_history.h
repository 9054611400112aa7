// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "clients/cli/command.h"
#include "shared/client/history.h"

#include <variant>

/// What `dynakv history`, `revert` and `get --at` have in common.
namespace dynakv::cli {

/// A result, or the exit code after a failure that was printed.
template <typename T>
using OrExit = std::variant<T, ExitCode>;

/// Names a version of a key: directly, or as the one that the key had at a time.
struct Moment
{
    QByteArray version = {};
    qint64 unixMs = 0; ///< Counts if there is no version.
};
/// Parses a version, a duration such as `1h` for the time so long ago, or a date with a time.
base::Result<Moment> parseMoment(const QByteArray &text);

/// Reads all pages of \a query.
OrExit<client::HistoryPage> readHistory(Session &session, client::HistoryQuery query);
/// Returns the entry with the value that \a key had at \a moment.
OrExit<client::HistoryEntry> entryAt(Session &session, const QByteArray &key, const Moment &moment);

/// Returns the Unix time from which changes are missing after `entries[index]`, which are those of
/// one key. \a current is its value now. See client::gapAfter().
std::optional<qint64> gapAfter(const std::vector<client::HistoryEntry> &entries, std::size_t index,
                               const std::optional<client::Value> &current);
/// Says that the history has no such version as \a what, because changes are missing after
/// \a entry. Returns the exit code.
ExitCode failAtGap(Session &session, const client::HistoryEntry &entry, const QByteArray &what);
/// Says that \a key has no such version as \a what, and why. Returns the exit code.
ExitCode failWithoutVersion(Session &session, const QByteArray &key, const QByteArray &what,
                            const client::HistoryPage &history);
/// Returns the changed lines with some others around them. A missing value has no lines.
QByteArray differenceText(const std::optional<client::Value> &before,
                          const std::optional<client::Value> &after);

} // namespace dynakv::cli
