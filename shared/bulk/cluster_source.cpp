// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/cluster_source.h"

#include <memory>

namespace dynakv::bulk {

Source clusterSource(client::RestClient &client, const QByteArray &prefix, QObject *context)
{
    const auto query = std::make_shared<client::ListQuery>(
        client::ListQuery{.prefix = prefix, .limit = static_cast<int>(Page::kKeysMax)});
    return [&client, query, context](const client::Callback<Page> &done) {
        const auto take = [query, done](const client::Result<client::ValuePage> &listed) {
            if (!listed.ok())
                return done({.failure = listed.failure});
            query->after = listed.value->next;
            Page page{.isLast = query->after.isEmpty()};
            for (const auto &[entry, value] : listed.value->keys)
                page.add({entry.key, client::Value{.bytes = value.bytes,
                                                   .isRaw = value.isRaw,
                                                   .contentType = value.contentType,
                                                   .expiresAtMs = entry.expiresAtMs.value_or(0)}});
            done({std::move(page)});
        };
        client.valuesOfMajority(*query, context, take);
    };
}

} // namespace dynakv::bulk
