// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/storage/format/frame_codec.h"
#include "shared/base/file_system.h"

namespace dynakv::storage {

/// A read buffer for a file that is read mostly from beginning to end. It reads large blocks, and
/// small reads within the last block need no system call.
///
/// Thread: its owner's. \a file must outlive the window.
class FileWindow
{
public:
    FileWindow(base::File &file, qint64 fileBytes)
        : m_file(file)
        , m_fileBytes(fileBytes)
    {
    }

    /// Returns where the window ends. Nothing beyond is read, even if the file is longer.
    [[nodiscard]] qint64 fileBytes() const { return m_fileBytes; }
    void extend(qint64 fileBytes) { m_fileBytes = fileBytes; }
    /// Returns \a length bytes, or fewer at the end of the window. Valid until the next call.
    base::Result<QByteArrayView> at(qint64 offset, qint64 length);
    /// Makes at() return zeros for blocks that the disk cannot read.
    void skipUnreadable() { m_skipsUnreadable = true; }
    /// Returns the end of the last such block; 0 if there was none.
    [[nodiscard]] qint64 unreadableEnd() const { return m_unreadableEnd; }

private:
    QByteArray readBlocks(qint64 offset, qint64 end);

    base::File &m_file;
    qint64 m_fileBytes = 0;
    qint64 m_start = 0;
    QByteArray m_bytes;
    bool m_skipsUnreadable = false;
    qint64 m_unreadableEnd = 0;
};

struct Frame
{
    FrameHeader header = {};
    qint64 offset = 0;
    QByteArrayView payload = {}; ///< Valid until the window is used again.
};

/// Returns the intact header, or the complete and intact frame, at \a offset, or nothing if there
/// is none. It need not continue any chain. An error means that reading the file failed.
base::Result<std::optional<FrameHeader>> headerAt(FileWindow &window, quint32 fileSeed,
                                                  qint64 offset);
base::Result<std::optional<Frame>> frameAt(FileWindow &window, quint32 fileSeed, qint64 offset);

/// Reads the frames of a file in order. Thread: its owner's. \a window must outlive the reader.
class FrameReader
{
public:
    FrameReader(FileWindow &window, const FrameChain &chain)
        : m_window(window)
        , m_chain(chain)
    {
    }

    /// Returns what the next frame has to continue, and where it starts.
    [[nodiscard]] const FrameChain &chain() const { return m_chain; }
    /// Like frameAt(), but returns nothing if the next frame does not continue the chain.
    base::Result<std::optional<Frame>> next();

private:
    FileWindow &m_window;
    FrameChain m_chain;
};

/// The bytes after the last frame that continues the chain. A torn write and damaged data look the
/// same at that point. Only intact frames later in the file show the difference: they say up to
/// where the file was synced when they were written.
struct LogEnd
{
    qint64 torn = 0;         ///< Bytes up to the last non-zero byte; 0 if only zeros follow.
    qint64 provenOffset = 0; ///< The file was synced up to here, according to later frames.
    quint64 laterSeq = 0;    ///< First entry of the next intact frame; 0 if none follows.
    qint64 laterOffset = 0;  ///< Where that frame starts.

    /// Returns whether acknowledged data is damaged. \a offset is where the chain ends.
    [[nodiscard]] bool isDamage(qint64 offset) const { return provenOffset > offset; }
};

/// Examines the file from the end of \a chain on.
base::Result<LogEnd> examineLogEnd(FileWindow &window, const FrameChain &chain);

} // namespace dynakv::storage
