// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/protocol/resp.h"
#include "shared/base/limits.h"

namespace dynakv::redis {

/// Splits the input of a client into commands: arrays of bulk strings, or lines of words.
/// It never allocates for a length that was only announced.
class CommandReader
{
public:
    /// Limit for one command, by bytesOf(). The largest value fits.
    static constexpr qsizetype kCommandBytesMax = base::limits::kValueBytesMax + 64 * 1024;
    /// The same for a client that has not sent a valid token.
    static constexpr qsizetype kUnauthenticatedBytesMax = 16 * 1024;
    static constexpr qsizetype kLineBytesMax = 64 * 1024;
    /// The limit of Redis for a word or a string.
    static constexpr qint64 kRedisStringBytesMax = qint64{512} << 20;

    explicit CommandReader(QByteArray input = {})
        : m_input(std::move(input))
    {
    }

    void append(QByteArrayView bytes);
    /// Returns the next command, which has no words if the client has sent an empty one. Returns
    /// nothing if more input is needed, or if there is a fault().
    std::optional<Args> next(qsizetype bytesMax = kCommandBytesMax);
    /// Returns why the input is invalid, or nothing. A fault is final.
    [[nodiscard]] const Fault &fault() const { return m_fault; }
    /// Whether the fault is a word that Redis would take.
    [[nodiscard]] bool isBeyondLimit() const { return m_isBeyondLimit; }
    /// Returns the bytes of the input that next() has not returned yet.
    [[nodiscard]] qsizetype heldBytes() const { return m_input.size() - m_at + m_argsBytes; }

private:
    std::optional<Args> read(qsizetype bytesMax);
    std::optional<QByteArrayView> takeLine(qsizetype bytesMax, const char *excess);
    bool takeWord(qsizetype bytesMax);
    std::nullopt_t fail(const QByteArray &what, Error::Kind kind = Error::Kind::Plain);

    QByteArray m_input;
    qsizetype m_at = 0; ///< The input before this position has been read.
    Args m_args = {};   ///< The words of the command that is being read.
    qsizetype m_argsBytes = 0;
    qint64 m_wordsLeft = 0;
    qint64 m_wordBytes = -1; ///< The announced size of the next word. -1: not read yet.
    Fault m_fault = {};
    bool m_isBeyondLimit = false;
};

} // namespace dynakv::redis
