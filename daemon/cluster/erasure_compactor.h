// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/message.h"
#include "daemon/storage/file_keeper.h"

#include <deque>

namespace dynakv::cluster {

/// Compacts this node's data file once for each erasure, see core::CompactionInquiry.
///
/// A compaction that runs already may have copied the erased bytes, so it does not count.
///
/// Thread: one at a time. A call can wait for the disk.
class ErasureCompactor
{
public:
    /// \a file must outlive the compactor. Null: this node has no data file.
    explicit ErasureCompactor(storage::FileKeeper *file)
        : m_file(file)
    {
    }

    /// Says how far the compaction for \a erasure is. Begins it if it has not begun and can.
    core::CompactionReply proceed(quint64 erasure);

private:
    struct Begun
    {
        quint64 erasure = 0;
        quint64 job = 0;
    };

    storage::FileKeeper *m_file;
    std::deque<Begun> m_begun = {}; ///< Only those whose job the keeper still knows.
};

} // namespace dynakv::cluster
