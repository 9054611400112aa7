// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/channels/channels.h"

#include "daemon/core/data/message.h"
#include "daemon/redis/channels/channel_names.h"
#include "daemon/redis/protocol/command_reader.h"
#include "daemon/redis/protocol/glob.h"
#include "shared/base/mailbox.h"

namespace dynakv::redis {
namespace {

/// Notes and their answers have the form of a command. Only an empty text is no list of words.
Args wordsOfNote(const QByteArray &note)
{
    return CommandReader(note).next(core::kFrameBytesMax).value_or(Args());
}

/// A node without subscribers can answer such a note without its thread: no count means zero.
bool isPublication(const QByteArray &note)
{
    return QByteArrayView(note).sliced(note.indexOf('\n') + 1).startsWith("$7\r\npublish\r\n");
}

/// Publishes \a words, which are channels and messages in turn. Neighbours on one channel are
/// encoded together, so a subscriber gets a whole pipeline in one step.
Args publishHere(std::span<const QByteArray> words, Subscriptions &subscriptions)
{
    // Each message repeats the pattern, and the limit is checked only after the encoding.
    constexpr std::size_t kNeighboursMax = 256;
    Args counts;
    while (words.size() >= 2) {
        const QByteArray channel = words[0];
        Args messages;
        for (; words.size() >= 2 && words[0] == channel && messages.size() < kNeighboursMax;
             words = words.subspan(2))
            messages.push_back(words[1]);
        const qint64 receivers = subscriptions.publish(channel, messages, keyOfChannel(channel));
        counts.insert(counts.end(), messages.size(), QByteArray::number(receivers));
    }
    return counts;
}

/// Returns nothing if a member has too many names.
std::optional<std::set<QByteArray>> namesIn(const std::vector<QByteArray> &answers)
{
    std::set<QByteArray> names;
    for (const QByteArray &each : answers) {
        if (each.isEmpty())
            return std::nullopt;
        const Args words = wordsOfNote(each);
        names.insert(words.begin(), words.end());
    }
    return names;
}

} // namespace

Channels::Channels(const table::Table &table, core::Coordinator &node,
                   std::function<qint64()> wallMs, std::shared_ptr<Audience> all)
    : audience(std::move(all))
    , m_node(node)
    , m_wallMs(wallMs)
    , m_notifications(table, node, std::move(wallMs), subscriptions, m_gate)
    , m_waiters(table, m_gate)
{
    subscriptions.onNotifications = [this](bool areWanted) { m_notifications.want(areWanted); };
    subscriptions.onChange = std::bind_front(&SubscriberReports::changed, &m_reports);
}

void Channels::tick()
{
    m_notifications.tick();
    m_waiters.tick();
    m_reports.tick();
    audience->forgetSilentNodes();
}

void Channels::run(const std::function<void()> &task)
{
    m_thread.post([task] {
        const base::Wakes
            wakes; // The threads of the subscribers start when all have their message.
        task();
    });
}

QByteArray Channels::answer(const QByteArray &body)
{
    const Args request = wordsOfNote(body);
    const QByteArray kind = request.empty() ? QByteArray() : request[0];
    Args words;
    if (kind == "publish") {
        words = publishHere(std::span(request).subspan(1), subscriptions);
    } else if (kind == "numsub") {
        for (const QByteArray &channel : std::span(request).subspan(1))
            words.push_back(QByteArray::number(subscriptions.subscribersOf(channel)));
    } else if (kind == "channels" && request.size() == 2) {
        words = subscriptions.names(false);
        std::erase_if(words, [&](const auto &each) { return !matchesGlob(request[1], each); });
    } else if (kind == "patterns") {
        words = subscriptions.names(true);
    } else if (kind == "clients" || kind == "kill") {
        words = clients.select(std::span(request).subspan(1), m_wallMs(), kind == "kill");
    } else if (kind == "slowlog") {
        const auto view = m_node.clusterView();
        const auto self = std::ranges::find(view->members, true, &core::MemberView::isSelf);
        words = slowLog.answer(std::span(request).subspan(1),
                               self == view->members.end() ? QByteArray() : self->address);
    } else if (kind == SubscriberReports::kNote) {
        if (!audience->takeReport(std::span(request).subspan(1)))
            words = {SubscriberReports::kMissed};
    }
    QByteArray text;
    if (bytesOf(words) < core::Broadcaster::kAnswerBytesMax)
        appendCommand(text, words);
    return text;
}

void Channels::hear(core::HeardNotes notes, const core::Broadcaster::TakeAnswers &reply)
{
    if (std::ranges::all_of(notes.bodies, isPublication) && subscriptions.isSurelyEmpty())
        return reply(std::vector(notes.bodies.size(), QByteArray("*0\r\n")));
    run([this, notes = std::move(notes), reply] {
        for (const QByteArray &channel : notes.missedTopics)
            subscriptions.miss(channel);
        if (notes.hasMissedOthers) {
            subscriptions.miss(
                [](const QByteArray &name, bool) { return !isChannelOfNodes(name); });
        }
        std::vector<QByteArray> answers;
        answers.reserve(notes.bodies.size());
        for (const QByteArray &body : notes.bodies)
            answers.push_back(answer(body));
        reply(std::move(answers));
    });
}

void Channels::askAll(const Args &request, std::vector<QByteArray> topics,
                      core::Broadcaster::TakeAnswers then)
{
    struct Gathered
    {
        std::mutex mutex;
        std::vector<QByteArray> answers;
        int missing = 1;
    };
    const bool hasOthers = members != nullptr && m_node.clusterView()->members.size() > 1;
    const auto all = std::make_shared<Gathered>();
    all->missing += hasOthers ? 1 : 0;
    const auto take = [all, then = std::move(then)](const std::vector<QByteArray> &answers) {
        const std::scoped_lock lock(all->mutex);
        all->answers.insert(all->answers.end(), answers.begin(), answers.end());
        if (--all->missing == 0)
            then(std::move(all->answers));
    };
    QByteArray body;
    appendCommand(body, request);
    if (hasOthers)
        members->broadcast({body, std::move(topics)}, take);
    if (isPublication(body) && subscriptions.isSurelyEmpty())
        return take({});
    run([this, body, take] { take({answer(body)}); });
}

void Channels::count(const Args &request, std::vector<QByteArray> topics, std::size_t size,
                     Counts then)
{
    askAll(request, std::move(topics), [size, then = std::move(then)](const auto &answers) {
        std::vector<qint64> sums(size);
        for (const QByteArray &each : answers) {
            const Args counts = wordsOfNote(each);
            for (std::size_t i = 0; i < std::min(size, counts.size()); ++i)
                sums[i] += counts[i].toUInt();
        }
        then(std::move(sums));
    });
}

/// Each member can answer with megabytes, so only one such question is under way.
void Channels::list(const Args &request, Names then)
{
    run([this, request, then = std::move(then)] {
        m_questions.emplace_back(request, then);
        if (m_questions.size() == 1)
            askFirstQuestion();
    });
}

void Channels::askFirstQuestion()
{
    askAll(m_questions.front().first, {}, [this](const std::vector<QByteArray> &answers) {
        run([this, answers] {
            m_questions.front().second(namesIn(answers));
            m_questions.pop_front();
            if (!m_questions.empty())
                askFirstQuestion();
        });
    });
}

void Channels::publish(std::span<const Publication> messages, Counts then)
{
    Args request{"publish"};
    std::vector<QByteArray> topics;
    for (const Publication &each : messages) {
        request.insert(request.end(), {each.channel, each.message});
        if (topics.empty() || topics.back() != each.channel)
            topics.push_back(each.channel);
    }
    count(request, std::move(topics), messages.size(), std::move(then));
}

void Channels::countSubscribers(std::span<const QByteArray> channels, Counts then)
{
    Args request{"numsub"};
    request.insert(request.end(), channels.begin(), channels.end());
    count(request, {}, channels.size(), std::move(then));
}

void Channels::listChannels(const QByteArray &pattern, Names then)
{
    list({"channels", pattern}, std::move(then));
}

void Channels::selectClients(const Args &filters, bool kills, Names then)
{
    Args request{kills ? "kill" : "clients"};
    request.insert(request.end(), filters.begin(), filters.end());
    list(request, std::move(then));
}

void Channels::askSlowLogs(Args request, Names then)
{
    request.insert(request.begin(), "slowlog");
    list(request, std::move(then));
}

void Channels::listPatterns(Names then)
{
    list({"patterns"}, std::move(then));
}

} // namespace dynakv::redis
