// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/cluster_source.h"

#include "shared/client/selection_reader.h"
#include "shared/client/snapshot.h"

#include <memory>

namespace dynakv::bulk {
namespace {

/// Removes the first keys from \a values, and returns them.
Page takePage(client::Values &values)
{
    Page page;
    for (; !values.empty() && !page.isFull(); values.erase(values.begin())) {
        const auto &[key, value] = *values.begin();
        page.add({key, client::Value{.bytes = value.bytes,
                                     .isRaw = value.isRaw,
                                     .contentType = value.contentType,
                                     .expiresAtMs = value.expiresAtMs}});
    }
    page.isLast = values.empty();
    return page;
}

} // namespace

Source clusterSource(client::RestClient &client, const QByteArray &prefix, QObject *context,
                     const std::function<void(qint64)> &progressed)
{
    const auto read = [=, &client](const QByteArray &snapshot,
                                   const client::Callback<client::Values> &done) {
        client::readSelection(client, {{{prefix}}},
                              {.hasValues = true, .isOfMajority = true, .snapshot = snapshot},
                              context, done, progressed);
    };
    const auto rest = std::make_shared<client::Values>();
    return [=, &client](const client::Callback<Page> &done) {
        if (!rest->empty())
            return done({takePage(*rest)});
        const auto take = [rest, done](const client::Result<client::Values> &all) {
            if (!all.ok())
                return done({.failure = all.failure});
            *rest = *all.value;
            done({takePage(*rest)});
        };
        client::readSnapshot<client::Values>(client, prefix, context, read, take);
    };
}

} // namespace dynakv::bulk
