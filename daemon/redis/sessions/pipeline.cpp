// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/sessions/pipeline.h"

#include "daemon/redis/protocol/key_space.h"
#include "shared/base/monotonic_clock.h"

/// The order of replies and messages. The runs are in pipeline_runs.cpp.
namespace dynakv::redis {
namespace {

constexpr qsizetype kPipelineBytesMax = qsizetype{1} << 20;

qsizetype bytesOf(const Task &task)
{
    const qsizetype keys =
        task.wide ? std::ssize(task.wide->keys) + std::ssize(task.wide->likelyKeys) : 0;
    return task.program.key.size() +
           task.program.commands.size() *
               (task.program.isTransaction ? Task::kTransactionCopies : 1) +
           redis::bytesOf(task.plainWrite) + redis::bytesOf(task.program.script) +
           std::max<qsizetype>(keys, 1) * Task::kBytes;
}

qsizetype bytesOf(const Publication &each)
{
    return each.channel.size() + each.message.size() + Task::kBytes;
}

/// Returns \a part with the numbers of \a receivers in their places, see Publication::place.
QByteArray withReceivers(const QByteArray &part, const std::map<qint64, qint64> &receivers)
{
    QByteArray filled;
    Reply reply(filled, false);
    if (receivers.contains(Publication::kWholeReply)) {
        reply.integer(receivers.at(Publication::kWholeReply));
        return filled;
    }
    const auto elements =
        receivers.rbegin()->first >= 0 ? elementsOf(part) : std::vector<QByteArrayView>();
    if (elements.empty())
        return part;
    reply.array(std::ssize(elements));
    for (qint64 place = 0; const QByteArrayView element : elements) {
        if (const auto found = receivers.find(place++); found != receivers.end())
            reply.integer(found->second);
        else
            reply.encoded(element);
    }
    return filled;
}

} // namespace

Pipeline::Pipeline(Store &store, QByteArray &output, PipelineHost &host, CommandLog &log)
    : m_store(store)
    , m_output(output)
    , m_host(host)
    , m_log(log)
{
}

bool Pipeline::isFull() const
{
    return m_answers.size() >= kAnswersMax || m_commandBytes + replyBytes() >= kPipelineBytesMax;
}

void Pipeline::answer(QByteArrayView reply)
{
    if (isIdle()) {
        m_output += reply;
    } else if (!reply.isEmpty()) {
        m_answers.push_back({reply.toByteArray()});
        m_replyBytes += reply.size();
    }
}

void Pipeline::add(Task task, const CommandTrace &trace)
{
    if (m_isAbandoned)
        return answer(errorReply(kNoMajority));
    Answer &added =
        m_answers.emplace_back(Answer{.trace = trace, .isMissing = true, .hasWrite = task.isWrite});
    added.trace->beginWaiting();
    added.trace->isWrite = task.isWrite;
    if (trace.name.isEmpty() && !task.program.key.isEmpty()) // EXEC has no key of its own.
        added.trace->name = QByteArrayView(nameOf(task.program.key)).toByteArray();
    const qsizetype bytes = bytesOf(task);
    m_commandBytes += bytes;
    m_tasks.push_back({std::move(task), &added, bytes});
}

void Pipeline::publish(const QByteArray &channel, const QByteArray &message,
                       const CommandTrace &trace)
{
    m_answers.push_back({.trace = trace});
    m_answers.back().trace->beginWaiting();
    keep(m_answers.back(), {channel, message, Publication::kWholeReply});
}

void Pipeline::start()
{
    sendMessages();
    m_waitsForSpace = false;
    while (m_run.tasks == 0 && hasTasks() && m_tasks.front().answer == &m_answers.front()) {
        Run run = nextRun();
        const auto reserves = [this](const Run &next) {
            return !m_isStopping && m_host.reserveReplies(m_replyBytes + next.freeBytes);
        };
        bool mayRun = reserves(run);
        if (!mayRun && run.tasks > 1) { // No task is refused for the others.
            run = {Run::Way::OneKey, 1, replyBytesOf(m_tasks.front())};
            mayRun = reserves(run);
        }
        m_waitsForSpace = !mayRun && !m_isStopping && m_host.hasUnsentReplies();
        if (m_waitsForSpace)
            return;
        m_run = run;
        const qint64 nowUs = base::monotonicUs();
        for (std::size_t i = 0; i < run.tasks; ++i)
            m_tasks[i].answer->trace->beginRun(nowUs);
        const auto &wide = m_tasks.front().wide;
        if (!mayRun)
            fail(m_isStopping ? kStopping : kNoSpace);
        else if (run.way == Run::Way::Transaction || (wide && wide->isTransaction))
            transact();
        else if (!put())
            beginOnKey();
    }
}

/// Ends the run, and gives each of its tasks the \a error.
void Pipeline::fail(const Error &error)
{
    if (!Store::isWorthRepeating(error, m_tasks.front().longWaits)) {
        for (std::size_t i = 0; i < m_run.tasks; ++i)
            failFirst(error);
    }
    endRun();
}

/// Ends the first tasks with the \a replies of their program.
void Pipeline::fill(QByteArrayView replies, const ErrorNotes &notes)
{
    std::vector<QByteArrayView> parts = splitReplies(replies);
    std::vector<Publication> messages = takePublications(parts);
    if (parts.empty() || parts.size() > m_run.tasks) {
        for (std::size_t i = 0; i < m_run.tasks; ++i)
            failFirst(Error::unknown("a member's reply is invalid"));
        return;
    }
    // Only a script or a transaction publishes, and those share no program.
    for (Publication &message : messages)
        keep(*m_tasks.front().answer, std::move(message));
    for (std::size_t i = 0; i < parts.size(); ++i)
        fillFirst(parts[i].toByteArray(), notes.of(i));
}

void Pipeline::failFirst(const Error &error)
{
    fillFirst(errorReply(error), {ErrorNote::of(error)});
}

void Pipeline::fillFirst(QByteArray reply, std::vector<ErrorNote> notes)
{
    const Waiting &task = m_tasks.front();
    if (task.whenDone)
        task.whenDone(reply);
    m_commandBytes -= task.bytes;
    m_replyBytes += reply.size();
    task.answer->reply = std::move(reply);
    task.answer->notes = std::move(notes);
    task.answer->isMissing = false;
    m_tasks.pop_front();
}

/// The tasks of the run that have no reply wait again.
void Pipeline::endRun()
{
    m_stepsMax = std::min(m_stepsMax + m_stepsMax / 8 + 1, kAnswersMax);
    m_run = {};
    sendFinished();
    m_host.progressed();
}

void Pipeline::keep(Answer &answer, Publication message)
{
    m_commandBytes += bytesOf(message);
    answer.messages.push_back(std::move(message));
}

/// Sends the messages of the first answers that have ended, all in one note.
void Pipeline::sendMessages()
{
    if (m_isPublishing || isIdle() || m_answers.front().messages.empty())
        return;
    std::vector<Publication> messages;
    qsizetype bytes = 0;
    for (const Answer &answer : m_answers) {
        if (answer.isMissing || bytes >= kPipelineBytesMax)
            break;
        for (const Publication &message : answer.messages)
            bytes += bytesOf(messages.emplace_back(message));
    }
    m_isPublishing = !messages.empty();
    if (m_isPublishing)
        m_store.publish(messages, [this](const auto &counts) { countReceivers(counts); });
}

void Pipeline::countReceivers(std::span<const qint64> counts)
{
    m_isPublishing = false;
    for (auto answer = m_answers.begin(); !counts.empty() && answer != m_answers.end(); ++answer) {
        std::map<qint64, qint64> receivers;
        for (const Publication &message : std::exchange(answer->messages, {})) {
            m_commandBytes -= bytesOf(message);
            receivers[message.place] = counts.front();
            counts = counts.subspan(1);
        }
        if (receivers.empty())
            continue;
        m_replyBytes -= answer->reply.size();
        answer->reply = withReceivers(answer->reply, receivers);
        m_replyBytes += answer->reply.size();
    }
    sendFinished();
    m_host.progressed();
}

void Pipeline::abandon()
{
    for (Answer &answer : m_answers) {
        if (answer.isMissing || !answer.messages.empty()) {
            m_replyBytes -= answer.reply.size();
            const Error error =
                answer.hasWrite || !answer.messages.empty()
                    ? Error::unknown(
                          "the command may still take effect; this node reaches no majority")
                    : kNoMajority;
            answer.reply = errorReply(error);
            answer.notes = {ErrorNote::of(error)};
            m_replyBytes += answer.reply.size();
        }
        answer.isMissing = false;
        answer.messages.clear();
    }
    for (const Waiting &task : std::exchange(m_tasks, {})) {
        if (task.whenDone)
            task.whenDone({});
    }
    sendFinished();
    m_isAbandoned = true;
}

void Pipeline::sendFinished()
{
    for (; !isIdle() && !m_answers.front().isMissing && m_answers.front().messages.empty();
         m_answers.pop_front()) {
        const Answer &answer = m_answers.front();
        m_replyBytes -= answer.reply.size();
        m_output += answer.reply;
        if (answer.trace)
            m_log.answered(*answer.trace, answer.reply, answer.notes);
    }
}

} // namespace dynakv::redis
