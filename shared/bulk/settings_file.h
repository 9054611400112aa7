// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/bulk/planner.h"

#include <map>

/// One file with many settings as keys. docs/configuration.md has the rules of each format.
namespace dynakv::bulk {

enum class SettingsFormat : quint8 { Json, Yaml, Env, Properties };

inline constexpr std::size_t kSettingsMax = 100'000;

struct Settings
{
    std::map<QByteArray, client::Value> values = {}; ///< By the rest of the key after its prefix.
    QByteArrayList remarks = {}; ///< Clauses about values that other programs read differently.
};

/// Returns the format that a file \a name such as `app.yml` or `.env.local` has, if it tells.
std::optional<SettingsFormat> settingsFormatOf(const QString &name);

/// Returns the \a named format, or else that of the file \a name. Invalid if none can read the
/// file.
base::Result<SettingsFormat> chooseSettingsFormat(const QString &name,
                                                  std::optional<SettingsFormat> named);

/// Returns a value for each leaf of a file with these \a bytes. Refuses more than kSettingsMax of
/// them, and more than the size of the largest value in total.
base::Result<Settings> readSettings(const QByteArray &bytes, SettingsFormat format);

Source settingsSource(Settings settings, const QByteArray &prefix);

// The readers of the formats. Each takes valid UTF-8 whose lines end with a line feed.

/// Converts one YAML document, and adds to \a remarks.
base::Result<QByteArray> jsonOfYaml(const QByteArray &text, QByteArrayList &remarks);
struct AssignedValue
{
    QString text = {};
    bool isQuoted = false;
};
/// The last line for a name counts.
using Assignments = std::map<QString, AssignedValue>;
base::Result<Assignments> readEnv(const QString &text, QByteArrayList &remarks);
base::Result<Assignments> readProperties(const QString &text);

} // namespace dynakv::bulk
