// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/planner.h"

#include "shared/base/api/hidden_keys.h"
#include "shared/bulk/snapshot_comparison.h"
#include "shared/client/api.h"
#include "shared/client/collection_parts.h"
#include "shared/client/result_reader.h"
#include "shared/client/selection_reader.h"
#include "shared/text/collection.h"
#include "shared/text/collection_parts.h"

#include <QPointer>
#include <QTimer>

#include <algorithm>
#include <map>

namespace dynakv::bulk {
namespace {

/// If two keys have one hash, a key is written without need, or is not pruned.
std::size_t hashOf(const QByteArray &key)
{
    return qHash(key, QHashSeed::globalSeed());
}

/// Compares and removes those of the sorted \a changes that the \a page reaches, which begins at
/// the first of them. Returns their number.
std::size_t compareAll(std::vector<Change *> &changes, const client::ValuePage &page)
{
    auto row = page.keys.begin();
    std::size_t count = 0;
    for (Change *const change : changes) {
        while (row != page.keys.end() && row->entry.key < change->key)
            ++row;
        if (row == page.keys.end() && !page.next.isEmpty())
            break;
        const bool exists = row != page.keys.end() && row->entry.key == change->key;
        change->compareWith(exists ? std::optional(storedValueOf(*row)) : std::nullopt);
        ++count;
    }
    changes.erase(changes.begin(), changes.begin() + static_cast<qsizetype>(count));
    return count;
}

bool haveSameEntries(const client::Value &collection, const QByteArray &json)
{
    const auto kind = text::collectionKindOf(collection.contentType);
    if (!kind)
        return false;
    const auto one = text::Collection::normalizedJson(*kind, collection.bytes);
    const auto other = text::Collection::normalizedJson(*kind, json);
    return one && other && *one == *other;
}

} // namespace

/// A page of the source while its keys are read.
struct Planner::Comparison
{
    Page page;
    client::Callback<Page> done;
    std::vector<Change *> unread = {};
    std::vector<Change *> large = {}; ///< Their values did not fit into the response of the batch.
};

struct Planner::Collection
{
    qint64 nowMs;
    client::Callback<Plan> done;
    std::function<void(qint64)> progressed;
    Compared compared = {};
    qint64 keys = 0;
    std::vector<std::pair<QByteArray, QByteArray>> leftAlone = {};
};

void Page::add(Change change)
{
    bytes += change.after ? change.after->bytes.size() : 0;
    changes.push_back(std::move(change));
}

client::Result<Page> failedPage(const QByteArray &why)
{
    return {.failure = {client::FailureKind::Refused, why}};
}

qint64 Plan::count(Change::Kind kind) const
{
    return std::ranges::count(changes, kind, &Change::kind);
}

Planner::Planner(client::RestClient &client, Options options, Source source, QObject *parent)
    : QObject(parent)
    , m_client(client)
    , m_options(std::move(options))
    , m_source(std::move(source))
{
}

void Planner::spare(const QByteArray &key)
{
    if (m_options.prunes && !base::api::isHidden(key))
        m_spared.insert(hashOf(key));
}

void Planner::next(client::Callback<Page> done)
{
    if (m_hasSourceEnded)
        return listOthers(done);
    if (m_wasEmpty)
        return QTimer::singleShot(0, this, [this, done] { readSource(done); });
    m_client.ask(client::listRequest({.prefix = m_options.prefix, .limit = 1}), this,
                 [this, done](const client::Response &response) {
                     const auto page = client::resultOf(response, client::readPage);
                     if (page.failure.kind == client::FailureKind::NoMajority)
                         return done({.failure = page.failure});
                     m_isStale = response.isStale;
                     m_wasEmpty = page.ok() && page.value->keys.empty() &&
                                  page.value->next.isEmpty() && !response.isStale;
                     readSource(done);
                 });
}

void Planner::readSource(const client::Callback<Page> &done)
{
    m_source([self = QPointer(this), done](const client::Result<Page> &page) {
        if (self && page.ok())
            self->compare(std::make_shared<Comparison>(Comparison{*page.value, done}));
        else if (self)
            done(page);
    });
}

void Planner::compare(const std::shared_ptr<Comparison> &comparison)
{
    for (const auto &[key, why] : comparison->page.leftOut)
        spare(key);
    for (Change &change : comparison->page.changes) {
        if (change.key.isEmpty() || change.key.size() > base::limits::kKeyBytesMax) {
            change.fault = "a key has 1 to 1024 bytes";
            continue;
        }
        if (base::api::isHidden(change.key))
            continue;
        spare(change.key);
        if (*m_wasEmpty)
            change.compareWith({});
        else
            comparison->unread.push_back(&change);
    }
    if (std::ranges::is_sorted(comparison->unread, {}, &Change::key))
        compareWithList(comparison);
    else
        readKeys(comparison);
}

/// A listed key costs the cluster about a quarter of one that is read by its name. So keys in
/// ascending order are listed, as long as that share of the rows is wanted.
void Planner::compareWithList(const std::shared_ptr<Comparison> &comparison)
{
    constexpr std::size_t kListedKeysMin = 50;
    const std::size_t rows = std::min(comparison->unread.size(), Page::kKeysMax);
    if (rows < kListedKeysMin || !m_mayList || m_isStale)
        return readKeys(comparison);
    const auto take = [=, this](const client::Result<client::ValuePage> &listed) {
        m_mayList = listed.ok();
        // A key must not count as unchanged if only a minority has it. A read stores it on more.
        if (!listed.ok() || !listed.value->isOnMajority)
            return readKeys(comparison);
        const std::size_t compared = compareAll(comparison->unread, *listed.value);
        if (4 * compared < rows)
            readKeys(comparison);
        else
            compareWithList(comparison);
    };
    m_client.valuesOfMajority({.prefix = m_options.prefix,
                               .from = comparison->unread.front()->key,
                               .limit = static_cast<int>(rows)},
                              this, take);
}

void Planner::readKeys(const std::shared_ptr<Comparison> &comparison)
{
    const std::vector<Change *> &asked = comparison->unread;
    if (asked.empty())
        return readCollections(comparison, 0);
    std::vector<QByteArray> keys;
    std::ranges::transform(asked, std::back_inserter(keys), &Change::key);
    const auto take = [=, this](const client::Response &response) {
        constexpr int kDoesNotFit = 413;
        const auto reads = client::resultOf(response, client::readKeyReads);
        m_isStale |= response.isStale && reads.ok();
        const bool isComplete = reads.ok() && reads.value->size() == asked.size();
        for (std::size_t i = 0; i < asked.size(); ++i) {
            const client::KeyRead read =
                isComplete ? (*reads.value)[i] : client::KeyRead{0, {}, reads.failure.message};
            if (read.value || read.status == 404)
                asked[i]->compareWith(read.value);
            else if (read.large)
                asked[i]->compareWith(read.large);
            else if (read.status == kDoesNotFit)
                comparison->large.push_back(asked[i]);
            else
                asked[i]->fault = read.detail;
        }
        readLargeValues(comparison);
    };
    m_client.ask(client::readKeysRequest(keys, m_client.policy().bulkReplicas()), this, take);
}

void Planner::readLargeValues(const std::shared_ptr<Comparison> &comparison)
{
    if (comparison->large.empty())
        return readCollections(comparison, 0);
    Change *const change = comparison->large.back();
    comparison->large.pop_back();
    m_client.send(client::getRequest(change->key, m_client.policy().bulkReplicas()),
                  client::readStoredValue, this,
                  [=, this](const client::Result<client::Value> &read) {
                      if (read.ok() || read.hasStatus(404))
                          change->compareWith(read.value);
                      else
                          change->fault = read.failure.message;
                      readLargeValues(comparison);
                  });
}

/// A node gives a large collection only in parts, and in an order of its own.
void Planner::readCollections(const std::shared_ptr<Comparison> &comparison, std::size_t first)
{
    std::vector<Change> &changes = comparison->page.changes;
    const auto mayBeSame = [](const Change &each) {
        return each.before && each.after && each.before->largeCount > 0 &&
               each.before->contentType == each.after->contentType;
    };
    while (first < changes.size() && !mayBeSame(changes[first]))
        ++first;
    if (first == changes.size())
        return finish(*comparison);
    Change &change = changes[first];
    const auto take =
        [=, this, &change, stored = change.before.value_or(client::Value()),
         json = std::make_shared<QByteArray>()](const client::Result<client::Part> &part) {
            if (part.value)
                text::appendPart(*json, part.value->json);
            if (part.value && part.value->next > 0)
                return true;
            if (part.value && change.after && haveSameEntries(*change.after, *json)) {
                client::Value whole = stored;
                whole.bytes = change.after->bytes;
                whole.largeCount = 0;
                change.compareWith(whole);
            }
            readCollections(comparison, first + 1);
            return false;
        };
    client::readParts(m_client, {.key = change.key, .version = change.before->version}, {}, this,
                      take);
}

void Planner::finish(Comparison &comparison)
{
    Page &page = comparison.page;
    for (Change &change : page.changes) {
        // A history entry is not read, because it never changes.
        change.isStale =
            m_isStale && (change.kind != Change::Kind::Unread || base::api::isHidden(change.key));
        // The read may have come before the write of an earlier value of this key.
        if (change.kind == Change::Kind::Same && change.before &&
            m_changed.contains(hashOf(change.key)))
            change.kind = Change::Kind::Update;
        else if (change.kind != Change::Kind::Same && !*m_wasEmpty)
            m_changed.insert(hashOf(change.key));
    }
    m_hasSourceEnded = page.isLast;
    page.isLast &= *m_wasEmpty || m_spared.isEmpty();
    comparison.done({std::move(page)});
}

void Planner::listOthers(const client::Callback<Page> &done)
{
    const auto take = [this, done](const client::Result<client::ValuePage> &listed) {
        if (!listed.ok())
            return done({.failure = listed.failure});
        m_isStale |= listed.value->coverage.withoutMajority > 0;
        m_after = listed.value->next;
        Page page{.isLast = m_after.isEmpty()};
        for (const client::ListedValue &row : listed.value->keys) {
            if (!m_spared.contains(hashOf(row.entry.key)))
                page.changes.emplace_back(Change{.key = row.entry.key, .isStale = m_isStale})
                    .compareWith(storedValueOf(row));
        }
        done({std::move(page)});
    };
    m_client.valuesOfMajority(
        {.prefix = m_options.prefix, .after = m_after, .limit = base::limits::kPageKeysMax}, this,
        take);
}

void Planner::planAll(qint64 nowMs, client::Callback<Plan> done,
                      std::function<void(qint64)> progressed)
{
    collect(
        std::make_shared<Collection>(Collection{nowMs, std::move(done), std::move(progressed)}));
}

void Planner::collect(const std::shared_ptr<Collection> &collection)
{
    next([this, collection](const client::Result<Page> &page) {
        if (!page.ok())
            return collection->done({.failure = page.failure});
        for (const Change &change : page.value->changes) {
            if (base::api::isHidden(change.key))
                continue;
            if (change.kind == Change::Kind::Unread)
                return collection->done(
                    {.failure = {client::FailureKind::Refused,
                                 "cannot read " + change.key.left(128) + ": " + change.fault}});
            ++collection->keys;
            if (change.kind != Change::Kind::Same && change.hasExpired(collection->nowMs))
                continue;
            Change &kept = collection->compared.insert_or_assign(change.key, change).first->second;
            if (kept.kind == Change::Kind::Same && kept.before)
                kept.before->bytes = kept.after->bytes; // They share their memory.
        }
        std::ranges::copy(page.value->leftOut, std::back_inserter(collection->leftAlone));
        collection->progressed(collection->keys);
        if (page.value->isLast)
            complete(collection);
        else
            collect(collection);
    });
}

void Planner::complete(const std::shared_ptr<Collection> &collection)
{
    const auto end = [this, collection](const std::optional<client::Failure> &failure) {
        collection->done(failure ? client::Result<Plan>{.failure = *failure}
                                 : client::Result<Plan>{planOf(*collection)});
    };
    if (!m_options.isOneMoment || m_isStale)
        return end({});
    std::function<bool(const QByteArray &)> isPruned;
    if (!m_spared.isEmpty())
        isPruned = [this](const QByteArray &key) { return !m_spared.contains(hashOf(key)); };
    compareWithSnapshot(m_client, m_options.prefix, collection->compared, isPruned, this, end);
}

Plan Planner::planOf(Collection &collection) const
{
    Plan plan{.leftAlone = std::move(collection.leftAlone), .premise = {m_options.prefix}};
    QSet<std::size_t> known = m_spared;
    while (!collection.compared.empty()) {
        Change change =
            std::move(collection.compared.extract(collection.compared.begin()).mapped());
        if (change.kind == Change::Kind::Same) {
            ++plan.same;
            if (!change.isStale)
                plan.premise.unchanged[change.key] = seenBefore(change);
            continue;
        }
        if (!change.after)
            known.insert(hashOf(change.key));
        plan.changes.push_back(std::move(change));
    }
    if (!m_spared.isEmpty() && !m_isStale)
        plan.premise.isUnforeseen = [known](const Change &stored) {
            return !known.contains(hashOf(stored.key));
        };
    return plan;
}

} // namespace dynakv::bulk
