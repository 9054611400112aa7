// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/program.h"

#include "daemon/redis/command_reader.h"
#include "daemon/redis/commands.h"
#include "daemon/redis/slot.h"

#include <QtEndian>

#include <algorithm>

namespace dynakv::redis {
namespace {

/// Each reply follows its size, in little-endian order.
constexpr qsizetype kSizeBytes = sizeof(quint32);
/// A transaction that handles more needs core::Effort::Long.
constexpr qsizetype kShortRunBytesMax = 2 * core::kShortBytesMax;
constexpr char kTooLong[] = "ERR the transaction handles more than 16 MiB; nothing was changed";

void appendSized(QByteArray &replies, auto writeReply)
{
    const qsizetype begin = replies.size();
    replies.append(kSizeBytes, '\0');
    writeReply();
    qToLittleEndian(static_cast<quint32>(replies.size() - begin - kSizeBytes),
                    replies.data() + begin);
}

QByteArray onlyError(const QByteArray &text)
{
    QByteArray replies;
    appendSized(replies, [&] { Reply(replies, false).error(text); });
    return replies;
}

void runTransaction(const Program &program, Slot &slot, Reply &reply)
{
    if (!program.watched.isEmpty() && program.watched != slot.firstState())
        return reply.nullArray();
    const qsizetype bytesMax = slot.isLongRun ? base::limits::kBatchBytesMax : kShortRunBytesMax;
    if (program.commands.size() > bytesMax)
        return slot.reachLimit(kTooLong);
    std::vector<Args> queued;
    for (CommandReader reader(program.commands); auto args = reader.next();)
        queued.push_back(*std::move(args));
    reply.array(std::ssize(queued));
    qsizetype grownBytes = 0;
    for (const Args &args : queued) {
        const qsizetype before = slot.value().size();
        runCommand(args, slot, reply);
        grownBytes += std::max<qsizetype>(slot.value().size() - before, 0);
        if (grownBytes + reply.bytes() > bytesMax && slot.fault.isEmpty())
            slot.reachLimit(kTooLong);
        if (!slot.fault.isEmpty() || reply.bytes() > program.replyBytesMax)
            return;
    }
}

QByteArray runOnSlot(const Program &program, Slot &slot)
{
    QByteArray replies;
    Reply reply(replies, program.isResp3);
    if (program.isTransaction) {
        appendSized(replies, [&] { runTransaction(program, slot, reply); });
    } else {
        qsizetype valueBytes = 0;
        for (CommandReader reader(program.commands); const auto args = reader.next();) {
            appendSized(replies, [&] { runCommand(*args, slot, reply); });
            valueBytes += slot.value().size();
            if (valueBytes + replies.size() >= core::kGroupBytesMax)
                break;
        }
    }
    return slot.fault.isEmpty() ? replies : onlyError(slot.fault);
}

} // namespace

void runCommand(const Args &args, Slot &slot, Reply &reply)
{
    const Command *const command = args.empty() ? nullptr : findCommand(args[0]);
    if (command == nullptr || command->onKey == nullptr)
        reply.error("ERR This Redis command is not allowed from script");
    else if (!command->fits(args))
        reply.error("ERR Wrong number of args calling Redis command from script");
    else if (!command->allKeys(args, [&slot](const QByteArray &key) { return slot.isNamed(key); }))
        slot.fault =
            kCrossSlot + QByteArray(", which a script must get in KEYS; nothing was changed");
    else
        command->onKey(args, slot, reply);
}

/// The field for the content type is free in an update, so it has the watched state.
core::WriteRequest toUpdate(const Program &program)
{
    return {.key = program.key,
            .value = program.commands,
            .contentType = program.watched,
            .concern = core::kDefaultWriteConcern,
            .function = QByteArray::fromRawData(kUpdateFunction, sizeof(kUpdateFunction) - 1),
            .arguments = {program.isResp3, program.valueBytesMax, program.isTransaction,
                          program.replyBytesMax},
            .effort = program.effort};
}

core::Change runAsUpdate(const core::WriteRequest &write, const core::Record *live, qint64 wallMs)
{
    if (write.arguments.size() != 4)
        return {.reply = onlyError("ERR the update has the wrong number of arguments")};
    const Program program{write.key,
                          write.value,
                          write.arguments[0] != 0,
                          std::clamp<qint64>(write.arguments[1], 0, base::limits::kValueBytesMax),
                          write.arguments[2] != 0,
                          write.contentType,
                          write.effort,
                          std::clamp<qint64>(write.arguments[3], 0, base::limits::kValueBytesMax)};
    return runProgram(program, live, wallMs);
}

core::Change runProgram(const Program &program, const core::Record *live, qint64 wallMs)
{
    Slot slot(program.key, live, wallMs, program.valueBytesMax, program.effort);
    QByteArray replies = runOnSlot(program, slot);
    if (slot.needsMoreEffort)
        return {core::Change::Kind::TooLong};
    if (replies.size() > base::limits::kValueBytesMax)
        return {.reply = onlyError(kReplyTooLarge)};
    if (replies.size() > program.replyBytesMax)
        return {.kind = core::Change::Kind::Rejected, .reply = QByteArray::number(replies.size())};
    core::Change change = slot.fault.isEmpty() ? slot.change() : core::Change{};
    change.reply = std::move(replies);
    return change;
}

std::optional<QByteArray> runAsRead(const Program &program, const core::Record *live, qint64 wallMs)
{
    Slot slot(program.key, live, wallMs, program.valueBytesMax);
    QByteArray replies = runOnSlot(program, slot);
    return slot.needsMoreEffort ? std::nullopt : std::optional(std::move(replies));
}

std::vector<QByteArrayView> splitReplies(QByteArrayView replies)
{
    std::vector<QByteArrayView> all;
    while (replies.size() >= kSizeBytes) {
        const qint64 size = qFromLittleEndian<quint32>(replies.data());
        if (size == 0 || size > replies.size() - kSizeBytes)
            return {};
        all.push_back(replies.sliced(kSizeBytes, size));
        replies = replies.sliced(kSizeBytes + size);
    }
    return replies.isEmpty() ? all : std::vector<QByteArrayView>();
}

} // namespace dynakv::redis
