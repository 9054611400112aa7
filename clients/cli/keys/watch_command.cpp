// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/command.h"

#include "clients/cli/keys/key_options.h"
#include "clients/cli/keys/value_text.h"
#include "clients/cli/output.h"
#include "shared/base/api/timestamp.h"
#include "shared/client/answer_reader.h"
#include "shared/client/watch.h"

#include <QDateTime>
#include <QEventLoop>
#include <QTimer>

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace dynakv::cli {
namespace {

using client::Event;

constexpr int kReconnectPauseMs = 500;
/// Interval of checks of the watched node. A node that is cut off keeps the stream open.
constexpr int kNodeCheckMs = 3000;
constexpr std::size_t kChecksAtOnceMax = 8;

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
    Exchange exchange;
    exchange.body = event.data;
    if (const auto value = client::readValue(exchange); value && options.hasValues)
        line += '\t' + oneLine(plainBytes(*value));
    return line + '\n';
}

/// Prints the changes at one node. Moves to another node if that one fails or is cut off.
class ChangePrinter
{
public:
    ChangePrinter(const Session &session, WatchOptions options);

    ExitCode run(const base::Endpoint &first, const base::api::ClusterStatus &status);

private:
    void learnMembers(const base::api::ClusterStatus &status, const base::Endpoint &asked);
    void follow(std::size_t index);
    std::size_t nextNode();
    bool printEvents(const base::Result<std::vector<Event>> &events);
    void onEnd(const Exchange &exchange);
    void check(std::size_t step);
    void warn(const QByteArray &why);
    void end(ExitCode code) { m_loop.exit(static_cast<int>(code)); }

    WatchOptions m_options; ///< Its count goes down.
    Access m_access;
    std::vector<base::Endpoint> m_nodes; ///< The named nodes, then all members that were seen.
    std::vector<std::unique_ptr<client::RestClient>> m_clients; ///< One for each node.
    std::vector<base::Endpoint> m_members; ///< As the last healthy node has named them.
    std::size_t m_memberTurn = 0;
    std::size_t m_checkTurn = 0;
    QEventLoop m_loop;
    std::size_t m_index = 0;                   ///< The watched node.
    std::optional<std::size_t> m_lastStreamed; ///< The node that has sent the last stream.
    std::size_t m_otherClusters = 0;           ///< Tries in a row that reached another cluster.
    QByteArray m_streamingId;                  ///< The node at the other end of the stream.
    QByteArray m_lastId;
    qint64 m_startMs = 0; ///< By the clock of the first node.
    bool m_isStreaming = false;
    bool m_hasWarned = false;
    std::unique_ptr<QObject> m_context; ///< Deleting it ends the stream and its checks.
};

ChangePrinter::ChangePrinter(const Session &session, WatchOptions options)
    : m_options(std::move(options))
    , m_access(session.access())
    , m_nodes(session.nodes())
{
    m_options.prefix = session.prefixToRead(m_options.prefix);
}

void ChangePrinter::learnMembers(const base::api::ClusterStatus &status,
                                 const base::Endpoint &asked)
{
    m_members.clear();
    addMembers(m_members, status, asked);
    addMembers(m_nodes, status, asked);
    while (m_clients.size() < m_nodes.size()) {
        Access access = m_access;
        access.nodes = {m_nodes[m_clients.size()]};
        // Another cluster can run at a member's address later, or at the same one on this machine.
        if (m_clients.size() >= m_access.nodes.size())
            access.cluster = status.clusterId;
        m_clients.emplace_back(makeClient(access))->lookUpNames();
    }
}

ExitCode ChangePrinter::run(const base::Endpoint &first, const base::api::ClusterStatus &status)
{
    m_startMs = status.timeMs;
    learnMembers(status, first);
    follow(static_cast<std::size_t>(std::ranges::find(m_nodes, first) - m_nodes.begin()));
    return static_cast<ExitCode>(m_loop.exec());
}

void ChangePrinter::follow(std::size_t index)
{
    m_context = std::make_unique<QObject>();
    m_index = index;
    m_isStreaming = false;
    auto wanted = client::watchRequest(m_options.prefix, m_options.hasValues, m_lastId);
    addParameter(wanted.target, "since", QByteArray::number(m_startMs));
    wanted.onStream = [this](const QByteArray &nodeId) { m_streamingId = nodeId; };
    wanted.sink = [this, reader = client::EventReader()](const QByteArray &piece) mutable {
        return printEvents(reader.read(piece));
    };
    m_clients[m_index]->ask(std::move(wanted), m_context.get(),
                            [this](const Exchange &exchange) { onEnd(exchange); });
    check(0);
}

/// Returns the node to try after a failure. The named nodes come again after each other member:
/// behind a load balancer, the members cannot be reached.
std::size_t ChangePrinter::nextNode()
{
    const std::size_t named = m_access.nodes.size();
    if (m_index + 1 != named || m_members.empty())
        return m_index < named ? (m_index + 1) % named : 0;
    const base::Endpoint &member = m_members[m_memberTurn++ % m_members.size()];
    return static_cast<std::size_t>(std::ranges::find(m_nodes, member) - m_nodes.begin());
}

bool ChangePrinter::printEvents(const base::Result<std::vector<Event>> &events)
{
    if (!events) {
        warn(events.error().message);
        return false;
    }
    m_isStreaming = true;
    m_lastStreamed = m_index;
    for (const Event &event : *events) {
        m_lastId = event.id;
        if (event.name == "bookmark" || m_options.count == 0)
            continue;
        print(lineOf(event, m_options));
        --m_options.count;
    }
    return m_options.count != 0;
}

void ChangePrinter::onEnd(const Exchange &exchange)
{
    if (m_options.count == 0)
        return end(ExitCode::Done);
    const bool isOtherCluster = exchange.status == client::kOtherCluster;
    const bool isNamed = m_index < m_access.nodes.size();
    if (isNamed || m_isStreaming)
        m_otherClusters = isOtherCluster ? m_otherClusters + 1 : 0;
    const std::size_t triesMax = m_access.nodes.size() * std::max<std::size_t>(m_members.size(), 1);
    // A member that has never streamed may be a node of a cluster with another secret.
    const bool isRefused = exchange.status / 100 == 4 && (isNamed || m_index == m_lastStreamed);
    if (isOtherCluster ? m_otherClusters > triesMax : isRefused)
        return end(fail(exchange));
    // After a stream, the same node comes first, because another one repeats changes.
    const bool wasStreaming = std::exchange(m_isStreaming, false);
    if (!wasStreaming && !exchange.failure.message.isEmpty())
        warn(exchange.failure.message);
    QTimer::singleShot(kReconnectPauseMs, m_context.get(),
                       [this, wasStreaming] { follow(wasStreaming ? m_index : nextNode()); });
}

/// Checks the node \a step places after the watched one. If the watched node has a problem, several
/// others are checked at once, because each dead address costs a time-out.
void ChangePrinter::check(std::size_t step)
{
    const std::size_t index = (m_index + step) % m_nodes.size();
    m_clients[index]->askStatus(m_context.get(), [this, step, index](const Exchange &exchange) {
        const auto status = client::readCluster(exchange);
        const bool isHealthy = status && client::isCurrent(*status);
        if (isHealthy)
            learnMembers(*status, exchange.node);
        if (isHealthy &&
            (step > 0 || (m_isStreaming && client::isBetterThanWatched(*status, m_streamingId))))
            return follow(index);
        if (step > 0)
            return;
        if (m_isStreaming && isHealthy && std::exchange(m_hasWarned, false))
            printNote("watching at " + m_nodes[m_index].toString());
        if (exchange.status == 0)
            warn(exchange.failure.message);
        if (status && isCutOff(*status))
            warn(m_nodes[m_index].toString() + " is cut off from other members");
        if (status && status->self().has("behind"))
            warn(m_nodes[m_index].toString() + " lacks recent writes");
        const std::size_t others = isHealthy ? 0 : m_nodes.size() - 1;
        for (std::size_t i = 0; i < std::min(others, kChecksAtOnceMax); ++i)
            check(1 + m_checkTurn++ % others);
        QTimer::singleShot(kNodeCheckMs, m_context.get(), [this] { check(0); });
    });
}

void ChangePrinter::warn(const QByteArray &why)
{
    if (!std::exchange(m_hasWarned, true))
        printNote((m_isStreaming ? "warning: changes may come late: "
                                 : "warning: not watching, trying again: ") +
                  why);
}

ExitCode runWatch(Session &session, const WatchOptions &options)
{
    const Exchange found = session.askCluster();
    const auto status = client::readCluster(found);
    if (!isDone(found) || !status)
        return isDone(found) ? failToRead(found, status.error()) : fail(found);
    if (status->state == "left")
        return failAsLeft(found.node);
    return ChangePrinter(session, options).run(found.node, *status);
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
