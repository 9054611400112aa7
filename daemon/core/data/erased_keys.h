// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

namespace dynakv::core {

/// The keys that an erasure names: one key, or all that begin with a prefix. By default it names
/// none, as in the request of a node of feature level 2.
struct ErasedKeys
{
    QByteArray name = {};
    bool isPrefix = false;

    [[nodiscard]] bool isEmpty() const { return name.isEmpty() && !isPrefix; }
    [[nodiscard]] bool contains(QByteArrayView key) const
    {
        return isPrefix ? key.startsWith(name) : key == name;
    }
    bool operator==(const ErasedKeys &) const = default;
};

} // namespace dynakv::core
