// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/control/controller.h"

namespace dynakv::core {

/// Tells DiskSpace what the writes of this node show of its disk.
///
/// After a failed write, a save of the state probes the disk until it works again.
class DiskWatch : Controller
{
public:
    using Controller::Controller;

    /// Notes what the result of an Append says about the disk.
    void committed(const Committed &committed, const Turn &turn);
    /// The same for a save of the state.
    void saved(const StateSaved &saved, const Turn &turn);
    void probe(const Turn &turn);
};

} // namespace dynakv::core
