// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/effect.h"
#include "daemon/core/data/random.h"

#include <map>
#include <optional>
#include <vector>

namespace dynakv::core {

/// Decides when to connect to which node. It never gives up on a wanted target; the pauses only
/// grow to kRetryMsMax. So a cluster that was cut in two finds itself again without help.
///
/// The address of a member is dialled at least twice a second, also while earlier dials hang. An
/// empty node that starts there must learn of the cluster within kFirstWaitMs.
class Dialer
{
public:
    static constexpr qint64 kFirstRetryMs = 300;
    static constexpr qint64 kRetryMsMax = 5000;
    /// The pause for a target that leads to a wrong node.
    static constexpr qint64 kForeignRetryMs = 30'000;
    /// Time after which a member is dialled again, if the last dial still hangs.
    static constexpr qint64 kPatienceMs = 350;
    /// Time for which a node that starts empty and alone lets its clients wait.
    static constexpr qint64 kFirstWaitMs = 1000;
    /// Dials in flight at the same time, without those that have hung for kPatienceMs.
    static constexpr int kDialsMax = 8;

    /// Names a target: a member by its id, or a join address by its index in the list. Check: the
    /// address of a linked member, only to see whether it answers.
    struct Key
    {
        enum class Kind : quint8 { Join, Member, Check };
        Kind kind = Kind::Join;
        quint64 id = 0;
        auto operator<=>(const Key &) const = default;
    };

    /// A target. A new one is due after \a delayMs.
    struct Wanted
    {
        base::Endpoint target = {};
        qint64 delayMs = 0;
    };
    /// Replaces the set of wanted targets. Those that stay keep their state.
    void want(const std::map<Key, Wanted> &wanted, qint64 nowMs);
    /// Whether the wanted targets have to be found anew: after outdate(), or if \a tableHash, that
    /// of the member table, has changed since the last call.
    bool isOutdated(quint64 tableHash);
    void outdate() { m_tableHash.reset(); }

    /// Returns the dials that are due.
    std::vector<Dial> due(qint64 nowMs);

    /// A dial has opened a link. If its target is still wanted after kForeignRetryMs, the link has
    /// led to another node, and the target is dialled again. Returns the target, or nothing if
    /// another dial of that target was quicker.
    std::optional<Key> opened(DialId dial);
    /// \a dial has failed, or its link is closed. \a isForeign: it led to a node that was not
    /// meant. \a fault: see faultOf(). Returns the target.
    std::optional<Key> closed(DialId dial, qint64 nowMs, bool isForeign, Random &random,
                              const QByteArray &fault = {});

    /// Sets the longest pause between two dials of a join address.
    void setJoinRetryMsMax(qint64 ms) { m_joinRetryMsMax = ms; }
    /// Has every target that is not linked dialled again soon.
    void hurry(qint64 nowMs);
    /// Does the same without a pause.
    void retryNow(qint64 nowMs);
    /// Whether a dial to \a key has failed, or its link is closed.
    [[nodiscard]] bool wasTried(const Key &key) const;
    /// Returns how often dials to \a key have failed in a row.
    [[nodiscard]] int failureCount(const Key &key) const;
    /// Returns why the last dial to \a key has led to no node, for an operator: " (timed out)".
    /// Empty if it has led to one.
    [[nodiscard]] QByteArray faultOf(const Key &key) const;

private:
    struct Target
    {
        base::Endpoint endpoint = {};
        qint64 dueMs = 0; ///< The time of the next dial, unless one is in flight.
        int failures = 0;
        QByteArray fault = {};
        int turn = 0;    ///< Counts the dials so far.
        DialId dial = 0; ///< The last dial, if it is in flight or open. Otherwise 0.
        std::vector<DialId> earlier = {}; ///< The other dials that are in flight.
        qint64 dialledMs = 0;             ///< The time of the last dial.
        bool isOpen = false;
        bool wasTried = false;
    };
    std::map<Key, Target>::iterator byDial(DialId dial);

    std::map<Key, Target> m_targets;
    std::optional<quint64> m_tableHash = {};
    qint64 m_joinRetryMsMax = kRetryMsMax;
    qint64 m_dueMs = 0; ///< No target is due before.
    DialId m_lastDial = 0;
};

} // namespace dynakv::core
