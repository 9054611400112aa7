// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArrayList>

/// The commands of Redis that DynaKV lacks. A subcommand has a name such as `client|list`.
namespace dynakv::redis {

/// Returns the missing command \a name for people, such as `CLIENT LIST`, or `JSON.*` for a module.
/// Empty if Redis is not known to have it: such a word can be anything, even a password.
QByteArray unsupportedName(const QByteArray &name);
/// Returns the missing subcommands of the commands that DynaKV has.
QByteArrayList unsupportedSubcommands();

} // namespace dynakv::redis
