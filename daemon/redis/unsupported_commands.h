// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

#include <utility>
#include <vector>

/// The commands of Redis that DynaKV lacks. Many programs hide errors, so an operator needs another
/// way to learn of them. The counts belong to the process, because a script runs at any member.
///
/// Thread: any.
namespace dynakv::redis {

/// Counts a call of \a name, and logs the first one. Returns false and does nothing if Redis does
/// not have that command either: such a word can be anything, even a password.
bool noteUnsupported(QByteArrayView name);
/// Returns each command that was called, with the number of its calls.
std::vector<std::pair<QByteArray, qint64>> unsupportedCalls();

} // namespace dynakv::redis
