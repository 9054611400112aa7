// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/rest_client.h"

namespace dynakv::client {

/// The state of long work that a node does in the background.
struct Job
{
    enum class State : quint8 { Running, Done, Failed };

    State state = State::Running;
    qint64 records = 0;         ///< The number of records that were deleted or copied so far.
    qint64 recordsExpected = 0; ///< An estimate of that number at the end.
    qint64 bytes = 0;           ///< The size of the file that a compaction has written.
    QByteArray detail = {};     ///< Why the job failed.
};

/// Sends \a request. If the node starts a job for it, waits until the job has ended, and calls
/// \a progress with each state of the job. \a done gets the last response, whose failure has a
/// message unless all went well. If `request.isAbandoned` returns true while the job runs, the node
/// is asked to stop the job.
void runToEnd(RestClient &client, const Request &request, QObject *context,
              const std::function<void(const Response &)> &done,
              const std::function<void(const Job &)> &progress = {});

} // namespace dynakv::client
