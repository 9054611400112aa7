// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/store.h"

#include "daemon/core/data/request_memory.h"
#include "daemon/table/database_counts.h"
#include "daemon/table/table.h"

#include <QRandomGenerator>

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
void Store::submit(Request request, auto then)
{
    constexpr bool isListing = std::same_as<Request, core::ListingRequest>;
    auto done = [line = m_line, memory = isListing ? newReservation() : nullptr,
                 then = std::move(then)](typename Request::Outcome outcome) mutable {
        if constexpr (isListing)
            core::countPage(outcome, *memory);
        line->post([line, memory = std::move(memory), then = std::move(then),
                    outcome = std::move(outcome)]() mutable {
            if (line->store != nullptr)
                then(outcome);
        });
    };
    m_line->context.coordinator.submit(std::move(request), std::move(done));
}

QByteArray Store::refusal(const QByteArray &why) const
{
    const bool isReady = m_view->readiness == core::Readiness::Ready;
    return "TRYAGAIN " + (!why.isEmpty() ? why : isReady ? "this node is busy" : m_view->detail);
}

QByteArray Store::errorOf(const core::WriteOutcome &outcome) const
{
    using Status = core::WriteOutcome::Status;
    switch (outcome.status) {
    case Status::Done:
        return {};
    case Status::NoSpace:
        return "OOM command not allowed: " + outcome.detail;
    case Status::NotReady:
    case Status::Overloaded:
    case Status::ClockOff:
    case Status::ConditionFailed:
    case Status::Rejected:
        return refusal(outcome.detail);
    case Status::TooFewReplicas:
    case Status::Failed:
        break;
    }
    return "ERR outcome unknown: the command may still take effect; " + outcome.detail;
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
    m_line->context.table.readLive(key, m_wallMs, std::cref(take));
    return true;
}

std::optional<qint64> Store::countAlone(const QByteArray &prefix) const
{
    if (!m_view->listsAlone(m_monoMs))
        return std::nullopt;
    return m_line->context.table.databaseUse(base::api::redisDatabaseOf(prefix).value(), m_wallMs)
        .values;
}

qsizetype Store::valueBytesHere(const QByteArray &key) const
{
    return m_line->context.table.valueBytesOf(key);
}

void Store::read(const QByteArray &key, Then<Found> then)
{
    if (!m_view->readsAlone(key, m_monoMs))
        return readFromMembers({.key = key}, std::move(then));
    // The value is copied in the task. Otherwise each connection that waits would hold one.
    later([this, key, then = std::move(then)] {
        refresh();
        if (m_view->readsAlone(key, m_monoMs))
            found(key, m_line->context.table.find(key), m_wallMs, then);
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
    submit(std::move(request),
           [this, key, memory, then = std::move(then)](core::ReadOutcome &outcome) {
               if (outcome.status != core::ReadOutcome::Status::Done || outcome.isStale)
                   return then({}, refusal(outcome.isStale ? kStale : outcome.detail));
               found(key, std::move(outcome.record), m_line->context.wallMs(), then);
           });
}

void Store::found(const QByteArray &key, std::optional<core::Record> record, qint64 wallMs,
                  const Then<Found> &then) const
{
    Found result{
        {}, wallMs, record ? tagOf(*record).clock : 0, record && record->isExpired(wallMs)};
    if (record && record->isLive(wallMs))
        result.record = std::move(record);
    onRead(key, result.live());
    then(result, {});
}

void Store::update(const Program &program, Then<Replies> then)
{
    if (program.commands.size() + program.channelGrant.size() > base::limits::kValueBytesMax)
        return later([then] { then({}, "ERR the command has more than 16 MiB"); });
    core::WriteRequest write = toUpdate(program);
    write.author = author;
    write.client = m_client;
    submit(std::move(write), [this, then = std::move(then)](const core::WriteOutcome &outcome) {
        const bool isRejected = outcome.status == core::WriteOutcome::Status::Rejected;
        if (const qint64 bytes = isRejected ? toInteger(outcome.reply).value_or(0) : 0; bytes > 0)
            return then({.neededBytes = std::min<qint64>(bytes, base::limits::kValueBytesMax)}, {});
        then({outcome.reply}, errorOf(outcome));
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
                  std::function<void(const std::vector<QByteArray> &errors)> then)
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
               std::vector<QByteArray> errors;
               errors.reserve(outcomes.size());
               for (const core::WriteOutcome &outcome : outcomes)
                   errors.push_back(errorOf(outcome));
               then(errors);
           });
}

} // namespace dynakv::redis
