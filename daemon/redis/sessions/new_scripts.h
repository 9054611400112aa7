// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

#include <map>
#include <memory>
#include <mutex>

namespace dynakv::redis {

/// The scripts that clients of this node are about to store. They count for the limit of the stored
/// scripts, so that many clients at the same time cannot exceed it.
///
/// Thread: any.
class NewScripts
{
public:
    struct Entry
    {
        std::shared_ptr<qsizetype> bytes = {}; ///< The script counts while this pointer exists.
        /// The size of the other scripts whose SHA-1 has the same first digit.
        qsizetype otherBytes = 0;
    };

    Entry add(const QByteArray &sha, qsizetype bytes)
    {
        const std::scoped_lock lock(m_mutex);
        std::erase_if(m_scripts, [](const auto &each) { return each.second.expired(); });
        Entry entry{m_scripts[sha].lock()};
        if (!entry.bytes)
            m_scripts[sha] = entry.bytes = std::make_shared<qsizetype>(bytes);
        for (const auto &[other, weak] : m_scripts) {
            if (const auto each = weak.lock(); each && other != sha && other[0] == sha[0])
                entry.otherBytes += *each;
        }
        return entry;
    }

private:
    std::mutex m_mutex;
    std::map<QByteArray, std::weak_ptr<qsizetype>> m_scripts;
};

} // namespace dynakv::redis
