// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/command.h"

#include "clients/cli/config/way_back.h"
#include "clients/cli/keys/key_options.h"
#include "clients/cli/keys/value_text.h"
#include "clients/cli/output.h"
#include "clients/cli/transfer/plan_output.h"
#include "shared/bulk/folder_source.h"
#include "shared/bulk/settings_file.h"

#include <QFileInfo>

#include <memory>

namespace dynakv::cli {
namespace {

struct ApplyOptions
{
    QString source = {};
    QByteArray prefix = {};
    bool prunes = false;
    PlanOptions plan = {};
    std::vector<QString> asText = {};
    bool followsLinks = false;
    std::optional<bulk::SettingsFormat> format = {};
};

base::Result<bulk::SettingsFormat> parseSettingsFormat(const QByteArray &text)
{
    if (const auto format = bulk::settingsFormatOf(QString::fromUtf8('.' + text)))
        return *format;
    return base::Error{base::ErrorCode::Invalid, "the format is json, yaml, env or properties"};
}

/// Makes the keys equal to \a source. The keys for whose paths \a isSpared is true are not pruned.
ExitCode deploy(Session &session, const ApplyOptions &options, bulk::Source source,
                const std::function<bool(const QByteArray &)> &isSpared)
{
    bool hasBadFile = false;
    const auto read = [&](const client::Callback<bulk::Page> &done) {
        source([&](const client::Result<bulk::Page> &page) {
            hasBadFile = !page.ok();
            done(page);
        });
    };
    const auto isLeftAlone = [&](const bulk::Change &change) {
        return (change.before && isCollection(*change.before)) ||
               (!change.after && isSpared(change.key.mid(options.prefix.size())));
    };
    const auto leaveAlone = [&](bulk::Plan &plan) {
        for (const bulk::Change &change : plan.changes) {
            if (change.before && isCollection(*change.before))
                printNote("skipped " + change.key + ": it is " + kindOf(*change.before));
        }
        std::erase_if(plan.changes, isLeftAlone);
        if (const auto isNew = plan.premise.isUnforeseen)
            plan.premise.isUnforeseen = [isNew, &isLeftAlone](const bulk::Change &stored) {
                return isNew(stored) && !isLeftAlone(stored);
            };
    };
    PlanOptions planOptions = options.plan;
    planOptions.written = [&](const std::vector<bulk::Change> &changes) {
        if (const QByteArray command = wayBack(session, options.prefix, changes);
            !command.isEmpty())
            print("To take this back: " + oneLine(command) +
                  (options.plan.allowsSteps ? " --in-steps\n" : "\n"));
    };
    const ExitCode code = carryOut(session, planOptions, [&](QObject *context, const auto &done) {
        auto *const planner =
            new bulk::Planner(session.client(), {options.prefix, options.prunes}, read, context);
        planner->planAll(0, [&leaveAlone, done](client::Result<bulk::Plan> plan) {
            if (plan.ok())
                leaveAlone(*plan.value);
            done(plan);
        });
    });
    return hasBadFile ? ExitCode::BadData : code;
}

ExitCode applyFolder(Session &session, const ApplyOptions &options)
{
    if (options.format)
        return fail(ExitCode::Usage, "--format is only for one file of settings");
    const auto listing = bulk::listFolder(options.source, options.followsLinks);
    if (!listing)
        return fail(listing.error());
    if (listing->files.empty())
        return fail(ExitCode::NotFound,
                    options.source.toUtf8() + " has no files, so nothing was changed");
    bulk::IgnoreRules asText;
    for (const QString &pattern : options.asText)
        asText.add({}, pattern);
    return deploy(session, options, bulk::folderSource(*listing, options.prefix, asText, printNote),
                  [&listing](const QByteArray &path) {
                      return bulk::isHiddenPath(path) ||
                             listing->ignored.covers(QString::fromUtf8(path));
                  });
}

ExitCode applyFile(Session &session, const ApplyOptions &options)
{
    const QByteArray name = options.source.toUtf8();
    if (!options.asText.empty())
        return fail(ExitCode::Usage, "--as-text is only for a folder; `dynakv put KEY --file FILE` "
                                     "stores one file as it is");
    const auto format = bulk::chooseSettingsFormat(options.source, options.format);
    if (!format)
        return fail(ExitCode::Usage, format.error().message);
    const auto bytes = readWhole(options.source);
    if (!bytes)
        return fail(bytes.error());
    auto settings = bulk::readSettings(*bytes, *format);
    if (!settings)
        return fail(ExitCode::BadData,
                    name + ": " + settings.error().message + "; nothing was changed");
    if (settings->values.empty())
        return fail(ExitCode::NotFound, name + " has no settings, so nothing was changed");
    for (const QByteArray &remark : settings->remarks)
        printNote(name + ": " + remark);
    return deploy(session, options, bulk::settingsSource(*std::move(settings), options.prefix),
                  [](const QByteArray &) { return false; });
}

} // namespace

Command applyCommand()
{
    const auto options = std::make_shared<ApplyOptions>();
    return {
        .name = "apply",
        .summary = "make the keys of a prefix equal to a folder, or to a file of settings",
        .details =
            "In a folder, a key is the prefix and the path of a file. A file with a JSON object, "
            "array, number\nor boolean becomes that value, and any other file text or bytes. "
            "Hidden files are skipped, and so\nare those that a .dynakvignore names. In one file "
            "of JSON, YAML, .env or .properties, each\nsetting becomes a key.\n"
            "Nothing is written if a file is invalid, or if a node would refuse a key.\n"
            "The changes are one transaction. More than 10,000 changes or 15 MiB need "
            "--in-steps.\n"
            "It prints the differences, and asks in a terminal. To delete keys, a script "
            "needs --yes.\nIf another client "
            "changes one of the compared keys meanwhile, nothing is written, and the exit\ncode is "
            "3.",
        .options = {{.name = "dir",
                     .form = Option::Word,
                     .store = into(options->source, console::asPath),
                     .isRequired = true,
                     .help =
                         "the folder with the files, or one file of settings; - is standard input"},
                    folderOption(options->prefix),
                    dryRunOption(options->plan.isDryRun),
                    showValuesOption(options->plan.wantsValues),
                    toggle("prune", options->prunes, "also delete the keys that the source lacks"),
                    yesOption(options->plan.isConfirmed),
                    inStepsOption(options->plan.allowsSteps),
                    {.name = "as-text",
                     .form = Option::List,
                     .store = into(options->asText, console::asPath),
                     .value = "PATTERN",
                     .help = "store these files as text without a check, such as templates. The "
                             "pattern is as in .gitignore"},
                    toggle("follow-links", options->followsLinks,
                           "also follow links that leave the folder or lead to hidden files"),
                    option("format", "FORMAT", into(options->format, parseSettingsFormat),
                           "json, yaml, env or properties, if the name of the file does not tell")},
        .examples = {{"apply ./config config/ --dry-run", "show what would change"},
                     {"apply ./config config/ --prune", "make the keys equal to the files"},
                     {"apply settings.yaml shop/", "make a key of each setting"}},
        .synonyms = {"push", "deploy"},
        .run = [options](Session &session) {
            const QFileInfo source(options->source);
            const bool isFile = options->source == u"-" || (source.exists() && !source.isDir());
            return isFile ? applyFile(session, *options) : applyFolder(session, *options);
        }};
}

} // namespace dynakv::cli
