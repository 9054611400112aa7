// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArrayList>

#include <vector>

namespace dynakv::cli {

/// A reply in RESP2.
struct RedisReply
{
    enum class Kind : quint8 {
        Value,
        Null,
        Error,
        TooLarge, ///< The reader has dropped its content.
    };

    Kind kind = Kind::Value;
    /// The text of a string, a number or an error, or the elements of an array. Nested arrays are
    /// flattened, so the reply to SCAN is the cursor and then the keys.
    QByteArrayList items = {};
    /// Each element in its order: the length of an array, kNull or kItem.
    std::vector<qint64> shape = {};

    static constexpr qint64 kNull = -1;
    static constexpr qint64 kItem = -2;

    /// Returns the first item, or an empty text.
    [[nodiscard]] QByteArray text() const { return items.value(0); }
    [[nodiscard]] qint64 number() const { return text().toLongLong(); }
    [[nodiscard]] bool isError() const { return kind == Kind::Error; }
    bool operator==(const RedisReply &) const = default;
};

/// Returns the value of the line \a name in a reply to INFO. Empty if there is none.
QByteArray infoField(const QByteArray &info, const QByteArray &name);

/// Reads the replies to one pipeline from bytes that arrive in pieces. It skips a reply that is too
/// large without storing it, so the following replies can still be read.
class RedisReplyReader
{
public:
    static constexpr qsizetype kLineBytesMax = 4096;
    /// The size that each item adds to a reply, besides its text.
    static constexpr qint64 kItemBytes = 4;

    /// Expects \a count replies, each of at most \a replyBytesMax.
    RedisReplyReader(std::size_t count, qint64 replyBytesMax);

    /// Fails with Corrupt if \a bytes are not RESP2, or go on after the last reply. Do not call it
    /// again after that.
    base::Result<void> append(QByteArrayView bytes);
    [[nodiscard]] bool isComplete() const { return m_replies.size() == m_count; }
    /// Returns the complete replies. Call it only once.
    std::vector<RedisReply> take() { return std::move(m_replies); }

private:
    bool readLine(QByteArrayView line);
    void addToShape(qint64 element);
    void beginItem(qint64 bytes);
    void appendToItem(QByteArrayView bytes);
    void endElement();

    const std::size_t m_count;
    const qint64 m_replyBytesMax;
    std::vector<RedisReply> m_replies;
    RedisReply m_reply = {};   ///< The reply that is being read.
    qint64 m_replyBytes = 0;   ///< Its size so far.
    qint64 m_elementsLeft = 1; ///< The number of elements that it still needs.
    qint64 m_stringLeft = 0;   ///< The missing bytes of the current string.
    bool m_isInString = false; ///< The next line is the empty one that ends a string.
    QByteArray m_line = {};    ///< The current line so far.
};

} // namespace dynakv::cli
