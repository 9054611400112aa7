// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/load_report.h"
#include "shared/client/rest_client.h"

namespace dynakv::client {

/// What the clients of all members have done in the last seconds.
struct ClusterLoad
{
    struct Node
    {
        QByteArray address = {};
        std::vector<base::api::ProtocolLoad> protocols = {};
        QByteArray failure = {}; ///< Why its load is missing, for people. Empty: it has answered.
    };

    std::vector<Node> nodes = {};       ///< The members in the order of their addresses.
    base::api::LoadReport busiest = {}; ///< The keys and clients of all nodes. It has no protocols.
};

/// Asks each member of \a status for its load, all at the same time and each only once. \a source
/// is the node that \a status comes from. Fails only if no member answers. \a done runs as a
/// callback of RestClient does.
void askLoad(RestClient &client, const base::api::ClusterStatus &status,
             const base::Endpoint &source, QObject *context, Callback<ClusterLoad> done);

} // namespace dynakv::client
