// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/load_report.h"
#include "shared/base/counter.h"
#include "shared/base/log_throttle.h"

#include <QLoggingCategory>

namespace dynakv::server {

/// Logs slow requests of both protocols, at most one line a second. With the log level
/// `http.access=debug` it logs all requests, and only then their keys: the key of a session is a
/// credential. It never logs values.
///
/// Thread: one HTTP thread.
class AccessLog
{
public:
    /// The keys of one request, as far as the log wants them.
    struct Keys
    {
        QByteArray first = {};
        qsizetype count = 0;
    };

    /// \a slowRequests outlives the log. With \a slowMs 0 no request is slow.
    AccessLog(base::Counter &slowRequests, int slowMs);

    /// Whether the log has all requests, and their keys.
    [[nodiscard]] bool isDetailed() const { return m_category.isDebugEnabled(); }
    /// Whether a request that has taken \a tookUs must be passed to add().
    [[nodiscard]] bool wants(qint64 tookUs) const { return tookUs > m_slowUs || isDetailed(); }
    /// \a request is the method and the route, or the name of a command. \a result is the status,
    /// or the code of an error. A client must not be able to choose these texts.
    void add(const base::api::Caller &caller, const QByteArray &request, const Keys &keys,
             const QByteArray &result, qint64 tookUs, qint64 nowMs);

private:
    const QLoggingCategory &m_category;
    base::Counter &m_slowRequests;
    const qint64 m_slowUs;
    base::LogThrottle m_slowLines{1000};
};

} // namespace dynakv::server
