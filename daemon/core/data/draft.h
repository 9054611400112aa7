// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/transaction.h"

namespace dynakv::core {

/// The changes of several steps that run one after the other, and are stored together. Each step
/// sees the results of those before it.
class Draft
{
public:
    /// The last state of a key.
    struct Entry
    {
        Change change = {};
        std::size_t step = 0; ///< The step that has made its value.
        Record record = {};   ///< What find() has returned.
    };

    /// An Expiry needs a key with a value.
    void add(const QByteArray &key, const Change &change, std::size_t step);
    /// Returns the record of \a key after the changes. \a before has the records before them. A new
    /// value or tombstone has the tag {kDraftClock, step}.
    const Record *find(const QByteArray &key, TransactionInput::Need need,
                       const TransactionInput::Find &before);
    /// Returns the changed page \a key if it has \a generation, or a null array.
    [[nodiscard]] QByteArray page(const QByteArray &key, quint64 generation) const;
    [[nodiscard]] const std::map<QByteArray, Entry> &entries() const { return m_entries; }

private:
    std::map<QByteArray, Entry> m_entries;
};

} // namespace dynakv::core
