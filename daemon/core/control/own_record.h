// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/control/controller.h"

namespace dynakv::core {

/// Keeps this node's own record in the member table.
///
/// Every change is spread and stored. It replaces the record that the other members have, by its
/// state or by a higher incarnation.
class OwnRecord : Controller
{
public:
    using Controller::Controller;

    /// Renews the record after something that it tells has changed.
    void update(const Turn &turn);
};

} // namespace dynakv::core
