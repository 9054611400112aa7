// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/layout.h"

#include <QByteArray>

#include <functional>
#include <map>

/// Pure functions that compute the next layout. A member that is not in `members` is gone
/// permanently.
namespace dynakv::core {

inline constexpr int kAmplePlaces = 2 * kPartitionCount;

/// What a member offers.
struct Offer
{
    qint64 share = 1;     ///< Its places are in proportion to this. 0: it takes none.
    QByteArray zone = {}; ///< Empty: a zone of its own.
    /// The number of partitions that fit into its memory and on its disk.
    int placesMax = kAmplePlaces;
    /// Places beyond this number go to members with spare space, whatever the shares are.
    int placesKept = kAmplePlaces;
    bool needsSpace = false; ///< It lacks writes that it could not store.
};
using Offers = std::map<NodeId, Offer>;

/// Takes one step in each group that moves: a learner becomes a voter, or the outgoing voter is
/// removed. Members that are gone are removed too.
void advanceMoves(Groups &groups, const Offers &members);

/// Ends the moves to learners without any space. Gives a learner to each group with fewer than
/// \a copies voters. Changes no voter.
void planLostCopies(Groups &groups, const Offers &members, int copies);

/// Begins the moves that lead to \a copies voters in each group, spread evenly over the zones, with
/// places in proportion to the shares. With equal shares and no zones, they differ by at most one.
/// No member gets more than fits, and space comes before zones. Changes no voter.
void planMoves(Groups &groups, const Offers &members, int copies);

} // namespace dynakv::core
