// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "clients/cli/command.h"

#include <QStringList>

/// Options that several commands have.
namespace dynakv::cli {

/// `--name`, which sets \a field to true.
Option toggle(const char *name, bool &field, const char *help);
/// `--name VALUE`.
Option option(const char *name, const char *value, Option::Store store, const char *help);

/// KEY, the first argument.
Option keyOption(QByteArray &key);
/// [PREFIX], the first argument.
Option prefixOption(QByteArray &prefix);
Option yesOption(bool &isConfirmed);
Option dryRunOption(bool &isDryRun);
Option showValuesOption(bool &wantsValues);
Option inStepsOption(bool &allowsSteps);
/// A required PREFIX that is a folder: it ends with a separator such as `/`.
Option folderOption(QByteArray &prefix);
/// `--partial-prefix`, see failIfPartial().
Option partialPrefixOption(bool &isAllowed);
/// Fails if keys would be lost by a \a prefix that ends inside a name, unless that \a isAllowed.
std::optional<ExitCode> failIfPartial(const QByteArray &prefix, bool isAllowed);
/// The words of a command that follow `--`.
Option commandOption(const std::shared_ptr<QStringList> &words);
Option progressOption(bool &showsProgress);

/// The conditions of a write.
struct WriteOptions
{
    QByteArray version = {};  ///< The version that the key must have; empty for any.
    QByteArray replicas = {}; ///< How many nodes must store it; empty for the default of the node.
};
Option ifVersionOption(WriteOptions &options);
Option writeReplicasOption(WriteOptions &options);
void applyTo(client::Request &request, const WriteOptions &options);

/// Parses `90`, `90s`, `15m`, `12h` or `7d` and returns seconds.
base::Result<qint64> parseDuration(const QByteArray &text);
/// Parses a whole number above 0.
base::Result<qint64> parseCount(const QByteArray &text);

} // namespace dynakv::cli
