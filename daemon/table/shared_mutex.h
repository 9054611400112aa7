// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QReadWriteLock>

#include <shared_mutex>

namespace dynakv::table {

#ifdef __MINGW32__
/// Replaces the std::shared_mutex of MinGW, which locks a mutex for each reader too.
class SharedMutex : private QReadWriteLock
{
public:
    using QReadWriteLock::unlock;
    void lock() { lockForWrite(); }
    void lock_shared() { lockForRead(); }
    void unlock_shared() { unlock(); }
};
#else
using SharedMutex = std::shared_mutex;
#endif

} // namespace dynakv::table
