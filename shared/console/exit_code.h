// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

namespace dynakv::console {

/// Exit codes, from sysexits.h where it has one. A service manager can tell "try again" (69, 74)
/// from "a person must act" (2, 65, 73, 78).
enum class ExitCode : int {
    Done = 0,
    NotFound = 1,       ///< `dynakv`: there is no such key.
    NotReady = 1,       ///< `health`: the node answers but is not ready.
    TornEnd = 1,        ///< `verify`: the end is torn; a start repairs it.
    SomeRefused = 1,    ///< `import`: the node rejected some records.
    KeysMissing = 1,    ///< `backup`, `export`: no member has answered for some partitions.
    Usage = 2,          ///< Wrong options, environment or configuration file.
    Conflict = 3,       ///< `dynakv`: a condition is not met, so nothing was changed.
    Refused = 4,        ///< `dynakv`: the node answered with an error.
    OutcomeUnknown = 5, ///< `dynakv`: a write may have been stored or not.
    NoConnection = 7,   ///< `dynakv`: no node answers.
    Differs = 10,       ///< `--dry-run`: the command would change something.
    BadData = 65,       ///< storage.db or an export is damaged, or newer than this program.
    Unavailable = 69,   ///< The address is in use, not allowed or not of this machine.
    CannotCreate = 73,  ///< The data directory cannot be created, written or locked.
    Io = 74,            ///< An input or output error.
    Stopped = 75,       ///< `export`, `import`: stopped early; `--resume` continues.
    LockLost = 75,      ///< `lock`: the lock was lost while the command ran.
    Unsafe = 78,        ///< Refused, because it is open to the network or harmful.
    BadSecret = 78,    ///< The cluster secret or a certificate's key cannot be read, is invalid, or
                       ///< every user can read it.
    CannotRun = 127,   ///< `lock`, `exec`: the command cannot be started.
    Interrupted = 130, ///< Ended by Ctrl-C or another signal.
};

/// Returns the exit code for an error when reading or writing an export.
inline ExitCode fileExitCode(base::ErrorCode code)
{
    switch (code) {
    case base::ErrorCode::Invalid:
    case base::ErrorCode::Corrupt:
    case base::ErrorCode::Unsupported:
    case base::ErrorCode::Conflict:
        return ExitCode::BadData;
    case base::ErrorCode::NotFound:
    case base::ErrorCode::Denied:
    case base::ErrorCode::Busy:
        return ExitCode::CannotCreate;
    case base::ErrorCode::NoSpace:
    case base::ErrorCode::Io:
    case base::ErrorCode::Unavailable:
    case base::ErrorCode::TimedOut:
        break;
    }
    return ExitCode::Io;
}

} // namespace dynakv::console
