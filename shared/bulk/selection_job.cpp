// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/selection_job.h"

#include "shared/base/limits.h"
#include "shared/client/api.h"
#include "shared/client/node_job.h"

#include <QTimer>

#include <algorithm>
#include <utility>

namespace dynakv::bulk {
namespace {

using Fate = CheckedWriter::Fate;

constexpr int kListedKeys = base::limits::kPageKeysMax;
constexpr const char *kChangedByOther = "another client has changed it";
constexpr const char *kNameIsTaken = "a key with the new name already exists";

client::ListQuery queryForValues()
{
    return {.limit = kListedKeys, .hasValues = true, .isOfMajority = true};
}

client::ListQuery queryForNames(client::ListQuery search = {})
{
    search.from = search.after = search.delimiter = {};
    search.limit = kListedKeys;
    search.isReverse = search.hasValues = search.mayBePartial = search.isShown = false;
    return search;
}

client::Value valueUntil(const client::Value &value, qint64 expiresAtMs)
{
    return {.bytes = value.bytes,
            .isRaw = value.isRaw,
            .contentType = value.contentType,
            .expiresAtMs = expiresAtMs};
}

/// Returns a source that yields \a changes.
Source pagesOf(std::vector<Change> changes)
{
    return [changes = std::move(changes),
            next = std::size_t{0}](const client::Callback<Page> &take) mutable {
        Page page;
        while (next < changes.size() && !page.isFull())
            page.add(changes[next++]);
        page.isLast = next == changes.size();
        take({std::move(page)});
    };
}

} // namespace

SelectionJob::SelectionJob(client::RestClient &client, client::Selection selection,
                           std::function<qint64()> wallMs, QObject *parent)
    : QObject(parent)
    , m_client(client)
    , m_selection(std::move(selection))
    , m_wallMs(std::move(wallMs))
    , m_writer(client, m_wallMs)
{
}

void SelectionJob::count()
{
    // A search reads ten times as many keys in a request as a listing, and says how many.
    const bool searches = std::ranges::none_of(m_selection.ranges, [this](const auto &range) {
        return !range.isPrefix() || !isWhole(range.name);
    });
    forEachPage(queryForNames({.search = searches ? "\x01" : ""}),
                [=, this](const Listed &page, const Next &next) {
                    m_report.done += searches ? page.searched : std::ssize(page.keys);
                    next();
                });
}

void SelectionJob::find(const client::ListQuery &search, const std::shared_ptr<Matches> &matches)
{
    forEachPage(queryForNames(search), [=, this](const Listed &page, const Next &next) {
        for (const client::ListedValue &row : page.keys)
            matches->add(row.entry);
        if (page.isLast)
            matches->finish();
        m_report.done += page.searched;
        next();
    });
}

void SelectionJob::copy(const QByteArray &name, bool isMove, qint64 featureLevel)
{
    if (m_client.policy().isWaived)
        return copyInSteps(name, isMove);
    const auto sources = std::make_shared<Sources>();
    const auto gather = [=, this](const Listed &page, const Next &next) {
        sources->insert(sources->end(), page.keys.begin(), page.keys.end());
        qsizetype bytes = 0;
        bool needsParts = false;
        for (const client::ListedValue &each : *sources) {
            bytes += each.value.bytes.size();
            needsParts |= m_client.needsParts(each.entry.key, each.value);
        }
        if (!needsParts &&
            std::ssize(*sources) * (isMove ? 2 : 1) <= base::limits::kBatchLinesMax &&
            bytes <= base::limits::kCommitBytesMax)
            next();
        else
            copyInSteps(name, isMove);
    };
    m_reader = std::make_unique<client::SelectionReader>(m_client, m_selection, queryForValues());
    readPages(gather, [=, this] { copyTogether(*sources, name, isMove, featureLevel); });
}

QByteArray SelectionJob::newNameOf(const QByteArray &key, const QByteArray &name) const
{
    return name + key.sliced(m_selection.ranges.front().name.size());
}

QByteArray SelectionJob::whyNoCopyAt(const QByteArray &key) const
{
    const client::Selection::Range &range = m_selection.ranges.front();
    if (range.isPrefix() ? key.startsWith(range.name) : key == range.name)
        return "its new name is among the selected keys";
    return m_selection.excludes(key) ? "its new name belongs to another database" : "";
}

void SelectionJob::copyTogether(const Sources &sources, const QByteArray &name, bool isMove,
                                qint64 featureLevel)
{
    std::vector<Change> copies;
    for (const auto &[entry, value] : sources) {
        if (const QByteArray key = newNameOf(entry.key, name); whyNoCopyAt(key).isEmpty())
            copies.push_back({key, valueUntil(value, entry.expiresAtMs.value_or(0))});
    }
    const std::size_t count = copies.size();
    if (count * (isMove ? 2 : 1) < 2)
        return copyInSteps(name, isMove);
    const QByteArray prefix = client::commonPrefix(copies.front().key, copies.back().key);
    auto *const planner = new Planner(m_client, {.prefix = prefix, .isOneMoment = false},
                                      pagesOf(std::move(copies)), this);
    planner->planAll(0, [=, this](const client::Result<Plan> &plan) {
        planner->deleteLater();
        // A plan leaves out reserved names. The steps name that error, and all others.
        if (!plan.ok() ||
            plan.value->changes.size() + plan.value->premise.unchanged.size() != count)
            return copyInSteps(name, isMove);
        proceed([&] { commitCopies(sources, *plan.value, name, isMove, featureLevel); });
    });
}

void SelectionJob::commitCopies(const Sources &sources, const Plan &plan, const QByteArray &name,
                                bool isMove, qint64 featureLevel)
{
    std::vector<Change> changes;
    std::vector<std::pair<QByteArray, QByteArray>> left;
    for (const auto &[entry, value] : sources) {
        const QByteArray key = newNameOf(entry.key, name);
        const auto copy = std::ranges::lower_bound(plan.changes, key, {}, &Change::key);
        const bool differs = copy != plan.changes.end() && copy->key == key;
        const QByteArray why = differs && copy->before ? kNameIsTaken : whyNoCopyAt(key);
        if (!why.isEmpty()) {
            left.emplace_back(entry.key, why);
            continue;
        }
        if (differs)
            changes.push_back(*copy);
        if (isMove)
            changes.emplace_back(Change{.key = entry.key, .before = value}).before->version =
                entry.version;
    }
    if (changes.empty() || !fitsIntoTransaction(changes, featureLevel, plan.premise))
        return copyInSteps(name, isMove);
    const auto ended = [=, this, count = std::ssize(sources)](const TransactionEnd &end) {
        using Kind = TransactionEnd::Kind;
        if (end.kind == Kind::Done) {
            for (const auto &[key, why] : left)
                leaveAlone(key, why);
            m_report.done += count - std::ssize(left);
        } else {
            m_report.error = {end.kind == Kind::Conflict ? kChangedByOther : end.why, end.key,
                              end.kind == Kind::Unknown};
        }
        Q_EMIT finished();
    };
    writeTogether(m_client, changes, this, ended, plan.premise);
}

void SelectionJob::copyInSteps(const QByteArray &name, bool isMove)
{
    const Step step = [=, this](const Listed &page, const Next &next) {
        copyPage(page, name, isMove, next);
    };
    // This replaces the reader, which may be the caller.
    QTimer::singleShot(0, this,
                       [this, step] { proceed([&] { forEachPage(queryForValues(), step); }); });
}

void SelectionJob::copyPage(const Listed &page, const QByteArray &name, bool isMove,
                            const Next &next)
{
    Writes copies;
    Sources sources;
    for (const auto &[entry, value] : page.keys) {
        const QByteArray key = newNameOf(entry.key, name);
        if (const QByteArray why = whyNoCopyAt(key); !why.isEmpty()) {
            leaveAlone(entry.key, why);
        } else {
            copies.push_back({key, valueUntil(value, entry.expiresAtMs.value_or(0))});
            sources.push_back({entry, value});
        }
    }
    m_writer.write(copies, [=, this](const Writes &written, const auto &error) {
        std::vector<base::api::KeyEntry> copied;
        for (std::size_t i = 0; i < written.size(); ++i) {
            if (written[i].fate == Fate::Unexpected)
                leaveAlone(sources[i].entry.key, kNameIsTaken);
            else if (written[i].fate != Fate::Unknown)
                copied.push_back(sources[i].entry);
        }
        m_report.error = error;
        if (isMove && !error.isInDoubt)
            return removeCopied(copied, next);
        m_report.done += isMove ? 0 : std::ssize(copied);
        next();
    });
}

void SelectionJob::removeCopied(const std::vector<base::api::KeyEntry> &copied, const Next &next)
{
    Writes deletes;
    for (const base::api::KeyEntry &entry : copied)
        deletes.push_back({entry.key, {}, entry.version});
    m_writer.write(std::move(deletes), [=, this](const Writes &written, const auto &error) {
        for (std::size_t i = 0; i < written.size(); ++i) {
            if (written[i].fate == Fate::Unexpected)
                leaveAlone(written[i].key, "it was changed after it was copied. Both keys exist");
            else if (written[i].fate == Fate::Unneeded && !copied[i].expiresAtMs)
                leaveAlone(written[i].key, "another client has deleted it, but its copy exists");
            else if (written[i].fate != Fate::Unknown)
                ++m_report.done;
        }
        if (!error.why.isEmpty())
            m_report.error = error;
        next();
    });
}

void SelectionJob::setExpiry(qint64 seconds)
{
    // A renewal leaves the value alone, but needs a majority.
    if (!m_client.policy().isWaived) {
        return forEachPage(queryForNames(), [=, this](const Listed &page, const Next &next) {
            const auto keys = std::make_shared<QByteArrayList>();
            for (const client::ListedValue &row : page.keys)
                keys->append(row.entry.key);
            renew(keys, seconds, next);
        });
    }
    forEachPage(queryForValues(), [=, this](const Listed &page, const Next &next) {
        const qint64 expiresAtMs = seconds > 0 ? m_wallMs() + seconds * 1000 : 0;
        Writes writes;
        for (const auto &[entry, value] : page.keys)
            writes.push_back({entry.key, valueUntil(value, expiresAtMs), entry.version});
        write(std::move(writes), next);
    });
}

/// Renews \a keys one after the other, because a batch has no such operation.
void SelectionJob::renew(const std::shared_ptr<QByteArrayList> &keys, qint64 seconds,
                         const Next &next)
{
    if (keys->isEmpty())
        return next();
    proceed([=, this] {
        const QByteArray key = keys->takeFirst();
        m_client.ask(seconds > 0 ? client::renewRequest(key, seconds) : client::persistRequest(key),
                     this, [=, this](const client::Response &response) {
                         const client::Failure &failure = response.failure;
                         if (response.status / 100 == 2) {
                             ++m_report.done;
                         } else if (response.status != 404) {
                             m_report.error = {failure.message, key, failure.outcomeUnknown};
                             return next();
                         }
                         Q_EMIT progressed(0);
                         renew(keys, seconds, next);
                     });
    });
}

void SelectionJob::remove()
{
    removeRanges(0);
}

void SelectionJob::removeRanges(std::size_t first)
{
    const auto &ranges = m_selection.ranges;
    Writes deletes;
    std::size_t end = first;
    for (; end < ranges.size() && !ranges[end].isPrefix() && deletes.size() < Page::kKeysMax; ++end)
        deletes.push_back({ranges[end].name, {}, ranges[end].version});
    const Next next = [this, rest = std::max(end, first + 1)] {
        Q_EMIT progressed(0);
        if (rest < m_selection.ranges.size())
            proceed([=, this] { removeRanges(rest); });
        else
            Q_EMIT finished();
    };
    if (deletes.empty())
        removePrefix(ranges[first].name, next);
    else
        write(std::move(deletes), next);
}

void SelectionJob::removePrefix(const QByteArray &prefix, const Next &next)
{
    if (!isWhole(prefix)) { // The node would delete the other keys too.
        m_reader = std::make_unique<client::SelectionReader>(
            m_client, client::Selection{{{prefix}}, m_selection.excluded, m_selection.accepts},
            queryForNames());
        const auto step = [this](const Listed &page, const Next &then) {
            Writes deletes;
            for (const client::ListedValue &row : page.keys)
                deletes.push_back({row.entry.key, {}, row.entry.version});
            write(std::move(deletes), then);
        };
        return readPages(step, next);
    }
    client::Request request = client::deletePrefixRequest(prefix, m_client.policy().isWaived);
    request.isAbandoned = [job = QPointer(this)] { return !job || job->m_isStopping; };
    const auto done = [=, this](const client::Response &response) {
        m_report.done += resultOf(response, client::readDeletedCount).value.value_or(0);
        const client::Failure &failure = response.failure;
        m_report.error = {failure.message, {}, failure.outcomeUnknown};
        next();
    };
    runToEnd(m_client, request, this, done, [this, before = m_report.done](const client::Job &job) {
        m_report.done = before + job.records;
        Q_EMIT progressed(0);
    });
}

void SelectionJob::removeMatches(const client::ListQuery &search,
                                 const std::shared_ptr<Matches> &matches)
{
    forEachPage(queryForNames(search), [=, this](const Listed &page, const Next &next) {
        Writes deletes;
        for (const auto &[entry, value] : page.keys) {
            if (matches->isSpared(entry.key))
                continue;
            if (matches->has(entry))
                deletes.push_back({entry.key, {}, entry.version});
            else
                leaveAlone(entry.key, "another client has written it since the preview");
        }
        write(std::move(deletes), next);
    });
}

void SelectionJob::stop()
{
    m_isStopping = true;
    if (!std::exchange(m_isReading, false))
        return m_writer.stopWaiting();
    m_reader.reset();
    m_report.wasStopped = true;
    Q_EMIT finished();
}

bool SelectionJob::isWhole(const QByteArray &prefix) const
{
    return !m_selection.accepts &&
           std::ranges::none_of(m_selection.excluded,
                                [&](const QByteArray &each) { return each.startsWith(prefix); });
}

void SelectionJob::forEachPage(const client::ListQuery &query, const Step &step)
{
    m_reader = std::make_unique<client::SelectionReader>(m_client, m_selection, query);
    readPages(step, [this] { Q_EMIT finished(); });
}

void SelectionJob::readPages(const Step &step, const Next &then)
{
    m_isReading = true;
    m_reader->read([=, this](const client::Result<Listed> &page) {
        m_isReading = false;
        if (!page.ok())
            m_report.error.why = page.failure.message;
        proceed([&] {
            step(*page.value,
                 [=, this, isLast = page.value->isLast, total = page.value->totalEstimate] {
                     Q_EMIT progressed(total);
                     if (isLast)
                         then();
                     else
                         proceed([&] { readPages(step, then); });
                 });
        });
    });
}

void SelectionJob::proceed(const Next &next)
{
    m_report.wasStopped = m_isStopping;
    if (m_report.isComplete())
        next();
    else
        Q_EMIT finished();
}

void SelectionJob::write(Writes writes, const Next &next)
{
    m_writer.write(std::move(writes), [=, this](const Writes &written, const auto &error) {
        for (const CheckedWriter::Write &each : written) {
            if (each.fate == Fate::Unexpected)
                leaveAlone(each.key, kChangedByOther);
            else if (each.fate != Fate::Unknown)
                ++m_report.done;
        }
        m_report.error = error;
        next();
    });
}

void SelectionJob::leaveAlone(const QByteArray &key, const QByteArray &why)
{
    ++m_report.leftAlone;
    if (m_report.examples.size() < Report::kExamplesMax)
        m_report.examples.emplace_back(key, why);
}

} // namespace dynakv::bulk
