// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArrayView>

namespace dynakv::base::api {

/// The keys of history entries begin with this prefix, followed by the key of the entry. No UTF-8
/// text begins like that. See docs/decisions/0039-history.md.
inline constexpr QByteArrayView kHiddenPrefix("\xFF"
                                              "dynakv/");

/// Returns whether lists, watches, counts and exports leave \a key out.
inline bool isHidden(QByteArrayView key)
{
    return !key.isEmpty() && key.front() == kHiddenPrefix.front() && key.startsWith(kHiddenPrefix);
}

/// Returns whether \a key is the record that notes the end of a restore. It has the form of a
/// history entry that belongs to a hidden key.
inline bool isRestoreMark(QByteArrayView key)
{
    return isHidden(key) && isHidden(key.sliced(kHiddenPrefix.size()));
}

} // namespace dynakv::base::api
