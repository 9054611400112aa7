// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

namespace dynakv::cli {

/// What a command is about to do.
enum class Effect : quint8 {
    Change, ///< It writes keys. A person at a terminal is asked, and a script goes on.
    Loss,   ///< It deletes keys that the user has not named, or the like. A script needs `--yes`.
};

/// Returns whether the command may go on. Unless it \a hasYes, it asks the \a question at the
/// terminal, or prints that `--yes` is missing.
bool isConfirmed(Effect effect, const QByteArray &question, bool hasYes);

} // namespace dynakv::cli
