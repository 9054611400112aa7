// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QObject>

#include <memory>
#include <set>

namespace dynakv::admin {

/// Numbers the writes that the user begins in one window, so that Undo knows which is the last one.
/// Each command that can change something calls begin() before its first request.
class UserWrites final : public QObject
{
    Q_OBJECT
public:
    /// The number of a write. The write is under way until the last copy is destroyed.
    using Ticket = std::shared_ptr<const quint64>;

    Ticket begin();
    /// Forgets all writes, because the window has left their cluster.
    void forget();

    [[nodiscard]] bool isLast(quint64 number) const { return number == m_last; }
    [[nodiscard]] bool isAnyOpenBefore(quint64 number) const
    {
        return !m_open.empty() && *m_open.begin() < number;
    }

Q_SIGNALS:
    /// A write has begun or ended.
    void changed();
    /// A write emits this if it is known to have changed nothing.
    void refused(quint64 number);

private:
    void end(quint64 number);

    quint64 m_last = 0;
    std::set<quint64> m_open;
};

} // namespace dynakv::admin
