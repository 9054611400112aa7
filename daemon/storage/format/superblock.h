// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArray>
#include <QByteArrayView>

namespace dynakv::storage {

class FileWindow;

inline constexpr qsizetype kSuperblockBytes = 4096;
inline constexpr qsizetype kFileIdBytes = 16;
/// Where the frames begin: after the superblock and its copy.
inline constexpr qint64 kDataOffset = 2 * qint64{kSuperblockBytes};

/// Identifies a storage.db. Chosen when the file is created and kept when it is rewritten.
struct FileIdentity
{
    QByteArray fileId = {}; ///< 16 random bytes.
    qint64 createdMs = 0;   ///< Unix ms.
    bool operator==(const FileIdentity &) const = default;
};

/// The first 4096 bytes of storage.db. A copy follows in the next 4096 bytes. Both are written
/// before the file gets its name and never change afterwards (docs/formats/storage_db.md).
struct Superblock
{
    FileIdentity identity = {};
    quint64 generation = 1;         ///< Rises by one with every rewrite of the file.
    qint64 logOffset = kDataOffset; ///< Where the base section ends and the log begins.
    qint64 indexOffset = 0;         ///< Position of the index frame; 0 if there is no base section.
    quint64 logSeq = 1;             ///< Number of the log's first entry.
    bool operator==(const Superblock &) const = default;
};

QByteArray encodeSuperblock(const Superblock &superblock);

/// Decodes the first bytes of a file. Corrupt if they are not an intact superblock, Unsupported if
/// the file needs another version of DynaKV.
base::Result<Superblock> decodeSuperblock(QByteArrayView bytes);

/// The result of reading both copies of the superblock.
struct Superblocks
{
    Superblock superblock = {};
    bool isOneDamaged = false; ///< One copy is damaged; the other one was used.
};
/// Reads both copies. Corrupt if both are damaged or if they differ; Unsupported as above; Io.
base::Result<Superblocks> readSuperblocks(FileWindow &window);

} // namespace dynakv::storage
