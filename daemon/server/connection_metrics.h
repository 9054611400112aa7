// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/server/activity.h"
#include "shared/base/counter.h"

#include <QByteArrayView>

#include <algorithm>
#include <array>

namespace dynakv::server {

/// Time-outs and limits for which the HTTP server ends a connection.
enum class Cut : quint8 {
    HeadTimeout,     ///< The head did not arrive in time (408).
    BodyTimeout,     ///< The body did not arrive in time (408).
    AnswerTimeout,   ///< The handler did not answer in time (503).
    WriteTimeout,    ///< The client did not read its response.
    Idle,            ///< No further request; the usual end of a connection.
    Linger,          ///< The client kept sending after the last response.
    Unsent,          ///< The unsent part of a stream had no space in the memory budget.
    Unauthenticated, ///< The client had no valid token, and all connections were in use.
};
inline constexpr std::array kCutNames{"head", "body",   "answer", "write",
                                      "idle", "linger", "unsent", "unauthenticated"};

/// Counters of the HTTP server.
struct ConnectionMetrics
{
    base::Counter accepted;
    base::Counter open;
    base::Counter heads; ///< Complete, well-formed request heads.
    base::Counter bytesReceived;
    base::Counter bytesSent;
    base::Counter atConnectionLimit; ///< How often the connection limit stopped accepting.
    base::Counter descriptorPauses;  ///< How often a lack of descriptors stopped accepting.
    base::Counter acceptFailures;
    base::Counter backlogPauses; ///< How often a client had to read answers before a new request.
    base::Counter bodyBytes;     ///< Body bytes of current requests.
    base::Counter unsentBytes;   ///< Bytes of responses that the system has not taken yet.
    base::Counter slowRequests;  ///< Requests and commands above ServerConfig::slowRequestMs.
    Activity activity;
    std::array<base::Counter, kCutNames.size()> cuts;
    void addCut(Cut cut) { cuts.at(static_cast<std::size_t>(cut)).add(); }

    /// Requests that the HTTP server refused, by the code in the response.
    static constexpr std::array kRefusals{"bad_request",     "bad_target",      "bad_host",
                                          "bad_framing",     "cross_origin",    "wrong_host",
                                          "too_large",       "target_too_long", "head_too_large",
                                          "bad_expectation", "unknown_coding",  "unknown_method",
                                          "http_version",    "timeout",         "no_answer",
                                          "overload",        "unauthorized",    "other"};
    std::array<base::Counter, kRefusals.size()> refusals;
    void addRefusal(QByteArrayView code)
    {
        const auto found = std::find(kRefusals.begin(), kRefusals.end() - 1, code);
        refusals[static_cast<std::size_t>(found - kRefusals.begin())].add();
    }
};

} // namespace dynakv::server
