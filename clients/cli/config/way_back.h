// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "clients/cli/session.h"
#include "shared/bulk/change.h"

namespace dynakv::cli {

/// Returns the command that takes back the \a changes, which were just written below \a prefix.
/// Empty if the history cannot do that for each of them.
QByteArray wayBack(Session &session, const QByteArray &prefix,
                   const std::vector<bulk::Change> &changes);

} // namespace dynakv::cli
