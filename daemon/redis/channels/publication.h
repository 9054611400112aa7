// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

namespace dynakv::redis {

/// A message that a client has published.
struct Publication
{
    static constexpr qint64 kNowhere = -1; ///< A script has ended before its message leaves.
    static constexpr qint64 kWholeReply = -2;

    QByteArray channel = {};
    QByteArray message = {};
    /// Where the number of receivers belongs. From 0: in this element of the reply of EXEC.
    qint64 place = kNowhere;
};

} // namespace dynakv::redis
