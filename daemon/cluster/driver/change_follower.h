// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/cluster/driver/change_source.h"

#include <QRandomGenerator>

#include <array>
#include <functional>
#include <map>
#include <unordered_map>

namespace dynakv::table {
class Table;
}

namespace dynakv::cluster {

/// Brings the changes of other members into this node's ring, while clients watch a node that
/// lacks some partitions. It reads the rings of all members and drops duplicates. So one member may
/// restart, or give a partition away, without a hand-over. If no member has all changes of a
/// partition any more, it adds a ChangeKind::Gap. See docs/decisions/0010-watching.md.
///
/// Times are those of table::steadyNs(). Thread: the node thread.
class ChangeFollower
{
public:
    /// Returns the link to a member, or 0.
    using LinkTo = std::function<core::LinkId(core::NodeId)>;

    ChangeFollower(table::Table &table, LinkTo linkTo, SendMessage send)
        : m_table(table)
        , m_linkTo(std::move(linkTo))
        , m_send(std::move(send))
    {
    }

    void setView(const core::ClusterView &view);
    void tick();
    void receive(core::NodeId member, const core::ChangesReply &reply);
    /// Returns the version of the last change of \a key that has come from another member, if that
    /// was lately. See core::ReadRequest::announced.
    [[nodiscard]] std::optional<core::Version> announced(QByteArrayView key) const;

private:
    /// The changes of one member. The ring has all that it applied from `fromNs` to `untilNs`.
    struct Stream
    {
        qint64 fromNs = 0;
        qint64 untilNs = 0;
        quint64 number = 0;                ///< Differs from that of each earlier stream.
        core::ChangesRequest request = {}; ///< The one under way.
        core::LinkId link = 0;             ///< The link on which it was sent. 0: it has to be sent.
        qint64 askedNs = 0;
        qint64 sentNs = 0; ///< Later than `askedNs` if it was repeated.
        /// It lags so far that it may have added a change after a newer one of the same key.
        bool isFarBehind = false;
    };
    /// The last change of a key that was added, and the stream that it came from.
    struct Added
    {
        core::Version version = {};
        quint64 clock = 0;
        quint64 stream = 0;
        bool isExpiry = false;
        qint64 atNs = 0;
    };
    using AddedKeys = std::unordered_map<quint64, Added>; ///< The added keys by their hash.

    void setGroups(const core::Groups &groups);
    void ask(core::NodeId member, Stream &stream, bool mayWait);
    void askAll();
    void interrupt(Stream &stream);
    void addGap(quint64 clock = 0);
    bool isNew(const table::KeyChange &change, quint64 stream);
    /// Moves m_coveredNs forward. Returns the partitions for which that is not possible any more.
    core::PartitionSet cover();

    table::Table &m_table;
    LinkTo m_linkTo;
    SendMessage m_send;

    core::NodeId m_self = 0;
    quint64 m_watchResets = 0;
    std::optional<qint64> m_caughtUpNs = {};
    std::map<core::NodeId, core::MemberState> m_members = {}; ///< The others that have not left.
    core::Groups m_groups = {};
    /// For each partition: the members that get all of its changes, and since when.
    std::array<std::map<core::NodeId, qint64>, core::kPartitionCount> m_holders = {};

    bool m_isActive = false;
    qint64 m_sinceNs = 0; ///< See table::WatchDemand::Period.
    quint64 m_ids = 0;
    std::map<core::NodeId, Stream> m_streams = {};
    /// For each partition: up to when the ring has its changes without a gap.
    std::array<qint64, core::kPartitionCount> m_coveredNs = {};
    const quint64 m_seed = QRandomGenerator::system()->generate64();
    AddedKeys m_added = {};
    AddedKeys m_addedBefore = {}; ///< The previous m_added, after that was full.
    qint64 m_addedFromNs = 0;     ///< When m_added began.
    qint64 m_forgottenNs = 0;     ///< Changes that were added before are in neither of the two.
};

} // namespace dynakv::cluster
