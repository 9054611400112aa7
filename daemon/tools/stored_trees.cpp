// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/tools/stored_trees.h"

#include "daemon/core/replication/updates/step.h"

#include <algorithm>
#include <utility>

namespace dynakv::tools {

/// Some pages of a locked root may have their change already, so the commit has to be finished.
void StoredTrees::finishLock(core::Record &root)
{
    const auto attempt = core::lockOf(root.context);
    if (!attempt)
        return;
    const auto &slot = m_records[core::slotKeyOf(attempt->node, attempt->slot)];
    const auto commit = slot && core::lockOf(slot->context) == attempt
                            ? core::Commit::fromBytes(core::Slot::of(slot).commit)
                            : std::nullopt;
    for (std::size_t i = 0; commit && i < commit->entries.size(); ++i) {
        const core::WriteRequest step = finishStep(*attempt, *commit, i);
        const core::Version version = std::max(tagOfStep(step), root.version);
        if (step.key == root.key) {
            root = runStep(step, root, version, version.clockMs()).next.value_or(root);
        } else if (core::isPageKey(step.key)) {
            auto &page = m_records[step.key];
            if (auto next = runStep(step, page, version, 0).next)
                page = std::move(next);
        }
    }
}

base::Result<StoredTrees::Parted> StoredTrees::partsOf(core::Record root, qint64 entriesMax)
{
    const auto keep = [this](const core::Record &record, bool) -> base::Result<void> {
        if (core::isPageKey(record.key) || core::isSlotKey(record.key))
            m_records.emplace_hint(m_records.end(), record.key, record);
        return {};
    };
    if (const auto read = std::exchange(m_isRead, true) ? base::Result<void>() : m_readAll(keep);
        !read)
        return read.error();
    finishLock(root);
    if (!core::isRoot(root))
        return Parted{root, {root.value}};
    Parted parted{root};
    for (qint64 from = 0; from < core::RootHead::of(root.value).count;) {
        pages::PageSet pages([this](const QByteArray &key) { return m_records[key]; });
        auto part = pages::partOf(root, from, pages, entriesMax);
        if (!part || part->count == 0)
            return base::Error{base::ErrorCode::NotFound,
                               "the files lack a page of " + root.key.toPercentEncoding("/:")};
        from += part->count;
        parted.parts.push_back(std::move(part->json));
    }
    return parted;
}

} // namespace dynakv::tools
