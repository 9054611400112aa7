// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/transfer/json_objects.h"

#include <algorithm>
#include <utility>

namespace dynakv::transfer {

base::Result<std::optional<QByteArrayView>> JsonObjects::next()
{
    while (!scan()) {
        if (m_isOver && m_afterKeys.contains(R"("more":true)"))
            refuse(R"(it is incomplete, because etcd has more keys ("more":true); remove --limit)");
        else if (m_isOver && m_depth == 0 && !m_isEmpty)
            return std::optional<QByteArrayView>();
        else if (m_isOver)
            refuse(m_isEmpty ? "the file is empty" : "it is incomplete, because the file is cut");
        else if (m_begin >= 0 && m_at - m_begin > m_objectBytesMax)
            refuse(m_readsEtcd ? "it is too long for one key and its value"
                               : "the object is too long; split it into several objects");
        else if (const auto done = read(); !done)
            return done.error();
    }
    if (m_fault)
        return base::Error{base::ErrorCode::Invalid, m_fault};
    m_isReturned = true;
    return std::optional(QByteArrayView(m_buffer).sliced(m_begin, m_at - m_begin));
}

base::Result<void> JsonObjects::read()
{
    const auto piece = m_source(qint64{1} << 20);
    if (!piece)
        return piece.error();
    m_isOver = piece->isEmpty();
    const qsizetype needed = m_begin >= 0 ? m_begin : m_at;
    m_buffer.remove(0, needed);
    m_at -= needed;
    m_begin = std::min<qsizetype>(m_begin, 0);
    m_buffer.append(*piece);
    return {};
}

/// An error within an object has the line in which that began.
void JsonObjects::refuse(const char *why)
{
    if (m_begin < 0)
        m_objectLine = m_line;
    m_fault = why;
}

/// Returns whether it has found an object or an error in the buffer.
bool JsonObjects::scan()
{
    if (std::exchange(m_isReturned, false)) {
        m_isFound = false;
        m_begin = -1;
    }
    while (!m_isFound && !m_fault && m_at < m_buffer.size()) {
        take(m_buffer.at(m_at++));
        if (m_isInString && !m_isEscaped && m_objectDepth >= 0) // Only three bytes matter there.
            m_at = std::find_if(m_buffer.cbegin() + m_at, m_buffer.cend(),
                                [](char c) { return c == '"' || c == '\\' || c == '\n'; }) -
                   m_buffer.cbegin();
    }
    return m_isFound || m_fault;
}

void JsonObjects::take(char c)
{
    constexpr qsizetype kAfterKeysBytesMax = 256;
    m_line += c == '\n';
    if (m_objectDepth < 0 && c > ' ' && m_afterKeys.size() < kAfterKeysBytesMax)
        m_afterKeys += c;
    if (m_isInString) {
        if (c == '\n') // Stops here, because everything after it would be read wrongly.
            refuse("a string is not closed");
        m_isInString = m_isEscaped || c != '"';
        m_isEscaped = !m_isEscaped && c == '\\';
    } else if (c == '{' || c == '[') {
        open(c);
    } else if (c == '}' || c == ']') {
        close();
    } else if (m_begin < 0 && m_depth == m_objectDepth && !QByteArrayView(" \t\r\n,").contains(c)) {
        refuse(c > ' ' && c < 0x7f
                   ? "there is text that is not part of a JSON object. From etcd, use `etcdctl get "
                     "--prefix '' -w json`, from Consul `consul kv export`, and for a file of "
                     "settings `dynakv apply`"
                   : "this is not JSON in UTF-8; unpack a compressed file first, and convert a "
                     "data file with `dynakvd export`");
    } else {
        m_isInString = c == '"';
    }
}

void JsonObjects::open(char bracket)
{
    if (m_begin < 0 && m_depth == m_objectDepth) {
        m_isEmpty = false;
        m_afterKeys.clear(); // This can be the next page.
        m_objectLine = m_line;
        if (bracket == '{')
            m_begin = m_at - 1;
        else if (m_depth == 0)
            m_objectDepth = 1;
        else
            refuse("there is an array in place of an object");
    } else if (m_readsEtcd && bracket == '[' && m_depth == 1 && m_objectDepth == 0 &&
               isAfterName("\"kvs\"")) {
        m_begin = -1;
        m_objectDepth = 2;
    }
    ++m_depth;
}

void JsonObjects::close()
{
    --m_depth;
    if (m_begin >= 0)
        m_isFound = m_depth == m_objectDepth;
    else if (m_depth < 0)
        refuse("a bracket is closed that was not opened");
    else if (m_depth == 0)
        m_objectDepth = 0;
    else if (m_depth < m_objectDepth)
        m_objectDepth = -1;
}

/// Returns whether \a name and a colon stand before the last byte that was scanned.
bool JsonObjects::isAfterName(QByteArrayView name) const
{
    QByteArrayView before = QByteArrayView(m_buffer).sliced(m_begin, m_at - 1 - m_begin).trimmed();
    return before.endsWith(':') && before.chopped(1).trimmed().endsWith(name);
}

} // namespace dynakv::transfer
