// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/sessions/session.h"

#include "daemon/redis/channels/channel_names.h"
#include "daemon/redis/programs/key_context.h"
#include "daemon/redis/protocol/refusals.h"

namespace dynakv::redis {
namespace {

constexpr qsizetype kWatchBytes = Task::kBytes + base::limits::kKeyBytesMax;
constexpr qsizetype kKeptReplyBytes = 4096;

/// Answers \a command if a subscription changes its reply, as in RESP2. Returns whether it did.
bool answerSubscriber(const Command &command, const Args &args, Session &session)
{
    const QByteArray name = command.name.toByteArray();
    if (session.state.isResp3 || name.endsWith("subscribe") || name == "quit" || name == "reset")
        return false;
    Reply reply = session.reply();
    if (name != "ping") {
        reply.error("ERR Can't execute '" + name +
                    "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed "
                    "in this context");
    } else if (args.size() > 2) {
        reply.error(wrongArity(name));
    } else {
        reply.array(2);
        reply.bulk("pong");
        reply.bulk(args.size() == 2 ? args[1] : QByteArray(""));
    }
    return true;
}

} // namespace

Session::Session(Context &shared, Store::Post post, SessionHost &connection, QByteArray &output,
                 CommandLog log)
    : context(shared)
    , host(connection)
    , store(shared, std::move(post))
    , id(++shared.lastClientId)
    , m_log(std::move(log))
    , m_pipeline(store, output, connection, m_log)
    , m_memory(store.commandMemory())
{
    // A read can see a write that is under way, and the next one can miss it. Then the client
    // computes its transaction from a value that EXEC does not check.
    store.onRead = [this](const QByteArray &key, const core::Record *live) {
        const auto watched = state.watches.empty() ? state.watches.end() : state.watches.find(key);
        if (watched != state.watches.end() && watched->second.state != Watch::kUnread &&
            watched->second.state != KeyContext::stateOf(live))
            watched->second = {Watch::kChanged};
    };
    m_pipeline.lookUp = [this](const Lookup &wanted, bool hasAsked, const auto &then) {
        findCommand(wanted.second[0])->onLookup(wanted, hasAsked, *this, then);
    };
    m_log.describeClient = [this](SlowLog::Entry &entry) {
        entry.wallMs = context.wallMs();
        entry.address = facts.address;
        entry.clientName = state.name;
        entry.token = store.author.token;
    };
    store.notesReads = [this] { return !state.watches.empty(); };
    store.rights = [this]() -> auto &
    {
        return *host.rights();
    };
}

Session::~Session()
{
    if (!facts.address.isEmpty())
        context.channels.clients.remove(id);
}

void Session::announce()
{
    if (facts.address.isEmpty())
        return;
    const security::Rights *const rights = host.rights();
    facts.name = state.name;
    facts.token = rights != nullptr ? std::optional(rights->id) : std::nullopt;
    facts.user = rights != nullptr && !rights->name.isEmpty() ? rights->name : "default";
    if (!facts.kill) {
        facts.openedMs = store.wallMs();
        facts.kill = std::bind_front(store.backHere<bool>([this](bool) {
            end();
            sendWaiterAway();
            host.progressed();
        }),
                                     true);
    }
    context.channels.clients.put(id, facts, m_activity);
}

/// Only a command of the connection changes more than its time and its name.
void Session::noteActivity(const Command &command)
{
    m_activity.lastMs.store(store.wallMs(), std::memory_order_relaxed);
    m_activity.command.store(command.name.data(), std::memory_order_relaxed);
    if (!command.has(Command::Connected))
        return;
    m_activity.database = static_cast<int>(base::api::redisDatabaseOf(state.prefix).value_or(0));
    m_activity.protocol = state.isResp3 ? 3 : 2;
    m_activity.state = state.subscriber && state.subscriber->count() > 0 ? 'P'
                       : state.transaction                               ? 'x'
                                                                         : 'N';
    if (command.has(Command::NeedsNoToken) || command.name == "client")
        announce();
}

void Session::proceed()
{
    if (!m_held.empty() && m_pipeline.isIdle()) {
        Args args = std::exchange(m_held, {});
        const Command &command = *findCommand(args[0]);
        if (reserveFor(command, args))
            dispatch(command, args);
        else
            reject(kNoSpace);
        sendReply();
    }
    if (!m_pipeline.isIdle())
        m_pipeline.start();
    writeMessages();
    releaseMemory();
}

Subscriber &Session::subscriber()
{
    if (!state.subscriber) {
        state.subscriber = std::make_unique<Subscriber>(
            context.channels.subscriptions, [this] { store.later([this] { takeMessages(); }); });
        state.subscriber->follow(*host.rights(),
                                 state.isResp3 ? MessageForm::Resp3 : MessageForm::Resp2);
        state.switches = SwitchWatch(store.view());
    }
    return *state.subscriber;
}

void Session::takeMessages()
{
    if (!state.subscriber)
        return;
    if (!state.subscriber->takeTurn() && !m_hasEnded) {
        countRefusal({Error::Kind::MissedMessage, ""}, {"subscribe"});
        end();
    }
    writeMessages();
    host.progressed();
}

/// A large message leaves in parts, and no reply may come between them.
bool Session::mayWriteMessages() const
{
    return !m_isPaused && m_held.empty() && m_pipeline.isIdle();
}

/// All subscribers share one copy of a message, so no part of it may wait in a send buffer.
void Session::writeMessages()
{
    constexpr qsizetype kPartBytes = 64 * 1024;
    if (!hasDueMessages() || !mayWriteMessages() || host.hasUnsentReplies())
        return;
    if (const QByteArray part = state.subscriber->nextPart(kPartBytes); !part.isEmpty())
        state.subscriber->markSent(host.sendMessages(part));
}

QByteArray Session::channelGrant() const
{
    return channelGrantOf(*host.rights());
}

bool Session::canTake() const
{
    return !m_hasEnded && !m_isPaused && m_held.empty() && !m_pipeline.isFull() &&
           !hasDueMessages();
}

qsizetype Session::commandBytes() const
{
    return m_pipeline.commandBytes() + bytesOf(m_held) + (m_isPaused ? m_lastBytes : 0) +
           (state.transaction
                ? state.transaction->task.program.commands.size() * Task::kTransactionCopies +
                      (std::ssize(state.transaction->keys) +
                       std::ssize(state.transaction->furtherKeys)) *
                          Task::kBytes
                : 0) +
           std::ssize(state.watches) * kWatchBytes +
           (state.subscriber ? state.subscriber->nameBytes() : 0);
}

/// Reserves the memory that a command can take until it ends.
bool Session::reserveFor(const Command &command, const Args &args)
{
    m_lastBytes = bytesOf(args);
    const qsizetype tasks = command.keyStep > 0 ? std::ssize(args) / command.keyStep : 1;
    const qsizetype copies = state.transaction ? Task::kTransactionCopies : 1;
    const qsizetype eachBytes = command.has(Command::Watches) ? kWatchBytes : Task::kBytes;
    // EXEC and DISCARD give memory back, so they must not wait for any.
    return (command.has(Command::NotQueued) && args.size() == 1) ||
           m_memory.reserve(commandBytes() + copies * m_lastBytes + tasks * eachBytes);
}

void Session::sweep(qint64 nowMs, qint64 msMax)
{
    if (state.subscriber) {
        for (const QByteArray &message :
             state.switches.follow(*context.coordinator.clusterView(), context.sentinel, localHost))
            state.subscriber->tell("+switch-master", message);
    }
    if (!state.transaction)
        return;
    Transaction &open = *state.transaction;
    if (open.task.program.commands.size() < base::Reservation::kStepBytes)
        return;
    open.largeSinceMs = open.largeSinceMs.value_or(nowMs);
    if (nowMs - *open.largeSinceMs < msMax)
        return;
    open = {.task = {.prefix = open.prefix},
            .fault =
                Error(Error::Kind::TransactionLimit,
                      "EXECABORT Transaction discarded because it has held memory for too long.")};
    releaseMemory();
}

/// The token changes only while the pipeline is idle.
void Session::followToken()
{
    const security::Rights *const rights = host.rights();
    if (rights && (rights->id != store.author.token || rights->name != store.author.name)) {
        store.author = {rights->id, rights->name};
        m_memory.setToken(rights->id);
    }
}

void Session::take(Args args)
{
    if (args.empty())
        return;
    const Command *const command = findCommand(args[0]);
    bool isAdmitted = false;
    if (command == nullptr && (isWord(args[0], "post") || isWord(args[0], "host:"))) {
        // A web page can make a browser send commands in the body of a request.
        host.logRefusal("an HTTP request at the Redis port");
        end();
    } else if (m_pipeline.isStopping()) {
        reject(kStopping);
    } else if (command == nullptr) {
        reject(unknownCommand(args));
    } else {
        isAdmitted = admits(*command, args);
    }
    m_log.arrived(command, isAdmitted ? &args : nullptr, state.prefix, m_trace);
    if (isAdmitted) {
        followToken();
        const bool hasSpace = reserveFor(*command, args);
        if ((command->has(Command::Alone) || !hasSpace) && !m_pipeline.isIdle())
            m_held = std::move(args);
        else if (hasSpace)
            dispatch(*command, args);
        else
            reject(kNoSpace);
    }
    sendReply();
}

/// Checks the number of words, the token and the keys. Answers if it returns false.
bool Session::admits(const Command &command, const Args &args)
{
    Fault error;
    if (!command.fits(args) && command.name == "exec") {
        state.transaction.reset();
        state.watches.clear();
        error = "EXECABORT Transaction discarded because of: " + wrongArity("exec").sliced(4);
    } else if (!command.fits(args)) {
        error = wrongArity(command.name);
    } else if (host.rights() == nullptr && !command.has(Command::NeedsNoToken)) {
        host.logRefusal("NOAUTH");
        error = "NOAUTH Authentication required. The password is a token of DynaKV.";
    } else if (state.transaction && !command.onKey && !command.has(Command::NotQueued)) {
        error =
            Error(Error::Kind::NotInTransaction, "ERR Command not allowed inside a transaction");
    } else if (command.has(Command::Publishes)) {
        error = publishFault(args, channelGrant(), context.valueBytesMax);
        if (error && error->isForbidden())
            host.logRefusal("NOPERM");
    }
    if (error) {
        reject(*error);
        return false;
    }
    return command.allKeys(args, [&](const QByteArray &name) {
        if (host.rights()->isUnlimited &&
            nextPrefix().size() + name.size() <= base::limits::kHistoryKeyBytesMax)
            return true;
        error = keyFaultOf(nextPrefix() + name, command.writes(args, name), *host.rights(),
                           store.view().history);
        if (error && error->isForbidden())
            host.logRefusal("NOPERM");
        if (error)
            reject(*error);
        return !error;
    });
}

bool Session::allows(const QByteArray &prefix, bool isWrite)
{
    if (isWrite ? host.rights()->mayWrite(prefix) : host.rights()->mayRead(prefix))
        return true;
    host.logRefusal("NOPERM");
    reject(noPermission(prefix, isWrite));
    return false;
}

void Session::dispatch(const Command &command, Args &args)
{
    if (state.subscriber && state.subscriber->count() > 0 && answerSubscriber(command, args, *this))
        return;
    // Lettuce and Redisson try another Sentinel only if their greeting fails.
    if (command.firstKey == 0 && (command.name == "ping" || command.name == "hello") &&
        !state.transaction && lacksMajority(store.view()))
        return end();
    // A script is looked up before it is queued.
    const bool isQueued = state.transaction && command.onKey && !command.has(Command::Script);
    if (command.onSession == nullptr || isQueued)
        runOnKey(command, args);
    else
        command.onSession(args, *this);
    noteActivity(command);
}

Task Session::taskFor(const QByteArray &key, bool isWrite) const
{
    Task task{{key, {}, state.isResp3, context.valueBytesMax}, isWrite, state.prefix};
    task.program.audience = context.channels.audience.get();
    task.program.pageBytes = store.view().featureLevel >= core::kPageLevel ? context.pageBytes : 0;
    return task;
}

Task Session::taskFor(const QByteArray &key, const Command &command, const Args &args) const
{
    Task task = taskFor(key, command.has(Command::Writes));
    task.createsKey = task.isWrite && !command.has(Command::CreatesNothing);
    task.returnsValue = command.returnsValue(args);
    task.isDeletion = command.has(Command::Deletes);
    if (command.has(Command::Heavy))
        task.program.effort = core::Effort::Short;
    if (command.has(Command::Script))
        task.program.channelGrant = channelGrant();
    if (command.isPlainWrite(args)) {
        task.plainWrite = args;
    } else if (command.has(Command::Script)) {
        task.program.script = args;
    } else {
        task.program.commands.reserve(bytesOf(args));
        appendCommand(task.program.commands, args);
    }
    return task;
}

Task Session::wideTaskFor(const Command &command, const Args &args) const
{
    const auto wide = std::make_shared<Task::Wide>();
    QByteArray first;
    command.allKeys(args, [&](const QByteArray &name) {
        const QByteArray &key = (command.creates(args, name) ? wide->keys : wide->likelyKeys)
                                    .emplace_back(state.prefix + name);
        first = first.isEmpty() ? key : first;
        wide->isTransaction |= key != first;
        return true;
    });
    std::ranges::move(command.furtherKeys(args, state.prefix),
                      std::back_inserter(wide->likelyKeys));
    wide->isTransaction |= needsTransaction(command);
    if (command.has(Command::Script) && !first.isEmpty()) {
        wide->script = qHash(args[1]) | 1U;
        wide->isTransaction = context.wideScripts.contains(wide->script);
    }
    Task task = taskFor(first.isEmpty() ? kNoKey : first, command, args);
    task.wide = wide;
    return task;
}

bool Session::readAlone(const Command &command, const Args &args, const QByteArray &key)
{
    bool isDone = false;
    const auto answer = [&](const core::Record *live, const core::RecordSource *pageTable) {
        KeyContext keyContext(key, live, store.wallMs(), context.valueBytesMax);
        keyContext.pageTable = pageTable;
        Reply writer = reply();
        keyContext.run(command, args, writer);
        isDone = !keyContext.needsMoreEffort && !keyContext.missedKey();
    };
    // The table lends a value while its partition is locked, so it cannot give pages meanwhile.
    std::unique_ptr<core::Record> root;
    const auto read = [&](const core::Record *live) {
        if (live != nullptr && core::isRoot(*live))
            root = std::make_unique<core::Record>(viewOf(*live).toRecord());
        else
            answer(live, nullptr);
    };
    if (command.firstKey == 0)
        read(nullptr);
    else if (mayReadNow())
        store.readAlone(key, std::cref(read));
    if (root)
        answer(root.get(), &store.pageTable());
    return isDone;
}

bool Session::needsTransaction(const Command &command) const
{
    return command.has(Command::Pops) && store.view().members.size() > 1 &&
           store.view().featureLevel >= core::kLockLevel;
}

void Session::runOnKey(const Command &command, const Args &args)
{
    if (state.transaction)
        return queue(command, args);
    if (command.keyStep > 0 || command.firstKey > 1 || needsTransaction(command))
        return run(wideTaskFor(command, args));
    const QByteArray key = command.firstKey > 0 ? state.prefix + args[1] : QByteArray(kNoKey);
    if (!command.has(Command::Writes) && !command.has(Command::Heavy)) {
        if (readAlone(command, args, key) && hasSpaceFor(m_reply.size()))
            return;
        m_reply.clear(); // The command waits in the pipeline.
        m_notes = {};
    }
    Task task = taskFor(key, command, args);
    if (task.isWrite && task.plainWrite.empty() && store.changesPagesOf(key))
        task.wide = std::make_shared<Task::Wide>(Task::Wide{.keys = {key}, .isTransaction = true});
    run(std::move(task));
}

void Session::queue(const Command &command, const Args &args)
{
    Transaction &transaction = *state.transaction;
    Program &program = transaction.task.program;
    if (transaction.bytes + bytesOf(args) > base::limits::kValueBytesMax)
        return reject(Error(Error::Kind::TransactionLimit,
                            "ERR a transaction has at most 16 MiB of commands"));
    transaction.bytes += bytesOf(args);
    transaction.task.isWrite |= command.has(Command::Writes);
    transaction.needsTransaction |= needsTransaction(command);
    if (command.name == "select") {
        transaction.prefix = databasePrefix(args[1]).value_or(transaction.prefix);
        transaction.needsTransaction |= transaction.prefix != state.prefix;
    }
    command.allKeys(args, [&](const QByteArray &name) {
        auto &[key, creates] = *transaction.keys.try_emplace(nextPrefix() + name).first;
        creates |= command.creates(args, name);
        if (program.key.isEmpty())
            program.key = key;
        return true;
    });
    for (QByteArray &key : command.furtherKeys(args, nextPrefix()))
        transaction.furtherKeys.insert(std::move(key));
    if (!transaction.fault)
        appendCommand(program.commands, args);
    reply().status("QUEUED");
}

void Session::reject(const Error &error)
{
    if (state.transaction && !state.transaction->fault)
        state.transaction->fault = "EXECABORT Transaction discarded because of previous errors.";
    reply().error(error);
}

void Session::pause()
{
    m_isPaused = true;
    m_trace.beginWaiting();
}

void Session::resume()
{
    m_isPaused = false;
    sendReply();
    host.progressed();
}

void Session::block(Blocking blocking)
{
    if (!host.mayWait())
        return runOnKey(*findCommand(blocking.args[0]), blocking.args);
    m_isPaused = true; // The time of a wait does not make a command slow.
    m_blocked = std::make_shared<BlockedCommand>(*this, std::move(blocking));
    m_activity.state = 'b';
    m_blocked->start();
}

void Session::unblock(const TransactionProgram::Done &done)
{
    for (const QByteArrayView each : splitReplies(done.replies))
        reply().encoded(each);
    m_notes = done.notes;
    m_blocked.reset();
    m_activity.state = 'N';
    resume();
}

void Session::sendWaiterAway()
{
    if (const auto blocked = m_blocked)
        blocked->sendAway();
}

void Session::end(const Fault &error)
{
    if (error)
        countRefusal(*error);
    if (error && !hasDueMessages())
        m_pipeline.answer(errorReply(*error));
    m_hasEnded = true;
}

void Session::abandon()
{
    end();
    m_pipeline.abandon();
    if (m_blocked)
        unblock({});
    if (!std::exchange(m_held, {}).empty())
        m_pipeline.answer(errorReply(kNoMajority));
}

void Session::sendReply()
{
    if (!m_reply.isEmpty())
        m_log.answered(m_trace, m_reply, m_notes.all());
    if (!m_notes.all().empty())
        m_notes = {};
    // Messages that were published before a command come before its reply, as in Redis.
    const bool isBehind = state.subscriber && !std::exchange(isReplyFirst, false) &&
                          !m_reply.isEmpty() && !m_hasEnded && m_pipeline.isIdle();
    if (isBehind)
        state.subscriber->follow(*host.rights(),
                                 state.isResp3 ? MessageForm::Resp3 : MessageForm::Resp2);
    if (!isBehind || !state.subscriber->putBehindMessages(m_reply))
        m_pipeline.answer(m_reply);
    if (m_reply.capacity() > kKeptReplyBytes)
        m_reply.clear();
    m_reply.resize(0);
}

} // namespace dynakv::redis
