// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/request.h"

namespace dynakv::client {

/// Decides what the command line and the window do without a majority. The reasons are in
/// docs/decisions/0047-safety-policy.md.
///
/// A value that was found may be shown with its stale mark. What is saved, acted on or reported as
/// missing must be current, and a bulk change needs a majority. Otherwise the request fails, and
/// names the one option with which the user can waive the majority.
struct SafetyPolicy
{
    /// Tells the user how to waive the majority, such as `add --without-majority`. Empty: no way.
    QByteArray option = {};
    bool isWaived = false;

    /// Returns whether \a response is stale, and must not be the result of a request that
    /// \a isShown or is not.
    [[nodiscard]] bool refuses(const Response &response, bool isShown) const;
    /// Returns the failure in place of such a response.
    [[nodiscard]] Failure staleFailure() const;
    /// Returns why a file with \a coverage must not be loaded. Empty if it may be.
    [[nodiscard]] QByteArray objectionTo(const transfer::Coverage &coverage) const;
    /// Returns the \a detail of a node's refusal. Adds the option if the error \a code can mean
    /// that a majority is missing.
    [[nodiscard]] QByteArray explained(const QByteArray &code, const QByteArray &detail) const;
    /// Returns the parameter `r` or `w` for the requests of a bulk change.
    [[nodiscard]] QByteArray bulkReplicas() const { return isWaived ? "" : "quorum"; }
};

} // namespace dynakv::client
