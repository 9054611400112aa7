// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cli/command.h"

#include "daemon/cli/key_options.h"
#include "daemon/cli/output.h"
#include "daemon/cli/value_text.h"
#include "shared/base/api/timestamp.h"
#include "shared/client/answer_reader.h"
#include "shared/client/event_reader.h"

#include <QDateTime>
#include <QThread>

#include <memory>

namespace dynakv::cli {
namespace {

using client::Event;

constexpr unsigned long kReconnectPauseMs = 500;
/// How often to look for a node before giving up.
constexpr int kAttemptsMax = 60;

struct WatchOptions
{
    QByteArray prefix = {};
    qint64 count = -1; ///< -1: until it is interrupted.
    bool hasValues = false;
    bool isJson = false;
};

QByteArray lineOf(const Event &event, const WatchOptions &options)
{
    if (options.isJson) {
        return R"({"event":")" + event.name + R"(","data":)" +
               (event.data.isEmpty() ? "null" : QByteArray(event.data).replace('\n', ' ')) + "}\n";
    }
    if (event.name == "reset")
        return "reset: some changes may be missing; list the keys again\n";
    const auto data = text::parseJsonObject(event.data);
    const auto members = data ? *data : std::vector<text::JsonMember>();
    const auto changedMs = base::api::timestampFromText(text::stringMember(members, "updated_at"));
    QByteArray line = timeText(changedMs ? *changedMs : QDateTime::currentMSecsSinceEpoch()) +
                      "  " + event.name.leftJustified(6) + "  " +
                      keyText(bytesMember(members, "key"));
    Exchange exchange;
    exchange.body = event.data;
    if (const auto value = client::readValue(exchange); value && options.hasValues)
        line += '\t' + oneLine(plainBytes(*value));
    return line + '\n';
}

ExitCode runWatch(Session &session, const WatchOptions &options)
{
    qint64 left = options.count;
    QByteArray lastId;
    Exchange exchange;
    for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
        client::EventReader reader;
        QByteArray target = "/v1/watch";
        addParameter(target, "prefix", session.prefixToRead(options.prefix));
        addParameter(target, "values", options.hasValues ? "true" : "");
        addParameter(target, "after", lastId);
        client::Request wanted = request(Method::Get, target);
        wanted.sink = [&](const QByteArray &piece) {
            const auto events = reader.read(piece);
            if (!events) {
                printNote(events.error().message);
                return false;
            }
            for (const Event &event : *events) {
                attempt = 0;
                lastId = event.id;
                if (event.name == "bookmark" || left == 0)
                    continue;
                print(lineOf(event, options));
                --left;
            }
            return left != 0;
        };
        exchange = session.ask(wanted);
        if (left == 0)
            return ExitCode::Done;
        // A node that stops ends the stream. Another one continues it after the last event.
        const bool isRefused = exchange.status >= 400 && exchange.status != client::kUnavailable;
        if (isRefused || (lastId.isEmpty() && !isDone(exchange)))
            return fail(exchange);
        QThread::msleep(kReconnectPauseMs);
    }
    return fail(exchange);
}

} // namespace

Command watchCommand()
{
    const auto options = std::make_shared<WatchOptions>();
    return {
        .name = "watch",
        .summary = "print changes of keys as they happen",
        .details = "Runs until Ctrl-C. If its node fails, it continues at another one, which may "
                   "repeat the\nchanges of the last minutes.",
        .options = {prefixOption(options->prefix),
                    toggle("values", options->hasValues,
                           "print the new values too, up to 64 KiB each"),
                    option("count", "N", into(options->count, parseCount), "end after N changes"),
                    toggle("json", options->isJson, "print a JSON object per line")},
        .examples = {{"watch", "all changes"},
                     {"watch user/ --values", "changes of some keys, with the new values"},
                     {"watch jobs/ --count 1", "wait for the next change"}},
        .synonyms = {"subscribe", "follow", "tail", "monitor", "events"},
        .run = [options](Session &session) { return runWatch(session, *options); }};
}

} // namespace dynakv::cli
