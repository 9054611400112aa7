// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/console/console.h"

#include "admin-gui/connection/session.h"
#include "admin-gui/console/command_hints.h"
#include "admin-gui/console/reply_text.h"
#include "admin-gui/widgets/display_text.h"
#include "shared/base/api/redis_databases.h"
#include "shared/client/api.h"
#include "shared/text/redis_words.h"

#include <QPointer>

#include <algorithm>
#include <utility>

namespace dynakv::admin {
namespace {

constexpr int kCompletedKeysMax = 50;

bool hasRedisCommand(const client::RedisRequest &request, const char *name)
{
    return std::ranges::any_of(request.commands, [name](const QByteArrayList &words) {
        return words.first().toUpper() == name;
    });
}

/// Returns false only for the usual commands that read. Any other one counts as a write.
bool mayChangeKeys(const QByteArrayList &words)
{
    const QByteArray reads =
        "BITCOUNT BITPOS GETBIT MEMORY PFCOUNT PUBLISH PUBSUB SLOWLOG XINFO XLEN XPENDING XRANGE "
        "XREAD XREVRANGE "
        "DBSIZE ECHO EXISTS EXPIRETIME GET GETRANGE HEXISTS HGET HGETALL HKEYS HLEN HMGET HSCAN "
        "HSTRLEN HVALS INFO KEYS LINDEX LLEN LPOS LRANGE MGET PEXPIRETIME PING PTTL SCAN SCARD "
        "SDIFF SINTER SISMEMBER SMEMBERS SMISMEMBER SSCAN STRLEN SUNION TIME TTL TYPE ZCARD ZCOUNT "
        "ZMSCORE ZRANGE ZRANGEBYSCORE ZRANK ZREVRANGE ZREVRANGEBYSCORE ZREVRANK ZSCAN ZSCORE";
    return !reads.split(' ').contains(words.first().toUpper());
}

/// Returns the commands of \a input, or nothing if a quote stays open.
std::optional<QByteArrayList> commandLinesOf(const QByteArray &input)
{
    QByteArrayList commands;
    QByteArray open;
    for (const QByteArray &line : input.split('\n')) {
        const bool mayEnd = open.isEmpty() || line.contains('"') || line.contains('\'');
        open += line + '\n';
        if (mayEnd && text::splitRedisWords(open))
            commands += std::exchange(open, {}).trimmed();
    }
    commands.removeAll(QByteArray());
    return open.isEmpty() ? std::optional(commands) : std::nullopt;
}

} // namespace

Console::Console(Session &session, QObject *parent)
    : QObject(parent)
    , m_session(session)
{
    connect(&m_session, &Session::placeChanged, this, &Console::followPlace);
    connect(&m_session, &Session::stateChanged, this, [this] {
        if (!m_session.isOpen())
            reset();
    });
}

int Console::database() const
{
    return m_session.place().database().value_or(0);
}

QString Console::prompt() const
{
    return (m_transaction ? QStringLiteral("db%1(TX)>") : QStringLiteral("db%1>")).arg(database());
}

bool Console::enter(const QString &input)
{
    if (m_isBusy || !m_session.isOpen())
        return false;
    const auto lines = commandLinesOf(input.toUtf8().replace("\r\n", "\n").replace('\r', '\n'));
    m_lines = lines.value_or(QByteArrayList());
    if (!lines) {
        Q_EMIT printed(prompt() + u' ' + input.trimmed().left(kShownReplyBytes), Tone::Accent);
        printError(tr("A closing quote is missing, or no space follows it.").toUtf8());
    }
    runLines();
    return true;
}

void Console::runLines()
{
    while (!m_isBusy && !m_lines.isEmpty()) {
        const QByteArray line = m_lines.takeFirst();
        Q_EMIT printed(prompt() + u' ' + QString::fromUtf8(line.left(kShownReplyBytes)),
                       Tone::Accent);
        if (const auto words = text::splitRedisWords(line); words && !words->empty())
            run({words->begin(), words->end()});
    }
    Q_EMIT changed();
}

void Console::dropLines()
{
    if (const qsizetype count = std::exchange(m_lines, {}).size(); count > 0)
        Q_EMIT printed(displayCount(count, tr("1 further line was not run."),
                                    tr("%1 further lines were not run.")),
                       Tone::Warning);
}

void Console::run(const QByteArrayList &words)
{
    const QByteArray name = words.first().toUpper();
    const QByteArray alone = words.size() == 1 ? name : QByteArray();
    if (alone == "CLEAR") {
        Q_EMIT cleared();
    } else if (alone == "MULTI" && m_transaction) {
        printError("ERR MULTI calls can not be nested");
    } else if (alone == "MULTI") {
        m_transaction = client::RedisRequest{database()};
        Q_EMIT printed(QStringLiteral("OK"), Tone::Text);
    } else if ((alone == "EXEC" || alone == "DISCARD") && !m_transaction) {
        printError("ERR " + name + " without MULTI");
    } else if (alone == "DISCARD") {
        m_transaction.reset();
        Q_EMIT printed(QStringLiteral("OK"), Tone::Text);
    } else if (alone == "EXEC" && m_transaction) {
        const client::RedisRequest request = *m_transaction;
        m_transaction.reset();
        sendIfConfirmed(request, true);
    } else if (m_transaction) {
        m_transaction->commands.push_back(words);
        Q_EMIT printed(QStringLiteral("QUEUED"), Tone::Text);
    } else if (name == "SELECT") {
        select(words);
    } else {
        sendIfConfirmed({database(), {words}}, false);
    }
}

void Console::select(const QByteArrayList &words)
{
    bool isNumber = false;
    const int number = words.value(1).toInt(&isNumber);
    if (words.size() != 2 || !isNumber || number < 0 || number >= base::api::kRedisDatabases)
        return printError(tr("SELECT takes a number from 0 to 15.").toUtf8());
    m_session.setPlace(Place::ofDatabase(number));
    Q_EMIT printed(QStringLiteral("OK"), Tone::Text);
}

void Console::sendIfConfirmed(const client::RedisRequest &request, bool isTransaction)
{
    const bool isForAll = hasRedisCommand(request, "FLUSHALL");
    if (!m_session.mayWrite() || (!isForAll && !hasRedisCommand(request, "FLUSHDB")))
        return send(request, isTransaction);
    Q_EMIT flushRequested(isForAll ? std::nullopt : std::optional(request.database),
                          [this, request, isTransaction, cluster = QPointer(m_requests.get()),
                           later = std::exchange(m_lines, {})] {
                              if (!cluster)
                                  return;
                              m_lines = later;
                              send(request, isTransaction);
                          });
}

void Console::send(client::RedisRequest request, bool isTransaction)
{
    using client::RedisReply;
    if (request.commands.empty()) {
        Q_EMIT printed(displayReply({RedisReply::Type::Array}), Tone::Text);
        return;
    }
    request.isReadOnly = !m_session.mayWrite();
    m_isBusy = true;
    Q_EMIT changed();
    const bool isWrite = std::ranges::any_of(request.commands, mayChangeKeys);
    const UserWrites::Ticket ticket = isWrite ? m_session.writes().begin() : nullptr;
    const auto print = [this, isTransaction, ticket,
                        layout = isTransaction ? ReplyLayout::Plain
                                               : layoutFor(request.commands.front())](
                           const client::Result<client::RedisReplies> &result) {
        m_isBusy = false;
        if (result.value) {
            const RedisReply reply = isTransaction
                                         ? RedisReply{RedisReply::Type::Array, {}, 0, *result.value}
                                         : result.value->front();
            Q_EMIT printed(displayReply(reply, layout), reply.isError() ? Tone::Bad : Tone::Text);
            if (std::ranges::any_of(*result.value, &RedisReply::isError))
                dropLines();
        } else if (result.failure.problem.code == "read_only") {
            printError(tr("This connection is read only.").toUtf8());
        } else {
            printError(result.failure.message);
            if (result.failure.outcomeUnknown)
                Q_EMIT printed(tr("The command may have run all the same."), Tone::Warning);
        }
        runLines();
    };
    client::runRedis(*m_session.client(), request, m_requests.get(), print);
}

void Console::printError(const QByteArray &error)
{
    Q_EMIT printed(displayReply({client::RedisReply::Type::Error, error}), Tone::Bad);
    dropLines();
}

void Console::followPlace()
{
    if (m_isBusy) // The user has chosen another database, for which the lines were not meant.
        dropLines();
    if (m_transaction && m_transaction->database != database()) {
        m_transaction.reset();
        Q_EMIT printed(tr("The transaction was discarded, because the database has changed."),
                       Tone::Warning);
    }
    Q_EMIT changed();
}

void Console::reset()
{
    m_requests = std::make_unique<QObject>();
    m_transaction.reset();
    m_commands.clear();
    m_lines.clear();
    m_isBusy = false;
    Q_EMIT cleared();
    Q_EMIT changed();
}

void Console::loadCommands()
{
    if (!m_commands.isEmpty() || !m_session.isOpen())
        return;
    m_session.client()->send(client::redisCommandsRequest(), client::readRedisCommands,
                             m_requests.get(), [this](const auto &result) {
                                 if (result.value)
                                     m_commands =
                                         result.value->names.join(' ').toUpper().split(' ');
                                 Q_EMIT changed();
                             });
}

QString Console::hintFor(const QString &line) const
{
    const auto word = OpenWord::of(line);
    if (word && word->isCommand())
        return word->begun.isEmpty() ? QString() : word->completedBy(m_commands).choices;
    return syntaxOf(line.trimmed().section(u' ', 0, 0).toUtf8());
}

void Console::complete(const QString &line, const std::function<void(const Completion &)> &done)
{
    const auto word = OpenWord::of(line);
    if (!word || !m_session.isOpen())
        return;
    if (word->isCommand()) {
        loadCommands();
        return done(word->completedBy(m_commands));
    }
    const Place place = Place::ofDatabase(database());
    m_session.client()->keys(
        {.prefix = place.keyOf(word->begun), .limit = kCompletedKeysMax, .isShown = true},
        m_requests.get(), [place, open = *word, done](const auto &page) {
            if (!page.value)
                return;
            QByteArrayList names;
            for (const base::api::KeyEntry &entry : page.value->keys)
                names.append(place.nameOf(entry.key));
            done(open.completedBy(names, page.value->next.isEmpty()));
        });
}

} // namespace dynakv::admin
