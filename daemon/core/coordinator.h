// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/requests.h"
#include "daemon/core/data/transaction.h"

#include <functional>
#include <memory>
#include <type_traits>
#include <utility>

namespace dynakv::core {

/// What the REST layer can ask of the cluster. Implemented by cluster::NodeService, and by a fake
/// in tests.
class Coordinator
{
public:
    template <typename Request>
    using Done = std::function<void(typename Request::Outcome)>;
    template <typename Request>
    struct Call
    {
        Request request = {};
        Done<Request> done = {};
    };
    using AnyCall = ForEachRequest<Call>;

    virtual ~Coordinator() = default;
    /// Thread: any. \a done is called once: on the node thread, or immediately if the request is
    /// refused.
    template <typename Request>
    void submit(Request request, std::type_identity_t<Done<Request>> done)
    {
        begin(Call<Request>{std::move(request), std::move(done)});
    }
    [[nodiscard]] virtual std::shared_ptr<const ClusterView> clusterView() const = 0;
    /// Returns the clock of ReadLease.
    [[nodiscard]] virtual qint64 monoMs() const = 0;

private:
    virtual void begin(AnyCall call) = 0;
};

} // namespace dynakv::core
