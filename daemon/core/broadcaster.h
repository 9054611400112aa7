// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

#include <functional>
#include <vector>

namespace dynakv::core {

/// Bytes for all other members, which are not stored. The Redis port publishes with them.
struct Note
{
    QByteArray body = {};
    /// A member that misses the note learns these. A note without any is a question, whose answer
    /// may be large.
    std::vector<QByteArray> topics = {};
};

/// What has come from one member.
struct HeardNotes
{
    std::vector<QByteArray> bodies = {};
    std::vector<QByteArray> missedTopics = {}; ///< Those of earlier notes that may be lost.
    bool hasMissedOthers = false;              ///< There are too many topics to name them.
};

/// Sends notes. Each member gets a note at most once, and those of one sender in their order.
/// Implemented by cluster::NodeService.
class Broadcaster
{
public:
    static constexpr qsizetype kAnswerBytesMax = qsizetype{8} << 20; ///< For a question.

    using TakeAnswers = std::function<void(std::vector<QByteArray> answers)>;
    /// Runs on the node thread. It has to call \a reply once, on any thread, with an answer for
    /// each body.
    using Listener = std::function<void(HeardNotes notes, TakeAnswers reply)>;

    /// Thread: any. \a done gets the answers of the members that have kept up, on any thread.
    virtual void broadcast(Note note, TakeAnswers done) = 0;

protected:
    ~Broadcaster() = default;
};

} // namespace dynakv::core
