// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/cluster_status.h"
#include "shared/base/endpoint.h"

namespace dynakv::admin {

/// The command that starts a new node and lets it join, with the options of the other nodes.
struct JoinCommand
{
    struct Option
    {
        QByteArray argument = {};
        bool isChosen = true;
    };

    /// \a source is the node that sent the \a status, and \a arguments are its shared options.
    JoinCommand(const base::api::ClusterStatus &status, const base::Endpoint &source,
                bool isProtected, const QByteArrayList &arguments);

    /// Returns the command for a shell.
    [[nodiscard]] QString text() const;

    bool isLocal = false; ///< The cluster is on one machine, so the node needs ports of its own.
    QByteArrayList required = {};
    QList<Option> options = {};
    QByteArrayList zones = {}; ///< The zones of the members, first the one with the fewest.
    QByteArray zone = {};      ///< Empty: none.
};

} // namespace dynakv::admin
