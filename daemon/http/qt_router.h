// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/http/http_message.h"

#include <functional>
#include <memory>
#include <optional>
#include <vector>

namespace dynakv::http {

struct RoutingRule
{
    Method method = Method::Get; ///< Get includes HEAD.
    const char *name = "";       ///< The path, only as a name.
    /// Compares the path of a request, which is still percent-encoded.
    std::function<bool(QByteArrayView path)> fitsPath = {};
};

/// Lets QtHttpServer choose the rule for a request. This is the only use of that module, see
/// docs/decisions/0002-http-parser.md.
///
/// Thread: made, used and destroyed on one thread with an event loop.
class Router
{
public:
    struct Choice
    {
        bool isMade = false;                  ///< False if Qt has not understood the request.
        std::optional<std::size_t> rule = {}; ///< The index of the first rule that matches.
    };

    /// Returns null if the system has no socket left. Qt needs one for a moment.
    static std::unique_ptr<Router> make(std::vector<RoutingRule> rules);
    virtual ~Router() = default;

    [[nodiscard]] virtual Choice choose(Method method, QByteArrayView path) = 0;
};

} // namespace dynakv::http
