// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

#include <optional>
#include <vector>

namespace dynakv::redis {

/// Why a command has failed. Code decides by the kind and the outcome. The text is for the client.
struct Error
{
    /// Members send each other these numbers, see ErrorNotes.
    enum class Kind : quint8 {
        Plain, ///< Redis has it too, and nothing depends on its cause.
        MayNotRead,
        MayNotWrite,
        // Redis would not give the following ones. refusals.cpp says what each means.
        Other,
        Unsupported,
        Unavailable,
        LongLock, ///< Like Unavailable, but it is worth asking again.
        NoSpace,
        SeveralKeys,
        ScriptLimit,
        NotInScript,
        TransactionLimit,
        NotInTransaction,
        KeySize,
        ValueSize,
        ReplySize,
        ExpiryLimit,
        RequestSize,
        Connections,
        MissedMessage,
        Notifications,
    };
    enum class Outcome : quint8 {
        Failed,    ///< The command will not take effect later.
        Unchanged, ///< The same, and the client is told that nothing was changed.
        Unknown,   ///< It may have taken effect, or still may.
    };

    Error(const char *plain)
        : text(plain)
    {
    }
    Error(QByteArray plain)
        : text(std::move(plain))
    {
    }
    Error(Kind cause, QByteArray why, Outcome result = Outcome::Failed)
        : kind(cause)
        , outcome(result)
        , text(std::move(why))
    {
    }
    /// For constants. Without memory for them, the program cannot start anyway.
    Error(Kind cause, const char *why, Outcome result = Outcome::Failed) noexcept
        : Error(cause, QByteArray(why), result)
    {
    }
    static Error unchanged(Kind cause, const char *why) noexcept
    {
        return {cause, why, Outcome::Unchanged};
    }
    static Error unchanged(Kind cause, QByteArray why)
    {
        return {cause, std::move(why), Outcome::Unchanged};
    }
    static Error unknown(QByteArray why)
    {
        return {Kind::Unavailable, std::move(why), Outcome::Unknown};
    }

    /// Returns the text with its outcome, as the client gets it.
    [[nodiscard]] QByteArray message() const;
    [[nodiscard]] bool isForbidden() const
    {
        return kind == Kind::MayNotRead || kind == Kind::MayNotWrite;
    }

    Kind kind = Kind::Plain;
    Outcome outcome = Outcome::Failed;
    QByteArray text; ///< Begins with the code, such as `ERR`, unless the outcome is unknown.
    QByteArray missing = {}; ///< For Unsupported: the result of unsupportedName().
};

/// An error, or nothing if all is well.
using Fault = std::optional<Error>;

/// What is left of an Error when its text has become a reply.
struct ErrorNote
{
    static ErrorNote of(const Error &error)
    {
        return {error.kind, error.outcome == Error::Outcome::Unknown, error.missing};
    }

    Error::Kind kind = Error::Kind::Plain;
    bool isUnknown = false;
    QByteArray missing = {};
    std::size_t reply = 0; ///< The index of its reply, among those of a program.
    bool isOfCall = false; ///< A script has got it, and has hidden it from the client.
    qint64 count = 1;

    /// Such a note is about no error, see ErrorNotes::addLongRun().
    [[nodiscard]] bool isOfLongRun() const { return kind == Error::Kind::Plain && isOfCall; }
    /// Whether it comes from the state of the node or the cluster, and not from the command.
    [[nodiscard]] bool isOfCluster() const
    {
        return kind == Error::Kind::Unavailable || kind == Error::Kind::LongLock ||
               kind == Error::Kind::NoSpace;
    }
};

/// The notes for some replies. They stay beside the bytes, also on the way from another member, so
/// no code has to read a text. Plain errors have none.
class ErrorNotes
{
public:
    void add(ErrorNote added);
    /// Tells the slow log that the reply has needed a thread for long work.
    void addLongRun() { m_notes.push_back({.reply = reply, .isOfCall = true}); }
    /// Call it when one error replaces all replies. What scripts have got still counts.
    void replaceReplies();

    [[nodiscard]] const std::vector<ErrorNote> &all() const { return m_notes; }
    /// Returns the notes of the reply with this \a index.
    [[nodiscard]] std::vector<ErrorNote> of(std::size_t index) const;
    /// Empty if there are none.
    [[nodiscard]] QByteArray toBytes() const;
    /// Ignores what it does not understand.
    static ErrorNotes fromBytes(const QByteArray &bytes);

    std::size_t reply = 0; ///< The index of the reply that is being written.

private:
    std::vector<ErrorNote> m_notes = {};
};

} // namespace dynakv::redis
