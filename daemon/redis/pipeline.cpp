// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/pipeline.h"

#include "daemon/redis/key_space.h"

namespace dynakv::redis {
namespace {

constexpr int kRunningMax = 64;
constexpr std::size_t kAnswersMax = 256;
constexpr qsizetype kPipelineBytesMax = qsizetype{1} << 20;
/// Limit for the values that one start() copies from the table.
constexpr qsizetype kReadBytesMax = 256 * 1024;
/// Limit for the commands that share one update.
constexpr qsizetype kSharedBytesMax = core::kLightBytesMax / 2;
/// The space for the reply of a command, besides a value that it may return.
constexpr qsizetype kReplyBytes = 128;
/// The same for a script or a transaction. With a longer reply, it has to run twice.
constexpr qsizetype kHeavyReplyBytes = 512;

qsizetype bytesOf(const Pipeline::Task &task)
{
    const qsizetype lanes = task.wide ? std::ssize(task.wide->keys) + 1 : 1;
    return task.program.key.size() + task.program.commands.size() +
           redis::bytesOf(task.plainWrite) + lanes * Pipeline::kTaskBytes;
}

qsizetype bytesOf(const Publication &each)
{
    return each.channel.size() + each.message.size() + Pipeline::kTaskBytes;
}

/// The number of receivers for each part of an answer, and each Publication::place.
using Receivers = std::map<std::size_t, std::map<qint64, qint64>>;

/// Returns the reply \a part with the numbers of \a receivers in their places.
QByteArray withReceivers(const QByteArray &part, const Receivers::mapped_type &receivers)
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
    return m_answers.size() >= kAnswersMax || m_commandBytes + m_replyBytes >= kPipelineBytesMax;
}

void Pipeline::answer(QByteArrayView reply)
{
    if (isIdle()) {
        m_output += reply;
    } else if (!reply.isEmpty()) {
        m_answers.push_back({.parts = {reply.toByteArray()}, .bytes = reply.size()});
        m_replyBytes += reply.size();
    }
}

void Pipeline::add(std::span<Task> tasks, Join join, const CommandTrace &trace)
{
    if (m_isAbandoned)
        return answer(errorReply(kNoMajority));
    m_answers.push_back({.join = std::move(join),
                         .hasWrite = std::ranges::any_of(tasks, &Task::isWrite),
                         .trace = trace});
    m_answers.back().trace->beginWaiting();
    m_answers.back().trace->isWrite = m_answers.back().hasWrite;
    countWaiting(m_answers.back());
    enter(m_answers.back(), tasks, false);
}

/// Puts the \a tasks of \a answer into their lanes. \a isAtFront: they go behind the first task of
/// each lane, which is about to leave.
void Pipeline::enter(Answer &answer, std::span<Task> tasks, bool isAtFront)
{
    answer.parts.resize(answer.missing = tasks.size());
    answer.isSerial = tasks.front().program.isTransaction && tasks.size() < kBulkCommands;
    const auto place = [&](const QByteArray &key, Waiting &&waiting) {
        Lane &lane = m_lanes[key];
        if (lane.empty())
            m_ready.push_back(key);
        const auto isOther = [&answer](const Waiting &each) { return each.answer != &answer; };
        lane.insert(isAtFront ? std::ranges::find_if(lane, isOther) : lane.end(),
                    std::move(waiting));
    };
    for (std::size_t part = 0; Task & task : tasks) {
        const qsizetype bytes =
            bytesOf(task) + (task.program.isTransaction
                                 ? (kTransactionCopies - 1) * task.program.commands.size()
                                 : 0);
        m_commandBytes += bytes;
        for (const QByteArray &key : task.wide ? task.wide->keys : std::span<QByteArray>()) {
            ++answer.awaitedLanes;
            place(key, {{}, &answer, 0, 0, 0, true});
        }
        const QByteArray key = task.program.key;
        place(key, {std::move(task), &answer, part++, bytes});
    }
}

void Pipeline::countWaiting(Answer &added)
{
    added.number = ++m_lastNumber;
    added.hasTasks = true;
    const int waiting = ++(added.hasWrite ? m_writes : m_reads);
    m_hasBulk = added.isBulk = waiting >= kBulkCommands;
    if (waiting != kBulkCommands)
        return;
    for (Answer &answer : m_answers)
        answer.isBulk |= answer.hasWrite == added.hasWrite;
    unblock();
}

void Pipeline::unblock()
{
    m_ready.insert(m_ready.end(), m_blocked.begin(), m_blocked.end());
    m_blocked.clear();
}

void Pipeline::publish(const QByteArray &channel, const QByteArray &message,
                       const CommandTrace &trace)
{
    m_answers.push_back({.parts = {{}}, .trace = trace, .number = ++m_lastNumber});
    m_answers.back().trace->beginWaiting();
    keep(m_answers.back(), 0, {channel, message, Publication::kWholeReply});
}

void Pipeline::start()
{
    sendMessages();
    std::vector<core::WriteRequest> writes;
    std::vector<QByteArray> replies;
    qsizetype readBytes = 0;
    m_waitsForSpace = false;
    for (; m_running < kRunningMax && readBytes < kReadBytesMax && !m_ready.empty();
         m_ready.pop_front()) {
        Lane &lane = m_lanes[m_ready.front()];
        const Waiting &first = lane.front();
        Answer &answer = *first.answer;
        if (first.isPlaceholder) {
            if (--answer.awaitedLanes == 0)
                unblock();
            continue;
        }
        if ((!answer.isBulk && !isFirst(answer)) || answer.awaitedLanes > 0 ||
            (answer.isSerial && first.part + answer.missing != answer.parts.size())) {
            m_blocked.push_back(m_ready.front());
            continue;
        }
        const bool isRefused = m_isStopping && first.answer->parts.size() == 1;
        core::Change change = lane.size() == 1 && !first.plainWrite.empty() && !isRefused
                                  ? runPlainWrite(first.program, first.plainWrite, m_store.wallMs())
                                  : core::Change{};
        if (change.kind != core::Change::Kind::Value) {
            for (Waiting &task : lane) {
                if (!task.plainWrite.empty())
                    appendCommand(task.program.commands, std::exchange(task.plainWrite, {}));
            }
            const Run run = nextRun(lane);
            const bool mayRun = !isRefused && m_host.reserveReplies(m_replyBytes + run.freeBytes);
            m_waitsForSpace = !mayRun && !isRefused && (m_running > 0 || m_host.hasUnsentReplies());
            if (m_waitsForSpace)
                break;
            ++m_running;
            if (!mayRun) {
                finish({run.key}, {}, isRefused ? kStopping : kNoSpace);
                continue;
            }
            if (!first.isWrite)
                readBytes += first.isHeavy() ? kReadBytesMax : run.freeBytes;
            begin(lane, run);
            continue;
        }
        ++m_running;
        writes.reserve(m_ready.size());
        writes.push_back({.key = m_ready.front(),
                          .value = std::move(change.value),
                          .contentType = std::move(change.contentType),
                          .concern = {core::WriteConcern::Kind::Quorum},
                          .expiresAtMs = change.expiresAtMs});
        replies.push_back(std::move(change.reply));
    }
    if (!writes.empty())
        put(std::move(writes), std::move(replies));
}

/// \a replies: for each write, if it succeeds.
void Pipeline::put(std::vector<core::WriteRequest> writes, std::vector<QByteArray> replies)
{
    std::vector<QByteArray> keys;
    keys.reserve(writes.size());
    for (const core::WriteRequest &write : writes)
        keys.push_back(write.key);
    m_store.write(std::move(writes), [this, keys = std::move(keys), replies = std::move(replies)](
                                         const std::vector<QByteArray> &errors) {
        for (std::size_t i = 0; i < keys.size(); ++i)
            finish({keys[i]}, replies[i], errors[i]);
    });
}

Pipeline::Run Pipeline::nextRun(const Lane &lane) const
{
    const Waiting &first = lane.front();
    const bool mayReturnValue = first.isHeavy() || !first.isWrite;
    qsizetype eachBytes = (first.isHeavy() ? kHeavyReplyBytes : kReplyBytes) +
                          (mayReturnValue ? m_store.valueBytesHere(first.program.key) : 0);
    // A transaction holds its values, and its second run costs much more than that of an update.
    if (first.wide && first.isWrite && !first.wide->together.empty()) {
        const qsizetype commandBytes = mayReturnValue ? first.program.commands.size() : 0;
        eachBytes += std::min(commandBytes + m_store.valueBytesHere(first.wide->together),
                              base::limits::kTransactionBytesMax);
    }
    Run run{first.program.key, 1, eachBytes};
    bool isInOrder = isFirst(*first.answer);
    // Tasks share a run only while their replies are small, so that none is refused for the others.
    for (qsizetype bytes = first.program.commands.size(); run.tasks < lane.size(); ++run.tasks) {
        const Waiting &next = lane[run.tasks];
        const Answer &before = *lane[run.tasks - 1].answer;
        isInOrder &= next.answer == &before ||
                     (before.parts.size() == 1 && next.answer->number == before.number + 1);
        if (!isInOrder && !next.answer->isBulk)
            break;
        bytes += next.program.commands.size();
        if (first.wide || next.wide || next.isPlaceholder || first.isHeavy() || next.isHeavy() ||
            first.isDeletion || next.isDeletion || next.isWrite != first.isWrite ||
            bytes > kSharedBytesMax || run.freeBytes + eachBytes >= base::Reservation::kStepBytes)
            break;
        run.freeBytes += eachBytes;
    }
    run.freeBytes = std::max(run.freeBytes, first.neededBytes);
    return run;
}

/// The protocol is the same for all tasks, because HELLO waits until the pipeline is idle.
void Pipeline::begin(const Lane &lane, const Run &run)
{
    Program program = lane.front().program;
    for (const Waiting &next : std::span(lane).first(run.tasks).subspan(1))
        program.commands += next.program.commands;
    m_replyBytes += run.freeBytes;
    if (lane.front().isWrite)
        program.replyBytesMax = run.freeBytes;
    if (lane.front().wide && !lane.front().wide->together.empty())
        return transact(lane.front(), program, run);
    if (lane.front().isWrite)
        return m_store.update(
            program, [this, run](auto &got, auto &error) { finishWrite(run, got, error); });
    m_store.read(run.key, [this, program, run](const Store::Found &found, auto &error) {
        if (!error.isEmpty())
            return finish(run, {}, error);
        if (!m_isAbandoned)
            finishRead(run, runAsRead(program, found.live(), found.wallMs, found.tagClock));
    });
}

void Pipeline::transact(const Waiting &task, const Program &program, const Run &run)
{
    const Wide &wide = *task.wide;
    m_store.transact({program, wide.prefix, wide.watched}, wide.together, task.isWrite,
                     [this, run](const Store::Transacted &got, const QByteArray &error) {
                         if (m_isAbandoned)
                             return;
                         const Waiting &first = m_lanes[run.key].front();
                         // Without space for its locks, a deletion must still be able to make some.
                         if (first.wide->inSteps &&
                             (got.isBeyondLimit || (first.isDeletion && error.startsWith("OOM"))))
                             goInSteps(run, first.wide->inSteps(first.program, first.wide->prefix));
                         else if (got.isBeyondLimit)
                             finish(run, {}, error + first.wide->hint);
                         else if (first.isWrite || !error.isEmpty())
                             finishWrite(run, got, error);
                         else
                             finishRead(run, got);
                     });
}

/// Gives the places of a transaction, which has changed nothing, to its \a steps.
void Pipeline::goInSteps(const Run &run, Steps steps)
{
    if (!steps.error.isEmpty())
        return finish(run, {}, steps.error);
    const Waiting whole = m_lanes[run.key].front();
    whole.answer->join = std::move(steps.join);
    enter(*whole.answer, steps.tasks, true);
    m_commandBytes -= whole.bytes;
    m_replyBytes -= run.freeBytes;
    leave(run.key, 1);
    m_host.progressed();
}

void Pipeline::finishWrite(const Run &run, const Replies &got, const QByteArray &error)
{
    if (m_isAbandoned)
        return;
    if (!got.otherKeys.empty())
        repeatTogether(run, got.otherKeys);
    else if (got.neededBytes > 0)
        repeat(run, got.neededBytes);
    else
        finish(run, got.replies, error);
}

void Pipeline::finishRead(const Run &run, const std::optional<Replies> &got)
{
    if (!got) {
        // The home has a thread for long programs, and it takes only updates.
        Waiting &transaction = m_lanes[run.key].front();
        transaction.isWrite = true;
        transaction.program.effort = core::Effort::Long;
        repeat(run, 0);
    } else if (!got->otherKeys.empty()) {
        repeatTogether(run, got->otherKeys);
    } else if (m_host.reserveReplies(m_replyBytes - run.freeBytes + got->replies.size())) {
        finish(run, got->replies, {});
    } else {
        repeat(run, got->replies.size());
    }
}

/// Makes a transaction of a task that has used other \a keys than its own.
void Pipeline::repeatTogether(const Run &run, std::vector<QByteArray> keys)
{
    const Waiting &task = m_lanes[run.key].front();
    if (!task.wide)
        return finish(run, {}, kNotKeyByKey);
    for (QByteArray &key : keys) {
        if (key.startsWith(kNoKey)) // See KeyContext::keyOf().
            key = task.wide->prefix + nameOf(key).toByteArray();
    }
    if (run.key != kNoKey)
        keys.push_back(run.key);
    task.wide->together = std::move(keys);
    repeat(run, 0);
}

/// Lets the tasks of a run wait again. It has changed nothing.
void Pipeline::repeat(const Run &run, qsizetype neededBytes)
{
    // A transaction stops at the first reply without space. With spare space it needs few runs.
    m_lanes[run.key].front().neededBytes =
        std::max(neededBytes, std::min(3 * neededBytes, base::limits::kValueBytesMax));
    m_ready.push_front(run.key);
    m_replyBytes -= run.freeBytes;
    --m_running;
    m_host.progressed();
}

void Pipeline::finish(const Run &run, QByteArrayView replies, const QByteArray &error)
{
    if (m_isAbandoned)
        return;
    m_replyBytes -= run.freeBytes;
    std::vector<QByteArrayView> parts = splitReplies(replies);
    std::vector<Publication> messages = takePublications(parts);
    QByteArray failure;
    if (!error.isEmpty() || parts.empty() || parts.size() > run.tasks) {
        failure = errorReply(error.isEmpty() ? "ERR outcome unknown: a member's reply is invalid"
                                             : error);
        parts.assign(run.tasks, failure);
    }
    const Lane &lane = m_lanes[run.key];
    // Only a script or a transaction publishes, and those share no run.
    for (Publication &message : failure.isEmpty() ? messages : std::span<Publication>())
        keep(*lane.front().answer, lane.front().part, std::move(message));
    for (std::size_t i = 0; i < parts.size(); ++i)
        fill(lane[i], parts[i]);
    // A transaction that has failed at one of its keys publishes nothing.
    if (Answer &answer = *lane.front().answer; !answer.error.isEmpty()) {
        for (const auto &[message, part] : std::exchange(answer.messages, {}))
            m_commandBytes -= bytesOf(message);
    }
    leave(run.key, parts.size());
    sendFinished();
    m_host.progressed();
}

/// Ends a run: removes the first \a tasks of the lane of \a key, and their places in other lanes.
void Pipeline::leave(const QByteArray &key, std::size_t tasks)
{
    const auto remove = [this](const QByteArray &name, std::size_t count) {
        const auto at = m_lanes.find(name);
        auto wide = std::move(at->front().wide);
        at->erase(at->begin(), at->begin() + static_cast<std::ptrdiff_t>(count));
        if (at->empty())
            m_lanes.erase(at);
        else
            m_ready.push_back(name);
        return wide;
    };
    if (const auto wide = remove(key, tasks)) {
        for (const QByteArray &other : wide->keys)
            remove(other, 1);
    }
    --m_running;
}

void Pipeline::fill(const Waiting &task, QByteArrayView reply)
{
    Answer &answer = *task.answer;
    m_commandBytes -= task.bytes;
    --answer.missing;
    if (answer.isSerial)
        unblock();
    if (!answer.error.isEmpty())
        return;
    // The other keys of a write may have been changed, whatever the error says.
    const auto fail = [&answer](const QByteArray &error) {
        answer.error = errorReply(answer.hasWrite && answer.parts.size() > 1
                                      ? "ERR outcome unknown: some keys may have been changed; " +
                                            causeOf(error)
                                      : error);
    };
    if ((answer.parts.size() > 1 || answer.join) && reply.startsWith('-')) {
        fail(reply.sliced(1).trimmed().toByteArray());
    } else if (answer.bytes > base::limits::kBatchBytesMax) {
        fail(kReplyTooLarge);
    } else {
        answer.parts[task.part] = reply.toByteArray();
        answer.bytes += reply.size();
        m_replyBytes += reply.size();
    }
}

void Pipeline::keep(Answer &answer, std::size_t part, Publication message)
{
    m_commandBytes += bytesOf(message);
    answer.messages.emplace_back(std::move(message), part);
}

/// Sends the messages of the first answers that have ended, all in one note.
void Pipeline::sendMessages()
{
    if (m_isPublishing || isIdle() || m_answers.front().messages.empty())
        return;
    std::vector<Publication> messages;
    qsizetype bytes = 0;
    for (const Answer &answer : m_answers) {
        if (answer.missing > 0 || bytes >= kPipelineBytesMax)
            break;
        for (const auto &[message, part] : answer.messages)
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
        Receivers receivers;
        for (const auto &[message, part] : std::exchange(answer->messages, {})) {
            m_commandBytes -= bytesOf(message);
            receivers[part][message.place] = counts.front();
            counts = counts.subspan(1);
        }
        for (const auto &[part, ofPart] : receivers)
            answer->parts[part] = withReceivers(answer->parts[part], ofPart);
    }
    sendFinished();
    m_host.progressed();
}

void Pipeline::abandon()
{
    for (Answer &answer : m_answers) {
        if (answer.error.isEmpty() && (answer.missing > 0 || !answer.messages.empty())) {
            answer.error = errorReply(
                answer.hasWrite || !answer.messages.empty()
                    ? "ERR outcome unknown: the command may still take effect; this node reaches "
                      "no majority"
                    : kNoMajority);
        }
        answer.missing = 0;
        answer.messages.clear();
    }
    sendFinished();
    m_isAbandoned = true;
    m_ready.clear();
    m_blocked.clear();
    m_lanes.clear();
}

void Pipeline::sendFinished()
{
    for (; !isIdle() && m_answers.front().missing == 0 && m_answers.front().messages.empty();
         m_answers.pop_front()) {
        const Answer &answer = m_answers.front();
        if (answer.hasTasks)
            --(answer.hasWrite ? m_writes : m_reads);
        unblock();
        m_replyBytes -= answer.bytes;
        const qsizetype begin = m_output.size();
        Reply reply(m_output, false);
        if (!answer.error.isEmpty())
            reply.encoded(answer.error);
        else if (answer.join)
            answer.join(answer.parts, reply);
        else
            reply.encoded(answer.parts.front());
        if (answer.trace)
            m_log.answered(*answer.trace, QByteArrayView(m_output).sliced(begin));
    }
}

} // namespace dynakv::redis
