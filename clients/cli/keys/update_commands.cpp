// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/command.h"
#include "clients/cli/keys/key_options.h"
#include "clients/cli/keys/value_text.h"
#include "clients/cli/output.h"
#include "shared/base/text_decoder.h"
#include "shared/text/field_text.h"

#include <memory>

namespace dynakv::cli {
namespace {

/// The options that `add` and `merge` share.
struct UpdateOptions
{
    QByteArray key = {};
    WriteOptions write = {};
    qint64 ttlSeconds = 0;
    bool isJson = false;
};

struct AddOptions : UpdateOptions
{
    QByteArray amount = "1";
    QByteArray min = {};
    QByteArray max = {};
};

struct MergeOptions : UpdateOptions
{
    QByteArray patch = {};
};

base::Result<QByteArray> parseInteger(const QByteArray &text)
{
    if (!text::integerFrom(text))
        return base::Error{base::ErrorCode::Invalid,
                           "'" + text + "' is not an integer such as 1 or -5"};
    return text;
}

/// Sends \a update once, and prints the new value.
ExitCode runUpdate(Session &session, client::Request update, const UpdateOptions &options)
{
    if (options.ttlSeconds > 0)
        addParameter(update.target, "ttl", QByteArray::number(options.ttlSeconds));
    applyTo(update, options.write);
    const Response response = session.ask(update);
    if (!isDone(response))
        return fail(response);
    if (options.isJson)
        return print(response.body + '\n');
    const auto members = text::parseJsonObject(response.body);
    const text::JsonMember *const value = members ? findMember(*members, "value") : nullptr;
    if (value == nullptr)
        return failToRead(response, {base::ErrorCode::Invalid, "its answer has no value"});
    return print(value->text.toByteArray() + '\n');
}

ExitCode runAdd(Session &session, const AddOptions &options)
{
    client::Request add{.method = Method::Post, .target = client::keyTarget(options.key)};
    addParameter(add.target, "add", options.amount);
    addParameter(add.target, "min", options.min);
    addParameter(add.target, "max", options.max);
    return runUpdate(session, std::move(add), options);
}

ExitCode runMerge(Session &session, const MergeOptions &options)
{
    const auto patch = options.patch == "-" ? readWhole(QStringLiteral("-")) : options.patch;
    if (!patch)
        return fail(patch.error());
    const QByteArray json = base::decodedText(*patch);
    if (const auto fault = text::findJsonFault(json))
        return fail(ExitCode::Usage, "PATCH is not valid JSON. " + toText(*fault));
    client::Request merge{.method = Method::Patch, .target = client::keyTarget(options.key)};
    merge.contentType = "application/merge-patch+json";
    merge.body = json;
    return runUpdate(session, std::move(merge), options);
}

} // namespace

Command addCommand()
{
    const auto options = std::make_shared<AddOptions>();
    return {.name = "add",
            .summary = "add to a counter, and print its new value",
            .details = "A counter is an integer of 64 bits. A missing one is 0. The exit code is 3 "
                       "if the result would be\noutside --min and --max.",
            .options = {keyOption(options->key),
                        {.name = "amount",
                         .form = Option::Word,
                         .store = into(options->amount, parseInteger),
                         .help = "the number to add, which may be negative (default: 1)"},
                        option("min", "N", into(options->min, parseInteger),
                               "only if the result is at least N"),
                        option("max", "N", into(options->max, parseInteger),
                               "only if the result is at most N"),
                        option("ttl", "TIME", into(options->ttlSeconds, parseDuration),
                               "if the counter is new, delete it after this time"),
                        ifVersionOption(options->write),
                        writeReplicasOption(options->write),
                        toggle("json", options->isJson, "print the value with its version")},
            .examples = {{"add visits", "count a visit"},
                         {"add stock/7 -3 --min 0", "take three, if there are enough"},
                         {"add calls/ada --max 100 --ttl 1m", "allow 100 calls a minute"}},
            .synonyms = {"incr", "increment", "decr", "decrement", "count"},
            .run = [options](Session &session) { return runAdd(session, *options); }};
}

Command mergeCommand()
{
    const auto options = std::make_shared<MergeOptions>();
    return {.name = "merge",
            .summary = "change some members of a JSON object, and print the result",
            .details = "PATCH is a JSON merge patch (RFC 7396). Its members replace those of the "
                       "value, and null removes\none. All other members keep their text.\n"
                       "The exit code is 3 if the value or PATCH is not a JSON object.",
            .options = {keyOption(options->key),
                        {.name = "patch",
                         .form = Option::Word,
                         .store = into(options->patch, console::asBytes),
                         .isRequired = true,
                         .help = "the patch, or - to read it from standard input"},
                        option("ttl", "TIME", into(options->ttlSeconds, parseDuration),
                               "delete the value after this time (default: its expiry stays)"),
                        ifVersionOption(options->write),
                        writeReplicasOption(options->write),
                        toggle("json", options->isJson, "print the value with its version")},
            .examples = {{"merge user/1 '{\"city\":\"Oslo\"}'", "set one member"},
                         {"merge user/1 '{\"city\":null}'", "remove it"}},
            .synonyms = {"patch"},
            .run = [options](Session &session) { return runMerge(session, *options); }};
}

} // namespace dynakv::cli
