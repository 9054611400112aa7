// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/pages/parts.h"
#include "shared/base/result.h"

#include <functional>
#include <map>
#include <optional>
#include <vector>

namespace dynakv::tools {

/// The large collections in data files that no node uses. Their pages come after all keys, so it
/// reads the files once more when it meets the first root, and keeps the pages in memory.
class StoredTrees
{
public:
    using Visitor = std::function<base::Result<void>(const core::Record &, bool isOnlyBehind)>;
    /// Passes each record of the files to its visitor.
    using ReadAll = std::function<base::Result<void>(const Visitor &)>;

    /// A key as clients would see it.
    struct Parted
    {
        core::Record record = {}; ///< A tombstone if a transaction has deleted the key.
        /// The JSON of the parts. Unless the record is a root, its value is the only one.
        std::vector<QByteArray> parts = {};
    };

    explicit StoredTrees(ReadAll readAll)
        : m_readAll(std::move(readAll))
    {
    }

    /// Each part has at most \a entriesMax. NotFound if the files lack a page of \a root.
    base::Result<Parted> partsOf(core::Record root, qint64 entriesMax);

private:
    void finishLock(core::Record &root);

    ReadAll m_readAll;
    bool m_isRead = false;
    std::map<QByteArray, std::optional<core::Record>> m_records; ///< The pages and the slots.
};

} // namespace dynakv::tools
