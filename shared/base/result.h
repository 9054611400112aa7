// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

#include <expected>

namespace dynakv::base {

/// Kinds of errors that callers treat differently. The message has the details.
enum class ErrorCode : quint8 {
    Invalid,     ///< The input is malformed; nothing was changed.
    NotFound,    ///< The requested object does not exist.
    Conflict,    ///< The operation is not possible in the current state.
    Busy,        ///< Another process or operation uses the resource (port, lock).
    Denied,      ///< The operating system denied the access.
    NoSpace,     ///< The disk is full or the memory limit is reached; a later retry can succeed.
    Io,          ///< An operating system call failed.
    Corrupt,     ///< Stored or received bytes are damaged.
    Unsupported, ///< The format or protocol is newer than this program.
    Unavailable, ///< Not possible now: starting, catching up, too few replicas.
    TimedOut,    ///< The operation did not finish in time.
};

/// An error with a message for people (UTF-8) that names the cause and, if possible, the remedy.
struct Error
{
    ErrorCode code = ErrorCode::Invalid;
    QByteArray message = {};
    bool operator==(const Error &) const = default;

    /// Lets a function return an error as a Result of any type.
    template <typename T>
    operator std::expected<T, Error>() const
    {
        return std::expected<T, Error>(std::unexpect, *this);
    }
};

template <typename T>
using Result = std::expected<T, Error>;

} // namespace dynakv::base
