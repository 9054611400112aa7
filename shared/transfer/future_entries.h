// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

#include <optional>

namespace dynakv::transfer {

/// Gives new versions to history entries from the future, which a cluster would refuse. They come
/// from a cluster whose clock was ahead. See docs/decisions/0039-history.md.
///
/// If the newest entry of a key is from the future, each entry of that key gets the time of its
/// write as its version, lowered as far as needed to keep the order. The new versions do not depend
/// on the time of the restore, so a second restore writes the same entries again.
class FutureEntries
{
public:
    /// \a nowMs is the Unix time of the cluster that gets the entries.
    explicit FutureEntries(qint64 nowMs = 0)
        : m_nowMs(nowMs)
    {
    }

    /// Returns the key to write in place of \a recordKey. Keys that are no entries stay the same.
    /// Pass all keys of a file in ascending order, which has the newest entry of each key first.
    QByteArray rewrite(QByteArray recordKey);
    /// Returns how many entries have got a new version.
    [[nodiscard]] qint64 count() const { return m_count; }

private:
    qint64 m_nowMs;
    QByteArray m_owner = {};             ///< The key of the last entry.
    QByteArray m_oldVersion = {};        ///< The version of the last entry, as it is in the file.
    std::optional<quint64> m_clock = {}; ///< Its new clock. Nothing if it has kept its version.
    qint64 m_count = 0;
};

} // namespace dynakv::transfer
