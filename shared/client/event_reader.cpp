// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/event_reader.h"

namespace dynakv::client {

base::Result<std::vector<Event>> EventReader::read(const QByteArray &piece)
{
    // A value of 64 KiB can be six times as long when it is escaped.
    constexpr qsizetype eventBytesMax = qsizetype{1} << 20;
    std::vector<Event> events;
    m_rest += piece;
    qsizetype begin = 0;
    for (qsizetype end = m_rest.indexOf('\n'); end >= 0; end = m_rest.indexOf('\n', begin)) {
        takeLine(m_rest.sliced(begin, end - begin), events);
        begin = end + 1;
    }
    m_rest.remove(0, begin);
    if (m_rest.size() + m_event.data.size() > eventBytesMax)
        return base::Error{base::ErrorCode::Invalid, "an event has more than 1 MiB"};
    return events;
}

void EventReader::takeLine(const QByteArray &line, std::vector<Event> &events)
{
    if (line.isEmpty()) { // The end of an event.
        if (!m_event.name.isEmpty())
            events.push_back(m_event);
        m_event = {};
        return;
    }
    const qsizetype colon = line.indexOf(':');
    const QByteArray field = line.first(colon < 0 ? line.size() : colon);
    QByteArray value = colon < 0 ? QByteArray() : line.sliced(colon + 1);
    if (value.startsWith(' '))
        value.remove(0, 1);
    if (field == "event")
        m_event.name = value;
    else if (field == "id")
        m_event.id = value;
    else if (field == "data")
        m_event.data += m_event.data.isEmpty() ? value : '\n' + value;
}

} // namespace dynakv::client
