// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/rest_client.h"

namespace dynakv::admin {

/// Returns the prefixes that \a rights allow to read, sorted. None of them begins with another one.
QByteArrayList readablePrefixesOf(const security::Rights &rights);

/// Works like RestClient::keys(), but leaves out the keys that \a rights do not allow to read. A
/// node would refuse the whole listing.
void listReadableKeys(client::RestClient &client, const security::Rights &rights,
                      const client::ListQuery &query, QObject *context,
                      client::Callback<base::api::KeyPage> done);

} // namespace dynakv::admin
