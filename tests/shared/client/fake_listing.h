// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/key_page.h"
#include "shared/client/result.h"

#include <functional>

namespace dynakv::test {

/// Any number of keys in byte order. They are generated on demand, so a test can have millions of
/// them.
struct FakeKeys
{
    qint64 count = 0;
    std::function<QByteArray(qint64)> at = {}; ///< Returns the key with this number.
};

/// Lists \a keys like a node, with groups and cursors. An entry has only its key.
base::api::KeyPage listKeys(const FakeKeys &keys, const client::ListQuery &query);

} // namespace dynakv::test
