// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/pages/node.h"

#include <functional>
#include <set>

namespace dynakv::testing {

/// Adds the keys of the pages below \a node to \a keys. \a valueOf returns the value of a key.
/// Returns whether each page is there, has one parent, and has the sums that this names.
inline bool walkPages(core::TreeId tree, const pages::Node &node,
                      const std::function<QByteArray(const QByteArray &)> &valueOf,
                      std::set<QByteArray> &keys)
{
    return std::ranges::all_of(node.children, [&](const pages::Child &child) {
        const QByteArray key = core::pageKeyOf(tree, child.page);
        const QByteArray page = valueOf(key);
        if (!core::fits(page, child.generation) || !keys.insert(key).second)
            return false;
        const QByteArrayView body = QByteArrayView(page).sliced(core::kGenerationBytes);
        if (node.level == 1)
            return body.size() == child.bytes + 1;
        const auto below = pages::Node::fromBytes(body);
        return below && below->level == node.level - 1 && below->count() == child.count &&
               below->bytes() == child.bytes && walkPages(tree, *below, valueOf, keys);
    });
}

/// The same for all pages of a \a root. It also adds the key of the anchor.
inline bool walkPages(const QByteArray &root,
                      const std::function<QByteArray(const QByteArray &)> &valueOf,
                      std::set<QByteArray> &keys)
{
    const auto top = pages::Root::fromBytes(root);
    return top && keys.insert(core::anchorKeyOf(top->tree)).second &&
           walkPages(top->tree, top->ordered, valueOf, keys) &&
           walkPages(top->tree, top->members, valueOf, keys);
}

} // namespace dynakv::testing
