// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/load_report.h"

#include <memory>
#include <vector>

namespace dynakv::server {

using CallerPtr = std::shared_ptr<const base::api::Caller>;

/// Finds the most frequent names of a stream in a fixed amount of memory. Each name with more than
/// 1/kEntries of the total weight has an entry.
///
/// Source: Metwally, Agrawal and El Abbadi, "Efficient Computation of Frequent and Top-k Elements
/// in Data Streams", 2005.
class SpaceSaving
{
public:
    static constexpr std::size_t kEntries = 128;

    struct Entry
    {
        QByteArray name = {};
        CallerPtr caller = {}; ///< The caller of the last add().
        qint64 weight = 0;     ///< The weight since the name got this entry, so never too much.
        int hits = 0;          ///< The calls of add() since then.
    };

    void add(const QByteArray &name, const CallerPtr &caller, qint64 weight);
    [[nodiscard]] const std::vector<Entry> &entries() const { return m_entries; }
    /// Whether each name has kept its entry, and each weight was 1.
    [[nodiscard]] bool isExact() const { return m_isExact; }

private:
    [[nodiscard]] std::size_t entryFor(const QByteArray &name);

    std::vector<Entry> m_entries = {};
    std::vector<std::size_t> m_hashes = {}; ///< For each entry: the hash of its name.
    std::vector<qint64> m_counts = {}; ///< For each entry: the weight of all names that it has had.
    bool m_isExact = true;
};

} // namespace dynakv::server
