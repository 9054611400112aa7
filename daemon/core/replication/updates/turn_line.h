// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

#include <deque>
#include <map>

namespace dynakv::core {

/// Keys that wait, in one line for each client. The clients take turns.
class TurnLine
{
public:
    [[nodiscard]] bool isEmpty() const { return m_order.empty(); }

    void add(quint64 client, const QByteArray &key)
    {
        const auto [line, isNew] = m_lines.try_emplace(client);
        if (isNew)
            m_order.push_back(line);
        line->second.push_back(key);
    }

    /// Takes the first key of the next client. There must be one.
    QByteArray take()
    {
        const auto line = m_order.front();
        m_order.pop_front();
        QByteArray key = std::move(line->second.front());
        line->second.pop_front();
        if (line->second.empty())
            m_lines.erase(line);
        else
            m_order.push_back(line);
        return key;
    }

private:
    using Lines = std::map<quint64, std::deque<QByteArray>>;
    Lines m_lines;
    std::deque<Lines::iterator> m_order;
};

} // namespace dynakv::core
