// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QtGlobal>

namespace dynakv::server {

/// Serves the clients of the main port on one thread. It outlives the connections of that thread.
///
/// Thread: made, used and destroyed on that thread.
class Protocol
{
public:
    virtual ~Protocol() = default;

    /// Makes a Client for \a descriptor, and passes it to Worker::admit().
    virtual void adopt(qintptr descriptor) = 0;
    /// Called when the server stops, before it drains the connections.
    virtual void stopping() = 0;
};

} // namespace dynakv::server
