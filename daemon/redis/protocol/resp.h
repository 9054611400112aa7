// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/protocol/error.h"

#include <QByteArray>

#include <optional>
#include <vector>

/// The Redis serialization protocol, RESP2 and RESP3.
namespace dynakv::redis {

/// The words of a command. The first is its name.
using Args = std::vector<QByteArray>;
/// The memory that a word takes besides its bytes.
inline constexpr qsizetype kWordOverheadBytes = 64;

/// Parses an integer as strictly as Redis: no plus, no leading zero, no space.
std::optional<qint64> toInteger(QByteArrayView text);
/// Parses the cursor of a scan.
std::optional<quint64> toCursor(const QByteArray &text);
/// Returns the memory that \a args take.
qsizetype bytesOf(const Args &args);
/// Appends \a args as a client sends them.
void appendCommand(QByteArray &wire, const Args &args);
QByteArray errorReply(const Error &error);

/// Returns \a score as Redis prints it, with the fewest digits that identify it.
QByteArray scoreText(double score);
/// Returns the elements of the \a array, a reply of RESP2 or RESP3. Empty if it is something else.
std::vector<QByteArrayView> elementsOf(QByteArrayView array);

/// Returns the strings and scores in \a reply and in its arrays, in their order.
Args stringsOf(QByteArrayView reply);

/// Appends replies to a buffer, and the kinds of its errors to \a notes. Both must outlive it.
class Reply
{
public:
    Reply(QByteArray &wire, bool isResp3, ErrorNotes *notes = nullptr)
        : m_wire(wire)
        , m_isResp3(isResp3)
        , m_notes(notes)
    {
    }

    void ok() { m_wire += "+OK\r\n"; }
    /// Line breaks in \a text become spaces, also in error().
    void status(QByteArrayView text) { line('+', text); }
    void error(const Error &error);
    void integer(qint64 number) { head(':', number); }
    void bulk(QByteArrayView bytes);
    /// A text for people. RESP3 has its own type for it, with a \a format of three bytes.
    void verbatim(const QByteArray &text, const QByteArray &format = "txt");
    void null() { m_wire += m_isResp3 ? "_\r\n" : "$-1\r\n"; }
    void nullArray() { m_wire += m_isResp3 ? "_\r\n" : "*-1\r\n"; }
    /// Begins an array. Its elements follow.
    void array(qint64 size) { head('*', size); }
    /// Begins an array that is no reply to a command. RESP3 has its own type for it.
    void push(qint64 size) { head(m_isResp3 ? '>' : '*', size); }
    /// Begins a map. Its keys and values follow in turn.
    void map(qint64 size) { m_isResp3 ? head('%', size) : head('*', 2 * size); }
    /// Begins a set. Its members follow.
    void set(qint64 size) { head(m_isResp3 ? '~' : '*', size); }
    /// The score of a sorted set. RESP3 has its own type for it.
    void score(double number);
    /// Begins an array or a map afterwards, before the elements that begin at the byte \a at.
    void insertHead(qsizetype at, char type, qint64 size)
    {
        m_wire.insert(at, QByteArray(type + QByteArray::number(size) + "\r\n"));
    }
    void insertBulk(qsizetype at, const QByteArray &bytes)
    {
        m_wire.insert(at, QByteArray(bytes + "\r\n"));
        insertHead(at, '$', bytes.size());
    }
    void encoded(QByteArrayView replies) { m_wire += replies; }

    [[nodiscard]] bool isResp3() const { return m_isResp3; }
    /// Returns the size of the whole buffer.
    [[nodiscard]] qsizetype bytes() const { return m_wire.size(); }

private:
    void head(char type, qint64 number);
    void line(char type, QByteArrayView text);

    QByteArray &m_wire;
    bool m_isResp3;
    ErrorNotes *m_notes;
};

} // namespace dynakv::redis
