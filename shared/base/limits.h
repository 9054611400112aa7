// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QtGlobal>

/// Limits that several parts of the project have to agree on.
namespace dynakv::base::limits {

inline constexpr qsizetype kKeyBytesMax = 1024;
inline constexpr qsizetype kValueBytesDefault = qsizetype{1} << 20;
inline constexpr qsizetype kValueBytesMax = qsizetype{16} << 20;
inline constexpr qsizetype kContentTypeBytesMax = 255;
inline constexpr qsizetype kContextBytesMax = 4096;
inline constexpr int kPageKeysDefault = 100;
inline constexpr int kPageKeysMax = 1000;
inline constexpr qsizetype kPageBytesMax = qsizetype{4} << 20;
/// For a page with values. Small, so that many clients can list at the same time, also on a slow
/// line.
inline constexpr qsizetype kValuePageBytesMax = qsizetype{512} << 10;
inline constexpr int kBatchLinesMax = 10'000;
/// Limit for the lines of a batch request together, and for the values in its answer together.
inline constexpr qsizetype kBatchBytesMax = qsizetype{16} << 20;
/// Limit for the changes of a transaction: their keys, values and types, and 21 bytes for each.
inline constexpr qsizetype kCommitBytesMax = qsizetype{15} << 20;
/// Limits of a transaction below feature level 3: its keys, and the size of their new values.
inline constexpr std::size_t kUnjoinedKeysMax = 256;
inline constexpr qsizetype kUnjoinedBytesMax = qsizetype{1} << 20;
/// The entries in one part of an upload. They fit into a commit, even if each changes another page.
inline constexpr qint64 kPartEntriesMax = 1000;
inline constexpr qint64 kTtlMsMin = 1000;
inline constexpr qint64 kTtlMsMax = qint64{10} * 365 * 86'400 * 1000;
/// The key of a history entry is 74 bytes longer than the key that it belongs to.
inline constexpr qsizetype kHistoryKeyBytesMax = 950;
inline constexpr int kHistoryKeepMax = 100;
/// How far the version of a history entry from a client may be ahead of the wall clock.
inline constexpr qint64 kEntryAheadMsMax = 60'000;
/// Limits for the prefixes that have a history setting: their number, and the size of each.
inline constexpr std::size_t kHistoryRulesMax = 256;
inline constexpr qsizetype kHistoryPrefixBytesMax = 255;
inline constexpr qsizetype kTokenNameBytesMax = 32;
inline constexpr int kMembersMax = 1024;
inline constexpr int kZoneBytesMax = 64;
inline constexpr int kRequestTimeoutMsDefault = 3000;
inline constexpr int kRequestTimeoutMsMax = 60'000;
/// How long a node waits for the members that list one page of a backup.
inline constexpr int kMajorityPageMs = 15'000;
inline constexpr int kConnectionsDefault = 20'000;
inline constexpr int kConnectionsMax = 100'000;
inline constexpr int kHttpThreadsMax = 64;
inline constexpr quint16 kApiPortDefault = 6660;

/// What an unauthenticated client may send in a TLS handshake. A browser needs 2 KiB. OpenSSL 3.0
/// takes 160 ms for a crafted ClientHello of 64 KiB, and that time grows with the square of the
/// size.
inline constexpr qsizetype kHandshakeBytesMax = 8 * 1024;

} // namespace dynakv::base::limits
