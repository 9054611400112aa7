// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/member.h"
#include "daemon/core/data/purge_bound.h"
#include "daemon/core/data/random.h"
#include "daemon/core/data/record_source.h"

#include <map>
#include <vector>

namespace dynakv::sim {

using Records = std::map<QByteArray, core::Record>;

/// Store that a simulated machine can use instead of the plain map.
class NodeStore
{
public:
    virtual ~NodeStore() = default;

    /// Replaces the disk by one with this content. The process must not run.
    virtual void fill(const core::PersistedState &state, const Records &records) = 0;
    /// Starts a new process from the disk. Returns false if it cannot start.
    virtual bool open() = 0;
    /// Returns the state that open() found.
    [[nodiscard]] virtual core::PersistedState state() const = 0;
    [[nodiscard]] virtual const core::RecordSource &source() const = 0;
    [[nodiscard]] virtual Records all() const = 0;

    /// Writes to the disk, then to the table. Returns false if both are unchanged.
    virtual bool commit(const std::vector<core::Record> &records,
                        std::optional<quint8> dropped = {}) = 0;
    virtual bool save(const core::PersistedState &state) = 0;
    virtual void setTreeKey(quint64 clusterId) = 0;
    virtual void purge(const core::PurgeBound &bound) = 0;
    /// Rewrites the file.
    virtual void compact() = 0;

    /// Kills the process. What it has written stays.
    virtual void kill() = 0;
    /// Cuts the power while \a unfinished is being committed. Any part of the unsynced data is lost
    /// or torn.
    virtual void losePower(const std::vector<core::Record> &unfinished, core::Random &random) = 0;
};

} // namespace dynakv::sim
