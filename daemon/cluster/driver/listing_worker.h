// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/message.h"
#include "daemon/core/data/record_source.h"
#include "shared/base/task_thread.h"

#include <functional>

namespace dynakv::table {
class Table;
}

namespace dynakv::cluster {

/// Lists the table for members that have not caught up yet. It has its own thread, because a
/// listing with groups would block the node thread for too long.
///
/// Thread: list() on the owner's thread; completions run on the worker's thread, in the order of
/// the requests. Requests that still wait when the worker is destroyed get no answer.
class ListingWorker
{
public:
    using Completion = std::function<void(core::ListReply)>;
    /// Space for the listings of this node and of several peers, see core::ListingReader.
    static constexpr std::size_t kWaitingMax = 512;

    /// \a table must outlive the worker.
    explicit ListingWorker(const table::Table &table)
        : m_table(table)
    {
    }
    ~ListingWorker() { m_thread.clear(); }
    Q_DISABLE_COPY_MOVE(ListingWorker)

    /// Returns false if too many requests are waiting. Then \a done is not called.
    bool list(core::ListRequest request, Completion done,
              std::shared_ptr<core::TableView> view = {});

private:
    const table::Table &m_table;
    base::TaskThread m_thread;
};

/// Returns the page that \a request asks for. A page with values is limited to
/// ListRequest::pageBytesMax, but always has space for one row.
core::ListReply listFor(const core::ListRequest &request, const table::Table &table);
/// The same from a \a view of \a table.
core::ListReply listFromView(const core::ListRequest &request, core::TableView &view,
                             const table::Table &table);

} // namespace dynakv::cluster
