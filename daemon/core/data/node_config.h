// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/feature_level.h"
#include "daemon/core/data/update.h"
#include "shared/base/endpoint.h"

namespace dynakv::core {

/// The settings of one run of a node.
struct NodeConfig
{
    base::Endpoint api = {};        ///< The address that was bound. Its host may be a wildcard.
    base::Endpoint cluster = {};    ///< The address that was bound.
    QByteArray advertisedHost = {}; ///< Empty: learned from the sockets that reach this node.
    std::vector<base::JoinTarget> join = {};
    /// An operator has listed this node too, by its host name or an IP address. `join` lacks that.
    base::Endpoint listedAs = {};
    bool isListed = false; ///< The same, also by an address that other machines cannot use.
    /// How many nodes make a new cluster together, see Founding. 0: one for each join address.
    int clusterSize = 0;
    Durability durability = Durability::Sync; ///< What this node's file gives.
    /// Defaults of `w` and `r`. The node is not ready while it reaches too few members for them.
    WriteConcern writeConcern = kDefaultWriteConcern;
    ReadConcern readConcern = {};
    qint64 memoryBytesMax = 0; ///< Memory limit of the table, 0: none.
    /// Minimum age of deleted keys and expired values before they are purged.
    qint64 purgeDelayMs = 300'000;
    bool mayRetire = true;     ///< Whether this node agrees to retire a member, see Retiring.
    qint64 promiseMs = 60'000; ///< How long a ballot is promised for its key, see Promises.
    QByteArray programVersion = {};
    quint64 bootId = 0;   ///< Random per process.
    quint64 seed = 0;     ///< Seed of every random choice. The same seed gives the same run.
    QByteArray zone = {}; ///< Copies of a key go to different zones, if possible. Empty: none.
    int copies = kCopiesDefault; ///< The copies of each key, until an operator sets the number.
    UpdateFunctions functions = {};
    FeatureLevel knownLevel = kKnownLevel; ///< The highest level that this program knows.
};

} // namespace dynakv::core
