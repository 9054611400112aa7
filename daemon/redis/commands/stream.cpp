// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/stream.h"

#include "shared/text/stream_row.h"

#include <charconv>

namespace dynakv::redis {
namespace {

constexpr std::size_t kGroupRowWords = 6;

std::optional<quint64> toUnsigned(QByteArrayView text)
{
    quint64 number = 0;
    const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
    return error == std::errc() && end == text.end() ? std::optional(number) : std::nullopt;
}

/// No count or time of a stream is near the end of an integer, so sums of them do not overflow.
qint64 countIn(const QByteArray &word)
{
    return std::clamp<qint64>(word.toLongLong(), -1, qint64{1} << 62);
}

StreamId idIn(const QByteArray &word)
{
    return StreamId::read(word).value_or(StreamId());
}

GroupRow groupRowOf(Args words)
{
    words.resize(kGroupRowWords);
    return {static_cast<GroupRow::Kind>(words[0].isEmpty() ? 'p' : words[0].front()),
            words[1],
            words[2],
            idIn(words[3]),
            countIn(words[4]),
            countIn(words[5])};
}

auto orderOf(const GroupRow &row)
{
    return std::tuple(row.kind, row.group,
                      row.kind == GroupRow::Kind::Pending ? QByteArray() : row.consumer,
                      row.kind == GroupRow::Kind::Pending ? row.id : StreamId());
}

/// Returns the first of \a rows that is not before the wanted one. It begins at one of their ends,
/// where most searches stop, and which the root of a large stream has.
qint64 searchRows(Stream::Rows rows, bool isFromEnd, const auto &isBefore)
{
    for (qint64 step = 1; rows.first < rows.end; step = std::min(2 * step, rows.count())) {
        const qint64 distance = std::min(step - 1, rows.count() / 2);
        const qint64 at = isFromEnd ? rows.end - 1 - distance : rows.first + distance;
        if (isBefore(at))
            rows.first = at + 1;
        else
            rows.end = at;
    }
    return rows.first;
}

} // namespace

std::optional<StreamId> StreamId::read(QByteArrayView text, quint64 missing)
{
    const qsizetype dash = text.indexOf('-');
    const auto first = toUnsigned(dash < 0 ? text : text.first(dash));
    const auto second = dash < 0 ? missing : toUnsigned(text.sliced(dash + 1));
    return first && second ? std::optional(StreamId{*first, *second}) : std::nullopt;
}

std::expected<StreamId, const char *> StreamId::readBound(QByteArrayView text, bool isLast)
{
    if (text.size() == 1 && (text[0] == '-' || text[0] == '+'))
        return text[0] == '-' ? StreamId() : StreamId{kMax, kMax};
    const bool isOpen = text.startsWith('(');
    const auto id = read(text.sliced(isOpen ? 1 : 0), isLast ? kMax : 0);
    if (!id)
        return std::unexpected(kInvalid);
    if (!isOpen)
        return *id;
    if (const auto next = id->next(); !isLast && next)
        return *next;
    if (!isLast || *id == StreamId())
        return std::unexpected(isLast ? "ERR invalid end ID for the interval"
                                      : "ERR invalid start ID for the interval");
    return id->number > 0 ? StreamId{id->ms, id->number - 1} : StreamId{id->ms - 1, kMax};
}

std::optional<StreamId> StreamId::next() const
{
    if (number < kMax)
        return StreamId{ms, number + 1};
    return ms < kMax ? std::optional(StreamId{ms + 1, 0}) : std::nullopt;
}

QByteArray StreamId::toText() const
{
    return QByteArray::number(ms) + '-' + QByteArray::number(number);
}

Stream::Rows Stream::Rows::limited(qint64 count, bool isLast) const
{
    count = std::min(count, this->count());
    return isLast ? Rows{end - count, end} : Rows{first, first + count};
}

Stream::Stream(KeyContext &keyContext, const CollectionView &list)
    : m_keyContext(&keyContext)
    , m_list(list)
    , m_size(list.count(list.all()))
{
    Args words = wordsAt(m_size - 1, 6);
    words.resize(6);
    head = {idIn(words[0]),
            idIn(words[1]),
            std::clamp<qint64>(countIn(words[2]), 0, std::max<qint64>(m_size - 1, 0)),
            std::max<qint64>(countIn(words[3]), 0),
            countIn(words[4]),
            countIn(words[5])};
}

std::optional<Stream> Stream::open(KeyContext &keyContext, Reply &reply)
{
    const auto list = keyContext.collection(Collection::Kind::Stream, reply);
    return list ? std::optional(Stream(keyContext, *list)) : std::nullopt;
}

/// A small stream is a text, which is walked from its nearer end.
Span Stream::spanOf(Rows rows) const
{
    const Span all = m_list.all();
    const qint64 first = std::clamp<qint64>(rows.first, 0, m_size);
    const auto begin = 2 * first < m_size ? m_list.moved(all.begin, first, all)
                                          : m_list.moved(all.end, first - m_size, all);
    return {begin, m_list.moved(begin, Rows{first, rows.end}.count(), all)};
}

Args Stream::wordsAt(qint64 index, std::size_t countMax) const
{
    const Span span = spanOf({index, index + 1});
    return span.begin < span.end
               ? text::wordsOfStreamRow(m_list.itemAt(span.begin).name(), countMax)
               : Args();
}

StreamId Stream::idAt(qint64 index) const
{
    const Args words = wordsAt(index, 1);
    return words.empty() ? StreamId() : idIn(words.front());
}

StreamId Stream::firstId() const
{
    return head.length > 0 ? idAt(entries().first) : StreamId();
}

Stream::Rows Stream::entriesIn(StreamId first, StreamId last) const
{
    Rows rows = entries();
    if (first > head.lastId)
        return {rows.end, rows.end};
    if (first == last && m_likelyEntry >= rows.first && m_likelyEntry < rows.end &&
        idAt(m_likelyEntry) == first) {
        ++m_likelyEntry;
        return {m_likelyEntry - 1, m_likelyEntry};
    }
    if (first > StreamId())
        rows.first = searchRows(rows, true, [&](qint64 at) { return idAt(at) < first; });
    if (last < head.lastId)
        rows.end = searchRows(rows, false, [&](qint64 at) { return idAt(at) <= last; });
    if (first == last)
        m_likelyEntry = rows.end;
    return rows;
}

std::vector<StreamId> Stream::tell(Rows rows, Reply &reply, bool isReverse, bool needsIds,
                                   std::span<const qint64> numbers) const
{
    std::vector<StreamId> ids;
    visitSpan(m_list, spanOf(rows), isReverse, [&](const Item &item) {
        Args words = text::wordsOfStreamRow(item.name());
        words.resize(std::max<std::size_t>(words.size(), 1));
        reply.array(2 + std::ssize(numbers));
        reply.bulk(words.front());
        reply.array(std::ssize(words) - 1);
        for (const QByteArray &word : std::span(words).subspan(1))
            reply.bulk(word);
        for (const qint64 number : numbers)
            reply.integer(number);
        if (needsIds)
            ids.push_back(idIn(words.front()));
    });
    return ids;
}

QByteArray Stream::headText() const
{
    Args words{head.lastId.toText(), head.lastDeleted.toText(), QByteArray::number(head.length),
               QByteArray::number(head.added)};
    if (head.named > 0)
        words.insert(words.end(),
                     {QByteArray::number(head.named), QByteArray::number(head.repeated)});
    return text::streamRowOf(words);
}

void Stream::append(std::span<const QByteArray> fields)
{
    splice({m_size - 1, m_size},
           {{text::streamRowOf(Args{head.lastId.toText()}) + text::streamRowOf(fields)},
            {headText()}});
}

void Stream::saveHead()
{
    splice({m_size - 1, m_size}, {{headText()}});
}

qint64 Stream::firstRowFrom(const GroupRow &wanted, bool passesEqual) const
{
    return searchRows({0, entries().first}, false, [&, order = orderOf(wanted)](qint64 at) {
        const auto other = orderOf(groupRowOf(wordsAt(at, kGroupRowWords)));
        return passesEqual ? !(order < other) : other < order;
    });
}

Stream::Rows Stream::rowsOf(GroupRow::Kind kind, const std::optional<QByteArray> &group) const
{
    const GroupRow behind = group ? GroupRow{kind, *group + '\0'}
                                  : GroupRow{GroupRow::Kind(std::to_underlying(kind) + 1)};
    return {firstRowFrom({kind, group.value_or(QByteArray())}, false), firstRowFrom(behind, false)};
}

Stream::Rows Stream::pendingIn(const QByteArray &group, StreamId first, StreamId last) const
{
    return {firstRowFrom({GroupRow::Kind::Pending, group, {}, first}, false),
            firstRowFrom({GroupRow::Kind::Pending, group, {}, last}, true)};
}

Stream::Rows Stream::placeOf(const GroupRow &wanted) const
{
    const qint64 at = firstRowFrom(wanted, false);
    const bool exists =
        at < entries().first && orderOf(groupRowOf(wordsAt(at, kGroupRowWords))) == orderOf(wanted);
    return {at, at + (exists ? 1 : 0)};
}

std::optional<GroupRow> Stream::find(const GroupRow &wanted) const
{
    const Rows place = placeOf(wanted);
    if (place.count() == 0)
        return std::nullopt;
    return groupRowOf(wordsAt(place.first, kGroupRowWords));
}

void Stream::visitRows(Rows rows, const std::function<bool(const GroupRow &, qint64)> &visit) const
{
    for (Span rest = spanOf(rows); rest.begin < rest.end && !m_keyContext->fault;) {
        const Item item = m_list.itemAt(rest.begin);
        rest.begin = item.next;
        if (!visit(groupRowOf(text::wordsOfStreamRow(item.name(), kGroupRowWords)), rows.first++))
            return;
    }
}

/// A worker that finds nothing must not write each time.
void Stream::meet(const QByteArray &group, const QByteArray &consumer, bool isServed)
{
    constexpr qint64 kSeenMs = 60'000;
    const qint64 nowMs = m_keyContext->wallMs();
    const auto known = isServed ? std::nullopt : find({GroupRow::Kind::Consumer, group, consumer});
    if (!known || nowMs - known->atMs >= kSeenMs)
        put({GroupRow::Kind::Consumer,
             group,
             consumer,
             {},
             nowMs,
             isServed ? nowMs
             : known  ? known->count
                      : -1});
}

void Stream::putPending(const std::map<StreamId, GroupRow> &rows)
{
    constexpr std::size_t kUnchangedRowsMax = 64;
    for (auto next = rows.begin(); next != rows.end() && !m_keyContext->fault;) {
        const Rows later =
            pendingIn(next->second.group, next->first, {StreamId::kMax, StreamId::kMax});
        std::vector<GroupRow> batch;
        std::size_t size = 0; // Up to the last row that changes.
        visitRows(later, [&](const GroupRow &row, qint64) {
            batch.push_back(row);
            if (row.id == next->first) {
                batch.back() = next->second;
                size = batch.size();
                ++next;
            }
            return next != rows.end() && batch.size() < size + kUnchangedRowsMax;
        });
        batch.resize(size);
        if (size == 0) {
            batch.push_back(next->second);
            ++next;
        }
        replace({later.first, later.first + static_cast<qint64>(size)}, batch);
    }
}

void Stream::replace(Rows old, std::span<const GroupRow> rows)
{
    Entries added;
    for (const GroupRow &row : rows)
        added.push_back({text::streamRowOf(
            Args{QByteArray(1, std::to_underlying(row.kind)), row.group, row.consumer,
                 row.id.toText(), QByteArray::number(row.atMs), QByteArray::number(row.count)})});
    splice(old, std::move(added));
}

void Stream::remove(std::span<const Rows> ranges)
{
    CollectionView::Edit edit;
    for (const Rows &rows : ranges) {
        if (rows.count() > 0)
            edit.removed.push_back(spanOf(rows));
    }
    apply(std::move(edit));
}

void Stream::splice(Rows old, Entries added)
{
    const Span span = spanOf(old);
    CollectionView::Edit edit{.added = std::move(added), .listPlace = span.end};
    if (span.begin < span.end)
        edit.removed = {span};
    apply(std::move(edit));
}

/// A command can need several edits, so one that fails must undo them all.
void Stream::apply(CollectionView::Edit edit)
{
    KeyContext &keyContext = *m_keyContext;
    const auto isTooLarge = [&keyContext](const Entry &each) {
        return !pages::Shape{keyContext.valueBytesMax()}.allows(each);
    };
    if (edit.isEmpty() || keyContext.fault)
        return;
    if (keyContext.pageBytes == 0)
        keyContext.fault =
            Error::unchanged(Error::Kind::Other, "ERR streams work when all members are upgraded");
    else if (std::ranges::any_of(edit.added, isTooLarge))
        keyContext.fault = kEntryTooLarge;
    if (keyContext.fault)
        return;
    // Only a missing page is left to refuse it, and then no reply counts.
    QByteArray ignored;
    Reply reply(ignored, false);
    keyContext.editCollection(m_list, std::move(edit), reply);
    m_list = keyContext.collection(Collection::Kind::Stream, reply).value_or(m_list);
    m_size = m_list.count(m_list.all());
}

qint64 Stream::addedUpTo(StreamId id) const
{
    if (head.added == 0 || id == head.lastId || (head.length == 0 && id < head.lastId))
        return head.added;
    const StreamId first = firstId();
    if (id > first || (id != StreamId() && id < head.lastDeleted) || id > head.lastId ||
        (head.lastDeleted != StreamId() && head.lastDeleted >= first))
        return -1;
    return head.added - head.length + (id == first ? 1 : 0);
}

bool Stream::hasGapFrom(StreamId id) const
{
    return head.length > 0 && head.lastDeleted != StreamId() && id <= head.lastDeleted;
}

qint64 Stream::readUpTo(const GroupRow &group, StreamId next) const
{
    const bool isCounted = group.count >= 0 && group.id >= firstId() && !hasGapFrom(group.id);
    return isCounted ? group.count + 1 : addedUpTo(next);
}

std::optional<qint64> Stream::lagOf(const GroupRow &group) const
{
    if (head.length == 0 || std::max(group.id, head.lastDeleted) < firstId())
        return head.length;
    const qint64 read =
        group.count >= 0 && !hasGapFrom(group.id) ? group.count : addedUpTo(group.id);
    return read < 0 ? std::nullopt : std::optional(head.added - read);
}

std::map<QByteArray, qint64> Stream::pendingByConsumer(const QByteArray &group) const
{
    std::map<QByteArray, qint64> counts;
    visitRows(rowsOf(GroupRow::Kind::Pending, group),
              [&counts](const GroupRow &row, qint64) { return ++counts[row.consumer] > 0; });
    return counts;
}

QByteArray noGroup(const QByteArray &key, const QByteArray &group)
{
    return "NOGROUP No such key '" + key + "' or consumer group '" + group.left(1024).constData() +
           '\'';
}

QByteArray noSuchGroup(const QByteArray &key, const QByteArray &group)
{
    return "NOGROUP No such consumer group '" + QByteArray(group.left(1024).constData()) +
           "' for key name '" + key + '\'';
}

QByteArray subcommandSyntax(const Args &args)
{
    return "ERR unknown subcommand or wrong number of arguments for '" + args[1].left(128) +
           "'. Try " + args[0].toUpper() + " HELP.";
}

QByteArray subcommandOf(const Args &args, const std::map<QByteArray, int> &known, Reply &reply)
{
    const auto found = known.find(args[1].left(16).toLower());
    if (found == known.end())
        reply.error(unknownSubcommand(args));
    else if (!Command{.arity = found->second}.fits(args))
        reply.error(wrongArity(QByteArray(args[0].toLower() + '|' + found->first)));
    else
        return found->first;
    return {};
}

} // namespace dynakv::redis
