// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/command.h"

#include "clients/cli/keys/key_options.h"
#include "clients/cli/keys/value_text.h"
#include "clients/cli/output.h"
#include "clients/cli/transfer/plan_output.h"
#include "shared/bulk/folder_source.h"

#include <memory>

namespace dynakv::cli {
namespace {

struct ApplyOptions
{
    QString folder = {};
    QByteArray prefix = {};
    bool prunes = false;
    PlanOptions plan = {};
};

ExitCode runApply(Session &session, const ApplyOptions &options)
{
    const auto files = bulk::filesIn(options.folder);
    if (!files)
        return fail(files.error());
    if (files->empty())
        return fail(ExitCode::NotFound,
                    options.folder.toUtf8() + " has no files, so nothing was changed");
    bool hasBadFile = false;
    const auto source = [&hasBadFile, read = bulk::folderSource(options.folder, *files,
                                                                options.prefix)](const auto &done) {
        read([&](const client::Result<bulk::Page> &page) {
            hasBadFile = !page.ok();
            done(page);
        });
    };
    const ExitCode code = carryOut(session, options.plan, [&](QObject *context, const auto &done) {
        auto *const planner =
            new bulk::Planner(session.client(), {options.prefix, options.prunes}, source, context);
        planner->planAll(0, [&options, done](client::Result<bulk::Plan> plan) {
            if (plan.ok()) // The keys of hidden files are not pruned either.
                std::erase_if(plan.value->changes, [&](const bulk::Change &each) {
                    if (each.before && isCollection(*each.before)) {
                        printNote("skipped " + each.key + ": it is " + kindOf(*each.before));
                        return true;
                    }
                    return bulk::isHiddenPath(each.key.mid(options.prefix.size()));
                });
            done(plan);
        });
    });
    return hasBadFile ? ExitCode::BadData : code;
}

} // namespace

Command applyCommand()
{
    const auto options = std::make_shared<ApplyOptions>();
    return {
        .name = "apply",
        .summary = "make the keys of a prefix equal to the files of a folder",
        .details =
            "A key is the prefix and the path of a file. A file with a JSON object, array, number "
            "or boolean\nbecomes that value, and any other file text or bytes. Hidden files are "
            "skipped. Invalid JSON or\nYAML in a file with that ending stops the command before it "
            "writes.\nIt prints the differences, and asks in a terminal. To delete keys, a script "
            "needs --yes.\nA key that another client "
            "changes meanwhile is left alone, and the exit code is 3.",
        .options = {{.name = "dir",
                     .form = Option::Word,
                     .store = into(options->folder, console::asPath),
                     .isRequired = true,
                     .help = "the folder with the files"},
                    folderOption(options->prefix),
                    dryRunOption(options->plan.isDryRun),
                    toggle("prune", options->prunes, "also delete the keys that have no file"),
                    yesOption(options->plan.isConfirmed)},
        .examples = {{"apply ./config config/ --dry-run", "show what would change"},
                     {"apply ./config config/ --prune", "make the keys equal to the files"}},
        .synonyms = {"push", "deploy"},
        .run = [options](Session &session) { return runApply(session, *options); }};
}

} // namespace dynakv::cli
