// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/user_writes.h"

#include <QPointer>

namespace dynakv::admin {

UserWrites::Ticket UserWrites::begin()
{
    const auto release = [writes = QPointer(this)](const quint64 *number) {
        // Queued, because a ticket can also end while the window is being destroyed.
        if (writes)
            QMetaObject::invokeMethod(
                writes.data(), [writes, ended = *number] { writes->end(ended); },
                Qt::QueuedConnection);
        delete number;
    };
    Ticket ticket(new quint64(++m_last), release);
    m_open.insert(m_last);
    Q_EMIT changed();
    return ticket;
}

void UserWrites::forget()
{
    ++m_last;
    m_open.clear();
    Q_EMIT changed();
}

void UserWrites::end(quint64 number)
{
    m_open.erase(number);
    Q_EMIT changed();
}

} // namespace dynakv::admin
