// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/pipeline.h"

namespace dynakv::redis {
namespace {

constexpr int kRunningMax = 64;
constexpr std::size_t kAnswersMax = 256;
constexpr qsizetype kPipelineBytesMax = qsizetype{1} << 20;
/// Limit for the values that one start() copies from the table.
constexpr qsizetype kReadBytesMax = 256 * 1024;
/// Limit for the commands that share one update.
constexpr qsizetype kSharedBytesMax = 16 * 1024;

qsizetype bytesOf(const Pipeline::Task &task)
{
    constexpr qsizetype kOverheadBytes = 400;
    return task.program.key.size() + task.program.commands.size() + kOverheadBytes;
}

} // namespace

Pipeline::Pipeline(Store &store, QByteArray &output, std::function<void()> progressed)
    : m_store(store)
    , m_output(output)
    , m_progressed(std::move(progressed))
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

void Pipeline::add(std::span<Task> tasks, Join join)
{
    m_answers.push_back({std::vector<QByteArray>(tasks.size()), tasks.size(), join});
    for (std::size_t part = 0; Task & task : tasks) {
        m_commandBytes += bytesOf(task);
        Lane &lane = m_lanes[task.program.key];
        if (lane.empty())
            m_ready.push_back(task.program.key);
        lane.push_back({std::move(task), &m_answers.back(), part++});
    }
}

void Pipeline::start(const core::Author &author)
{
    std::vector<core::WriteRequest> writes;
    std::vector<QByteArray> replies;
    qsizetype readBytes = 0;
    for (; m_running < kRunningMax && readBytes < kReadBytesMax && !m_ready.empty();
         m_ready.pop_front()) {
        ++m_running;
        const Lane &lane = m_lanes[m_ready.front()];
        if (m_isStopping && lane.front().answer->parts.size() == 1) {
            finish(m_ready.front(), 1, {}, kStopping);
            continue;
        }
        core::Change change = lane.size() == 1 && lane.front().isPlain
                                  ? runProgram(lane.front().program, nullptr, m_store.wallMs())
                                  : core::Change{};
        if (change.kind != core::Change::Kind::Value) {
            readBytes += run(lane, author);
            continue;
        }
        writes.push_back({.key = m_ready.front(),
                          .value = std::move(change.value),
                          .contentType = std::move(change.contentType),
                          .concern = {core::WriteConcern::Kind::Quorum},
                          .expiresAtMs = change.expiresAtMs,
                          .author = author});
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
            finish(keys[i], 1, replies[i], errors[i]);
    });
}

/// Runs the first tasks of \a lane as one program. The protocol is the same for all of them,
/// because HELLO waits until the pipeline is idle. Returns the bytes that it has read at once.
qsizetype Pipeline::run(const Lane &lane, const core::Author &author)
{
    const Waiting &first = lane.front();
    Program program = first.program;
    std::size_t count = 1;
    for (; count < lane.size(); ++count) {
        const Waiting &next = lane[count];
        if (first.isHeavy || next.isHeavy || next.isWrite != first.isWrite ||
            program.commands.size() + next.program.commands.size() > kSharedBytesMax)
            break;
        program.commands += next.program.commands;
    }
    if (first.isWrite) {
        m_store.update(program, first.isHeavy, author,
                       [this, key = program.key, count](auto &replies, auto &error) {
                           finish(key, count, replies, error);
                       });
        return 0;
    }
    return m_store.read(
        program.key, [this, program, count](const Store::Found &found, auto &error) {
            finish(program.key, count,
                   error.isEmpty() ? runAsRead(program, found.live(), found.wallMs) : QByteArray(),
                   error);
        });
}

void Pipeline::finish(const QByteArray &key, std::size_t tasks, QByteArrayView replies,
                      const QByteArray &error)
{
    std::vector<QByteArrayView> parts = splitReplies(replies);
    QByteArray failure;
    if (!error.isEmpty() || parts.empty() || parts.size() > tasks) {
        failure = errorReply(error.isEmpty() ? "ERR outcome unknown: a member's reply is invalid"
                                             : error);
        parts.assign(tasks, failure);
    }
    Lane &lane = m_lanes[key];
    for (std::size_t i = 0; i < parts.size(); ++i)
        fill(lane[i], parts[i]);
    lane.erase(lane.begin(), lane.begin() + std::ssize(parts));
    if (lane.empty())
        m_lanes.remove(key);
    else
        m_ready.push_back(key);
    --m_running;
    sendFinished();
    m_progressed();
}

void Pipeline::fill(const Waiting &task, QByteArrayView reply)
{
    Answer &answer = *task.answer;
    m_commandBytes -= bytesOf(task);
    --answer.missing;
    if (!answer.error.isEmpty())
        return;
    if ((answer.parts.size() > 1 || answer.join != Join::Same) && reply.startsWith('-')) {
        // The other keys of a write may have been changed, whatever this error says.
        answer.error = task.isWrite && answer.parts.size() > 1
                           ? "-ERR outcome unknown: some keys may have been changed; " +
                                 reply.sliced(1).toByteArray()
                           : reply.toByteArray();
    } else if (answer.bytes > base::limits::kBatchBytesMax) {
        answer.error = errorReply(kReplyTooLarge);
    } else {
        answer.parts[task.part] = reply.toByteArray();
        answer.bytes += reply.size();
        m_replyBytes += reply.size();
    }
}

void Pipeline::sendFinished()
{
    for (; !m_answers.empty() && m_answers.front().missing == 0; m_answers.pop_front()) {
        const Answer &answer = m_answers.front();
        m_replyBytes -= answer.bytes;
        Reply reply(m_output, false);
        if (!answer.error.isEmpty()) {
            reply.encoded(answer.error);
        } else if (answer.join == Join::Same) {
            reply.encoded(answer.parts.front());
        } else if (answer.join == Join::Sum) {
            reply.integer(std::ranges::count(answer.parts, QByteArrayView(":1\r\n")));
        } else {
            reply.array(std::ssize(answer.parts));
            for (const QByteArray &part : answer.parts)
                reply.encoded(part);
        }
    }
}

} // namespace dynakv::redis
