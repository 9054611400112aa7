// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/programs/program.h"

#include "daemon/redis/protocol/command_reader.h"
#include "daemon/redis/protocol/commands.h"
#include "daemon/redis/programs/key_context.h"

#include <QtEndian>

#include <algorithm>

namespace dynakv::redis {
namespace {

/// Each reply follows its size, in little-endian order.
constexpr qsizetype kSizeBytes = sizeof(quint32);
constexpr qsizetype kUsualRepliesBytes = 32;
/// Begins the part behind the replies that has the publications. No reply begins like this.
constexpr char kPublicationsMark = '@';
/// A transaction that handles more needs core::Effort::Long.
constexpr qsizetype kShortRunBytesMax = 2 * core::kShortBytesMax;
const Error kTooLong =
    Error::unchanged(Error::Kind::TransactionLimit, "ERR the transaction handles more than 16 MiB");

void appendSized(QByteArray &replies, auto writeReply)
{
    const qsizetype begin = replies.size();
    if (begin == 0)
        replies.reserve(kUsualRepliesBytes);
    replies.append(kSizeBytes, '\0');
    writeReply();
    qToLittleEndian(static_cast<quint32>(replies.size() - begin - kSizeBytes),
                    replies.data() + begin);
}

void runTransaction(const Program &program, KeyContext &keyContext, Reply &reply)
{
    const qsizetype bytesMax =
        keyContext.isLongRun ? base::limits::kBatchBytesMax : kShortRunBytesMax;
    if (program.commands.size() > bytesMax)
        return keyContext.reachLimit(kTooLong);
    std::vector<Args> queued;
    for (CommandReader reader(program.commands); auto args = reader.next();)
        queued.push_back(*std::move(args));
    reply.array(std::ssize(queued));
    for (const Args &args : queued) {
        const std::size_t published = keyContext.published.size();
        runCommand(args, keyContext, reply);
        if (keyContext.published.size() > published && isWord(args[0], "publish"))
            keyContext.published.back().place = &args - queued.data();
        if (keyContext.grownBytes() + keyContext.collectionWork() + reply.bytes() > bytesMax &&
            !keyContext.fault)
            keyContext.reachLimit(kTooLong);
        if (keyContext.fault || reply.bytes() > program.replyBytesMax)
            return;
    }
}

QByteArray runOnKey(const Program &program, KeyContext &keyContext, const core::Record *live,
                    quint64 tagClock)
{
    return runProgram(program, keyContext,
                      program.watched.isEmpty() ||
                          KeyContext::isIn(program.watched, live, tagClock));
}

} // namespace

QByteArray onlyError(const Error &error, ErrorNotes &notes)
{
    QByteArray replies;
    notes.replaceReplies();
    appendSized(replies, [&] { Reply(replies, false, &notes).error(error); });
    return replies;
}

QByteArray runProgram(const Program &program, KeyContext &keyContext, bool isWatchedSame)
{
    QByteArray replies;
    Reply reply(replies, program.isResp3, &keyContext.notes);
    keyContext.channelGrant = program.channelGrant;
    keyContext.audience = program.audience;
    keyContext.pageBytes = program.pageBytes;
    keyContext.hasHistory = program.hasHistory;
    if (keyContext.isLongRun)
        keyContext.notes.addLongRun();
    if (!isWatchedSame) {
        appendSized(replies, [&] { reply.nullArray(); });
    } else if (program.isTransaction) {
        appendSized(replies, [&] { runTransaction(program, keyContext, reply); });
    } else if (!program.script.empty()) {
        appendSized(replies, [&] { runCommand(program.script, keyContext, reply); });
    } else {
        qsizetype valueBytes = 0;
        for (CommandReader reader(program.commands); const auto args = reader.next();) {
            appendSized(replies, [&] { runCommand(*args, keyContext, reply); });
            ++keyContext.notes.reply;
            valueBytes += keyContext.kind() ? 0 : keyContext.value().size();
            if (valueBytes + keyContext.collectionWork() + replies.size() >= core::kGroupBytesMax)
                break;
        }
    }
    keyContext.checkPages();
    if (!keyContext.published.empty()) {
        appendSized(replies, [&] {
            replies += kPublicationsMark;
            for (const auto &[channel, message, place] : keyContext.published)
                appendCommand(replies, {channel, message, QByteArray::number(place)});
        });
    }
    return keyContext.fault ? onlyError(*keyContext.fault, keyContext.notes) : replies;
}

core::Change changeOf(const Program &program, KeyContext &keyContext, QByteArray replies)
{
    if (keyContext.missedKey() || (keyContext.needsSlowRun && keyContext.isLongRun)) {
        QByteArray keys;
        appendCommand(keys, {keyContext.missedKey().value_or(program.key)});
        return {.kind = core::Change::Kind::Rejected, .reply = keys, .detail = kCrossSlot.text};
    }
    if (keyContext.needsMoreEffort)
        return {core::Change::Kind::TooLong};
    if (replies.size() > base::limits::kValueBytesMax)
        return {.reply = onlyError(kReplyTooLarge, keyContext.notes),
                .notes = keyContext.notes.toBytes()};
    if (replies.size() > program.replyBytesMax)
        return {.kind = core::Change::Kind::Rejected, .reply = QByteArray::number(replies.size())};
    core::Change change = keyContext.fault ? core::Change{} : keyContext.change();
    change.reply = std::move(replies);
    change.notes = keyContext.notes.toBytes();
    return change;
}

Replies Replies::ofRejection(const QByteArray &reply)
{
    if (reply.startsWith('*'))
        return {.otherKeys = CommandReader(reply).next().value_or(Args())};
    return {.neededBytes =
                std::clamp<qint64>(toInteger(reply).value_or(0), 0, base::limits::kValueBytesMax)};
}

Fault selectKeys(const Command &command, const Args &args, KeyContext &keyContext)
{
    Fault fault;
    const QByteArray *first = nullptr;
    keyContext.needsValues = !keyContext.checksKeys() || command.readsValues(args);
    command.allKeys(args, [&](const QByteArray &name) {
        // A script checks the keys of its own commands.
        if (command.has(Command::Script))
            return false;
        if (keyContext.checksKeys())
            fault = keyContext.faultOf(keyContext.keyOf(name), command.writes(args, name));
        if (fault)
            return false;
        keyContext.select(name);
        first = first != nullptr ? first : &name;
        return true;
    });
    if (first != nullptr && command.keyStep > 0)
        keyContext.select(*first);
    return fault;
}

void runCommand(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const Command *const command = args.empty() ? nullptr : findCommand(args[0]);
    if (command == nullptr || command->onKey == nullptr)
        reply.error(kNotInScript);
    else if (!command->fits(args))
        reply.error("ERR Wrong number of args calling Redis command from script");
    else if (const Fault fault = selectKeys(*command, args, keyContext))
        reply.error(*fault);
    else
        keyContext.run(*command, args, reply);
}

/// The field for the content type is free in an update, so it has the watched state. A grant comes
/// before the commands, and a fifth argument is its size. Two more are for pages.
core::WriteRequest toUpdate(const Program &program)
{
    core::WriteRequest write{
        .key = program.key,
        .value = program.commands,
        .contentType = program.watched,
        .concern = core::kDefaultWriteConcern,
        .function = QByteArray::fromRawData(kUpdateFunction, sizeof(kUpdateFunction) - 1),
        .arguments = {program.isResp3, program.valueBytesMax, program.isTransaction,
                      program.replyBytesMax, program.channelGrant.size(), program.pageBytes,
                      program.hasHistory},
        .effort = program.effort};
    if (!program.channelGrant.isEmpty())
        write.value = program.channelGrant + program.commands;
    if (!program.script.empty())
        appendCommand(write.value, program.script);
    // A node of 0.2.0 takes four or five arguments.
    write.arguments.resize(program.pageBytes > 0 ? 7 : program.channelGrant.isEmpty() ? 4 : 5);
    return write;
}

core::Change runAsUpdate(const core::WriteRequest &write, const core::Record *live, qint64 wallMs,
                         quint64 tagClock, const std::shared_ptr<base::MemoryBudget> &memory,
                         const Audience *audience)
{
    const std::size_t count = write.arguments.size();
    if (count != 4 && count != 5 && count != 7) {
        ErrorNotes none;
        return {.reply = onlyError("ERR the update has the wrong number of arguments", none)};
    }
    const qsizetype grantBytes =
        count >= 5 ? std::clamp<qint64>(write.arguments[4], 0, write.value.size()) : 0;
    const Program program{write.key,
                          write.value.mid(grantBytes),
                          write.arguments[0] != 0,
                          std::clamp<qint64>(write.arguments[1], 0, base::limits::kValueBytesMax),
                          write.arguments[2] != 0,
                          write.contentType,
                          write.effort,
                          std::clamp<qint64>(write.arguments[3], 0, base::limits::kValueBytesMax),
                          write.value.left(grantBytes),
                          audience,
                          count == 7
                              ? std::clamp<qint64>(write.arguments[5], pages::Shape::kPageBytesMin,
                                                   pages::Shape::kPageBytesMax)
                              : 0,
                          count == 7 && write.arguments[6] != 0};
    KeyContext keyContext(program.key, live, wallMs, program.valueBytesMax, program.effort);
    keyContext.reserveIn(memory);
    QByteArray replies = runOnKey(program, keyContext, live, tagClock);
    return changeOf(program, keyContext, std::move(replies));
}

core::UpdateFunction updateFunction(std::shared_ptr<base::MemoryBudget> memory,
                                    std::shared_ptr<const Audience> audience)
{
    return [memory = std::move(memory), audience = std::move(audience)](
               const core::WriteRequest &write, const core::Record *live, qint64 wallMs,
               quint64 tagClock) {
        return runAsUpdate(write, live, wallMs, tagClock, memory, audience.get());
    };
}

core::Change runPlainWrite(const Program &program, const Args &args, qint64 wallMs)
{
    KeyContext keyContext(program.key, nullptr, wallMs, program.valueBytesMax);
    QByteArray replies;
    Reply reply(replies, program.isResp3, &keyContext.notes);
    appendSized(replies, [&] { runCommand(args, keyContext, reply); });
    return changeOf(program, keyContext, std::move(replies));
}

std::optional<Replies> runAsRead(const Program &program, const core::Record *live, qint64 wallMs,
                                 quint64 tagClock, const core::RecordSource *table)
{
    KeyContext keyContext(program.key, live, wallMs, program.valueBytesMax);
    keyContext.pageTable = table;
    QByteArray replies = runOnKey(program, keyContext, live, tagClock);
    if (const auto &key = keyContext.missedKey())
        return Replies{.otherKeys = {*key}};
    if (keyContext.needsMoreEffort)
        return std::nullopt;
    return Replies{.replies = std::move(replies), .notes = std::move(keyContext.notes)};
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

std::vector<Publication> takePublications(std::vector<QByteArrayView> &replies)
{
    std::vector<Publication> all;
    if (replies.empty() || !replies.back().startsWith(kPublicationsMark))
        return all;
    CommandReader reader(replies.back().sliced(1).toByteArray());
    replies.pop_back();
    for (auto words = reader.next(); words && words->size() == 3; words = reader.next())
        all.push_back({words->at(0), words->at(1), words->at(2).toLongLong()});
    return all;
}

} // namespace dynakv::redis
