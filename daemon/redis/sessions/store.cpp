// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/sessions/store.h"

#include "daemon/core/data/request_memory.h"
#include "daemon/redis/protocol/key_space.h"
#include "daemon/table/database_counts.h"
#include "daemon/table/table.h"

#include <QRandomGenerator>
#include <QVarLengthArray>

namespace dynakv::redis {
namespace {

constexpr const char *kStale = "this node reaches no majority, and may lack recent writes";

} // namespace

Store::Store(Context &context, Post post)
    : m_line(new Line{context, std::move(post), this})
    , m_client(QRandomGenerator::global()->generate64())
{
    refresh();
}

void Store::refresh()
{
    m_view = m_line->context.coordinator.clusterView();
    m_monoMs = m_line->context.coordinator.monoMs();
    m_wallMs = m_line->context.wallMs();
}

void Store::later(std::function<void()> task)
{
    m_line->post([line = m_line, task = std::move(task)] {
        if (line->store != nullptr)
            task();
    });
}

void Store::publish(std::span<const Publication> messages, Channels::Counts then)
{
    m_line->context.channels.publish(messages, backHere(std::move(then)));
}

std::shared_ptr<base::Reservation> Store::newReservation() const
{
    return std::make_shared<base::Reservation>(m_line->context.memory, author.token);
}

template <typename Request>
void Store::submit(Request request, auto then,
                   std::function<void(const typename Request::Outcome &)> unheard)
{
    constexpr bool isListing = std::same_as<Request, core::ListingRequest>;
    auto done = [line = m_line, memory = isListing ? newReservation() : nullptr,
                 then = std::move(then),
                 unheard = std::move(unheard)](typename Request::Outcome outcome) mutable {
        if constexpr (isListing)
            core::countPage(outcome, *memory);
        line->post([line, memory = std::move(memory), then = std::move(then),
                    unheard = std::move(unheard), outcome = std::move(outcome)]() mutable {
            if (line->store != nullptr)
                then(outcome);
            else if (unheard)
                unheard(outcome);
        });
    };
    m_line->context.coordinator.submit(std::move(request), std::move(done));
}

Error Store::refusal(const QByteArray &why, bool isBehindLongLock) const
{
    const bool isReady = m_view->readiness == core::Readiness::Ready;
    return {isBehindLongLock ? Error::Kind::LongLock : Error::Kind::Unavailable,
            "TRYAGAIN " + (!why.isEmpty() ? why
                           : isReady      ? "this node is busy"
                                          : m_view->detail)};
}

Fault Store::errorOf(const core::WriteOutcome &outcome) const
{
    using Status = core::WriteOutcome::Status;
    switch (outcome.status) {
    case Status::Done:
        return {};
    case Status::NoSpace:
        return Error(Error::Kind::NoSpace, "OOM command not allowed: " + outcome.detail);
    case Status::NotReady:
    case Status::Overloaded:
    case Status::ClockOff:
    case Status::ConditionFailed:
    case Status::Rejected:
        return refusal(outcome.detail, outcome.isBehindLongLock);
    case Status::TooFewReplicas:
    case Status::Failed:
        break;
    }
    return Error::unknown("the command may still take effect; " + outcome.detail);
}

bool Store::readAlone(const QByteArray &key,
                      const std::function<void(const core::Record *live)> &read) const
{
    if (!m_view->readsAlone(key, m_monoMs))
        return false;
    const auto take = [&](const core::Record *live) {
        onRead(key, live);
        read(live);
    };
    return m_line->context.table.readLive(key, m_wallMs, std::cref(take)).has_value();
}

/// Rule 10 of transactions.
bool Store::readAloneTogether(
    std::size_t count, const std::function<const QByteArray &(std::size_t)> &keyAt,
    const std::function<bool(const QByteArray &, const core::Record *)> &read) const
{
    const table::Table &table = m_line->context.table;
    const quint64 steps = table.applySteps();
    QVarLengthArray<core::Version, 128> versions;
    for (std::size_t i = 0; i < count; ++i) {
        const QByteArray &key = keyAt(i);
        bool goesOn = false;
        const auto take = [&](const core::Record *live) {
            onRead(key, live);
            goesOn = read(key, live);
        };
        if (m_view->readsAlone(key, m_monoMs))
            versions += table.readLive(key, m_wallMs, std::cref(take)).value_or(core::Version{});
        if (!goesOn)
            return false;
    }
    const bool isUnchanged = steps % 2 == 0 && table.applySteps() == steps;
    for (std::size_t i = 0; i < count && !isUnchanged; ++i) {
        if (table.stateOf(keyAt(i), m_wallMs).version != versions[static_cast<qsizetype>(i)])
            return false;
    }
    // Without its lease, this node could have got a change of a transaction, but not its locks.
    const qint64 nowMs = m_line->context.coordinator.monoMs();
    for (std::size_t i = 0; i < count && nowMs != m_monoMs; ++i) {
        if (!m_view->readsAlone(keyAt(i), nowMs))
            return false;
    }
    return true;
}

std::optional<qint64> Store::countAlone(const QByteArray &prefix) const
{
    return m_view->listsAlone(m_monoMs) ? std::optional(countHere(prefix)) : std::nullopt;
}

qint64 Store::countHere(const QByteArray &prefix) const
{
    return m_line->context.table.databaseUse(base::api::redisDatabaseOf(prefix).value(), m_wallMs)
        .values;
}

qsizetype Store::valueBytesHere(const QByteArray &key) const
{
    return m_line->context.table.valueBytesOf(key);
}

qsizetype Store::valueBytesHere(const std::vector<QByteArray> &keys) const
{
    qsizetype bytes = 0;
    for (const QByteArray &key : keys)
        bytes += valueBytesHere(key);
    return bytes;
}

bool Store::changesPagesOf(const QByteArray &key) const
{
    const table::Table &table = m_line->context.table;
    const auto kind =
        table.hasPages() ? text::collectionKindOf(table.rootTypeOf(key)) : std::nullopt;
    return kind && !text::isSequence(*kind);
}

const core::RecordSource &Store::pageTable() const
{
    return m_line->context.table;
}

void Store::read(const QByteArray &key, Then<Found> then)
{
    if (!m_view->readsAlone(key, m_monoMs))
        return readFromMembers({.key = key}, std::move(then));
    // The value is copied in the task. Otherwise each connection that waits would hold one.
    later([this, key, then = std::move(then)] {
        refresh();
        auto record = m_line->context.table.find(key);
        if (m_view->readsAlone(key, m_monoMs) && !(record && core::isLocked(*record)))
            found(key, std::move(record), m_wallMs, then);
        else
            readFromMembers({.key = key}, then);
    });
}

void Store::readQuorum(const QByteArray &key, Then<Found> then)
{
    readFromMembers({.key = key, .concern = {core::ReadConcern::Kind::Quorum}}, std::move(then));
}

void Store::readFromMembers(core::ReadRequest request, Then<Found> then)
{
    const auto memory = newReservation();
    const QByteArray key = request.key;
    request.memory = memory;
    submit(std::move(request), [this, key, memory,
                                then = std::move(then)](core::ReadOutcome &outcome) {
        if (outcome.status != core::ReadOutcome::Status::Done || outcome.isStale)
            return then(
                {}, refusal(outcome.isStale && !outcome.isBehindLongLock ? kStale : outcome.detail,
                            outcome.isBehindLongLock));
        found(key, std::move(outcome.record), m_line->context.wallMs(), then);
    });
}

void Store::found(const QByteArray &key, std::optional<core::Record> record, qint64 wallMs,
                  const Then<Found> &then) const
{
    const quint64 purgeLimit = m_line->context.coordinator.clusterView()->purgeLimit;
    Found result{{},
                 wallMs,
                 std::max(record ? tagOf(*record).clock : 0, purgeLimit),
                 record && record->isExpired(wallMs)};
    if (record && record->isLive(wallMs))
        result.record = std::move(record);
    onRead(key, result.live());
    then(result, {});
}

void Store::update(const Program &program, Then<Replies> then)
{
    core::WriteRequest write = toUpdate(program);
    if (write.value.size() > base::limits::kValueBytesMax)
        return later([then] {
            then({}, Error(Error::Kind::RequestSize, "ERR the command has more than 16 MiB"));
        });
    write.author = author;
    write.client = m_client;
    submit(std::move(write), [this, then = std::move(then)](const core::WriteOutcome &outcome) {
        const Replies needs = outcome.status == core::WriteOutcome::Status::Rejected
                                  ? Replies::ofRejection(outcome.reply)
                                  : Replies();
        if (needs.neededBytes > 0 || !needs.otherKeys.empty())
            return then(needs, {});
        then({.replies = outcome.reply, .notes = ErrorNotes::fromBytes(outcome.notes)},
             errorOf(outcome));
    });
}

bool Store::isWorthRepeating(const Fault &error, int &waits)
{
    namespace limits = base::limits;
    return error && error->kind == Error::Kind::LongLock &&
           ++waits <= limits::kRequestTimeoutMsMax / limits::kRequestTimeoutMsDefault;
}

void Store::transact(TransactionProgram program, core::TransactionRequest request,
                     Then<Transacted> then,
                     std::function<void(const TransactionProgram::Run &)> unheard)
{
    program.memory = m_line->context.memory;
    program.history = m_view->history;
    program.notesReads = notesReads();
    program.seed = QRandomGenerator::global()->generate();
    program.faultOf = [granted = rights(), history = m_view->history](const QByteArray &key,
                                                                      bool isChanged) {
        return keyFaultOf(key, isChanged, granted, history);
    };
    for (auto *const keys : {&request.keys, &request.likelyKeys}) {
        std::erase_if(*keys, [&](const QByteArray &key) {
            return key == kNoKey || program.faultOf(key, false);
        });
    }
    for (const TransactionProgram::Step &step : program.steps) {
        request.effort = std::max(request.effort, step.program.effort);
        request.bytes += step.program.inputBytes();
    }
    request.author = author;
    request.client = m_client;
    request.memory = newReservation();
    request.function = [all = std::make_shared<const TransactionProgram>(std::move(program))](
                           const auto &input) { return (*all)(input); };
    const auto give = [this, then](TransactionProgram::Run run, bool hasMetLocks = false) {
        for (const auto &[key, record] : run.read)
            onRead(key, record ? &*record : nullptr);
        then({std::move(run), false, hasMetLocks}, {});
    };
    const auto take = [this, then, give](core::TransactionOutcome &outcome) {
        using Status = core::WriteOutcome::Status;
        const core::WriteOutcome &written = outcome.written;
        if (outcome.isBeyondLimit)
            return then({{}, true}, Error(Error::Kind::TransactionLimit, "ERR " + written.detail));
        if (written.status == Status::Done)
            return give(std::any_cast<TransactionProgram::Run>(std::move(outcome.reply)),
                        outcome.hasMetLocks);
        then({{}, core::isRefusal(written.status), outcome.hasMetLocks}, errorOf(written));
    };
    const auto drop = [unheard = std::move(unheard)](const core::TransactionOutcome &outcome) {
        const auto *const run = std::any_cast<TransactionProgram::Run>(&outcome.reply);
        if (unheard && run != nullptr && outcome.written.status == core::WriteOutcome::Status::Done)
            unheard(*run);
    };
    if (!request.reads)
        return submit(std::move(request), take, drop);
    // The values are copied in the task, as in read().
    later([this, request = std::move(request), take, give, drop]() mutable {
        refresh();
        if (auto run = transactAlone(request))
            return give(*std::move(run));
        submit(std::move(request), take, drop);
    });
}

/// Runs a transaction that only reads on this thread, if it is short and this node has the leases.
std::optional<TransactionProgram::Run>
Store::transactAlone(const core::TransactionRequest &request) const
{
    constexpr qsizetype kKeyBytes = 64;
    const table::Table &table = m_line->context.table;
    const quint64 steps = table.applySteps();
    std::map<QByteArray, std::optional<core::Record>> records;
    qsizetype bytes = request.bytes;
    bool isInVain = bytes > core::kShortBytesMax || request.effort > core::Effort::Short;
    const auto find = [&](const QByteArray &key, auto) -> const core::Record * {
        const auto [at, isNew] = records.try_emplace(key);
        auto &record = at->second;
        if (isNew) {
            bytes += kKeyBytes + table.valueBytesOf(key);
            isInVain |= bytes > 2 * core::kShortBytesMax || !m_view->readsAlone(key, m_monoMs);
            record = isInVain ? std::nullopt : table.find(key);
            isInVain |= record && core::isLocked(*record);
            if (record && record->isExpired(m_wallMs))
                record->kind = core::RecordKind::Tombstone;
        }
        return record ? &*record : nullptr;
    };
    const auto page = [&](const QByteArray &key, quint64 generation, qsizetype) {
        auto own = isInVain ? std::nullopt : table.find(key);
        isInVain |= !own || !core::fits(own->value, generation);
        return own && !isInVain ? std::move(own->value) : QByteArray();
    };
    if (isInVain)
        return std::nullopt;
    core::TransactionResult result =
        request.function({std::cref(find), [&] { return isInVain; }, m_wallMs, core::Effort::Short,
                          m_view->purgeLimit, std::cref(page)});
    // Rule 10 of transactions, as in readAloneTogether().
    const bool isUnchanged = steps % 2 == 0 && table.applySteps() == steps;
    for (const auto &[key, record] : records) {
        isInVain |= !isUnchanged &&
                    table.stateOf(key, 0).version != (record ? record->version : core::Version{});
    }
    const qint64 nowMs = m_line->context.coordinator.monoMs();
    for (const auto &[key, record] : records)
        isInVain |= nowMs != m_monoMs && !m_view->readsAlone(key, nowMs);
    if (isInVain || result.needsMoreEffort || !result.changes.empty())
        return std::nullopt;
    return std::any_cast<TransactionProgram::Run>(std::move(result.reply));
}

void Store::cut(Then<quint64> then)
{
    submit(core::CutRequest{}, [this, then = std::move(then)](const core::CutOutcome &cut) {
        then(cut.clock, cut.hasMajority ? Fault() : refusal(cut.clock != 0 ? kStale : cut.detail));
    });
}

void Store::list(core::ListQuery query, Then<core::Listing> then)
{
    // The page is made in the task, as the value in read().
    later([this, query = std::move(query), then = std::move(then)]() mutable {
        refresh();
        query.wallMs = m_wallMs;
        if (m_view->listsAlone(m_monoMs))
            return then(m_line->context.table.list(query), {});
        listFromMembers({std::move(query)},
                        [then](const auto &page, const auto &error) { then(page.listing, error); });
    });
}

void Store::listValues(core::ListQuery query, Then<core::ListedPage> then)
{
    refresh();
    query.wallMs = m_wallMs;
    listFromMembers({std::move(query), true}, std::move(then));
}

void Store::listFromMembers(core::ListingRequest request, Then<core::ListedPage> then)
{
    submit(std::move(request), [this, then = std::move(then)](const core::ListingOutcome &outcome) {
        if (outcome.page && !outcome.isStale)
            then(*outcome.page, {});
        else
            then({}, refusal(outcome.page ? kStale : outcome.detail));
    });
}

void Store::write(std::vector<core::WriteRequest> writes,
                  std::function<void(const std::vector<Fault> &errors)> then)
{
    for (core::WriteRequest &write : writes) {
        write.author = author;
        write.client = m_client;
    }
    // Only a single write follows the updates of its key, and is tried at a second member.
    if (writes.size() == 1) {
        return submit(
            std::move(writes.front()),
            [this, then = std::move(then)](const auto &outcome) { then({errorOf(outcome)}); });
    }
    submit(core::WriteGroup{std::move(writes)},
           [this, then = std::move(then)](const auto &outcomes) {
               if (outcomes.front().status == core::WriteOutcome::Status::Rejected)
                   return then({});
               std::vector<Fault> errors;
               errors.reserve(outcomes.size());
               for (const core::WriteOutcome &outcome : outcomes)
                   errors.push_back(errorOf(outcome));
               then(errors);
           });
}

} // namespace dynakv::redis
