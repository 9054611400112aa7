// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/editing/edit_writer.h"
#include "admin-gui/values/tables/cell_text.h"

#include <ranges>

/// The change of one row. It is sent as Redis commands, so that all other rows and the expiry stay.
/// The first attempts need the version that they have read. A busy writer can win that race each
/// time, so the later ones need only the row to be unchanged.
namespace dynakv::admin {
namespace {

using text::Collection;

/// Returns the command that reads the row \a name of the Redis \a key.
QByteArrayList rowReadOf(Collection::Kind kind, const QByteArray &key, const QByteArray &name)
{
    if (kind == Collection::Kind::List)
        return {"LPOS", key, name, "COUNT", "2"};
    return {kind == Collection::Kind::Hash  ? "HGET"
            : kind == Collection::Kind::Set ? "SISMEMBER"
                                            : "ZSCORE",
            key, name};
}

/// Returns the rows with these \a names, as far as their \a replies have found each exactly once.
SharedCollection rowsIn(Collection::Kind kind, const QByteArrayList &names,
                        const client::RedisReplies &replies)
{
    const auto found = std::make_shared<Collection>(kind);
    for (const auto &[name, reply] : std::views::zip(names, replies)) {
        const bool hasText = reply.type == client::RedisReply::Type::String;
        if (hasText && kind == Collection::Kind::Hash)
            found->entries.push_back({name, reply.bytes});
        else if (hasText || reply.integer == 1 || reply.elements.size() == 1)
            found->entries.push_back({name, {}, scoreFrom(reply.bytes).value_or(0)});
    }
    return found;
}

} // namespace

void EditWriter::takeCollection(const client::Result<client::Value> &found)
{
    const RowChange &change = m_request.row.value();
    const Collection::Kind kind = change.seen->kind;
    if (!mayWriteRows(m_session, change.key))
        return finish(Kind::Failed, "you may not change this key");
    if (found.hasStatus(404) && change.newKeyTtlSeconds)
        return sendRow(planRowChange(change, std::make_shared<Collection>(kind), false), {});
    if (found.hasStatus(404))
        return finish(Kind::Missing, "the key was deleted or has expired");
    if (!found.value)
        return finish(Kind::Failed, found.failure.message);
    m_stored = found.value;
    auto stored = Collection::fromJson(kind, found.value->bytes);
    if (text::tableKindOf(found.value->contentType) != kind || (!stored && !isPaged(*found.value)))
        return finish(Kind::Overlap, "the key is no longer a " + toText(kind).toByteArray());
    if (!stored)
        return readRows();
    sendRow(planRowChange(change, std::make_shared<Collection>(*std::move(stored))),
            found.value->version);
}

/// Of a large collection, it reads only the rows that the change names.
void EditWriter::readRows()
{
    const RowChange change = m_request.row.value();
    const Collection::Kind kind = change.seen->kind;
    const bool isList = kind == Collection::Kind::List;
    const int anchor = change.row != kNoRow ? change.row : change.place;
    QByteArrayList names;
    if (anchor != kNoRow)
        names += change.seen->entries[std::size_t(anchor)].name;
    if (change.entry && !isList && !names.contains(change.entry->name))
        names += change.entry->name;
    const auto plan = [=, this](const client::RedisReplies &replies) {
        RowChange narrow = change;
        if (isList && anchor != kNoRow) {
            narrow.seen =
                std::make_shared<Collection>(kind, std::vector<Collection::Entry>{{names[0]}});
            (change.row != kNoRow ? narrow.row : narrow.place) = 0;
        }
        RowPlan planned = planRowChange(narrow, rowsIn(kind, names, replies));
        if (isList)
            planned.effect = change;
        if (isList && !change.entry && planned.objection.isEmpty())
            readNeighbours(planned, replies.front().elements.front().integer);
        else
            sendRow(planned, {});
    };
    if (names.isEmpty())
        return plan({});
    const Place place = Place::of(change.key);
    client::RedisRequest request{.database = place.database().value_or(0), .isReadOnly = true};
    for (const QByteArray &name : std::as_const(names))
        request.commands.push_back(rowReadOf(kind, place.nameOf(change.key), name));
    client::runRedis(*m_client, request, this, [this, plan](const auto &answer) {
        if (answer.value)
            plan(*answer.value);
        else
            finish(Kind::Failed, answer.failure.message);
    });
}

/// An undo needs the element behind the deleted one, which was at \a index a moment ago. The table
/// does not have it if it is filtered.
void EditWriter::readNeighbours(RowPlan plan, qint64 index)
{
    constexpr qint64 kMovedRowsMax = 100;
    const Place place = Place::of(plan.effect.key);
    const QByteArray name = place.nameOf(plan.effect.key);
    const client::RedisRequest request{
        place.database().value_or(0),
        {{"LLEN", name},
         {"LRANGE", name, QByteArray::number(std::max<qint64>(index - kMovedRowsMax, 0)),
          QByteArray::number(index + kMovedRowsMax)}},
        {},
        true};
    client::runRedis(
        *m_client, request, this,
        [=, this](const client::Result<client::RedisReplies> &answer) mutable {
            const Collection::Entry deleted = *plan.effect.seenEntry();
            const auto part =
                std::make_shared<Collection>(Collection::Kind::List, std::vector{deleted});
            const client::RedisReplies replies = answer.value.value_or(client::RedisReplies(2));
            const auto &around = replies.back().elements;
            if (const auto at = std::ranges::find(around, deleted.name, &client::RedisReply::bytes);
                around.end() - at > 1)
                part->entries.push_back({std::next(at)->bytes});
            plan.effect.seen = part;
            plan.effect.row = 0;
            plan.wasNearHead = 2 * index < replies.front().integer;
            sendRow(plan, {});
        });
}

void EditWriter::sendRow(const RowPlan &plan, const QByteArray &version)
{
    if (!plan.objection.isEmpty()) {
        m_rowResult = plan.forced;
        return finish(Kind::Overlap, plan.objection.toUtf8());
    }
    if (plan.commands.empty())
        return finish(Kind::Saved);
    const bool hasVersion =
        !version.isEmpty() && (plan.checkedCommand.isEmpty() || m_mergeCount <= kLostRacesMax);
    const auto replied = [=, this](const client::Result<client::RedisReplies> &answer) {
        if (answer.value)
            handleRowReplies(plan, hasVersion, *answer.value);
        else if (answer.hasStatus(412) && !answer.failure.outcomeUnknown)
            loseRace();
        else
            finish(answer.failure.outcomeUnknown ? Kind::Unknown : Kind::Failed,
                   answer.failure.message);
    };
    const int database = Place::of(m_request.key).database().value_or(0);
    if (m_request.planned)
        m_request.planned(hasVersion);
    client::runRedis(*m_client,
                     hasVersion ? client::RedisRequest{database, plan.commands, version}
                                : client::RedisRequest{database, {plan.checkedCommand}},
                     this, replied);
}

void EditWriter::handleRowReplies(const RowPlan &plan, bool hadVersion,
                                  const client::RedisReplies &replies)
{
    const auto error = std::ranges::find_if(replies, &client::RedisReply::isError);
    if (error != replies.end())
        return finish(Kind::Failed, error->bytes.startsWith("WRONGTYPE")
                                        ? QByteArray("the other key is no list")
                                        : error->bytes.mid(error->bytes.indexOf(' ') + 1));
    if (replies.front().type == client::RedisReply::Type::Null)
        return hadVersion ? finish(Kind::Overlap, "the row is no longer in the other list")
                          : loseRace();
    if (!m_isRenamed) {
        m_rowResult = reversalOf(plan.effect);
        m_rowResult->isAtHead = plan.wasNearHead.value_or(m_rowResult->isAtHead);
        if (m_rowResult->row == kNoRow && m_stored)
            m_rowResult->newKeyTtlSeconds = m_stored->ttlSeconds;
    }
    if (!plan.next)
        return finish(Kind::Saved);
    m_isRenamed = true;
    m_request.row = plan.next;
    m_mergeCount = 0;
    read();
}

void EditWriter::loseRace()
{
    constexpr int kRacesMax = 100;
    if (++m_mergeCount > kRacesMax)
        return finish(Kind::Failed,
                      "the key changes too often to write this row safely; try again");
    read();
}

} // namespace dynakv::admin
