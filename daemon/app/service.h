// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/rest/process_hooks.h"

/// What the platforms do differently, see service_linux.cpp, service_windows.cpp,
/// service_control_windows.cpp, service_other.cpp, and service_unix.cpp for all but Windows.
namespace dynakv::app {

/// Runs \a program with the arguments of main(), and returns its exit code. On Windows,
/// `--service FILE` runs it as a service with this configuration file.
int runProgram(int (*program)(int, char **), int argc, char **argv);

/// Sends state changes such as `READY=1` or `STATUS=3 members` to the service manager, one per
/// line. Does nothing if there is no service manager.
void notifyServiceManager(const QByteArray &state);

/// Returns whether standard error is connected to systemd's journal.
bool isStderrJournal();

/// Starts the log file of a Windows service again when it is large. Call it on the thread that
/// writes the log.
void limitLogFile();

/// Makes all new files and directories accessible only to this user.
void keepFilesPrivate();

/// Raises the limit of open files to the hard limit, at most 65536. The soft limit of 1024 is for
/// programs that use select(). Also switches off core dumps, and keeps the process alive when the
/// reader of its log ends.
void prepareProcess();

/// Returns how much memory this process can use: that of the machine, or the limit of its container
/// or job if that is lower. On Linux, half of `ulimit -d` and `-v` counts too. 0 if it is unknown.
qint64 machineMemoryBytes();

/// Returns how much more memory this process can use now, by the nearest of those limits. Nothing
/// if it is unknown. Thread: any.
std::optional<qint64> spareMemoryBytes();

/// Returns the free memory of the heap to the system, where the heap does not do that by itself.
/// Other threads may have to wait for the heap, about 0.1 ms for each MiB.
void returnFreeMemory();

/// Returns the resource use of this process, as far as the system reports it. Thread: any.
rest::ProcessStats processStats();

/// Returns the content of a file, or nothing if it cannot be read.
using ReadFile = std::function<QByteArray(const QByteArray &path)>;

/// Returns the lowest memory limit of this process's control groups, from its own group up to the
/// root, or 0 if there is none. Reads `memory.max` and `memory.high` (cgroup version 2) and
/// `memory.limit_in_bytes` (version 1). A container may not see its own group; then the mounted
/// root has the limit.
qint64 cgroupLimitBytes(const ReadFile &readFile);

} // namespace dynakv::app
