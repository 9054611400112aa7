// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/command.h"

#include "clients/cli/confirmation.h"
#include "clients/cli/keys/key_options.h"
#include "clients/cli/output.h"
#include "clients/cli/redis/redis_importer.h"
#include "clients/cli/transfer/restorer.h"

#include <QFileInfo>

namespace dynakv::cli {
namespace {

using base::ErrorCode;
using base::Result;

Result<transfer::ImportFormat> parseImportFormat(const QByteArray &text)
{
    if (text == "object" || text == "consul")
        return text == "object" ? transfer::ImportFormat::Object : transfer::ImportFormat::Consul;
    return base::Error{ErrorCode::Invalid,
                       "the format is object or consul; other files need no --format"};
}

Result<qint64> parseValueLimit(const QByteArray &text)
{
    const QByteArray size = text.toUpper();
    const int shift = size.endsWith('M') ? 20 : size.endsWith('K') ? 10 : 0;
    const qint64 bytes = qint64{size.chopped(shift > 0 ? 1 : 0).toUInt()} << shift;
    if (bytes < 1 || bytes > base::limits::kValueBytesMax)
        return base::Error{ErrorCode::Invalid,
                           "'" + text + "' is not a size from 1 to 16M, such as 512K"};
    return bytes;
}

/// Replaces /dev/stdin with `-` in \a options. Returns why the options cannot be used, if they
/// cannot.
QByteArray chooseInput(TransferOptions &options)
{
    if (options.prunes && options.prefix.isEmpty())
        return "--prune deletes keys, so it needs a --prefix";
    if (options.isDryRun && options.resumes)
        return "--dry-run always compares the whole file; remove --resume";
    if (options.file == QLatin1String("/dev/stdin"))
        options.file = QStringLiteral("-");
    if (options.file == QLatin1String("-") && (options.resumes || options.isForced))
        return QByteArray(options.isBackup ? "--resume needs" : "--resume and --force need") +
               " a FILE; standard input can be read only once";
    if (options.file == QLatin1String("-") && options.prunes && !options.isBackup)
        return "--prune needs a FILE, because a pipe that ends early would delete keys";
    if (const QFileInfo file(options.file); file.exists() && !file.isFile() && !file.isDir())
        return options.file.toUtf8() + " is not a regular file; to read a pipe, run: COMMAND | " +
               (options.isBackup ? "dynakv restore -" : "dynakv import -");
    return {};
}

/// Asks before the first write, although the keys to delete are known only after the last one.
bool isPruningConfirmed(const TransferOptions &options, bool hasYes)
{
    if (!options.prunes || options.isDryRun)
        return true;
    return !failIfPartial(options.prefix, options.allowsPartial) &&
           isConfirmed(Effect::Loss,
                       "Delete all keys that begin with " + safe(options.prefix) +
                           " and are not in the source?",
                       hasYes);
}

ExitCode importRedis(Session &session, const TransferOptions &options,
                     const RedisImportOptions &redisOptions)
{
    const auto url = parseRedisUrl(options.file.toUtf8(), qgetenv("REDISCLI_AUTH"));
    if (!url)
        return fail(ExitCode::Usage, url.error().message);
    if (options.resumes || options.isForced || options.format != transfer::ImportFormat::Records)
        return fail(ExitCode::Usage, "--resume, --force and --format are only for files; to "
                                     "continue an import from Redis, run it again");
    if (!url->usesTls && !redisOptions.tlsFiles.isEmpty())
        return fail(ExitCode::Usage, "--cacert, --insecure, --cert and --key need rediss://");
    const QByteArray keys = url->database ? RedisSource::prefixOf(*url->database) : "redis/";
    if (!RedisSource::overlap(keys, options.prefix))
        return fail(ExitCode::Usage, "no key can match --prefix; the key NAME of database 0 is "
                                     "redis/0/NAME here, and all these keys begin with " +
                                         keys);
    RedisImporter importer(session, options, *url, redisOptions);
    importer.start();
    return importer.run();
}

} // namespace

Command restoreCommand()
{
    struct Options
    {
        TransferOptions transfer = {.format = transfer::ImportFormat::Export, .isBackup = true};
        bool isConfirmed = false;
        bool isOnlyMissing = false;
        bool isOverwrite = false;
    };
    const auto options = std::make_shared<Options>();
    TransferOptions &transfer = options->transfer;
    return {
        .name = "restore",
        .topic = Topic::Operation,
        .summary = "fill a running cluster from a backup",
        .details =
            "The file is checked completely before anything is written. If keys exist, choose\n"
            "--overwrite or --only-missing. Other keys stay, unless you add --prune. The file can "
            "be\n"
            "compressed with gzip. Standard input is copied to a temporary file.",
        .options = {{.name = "file",
                     .form = Option::Word,
                     .store = into(transfer.file, console::asPath),
                     .isRequired = true,
                     .help = "a file from `dynakv backup`, or - for standard input"},
                    option("prefix", "PREFIX", into(transfer.prefix, console::asBytes),
                           "restore only keys that begin with it, and no settings"),
                    toggle("only-missing", options->isOnlyMissing,
                           "keep the values of existing keys"),
                    toggle("overwrite", options->isOverwrite,
                           "replace the values of existing keys"),
                    dryRunOption(transfer.isDryRun),
                    showValuesOption(transfer.wantsValues),
                    toggle("prune", transfer.prunes,
                           "with --prefix: delete its keys that are not in the file"),
                    partialPrefixOption(transfer.allowsPartial),
                    yesOption(options->isConfirmed),
                    toggle("resume", transfer.resumes, "continue the restore of FILE that stopped"),
                    progressOption(transfer.showsProgress)},
        .examples = {{"restore monday.backup", "fill a new cluster"},
                     {"restore monday.backup --prefix config/ --overwrite", "take some keys back"}},
        .synonyms = {"recover"},
        .run = [options](Session &session) {
            TransferOptions chosen = options->transfer;
            if (options->isOnlyMissing && options->isOverwrite)
                return fail(ExitCode::Usage, "choose either --only-missing or --overwrite");
            if (const QByteArray fault = chooseInput(chosen); !fault.isEmpty())
                return fail(ExitCode::Usage, fault);
            if (!isPruningConfirmed(chosen, options->isConfirmed))
                return ExitCode::Usage;
            chosen.isModeNamed = options->isOnlyMissing || options->isOverwrite;
            chosen.mode = options->isOverwrite || (chosen.isDryRun && !chosen.isModeNamed)
                              ? WriteMode::Overwrite
                              : WriteMode::OnlyMissing;
            Restorer restorer(session, chosen);
            restorer.start();
            return restorer.run();
        }};
}

Command importCommand()
{
    struct Options
    {
        TransferOptions transfer = {};
        RedisImportOptions redis = {};
        bool isConfirmed = false;
        bool isOnlyMissing = false;
        bool isOverwrite = false;
    };
    const auto options = std::make_shared<Options>();
    TransferOptions &transfer = options->transfer;
    RedisTlsFiles &tls = options->redis.tlsFiles;
    return {
        .name = "import",
        .summary = "write the keys of a file or of a running Redis to the cluster",
        .usage = "FILE|URL --only-missing|--overwrite [OPTIONS]",
        .details =
            "The file comes from `export`, `consul kv export` or `etcdctl get --prefix -w json`, "
            "or has lines\n"
            "such as {\"key\": \"a\", \"value\": 1}. It is checked completely before anything is "
            "written. On standard\n"
            "input, such lines and those of Consul are checked while they are imported. The input "
            "can be\n"
            "compressed with gzip. Keys that would lose their lease or expiry are left out, with "
            "exit code 1.\n"
            "A URL names a Redis: redis[s]://[USER@]HOST[:PORT][/DATABASE]. Put its password into\n"
            "REDISCLI_AUTH. The key NAME of database N becomes redis/N/NAME.",
        .options =
            {{.name = "file",
              .form = Option::Word,
              .store = into(transfer.file, console::asPath),
              .isRequired = true,
              .help = "the file to read, - for standard input, or the URL of a Redis"},
             toggle("only-missing", options->isOnlyMissing, "keep the values of existing keys"),
             toggle("overwrite", options->isOverwrite, "replace the values of existing keys"),
             option("prefix", "PREFIX", into(transfer.prefix, console::asBytes),
                    "import only keys that begin with it"),
             option("format", "FORMAT", into(transfer.format, parseImportFormat),
                    "`object` for a JSON object of keys and values, `consul` for an export "
                    "of Consul without flags"),
             dryRunOption(transfer.isDryRun),
             showValuesOption(transfer.wantsValues),
             toggle("prune", transfer.prunes,
                    "with --prefix: delete its keys that are not in the source"),
             partialPrefixOption(transfer.allowsPartial),
             yesOption(options->isConfirmed),
             toggle("resume", transfer.resumes, "continue the import of FILE that stopped"),
             toggle("force", transfer.isForced,
                    "import the records before the first error or the missing end"),
             option("cacert", "FILE", into(tls.authority, console::asPath),
                    "rediss://: trust this CA, or exactly this server certificate, instead of the "
                    "system's CAs"),
             toggle("insecure", tls.isInsecure,
                    "rediss://: accept any name in the certificate, and without --cacert any "
                    "certificate"),
             option("cert", "FILE", into(tls.certificate, console::asPath),
                    "rediss://: the client certificate, if Redis needs one"),
             option("key", "FILE", into(tls.key, console::asPath),
                    "rediss://: the private key of that certificate"),
             option("max-value-bytes", "SIZE", into(options->redis.valueBytesMax, parseValueLimit),
                    "Redis: leave larger values behind (default: the limit of the node)"),
             progressOption(transfer.showsProgress)},
        .examples = {{"import keys.ndjson --only-missing", "add keys that do not exist"},
                     {"import keys.ndjson --overwrite", "replace values that differ too"},
                     {"import keys.ndjson --dry-run", "show what --overwrite would change"},
                     {"import redis://10.0.0.9 --dry-run",
                      "check the keys and the commands of a Redis"}},
        .synonyms = {"load", "upload", "migrate"},
        .run = [options](Session &session) {
            TransferOptions chosen = options->transfer;
            if (options->isOnlyMissing == options->isOverwrite &&
                (options->isOverwrite || !chosen.isDryRun))
                return fail(ExitCode::Usage,
                            "import needs exactly one of --only-missing (existing keys keep their "
                            "values) and --overwrite (they get the values of the source)");
            if (const QByteArray fault = chooseInput(chosen); !fault.isEmpty())
                return fail(ExitCode::Usage, fault);
            if (!isPruningConfirmed(chosen, options->isConfirmed))
                return ExitCode::Usage;
            chosen.mode = options->isOnlyMissing ? WriteMode::OnlyMissing : WriteMode::Overwrite;
            if (hasUrlScheme(chosen.file.toUtf8()))
                return importRedis(session, chosen, options->redis);
            if (!options->redis.tlsFiles.isEmpty() || options->redis.valueBytesMax)
                return fail(ExitCode::Usage, "--cacert, --insecure, --cert, --key and "
                                             "--max-value-bytes are only for a Redis");
            FileImporter importer(session, chosen);
            importer.start();
            return importer.run();
        }};
}

} // namespace dynakv::cli
