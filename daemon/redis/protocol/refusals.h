// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/redis_refusal.h"

#include <map>
#include <span>

/// Counts the errors that Redis would not give, and logs the first one of each kind. Many programs
/// hide errors, so an operator needs another way to learn of them.
///
/// The kind follows from the text of the error, see the table in refusals.cpp. So an error counts
/// wherever it was made, also at another member. The counts belong to the process.
///
/// Thread: any.
namespace dynakv::redis {

struct Command;

/// Counts the refusal that \a reply is. For EXEC, it counts those among the elements. \a command
/// is null if it is not known.
void countRefusalsIn(QByteArrayView reply, const Command *command, bool isWrite = false);
/// Returns the counts of all kinds that have occurred, the largest first.
base::api::RedisRefusals refusals();
/// The same, but the kind `more` sums up what does not fit into a heartbeat.
base::api::RedisRefusals mainRefusals();

/// The refusals that scripts have got for their calls. A script can hide them from the client.
class CallRefusals
{
public:
    /// Adds the \a reply to a call, if it is a refusal.
    void add(QByteArrayView reply);
    [[nodiscard]] bool isEmpty() const { return m_counts.empty(); }
    /// Counts those that are not among the \a replies, which the client's node counts.
    void countHidden(std::span<const QByteArrayView> replies, bool isTransaction) const;

private:
    std::map<QByteArray, qint64> m_counts = {};
};

} // namespace dynakv::redis
