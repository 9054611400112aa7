// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/command.h"

#include "clients/cli/keys/key_options.h"
#include "clients/cli/keys/value_text.h"
#include "clients/cli/output.h"
#include "shared/base/api/timestamp.h"
#include "shared/client/result_reader.h"
#include "shared/client/watch.h"

#include <QDateTime>
#include <QEventLoop>
#include <QTimer>

#include <memory>
#include <utility>
#include <vector>

namespace dynakv::cli {
namespace {

using client::Event;

/// Interval of checks of the watched node. A node that is cut off keeps the stream open.
constexpr int kNodeCheckMs = 3000;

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
               (event.data.isEmpty() ? "null" : text::toJsonLine(event.data)) + "}\n";
    }
    if (event.name == "reset")
        return "reset: some changes may be missing; list the keys again\n";
    const auto data = text::parseJsonObject(event.data);
    const auto members = data ? *data : std::vector<text::JsonMember>();
    const auto changedMs = base::api::timestampFromText(text::stringMember(members, "updated_at"));
    QByteArray line =
        timeText(changedMs && event.name != "expire" ? *changedMs
                                                     : QDateTime::currentMSecsSinceEpoch()) +
        "  " + event.name.leftJustified(6) + "  " + keyText(bytesMember(members, "key"));
    Response response;
    response.body = event.data;
    if (const auto value = client::readValue(response); value && options.hasValues)
        line += '\t' + oneLine(plainBytes(*value));
    return line + '\n';
}

/// Prints the changes at the node in use, and has the client leave a node that misses writes.
class ChangePrinter
{
public:
    ChangePrinter(Session &session, const WatchOptions &options, qint64 startMs)
        : m_client(session.client())
        , m_options(options)
        , m_watch(
              m_client, session.prefixToRead(options.prefix), options.hasValues,
              [this](const Event &event) { take(event); }, startMs)
    {
    }

    ExitCode run()
    {
        check();
        return static_cast<ExitCode>(m_loop.exec());
    }

private:
    void take(const Event &event);
    void check();
    void warn(const QByteArray &text);

    client::RestClient &m_client;
    WatchOptions m_options; ///< Its count goes down.
    QEventLoop m_loop;
    client::Watch m_watch;
    bool m_isStreaming = false;
    bool m_hasWarned = false;
};

void ChangePrinter::take(const Event &event)
{
    if (m_options.count == 0)
        return;
    const bool wasStreaming = std::exchange(m_isStreaming, event.name != "error");
    if (m_watch.refusal().status != 0)
        return m_loop.exit(static_cast<int>(fail(m_watch.refusal())));
    if (!m_isStreaming && !wasStreaming && !event.data.isEmpty())
        warn("not watching, trying again: " + event.data);
    if (!m_isStreaming || event.name == "bookmark")
        return;
    print(lineOf(event, m_options));
    if (--m_options.count == 0)
        m_loop.exit(static_cast<int>(ExitCode::Done));
}

void ChangePrinter::check()
{
    const auto then = [this](const client::Result<base::api::ClusterStatus> &answer) {
        const QByteArray node = answer.node.toString();
        if (!answer.ok())
            warn("changes may come late: " + answer.failure.message);
        else if (isCutOff(*answer.value))
            warn("changes may come late: " + node + " is cut off from other members");
        else if (answer.value->self().has("behind"))
            warn("changes may come late: " + node + " lacks recent writes");
        else if (m_isStreaming && std::exchange(m_hasWarned, false))
            printNote("watching at " + node);
        QTimer::singleShot(kNodeCheckMs, &m_loop, [this] { check(); });
    };
    m_client.cluster(&m_loop, then, true);
}

void ChangePrinter::warn(const QByteArray &text)
{
    if (!std::exchange(m_hasWarned, true))
        printNote("warning: " + text);
}

ExitCode runWatch(Session &session, const WatchOptions &options)
{
    const Response found = session.askCluster();
    const auto status = client::readCluster(found);
    if (!isDone(found) || !status)
        return isDone(found) ? failToRead(found, status.error()) : fail(found);
    if (status->state == "left")
        return failAsLeft(found.node);
    return ChangePrinter(session, options, status->timeMs).run();
}

} // namespace

Command watchCommand()
{
    const auto options = std::make_shared<WatchOptions>();
    return {.name = "watch",
            .summary = "print changes of keys as they happen",
            .details =
                "Runs until Ctrl-C. If its node fails, is cut off or falls behind, it continues at "
                "another one,\nwhich may repeat changes that were printed already.",
            .options = {prefixOption(options->prefix),
                        toggle("values", options->hasValues,
                               "print the new values too, up to 64 KiB each"),
                        option("count", "N", into(options->count, parseCount),
                               "end after N changes or resets"),
                        toggle("json", options->isJson, "print a JSON object per line")},
            .examples = {{"watch", "all changes"},
                         {"watch user/ --values", "changes of some keys, with the new values"},
                         {"watch jobs/ --count 1", "wait for the next change"}},
            .synonyms = {"subscribe", "follow", "tail", "monitor", "events"},
            .run = [options](Session &session) { return runWatch(session, *options); }};
}

} // namespace dynakv::cli
