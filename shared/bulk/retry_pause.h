// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QtGlobal>

#include <optional>

namespace dynakv::bulk {

/// Says how long to wait after a node has refused lines of a batch. The pause doubles each time.
/// Gives up after a minute without success.
class RetryPause
{
public:
    /// Returns the milliseconds until the next try, or nothing to give up.
    std::optional<int> refused(qint64 nowMs);
    void succeeded();

private:
    std::optional<qint64> m_sinceMs = {}; ///< The first refusal after the last success.
    int m_pauseMs = 0;
};

} // namespace dynakv::bulk
