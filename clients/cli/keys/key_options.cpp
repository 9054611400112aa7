// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/keys/key_options.h"

#include "clients/cli/output.h"
#include "shared/base/limits.h"
#include "shared/bulk/prefix_rule.h"
#include "shared/text/field_text.h"

#include <algorithm>
#include <array>
#include <cctype>

namespace dynakv::cli {

using base::ErrorCode;
using base::Result;

namespace {

Result<QByteArray> parseKey(const QByteArray &text)
{
    if (text.size() > base::limits::kKeyBytesMax)
        return base::Error{ErrorCode::Invalid, "no key is longer than 1024 bytes"};
    return text;
}

Result<QByteArray> parseVersion(const QByteArray &text)
{
    if (!std::all_of(text.begin(), text.end(), [](char c) {
            return c == '-' || std::isalnum(static_cast<unsigned char>(c)) != 0;
        }))
        return base::Error{ErrorCode::Invalid,
                           "'" + text + "' is not a version as `get --json` prints it"};
    return text;
}

} // namespace

Option toggle(const char *name, bool &field, const char *help)
{
    return {.name = name,
            .form = Option::Switch,
            .store = into(field, console::always(true)),
            .help = help};
}

Option option(const char *name, const char *value, Option::Store store, const char *help)
{
    return {.name = name, .store = std::move(store), .value = value, .help = help};
}

Option keyOption(QByteArray &key)
{
    return {.name = "key", .form = Option::Word, .store = into(key, parseKey), .isRequired = true};
}

Option prefixOption(QByteArray &prefix)
{
    return {.name = "prefix",
            .form = Option::Word,
            .store = into(prefix, parseKey),
            .canBeEmpty = true,
            .help = "only keys that begin with it"};
}

Option yesOption(bool &isConfirmed)
{
    return toggle("yes", isConfirmed, "do it without a question; a script needs this to delete");
}

Option dryRunOption(bool &isDryRun)
{
    return toggle("dry-run", isDryRun,
                  "only show the differences; the exit code is 10 if there are any");
}

Option showValuesOption(bool &wantsValues)
{
    return toggle("show-values", wantsValues,
                  "show the values that differ even if standard output is not a terminal");
}

Option inStepsOption(bool &allowsSteps)
{
    return toggle("in-steps", allowsSteps,
                  "if the changes are too large for one transaction, make them in steps. Programs "
                  "can then see a part of them");
}

Option folderOption(QByteArray &prefix)
{
    // `config` would also name the keys of `config-old/`.
    const auto parse = [](const QByteArray &text) -> Result<QByteArray> {
        if (text.isEmpty() || !QByteArrayView("/:").contains(text.back()))
            return base::Error{ErrorCode::Invalid,
                               "the prefix must end with / or :, such as " + text + '/'};
        return text;
    };
    return {.name = "prefix",
            .form = Option::Word,
            .store = into(prefix, parse),
            .isRequired = true,
            .help = "a folder of keys, such as config/"};
}

Option partialPrefixOption(bool &isAllowed)
{
    return toggle("partial-prefix", isAllowed,
                  "allow a prefix that ends in a letter or a digit, although app also matches "
                  "app-dev/");
}

std::optional<ExitCode> failIfPartial(const QByteArray &prefix, bool isAllowed)
{
    if (isAllowed || !bulk::isPartialPrefix(prefix))
        return std::nullopt;
    return fail(ExitCode::Usage, "the prefix " + prefix + " also matches longer names, such as " +
                                     prefix + "2/; end it with its separator, as in " + prefix +
                                     "/, or add --partial-prefix");
}

Option commandOption(const std::shared_ptr<QStringList> &words)
{
    const auto addWord = [words](const QByteArray &text) -> Result<void> {
        if (!text.isValidUtf8())
            return base::Error{ErrorCode::Invalid, "the text is not UTF-8"};
        words->append(QString::fromUtf8(text));
        return {};
    };
    return {.name = "command",
            .form = Option::Words,
            .store = addWord,
            .isRequired = true,
            .canBeEmpty = true,
            .help = "a program and its arguments; no shell reads them"};
}

Option progressOption(bool &showsProgress)
{
    return toggle("progress", showsProgress,
                  "show the progress even if standard error is not a terminal");
}

Option ifVersionOption(WriteOptions &options)
{
    return option("if-version", "VERSION", into(options.version, parseVersion),
                  "only if the key still has this version, as `get --json` shows it");
}

Option writeReplicasOption(WriteOptions &options)
{
    return option("write-replicas", "N", into(options.replicas, console::asBytes),
                  "wait until N nodes have stored it: reachable, quorum, all or a number "
                  "(default: --write-replicas of the node). After quorum, every read with quorum "
                  "sees the write");
}

void applyTo(client::Request &request, const WriteOptions &options)
{
    if (!options.version.isEmpty())
        request.ifMatch = '"' + options.version + '"';
    addParameter(request.target, "w", options.replicas);
    request.namesReplicas = !options.replicas.isEmpty();
}

Result<qint64> parseDuration(const QByteArray &text)
{
    const qsizetype unit = QByteArrayView("smhd").indexOf(text.back());
    constexpr std::array<qint64, 4> unitSeconds{1, 60, 3600, 86'400};
    constexpr qint64 secondsMax = base::limits::kTtlMsMax / 1000;
    const auto count = text::decimalFrom(unit < 0 ? text : text.chopped(1));
    const qint64 factor = unit < 0 ? 1 : unitSeconds[static_cast<std::size_t>(unit)];
    if (!count || *count < 1 || *count > secondsMax / factor) {
        return base::Error{ErrorCode::Invalid,
                           "'" + text +
                               "' is not a time up to ten years, such as 90s, 15m, 12h or 7d"};
    }
    return *count * factor;
}

Result<qint64> parseCount(const QByteArray &text)
{
    const auto count = text::decimalFrom(text);
    if (!count || *count < 1)
        return base::Error{ErrorCode::Invalid, "'" + text + "' is not a whole number above 0"};
    return *count;
}

} // namespace dynakv::cli
