// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/message.h"
#include "daemon/core/data/table_view.h"

namespace dynakv::core {

/// Answers \a request from \a view. That can take too long for the node thread.
ListReply pageOf(const ListRequest &request, TableView &view);

/// The same for a request with an earlier view. \a changed has the keys below the prefix that the
/// table has changed since that one. Refuses if they do not fit into the page.
ListReply changesOf(const ListRequest &request, TableView &view, std::set<QByteArray> changed);

} // namespace dynakv::core
