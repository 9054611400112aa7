// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/state/node_context.h"

#include <map>
#include <set>
#include <vector>

namespace dynakv::core {

/// Has every member compact its data file after an erasure, and waits for them.
///
/// A member compacts once for each erasure, however often it is asked. So this node asks at each
/// tick, and any node can go on waiting with a new request. See docs/decisions/0039-history.md.
class CompactionInquiry : Part
{
public:
    /// See PageSweeper::hasSwept().
    using HasSwept = std::function<bool(const ErasedKeys &, qint64 sinceMs, const Turn &)>;

    CompactionInquiry(const NodeContext &node, HasSwept hasSwept)
        : Part(node)
        , m_hasSwept(std::move(hasSwept))
    {
    }

    /// Begins an OperatorRequest::Kind::Compact.
    void ask(const Requested<OperatorRequest> &client, const Turn &turn);
    /// Lets this node compact, once the commits that its slots hold now are gone, and the pages
    /// that the erased keys have lost. They have values.
    void asked(LinkId link, const CompactionRequest &request, const Turn &turn);
    void answered(NodeId member, const CompactionReply &reply, const Turn &turn);
    /// Asks again, and ends the requests whose time is up or that have lost a member.
    void tick(const Turn &turn);

private:
    struct Open
    {
        RequestId request = 0;
        CompactionRequest compaction = {};
        qint64 deadlineMs = 0;
        std::map<NodeId, QByteArray> awaited = {}; ///< The API address of each member.
        OperatorOutcome outcome = {};
    };

    struct Delayed
    {
        AnswerCompaction answer = {};
        std::set<Attempt> commits = {}; ///< The answer waits until these are gone.
        qint64 sinceMs = 0;
    };

    /// These return whether they have answered the request.
    bool poll(Open &open, const Turn &turn);
    static bool fail(Open &open, NodeId member, const QByteArray &why, const Turn &turn);

    [[nodiscard]] std::set<Attempt> commitsInSlots() const;

    HasSwept m_hasSwept;
    std::vector<Open> m_open = {};
    std::map<std::pair<LinkId, quint64>, Delayed> m_delayed = {}; ///< By link and erasure.
};

} // namespace dynakv::core
