// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/rest_client.h"

namespace dynakv::client {

/// Sends \a request. If the node begins a job for it, waits until the job has ended. \a done gets
/// the last answer, whose failure has a message unless all went well. If `request.isAbandoned`
/// returns true meanwhile, the node is asked to stop the job.
void runToEnd(RestClient &client, const Request &request, QObject *context,
              const std::function<void(const Exchange &)> &done);

} // namespace dynakv::client
