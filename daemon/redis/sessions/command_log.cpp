// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/sessions/command_log.h"

#include "daemon/redis/protocol/refusals.h"
#include "shared/base/monotonic_clock.h"

namespace dynakv::redis {
namespace {

/// A script can put a value into its error, so only known codes are logged.
QByteArray loggedResultOf(QByteArrayView reply)
{
    if (!reply.startsWith('-'))
        return "OK";
    for (const char *const code : {"TRYAGAIN", "OOM", "NOAUTH", "NOPERM", "WRONGPASS", "NOSCRIPT",
                                   "EXECABORT", "CROSSSLOT", "WRONGTYPE"}) {
        if (reply.sliced(1).startsWith(code))
            return code;
    }
    return "ERR";
}

/// Only a transaction tells whether it has waited for a lock.
QByteArray causeOf(const CommandTrace &trace, qint64 tookUs, std::span<const ErrorNote> notes)
{
    if (tookUs == 0)
        return "nothing";
    if (2 * (trace.runsSinceUs - trace.waitsSinceUs) > tookUs)
        return "earlier commands of its connection";
    if (std::ranges::any_of(notes, &ErrorNote::isOfLongRun))
        return "the thread for slow scripts and large values";
    return trace.hasMetLocks ? "the locks of other transactions"
                             : "the disks, other nodes, or other writes of its key";
}

} // namespace

Context::Calls &CommandLog::callsOf(const Command *command) const
{
    return command != nullptr
               ? m_context.calls[static_cast<std::size_t>(command - commands().data())]
               : m_context.calls.back();
}

void CommandTrace::beginWaiting()
{
    if (waitsSinceUs == 0)
        waitsSinceUs = base::monotonicUs();
}

CommandLog::CommandLog(Context &context, server::Activity &activity, server::AccessLog &accessLog,
                       const server::CallerPtr &caller)
    : m_context(context)
    , m_activity(activity)
    , m_accessLog(accessLog)
    , m_caller(caller)
{
}

void CommandLog::arrived(const Command *command, const Args *keyed, const QByteArray &prefix,
                         CommandTrace &trace)
{
    callsOf(command).count.fetch_add(1, std::memory_order_relaxed);
    trace.command = command;
    trace.isWrite = command != nullptr && command->has(Command::Writes);
    trace.waitsSinceUs = 0;
    trace.keys.count = 0;
    trace.isAdmitted = keyed != nullptr;
    trace.name = trace.script = QByteArray();
    qsizetype count = 0;
    if (keyed) {
        command->allKeys(*keyed, [&](const QByteArray &name) {
            if (count == 0)
                trace.name = name;
            if (m_activity.isSampled())
                m_activity.addSample(m_caller, prefix + name);
            if (count++ == 0 && m_accessLog.isDetailed())
                trace.keys = {prefix + name, 1};
            else if (trace.keys.count > 0)
                ++trace.keys.count;
            return true;
        });
    }
    if (count == 0 && m_activity.isSampled())
        m_activity.addSample(m_caller, {});
}

void CommandLog::answered(const CommandTrace &trace, QByteArrayView reply,
                          std::span<const ErrorNote> notes)
{
    const qint64 tookUs = trace.waitsSinceUs == 0 ? 0 : base::monotonicUs() - trace.waitsSinceUs;
    const bool isError = reply.startsWith('-');
    m_activity.addResponse(server::Port::Second, tookUs, isError);
    if (tookUs > 0)
        callsOf(trace.command).us.fetch_add(tookUs, std::memory_order_relaxed);
    if (isError) {
        Context::Calls &calls = callsOf(trace.command);
        ++(trace.isAdmitted ? calls.failed : calls.rejected);
        countError(notes);
    }
    if (SlowLog &slow = m_context.channels.slowLog; trace.isAdmitted && slow.wants(tookUs)) {
        SlowLog::Entry entry{0,
                             tookUs,
                             trace.command->name.toByteArray(),
                             trace.script,
                             trace.name,
                             causeOf(trace, tookUs, notes)};
        describeClient(entry);
        if (entry.address.isEmpty()) // It has come through REST.
            entry.address = m_caller->address;
        slow.add(std::move(entry));
    }
    if (!notes.empty())
        countRefusals(notes,
                      {trace.command ? trace.command->name : QByteArrayView(), trace.isWrite});
    if (!m_accessLog.wants(tookUs))
        return;
    // The name of an unknown command can be anything, such as a password.
    const QByteArray name = trace.command ? trace.command->name.toByteArray().toUpper() : "...";
    m_accessLog.add(*m_caller, "Redis " + name, trace.keys, loggedResultOf(reply), tookUs,
                    base::monotonicMs());
}

void CommandLog::countError(std::span<const ErrorNote> notes)
{
    const auto own = std::ranges::find(notes, false, &ErrorNote::isOfCall);
    m_lastError = own != notes.end() ? *own : ErrorNote();
    ++m_context.errors;
    if (m_lastError.isUnknown)
        ++m_context.unknownOutcomes;
    else if (m_lastError.isOfCluster())
        ++m_context.refusals;
}

} // namespace dynakv::redis
