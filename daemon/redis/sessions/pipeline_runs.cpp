// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/protocol/key_space.h"
#include "daemon/redis/sessions/pipeline.h"

#include <QSet>

/// Which tasks of a pipeline run together, and how.
namespace dynakv::redis {
namespace {

/// The space for the reply of a command, besides a value that it may return.
constexpr qsizetype kReplyBytes = 128;
/// The same for a script or a transaction. With a longer reply, it has to run twice.
constexpr qsizetype kHeavyReplyBytes = 512;
/// Limit for the replies of reads that share a run.
constexpr qsizetype kReadBytesMax = 256 * 1024;

qsizetype plainReplyBytesOf(const Task &task)
{
    return task.isHeavy() ? kHeavyReplyBytes : kReplyBytes;
}

} // namespace

/// Takes the way that ends the most tasks for its time. A transaction takes three times as long.
Pipeline::Run Pipeline::nextRun() const
{
    constexpr std::size_t kTransactionCost = 3;
    const Run oneKey = runOnOneKey();
    if (oneKey.tasks == m_tasks.size())
        return oneKey;
    const Run plain = runOfPlainWrites();
    const Run &quick = plain.tasks > oneKey.tasks ? plain : oneKey;
    if (quick.tasks * kTransactionCost >= m_tasks.size() && m_tasks.front().isWrite &&
        !m_tasks.front().wide)
        return quick;
    const Run together = runAsTransaction();
    const Waiting &first = m_tasks.front();
    const bool costsMore = first.isWrite && !(first.wide && first.wide->isTransaction);
    return together.tasks > quick.tasks * (costsMore ? kTransactionCost : 1) ? together : quick;
}

qsizetype Pipeline::replyBytesOf(const Waiting &task) const
{
    return std::max(plainReplyBytesOf(task) + returnedBytesOf(task), task.neededBytes);
}

/// Returns the size of the values that a reply may have.
qsizetype Pipeline::returnedBytesOf(const Waiting &task) const
{
    const bool mayReturnValue = task.isHeavy() || !task.isWrite;
    qsizetype bytes = mayReturnValue ? m_store.valueBytesHere(task.program.key) : 0;
    // The second run of a transaction costs much more than that of an update.
    if (task.wide && task.wide->isTransaction && task.isWrite && mayReturnValue)
        bytes += std::min(task.program.inputBytes() + m_store.valueBytesHere(task.wide->keys) +
                              m_store.valueBytesHere(task.wide->likelyKeys),
                          core::kGroupBytesMax);
    return bytes;
}

/// Tasks share a program only while they and their replies are small.
Pipeline::Run Pipeline::runOnOneKey() const
{
    constexpr qsizetype kSharedBytesMax = core::kLightBytesMax / 2;
    const Waiting &first = m_tasks.front();
    const auto isLight = [](const Waiting &task) {
        return !task.wide && task.program.effort == core::Effort::Light && !task.isDeletion;
    };
    const auto sizeOf = [](const Waiting &task) {
        return task.program.commands.size() +
               (task.plainWrite.empty() ? 0 : task.bytes - Task::kBytes);
    };
    const std::size_t tasksMax = std::min(m_tasks.size(), m_stepsMax);
    Run run{Run::Way::OneKey, 1, replyBytesOf(first)};
    for (qsizetype bytes = sizeOf(first); isLight(first) && run.tasks < tasksMax; ++run.tasks) {
        const Waiting &next = m_tasks[run.tasks];
        bytes += sizeOf(next);
        if (next.program.key != first.program.key || !isLight(next) ||
            next.isWrite != first.isWrite || bytes > kSharedBytesMax)
            break;
        const qsizetype freeBytes = run.freeBytes + replyBytesOf(next);
        if (freeBytes >= base::Reservation::kStepBytes)
            break;
        run.freeBytes = freeBytes;
    }
    return run;
}

Pipeline::Run Pipeline::runOfPlainWrites() const
{
    Run run{Run::Way::PlainWrites};
    qsizetype bytes = 0;
    for (const Waiting &task : m_tasks) {
        bytes += task.bytes;
        if (task.plainWrite.empty() || task.sharesNoCommit || bytes > core::kGroupBytesMax)
            break;
        ++run.tasks;
    }
    run.freeBytes = kReplyBytes;
    return run;
}

/// Reads share a transaction without locks. One that begins with a write ends with one.
Pipeline::Run Pipeline::runAsTransaction() const
{
    constexpr int kScriptsMax = 32; // Each may take a millisecond.
    const bool isWrite = m_tasks.front().isWrite;
    Run run{Run::Way::Transaction};
    QSet<QByteArray> written;
    QSet<QByteArray> deleted;
    const bool hasDeletions = std::ranges::any_of(m_tasks, &Task::isDeletion);
    qsizetype bytes = 0;
    qsizetype freeBytes = 0;
    int scripts = 0;
    for (std::size_t count = 1; count <= std::min(m_tasks.size(), m_stepsMax); ++count) {
        const Waiting &task = m_tasks[count - 1];
        const QByteArray &key = task.program.key;
        bytes += task.bytes - (task.program.script.empty() ? 0 : task.program.script[1].size());
        // Few of the writes on one key return all its values. The others end the run early.
        const bool isAgain = isWrite && task.wide && count > 1 &&
                             key == m_tasks[count - 2].program.key && task.neededBytes == 0;
        freeBytes +=
            isAgain ? plainReplyBytesOf(task) + task.program.inputBytes() : replyBytesOf(task);
        scripts += task.program.effort == core::Effort::Light ? 0 : 1;
        if (task.prefix.isEmpty() || (task.isWrite && !isWrite) ||
            task.program.effort > core::Effort::Short || scripts > kScriptsMax ||
            std::max(bytes, freeBytes) > kReadBytesMax)
            break;
        if (hasDeletions && task.isWrite) {
            if ((task.isDeletion ? written : deleted).contains(key))
                break;
            (task.isDeletion ? deleted : written).insert(key);
        }
        if (task.isWrite == isWrite)
            run = {Run::Way::Transaction, count, freeBytes};
    }
    return run;
}

const Program &Pipeline::programOf(Waiting &task)
{
    if (task.program.commands.isEmpty() && !task.plainWrite.empty())
        appendCommand(task.program.commands, task.plainWrite);
    return task.program;
}

/// Stores plain writes without an update, which saves a round of Paxos. Returns false if the run is
/// not made of such writes.
bool Pipeline::put()
{
    if (m_run.way == Run::Way::OneKey && (m_run.tasks > 1 || m_tasks.front().plainWrite.empty()))
        return false;
    std::vector<core::WriteRequest> writes;
    std::vector<QByteArray> replies;
    writes.reserve(m_run.tasks);
    replies.reserve(m_run.tasks);
    while (writes.size() < m_run.tasks) {
        const Waiting &task = m_tasks[writes.size()];
        core::Change change = runPlainWrite(task.program, task.plainWrite, m_store.wallMs());
        if (change.kind != core::Change::Kind::Value)
            break;
        writes.push_back({.key = task.program.key,
                          .value = std::move(change.value),
                          .contentType = std::move(change.contentType),
                          .concern = {core::WriteConcern::Kind::Quorum},
                          .expiresAtMs = change.expiresAtMs,
                          .isInOrder = true});
        replies.push_back(std::move(change.reply));
    }
    m_run.tasks = std::max<std::size_t>(writes.size(), 1);
    if (writes.empty())
        return false;
    m_store.write(std::move(writes),
                  [this, replies = std::move(replies)](const std::vector<Fault> &errors) {
                      if (m_isAbandoned)
                          return;
                      if (errors.size() == 1 && errors.front())
                          return fail(*errors.front());
                      for (std::size_t i = 0; i < replies.size(); ++i) {
                          if (errors.empty())
                              m_tasks[i].sharesNoCommit = true;
                          else if (!errors[i])
                              fill(replies[i], {});
                          else
                              failFirst(*errors[i]);
                      }
                      endRun();
                  });
    return true;
}

/// The protocol is the same for all tasks, because HELLO waits until the pipeline is idle.
void Pipeline::beginOnKey()
{
    Program program = programOf(m_tasks.front());
    for (std::size_t i = 1; i < m_run.tasks; ++i)
        program.commands += programOf(m_tasks[i]).commands;
    if (m_tasks.front().isWrite) {
        program.replyBytesMax = m_run.freeBytes;
        program.hasHistory = core::keepOf(m_store.view().history, program.key) > 0;
        return m_store.update(program, [this](auto &got, auto &error) { finishOnKey(got, error); });
    }
    m_store.read(program.key, [this, program](const Store::Found &found, auto &error) {
        finishOnKey(!error ? runAsRead(program, found.live(), found.wallMs, found.tagClock,
                                       &m_store.pageTable())
                           : std::nullopt,
                    error);
    });
}

/// Without \a got, a read was too long for the thread of the connection.
void Pipeline::finishOnKey(const std::optional<Replies> &got, const Fault &error)
{
    if (m_isAbandoned)
        return;
    if (error && error->kind == Error::Kind::NoSpace && m_run.tasks > 1) {
        m_stepsMax = m_run.tasks / 4; // A full node must still let a queue drain.
        return endRun();
    }
    if (error)
        return fail(*error);
    Waiting &first = m_tasks.front();
    if (!got) {
        // The home has a thread for long programs, and it takes only updates.
        first.isWrite = true;
        first.program.effort = core::Effort::Long;
    } else if (!got->otherKeys.empty()) {
        repeatAsTransaction(got->otherKeys);
    } else if (got->neededBytes > 0) {
        repeatWith(got->neededBytes);
    } else if (first.isWrite || m_host.reserveReplies(m_replyBytes + got->replies.size())) {
        fill(got->replies, got->notes);
    } else {
        repeatWith(got->replies.size());
    }
    endRun();
}

/// The first task has used \a otherKeys than its own. Its own key means that it is a slow script.
void Pipeline::repeatAsTransaction(const std::vector<QByteArray> &otherKeys)
{
    Waiting &task = m_tasks.front();
    if (!task.wide)
        task.wide = std::make_shared<Task::Wide>(Task::Wide{{task.program.key}});
    task.wide->isTransaction = true;
    QByteArray key = otherKeys.front();
    if (key == core::kPagePrefix)
        return;
    if (key == task.program.key) {
        task.program.effort = core::Effort::Slow;
        return;
    }
    if (key.startsWith(kNoKey)) // See KeyContext::keyOf().
        key = task.prefix + nameOf(key).toByteArray();
    // A script without keys declares the first that it uses.
    const bool isFirst = task.program.key == kNoKey && task.isWrite;
    (isFirst ? task.wide->keys : task.wide->likelyKeys).push_back(key);
}

/// A transaction stops at the first reply without space. With spare space it needs few runs.
void Pipeline::repeatWith(qsizetype neededBytes)
{
    m_tasks.front().neededBytes =
        std::max(neededBytes, std::min(3 * neededBytes, base::limits::kValueBytesMax));
}

/// Adds the results for the \a missed lookups of the first task to \a found, and then repeats it.
void Pipeline::lookUpNext(std::vector<Lookup> missed, const std::shared_ptr<Lookups> &found)
{
    constexpr int kRoundsMax = 256;
    if (m_isAbandoned)
        return;
    Waiting &task = m_tasks.front();
    if (task.lookupRounds > kRoundsMax || found->size() + missed.size() > kLookupsMax ||
        task.bytes > 2 * base::limits::kValueBytesMax)
        return fail(Error::unchanged(Error::Kind::TransactionLimit,
                                     "ERR a transaction searches at most 10000 times, for 32 MiB"));
    if (missed.empty()) {
        if (!task.wide)
            task.wide = std::make_shared<Task::Wide>();
        task.wide->lookups = found;
        task.wide->isTransaction = true;
        return endRun();
    }
    const Lookup wanted = std::move(missed.back());
    missed.pop_back();
    const auto rest = std::make_shared<std::vector<Lookup>>(std::move(missed));
    lookUp(wanted, task.lookupRounds > 1,
           [this, rest, found](const Lookups &more, const Fault &error) {
               if (m_isAbandoned)
                   return;
               if (error)
                   return fail(*error);
               for (const auto &[each, result] : more) {
                   const qsizetype bytes = bytesOf(each.second) + result.text.size();
                   m_tasks.front().bytes += bytes;
                   m_commandBytes += bytes;
                   found->emplace(each, result);
               }
               m_store.later([this, rest, found] { lookUpNext(std::move(*rest), found); });
           });
}

void Pipeline::transact()
{
    const bool isWrite = m_tasks.front().isWrite;
    TransactionProgram all{.replyBytesMax = isWrite ? m_run.freeBytes : kReadBytesMax};
    core::TransactionRequest request{.isBundle = m_run.tasks > 1};
    all.steps.reserve(m_run.tasks);
    for (std::size_t i = 0; i < m_run.tasks; ++i) {
        Waiting &task = m_tasks[i];
        auto &step = all.steps.emplace_back(TransactionProgram::Step{programOf(task), task.prefix});
        if (isWrite)
            step.program.replyBytesMax = m_run.freeBytes;
        if (!task.wide) {
            (task.createsKey ? request.keys : request.likelyKeys).push_back(task.program.key);
            continue;
        }
        step.watched = task.wide->watched;
        step.lookups = task.wide->lookups;
        std::ranges::copy(task.wide->keys, std::back_inserter(request.keys));
        std::ranges::copy(task.wide->likelyKeys, std::back_inserter(request.likelyKeys));
    }
    if (!isWrite)
        request.reads = core::ReadConcern{};
    m_store.transact(std::move(all), std::move(request),
                     [this](auto &got, auto &error) { transacted(got, error); });
}

void Pipeline::transacted(const Store::Transacted &got, const Fault &error)
{
    if (m_isAbandoned)
        return;
    for (std::size_t i = 0; got.hasMetLocks && i < m_run.tasks; ++i)
        m_tasks[i].answer->trace->hasMetLocks = true;
    qsizetype bytes = 0;
    for (const TransactionProgram::Done &step : got.steps)
        bytes += step.replies.size();
    const bool lacksSpace =
        !error && !m_tasks.front().isWrite && !m_host.reserveReplies(m_replyBytes + bytes);
    if (m_run.tasks > 1 && (got.isRefused || lacksSpace)) {
        m_stepsMax = m_run.tasks / 4; // So at last each task runs alone, and gets its own error.
    } else if (error) {
        return fail(*error);
    } else if (!got.missedLookups.empty()) {
        Waiting &task = m_tasks.front();
        ++task.lookupRounds;
        m_run.tasks = 1;
        return lookUpNext(got.missedLookups,
                          std::make_shared<Lookups>(
                              task.wide && task.wide->lookups ? *task.wide->lookups : Lookups()));
    } else if (got.steps.empty() || lacksSpace) {
        repeatWith(std::max(got.neededBytes, bytes));
    } else {
        if (got.steps.size() < m_run.tasks)
            m_stepsMax = got.steps.size();
        for (const TransactionProgram::Done &step : got.steps) {
            const Waiting &task = m_tasks.front();
            if (task.wide && task.wide->script != 0)
                m_store.wideScripts().note(task.wide->script, step.hasOtherKeys);
            fill(step.replies, step.notes);
        }
    }
    endRun();
}

} // namespace dynakv::redis
