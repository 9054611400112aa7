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

} // namespace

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
    const auto index = command ? command - commands().data() : std::ssize(m_context.calls) - 1;
    m_context.calls[static_cast<std::size_t>(index)].fetch_add(1, std::memory_order_relaxed);
    trace.command = command;
    trace.isWrite = command != nullptr && command->has(Command::Writes);
    trace.waitsSinceUs = 0;
    trace.keys.count = 0;
    qsizetype count = 0;
    if (keyed) {
        command->allKeys(*keyed, [&](const QByteArray &name) {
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
    if (isError)
        countError(notes);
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
