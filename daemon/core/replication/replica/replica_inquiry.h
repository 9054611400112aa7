// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/state/node_context.h"

#include <map>

namespace dynakv::core {

/// Describes a record of the table without its value.
ReplicaCopy copyOf(const std::optional<Record> &record);

/// Asks every member that has a key for its copy, and collects the answers until all have come or
/// the time is up. A member without a link is reported as such immediately. The driver limits the
/// number of questions.
class ReplicaInquiry : Part
{
public:
    using Part::Part;

    void ask(const Requested<ReplicaQuestion> &question, const Turn &turn);
    void answered(LinkId link, const CopyReply &reply, const Turn &turn);
    void linkLost(LinkId link, const Turn &turn);
    /// Answers the questions that await no member, or whose time is up.
    void expire(const Turn &turn);

private:
    struct Open
    {
        RequestId request = 0;
        qint64 deadlineMs = 0;
        std::vector<ReplicaView> replicas = {};
        std::map<LinkId, std::size_t> awaited = {}; ///< The places in `replicas`.
    };

    std::map<quint64, Open> m_questions = {}; ///< The questions by the id of their messages.
};

} // namespace dynakv::core
