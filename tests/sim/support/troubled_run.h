// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "tests/sim/support/clients.h"

#include <QList>

namespace dynakv::sim {

/// What happens while the clients work. Each trouble comes with all faults.
enum class Trouble : quint8 { None, Faults, EarlyPurges, Moves, FullMemory, Retiring };

using ClientGroups = std::vector<std::shared_ptr<Clients>>;
using MakeGroups = std::function<ClientGroups(SimCluster &, Counts &)>;

/// Lets clients work in a new cluster for each seed, with one of the \a troubles. Then heals the
/// cluster, and fails the test if a check does. Returns how often each thing has happened.
Counts runSeeds(const MakeGroups &makeGroups, int seeds, const QList<Trouble> &troubles);

} // namespace dynakv::sim
