// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/history.h"
#include "shared/client/rest_client.h"

namespace dynakv::admin {

/// Looks in the history for a deleted key whose name begins with \a text, or else contains it in
/// any case and is in the same place. Reads only the first pages of a large history. Calls \a found
/// with the entry of the deletion, if there is one and \a context still exists.
void findDeletedKey(client::RestClient &client, const QByteArray &text, QObject *context,
                    const std::function<void(const client::HistoryEntry &)> &found);

} // namespace dynakv::admin
