// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/protocol/resp.h"
#include "daemon/redis/channels/subscriptions.h"
#include "shared/base/monotonic_clock.h"

#include <QHash>

#include <shared_mutex>

namespace dynakv::redis {

/// The subscribers of the whole cluster, for scripts. A script cannot wait for other nodes, so each
/// of them reports its subscribers, see SubscriberReports. Those of a silent node do not count.
///
/// Thread: any.
class Audience
{
public:
    static constexpr qint64 kSilenceMsMax = 1000;

    /// Returns how often a message on \a channel would be received. \a mayWork is asked before
    /// each pattern, with the steps that it can take. After a refusal the result is too low.
    [[nodiscard]] qint64 receiversOf(const QByteArray &channel,
                                     const std::function<bool(qsizetype steps)> &mayWork) const;
    /// Takes the \a words of another node's report. Returns false if an earlier one is missing.
    [[nodiscard]] bool takeReport(std::span<const QByteArray> words);
    /// Frees the memory for nodes that have been silent for a long time.
    void forgetSilentNodes();

    Subscriptions here = {};
    std::function<qint64()> monoMs = base::monotonicMs;

private:
    /// Subscribers that may read the same keys.
    struct Readers
    {
        qint64 count = 0;
        security::Rights rights = {};
    };
    struct Node
    {
        quint64 number = 0; ///< That of its last report.
        qint64 heardMs = 0;
        bool isComplete = false;
        QHash<quint64, qint64> channels = {}; ///< By the hash of the name, which is smaller.
        std::map<QByteArray, std::vector<Readers>> patterns = {};
    };

    static void takeEntry(Node &node, bool isPattern, const QByteArray &name,
                          const QByteArray &readers);

    mutable std::shared_mutex m_mutex;
    std::map<QByteArray, Node> m_nodes = {}; ///< By the random id of the process.
};

} // namespace dynakv::redis
