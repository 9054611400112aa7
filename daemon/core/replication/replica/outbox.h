// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/event.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace dynakv::core {

/// Collects the small requests or replies of one turn, so that those for one link share a message.
/// Their order on each link stays.
template <typename Item>
class Outbox
{
public:
    /// \a bytes: the size of the keys and values in \a item.
    void add(LinkId link, Item item, qsizetype bytes = 0)
    {
        auto open = std::ranges::find(m_batches.rbegin(), m_batches.rend(), link, &Batch::link);
        if (open == m_batches.rend() || open->items.size() == kSharedMax ||
            open->bytes + bytes > kBytesMax) {
            m_batches.push_back({link});
            open = m_batches.rbegin();
        }
        open->items.push_back(std::move(item));
        open->bytes += bytes;
    }

    /// Calls \a send with the link and the items of each message.
    void takeAll(auto send)
    {
        for (Batch &batch : m_batches)
            send(batch.link, std::move(batch.items));
        m_batches.clear();
    }

private:
    static constexpr qsizetype kBytesMax = 16 * 1024;

    struct Batch
    {
        LinkId link = 0;
        std::vector<Item> items = {};
        qsizetype bytes = 0;
    };

    std::vector<Batch> m_batches;
};

} // namespace dynakv::core
