// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/effect.h"

#include <vector>

namespace dynakv::core {

struct Turn;

/// Gets the outcomes of the writes that the node requests itself.
class OwnWrites
{
public:
    virtual ~OwnWrites() = default;
    virtual void answered(ReplyTo to, std::vector<WriteOutcome> outcomes, const Turn &turn) = 0;
};

/// One call into the node: the current time, and the effects that the call emits.
struct Turn
{
    Time now = {};
    Effects &out;
    int replicas = 1; ///< N, see MemberTable::replicaCount().
    OwnWrites *own = nullptr;
    qint64 clockCorrectionMs = 0; ///< See Links::clockCorrectionMs().

    /// Returns the time by which values expire, so that they do so on all members at once.
    [[nodiscard]] qint64 wallMs() const { return now.wallMs + clockCorrectionMs; }

    /// Answers a write, or a group of them: to the client, or to the part of the node that
    /// requested it.
    void answer(ReplyTo to, WriteOutcome outcome) const;
    void answer(ReplyTo to, std::vector<WriteOutcome> outcomes) const;
    void send(LinkId link, Message message) const;
    void log(Log::Level level, QByteArray text) const;
};

} // namespace dynakv::core
