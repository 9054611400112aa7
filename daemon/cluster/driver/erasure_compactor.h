// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/cluster/driver/node_service.h"
#include "daemon/core/data/message.h"
#include "daemon/storage/file_keeper.h"

#include <deque>

namespace dynakv::cluster {

/// Compacts this node's data file once for each erasure, and then removes the erased keys from its
/// other files. See core::CompactionInquiry.
///
/// A compaction that runs already may have copied the erased bytes, so it does not count.
///
/// Thread: one at a time. A call can wait for the disk.
class ErasureCompactor
{
public:
    /// \a file must outlive the compactor. Null: this node has no data file.
    ErasureCompactor(storage::FileKeeper *file, EraseFromOtherFiles eraseFromOtherFiles)
        : m_file(file)
        , m_eraseFromOtherFiles(std::move(eraseFromOtherFiles))
    {
    }

    /// Says how far the work for \a request is. Begins it if it has not begun and can.
    core::CompactionReply proceed(const core::CompactionRequest &request);

private:
    struct Begun
    {
        quint64 erasure = 0;
        quint64 job = 0;
    };

    core::CompactionReply compact(quint64 erasure);

    storage::FileKeeper *m_file;
    EraseFromOtherFiles m_eraseFromOtherFiles;
    std::deque<core::CompactionReply> m_ended = {}; ///< The last results for the other files.
    std::deque<Begun> m_begun = {}; ///< Only those whose job the keeper still knows.
};

} // namespace dynakv::cluster
