// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/snapshot_comparison.h"

#include "shared/client/selection_reader.h"
#include "shared/client/snapshot.h"

#include <algorithm>

namespace dynakv::bulk {
namespace {

/// The stored value of each key for which a snapshot has another version than the comparison.
using Corrections = std::map<QByteArray, std::optional<client::Value>>;

/// Lists a snapshot beside the compared keys, which have the same order.
struct SnapshotWalk
{
    client::RestClient &client;
    const Compared &keys;
    std::function<bool(const QByteArray &)> isPruned;
    QObject *context;
    client::ListQuery query;
    client::Callback<Corrections> done;
    Compared::const_iterator next = keys.begin();
    Corrections corrections = {};

    /// Passes the keys before \a key, or all if that is null. The snapshot lacks them.
    void passMissing(const QByteArray *key)
    {
        for (; next != keys.end() && (key == nullptr || next->first < *key); ++next) {
            if (next->second.before)
                corrections[next->first] = std::nullopt;
        }
    }

    void take(const client::ListedValue &row)
    {
        const QByteArray &key = row.entry.key;
        passMissing(&key);
        if (next != keys.end() && next->first == key) {
            const std::optional<client::Value> &seen = (next++)->second.before;
            if (!seen || seen->version != row.entry.version)
                corrections[key] = storedValueOf(row);
        } else if (isPruned && isPruned(key)) {
            corrections[key] = storedValueOf(row);
        }
    }
};

void walkOn(const std::shared_ptr<SnapshotWalk> &walk)
{
    const auto take = [walk](const client::Result<client::ValuePage> &page) {
        constexpr int kNoRights = 403;
        if (page.hasStatus(kNoRights)) // A token can allow the keys, but not their whole prefix.
            return walk->done({Corrections()});
        if (!page.ok())
            return walk->done({.failure = page.failure});
        for (const client::ListedValue &row : page.value->keys)
            walk->take(row);
        if (page.value->next.isEmpty() || (!walk->isPruned && walk->next == walk->keys.end())) {
            walk->passMissing(nullptr);
            return walk->done({std::move(walk->corrections)});
        }
        const bool skips = !walk->isPruned && !page.value->keys.empty();
        walk->query.from = skips ? walk->next->first : QByteArray();
        walk->query.after = skips ? QByteArray() : page.value->next;
        walkOn(walk);
    };
    walk->client.values(walk->query, walk->context, take);
}

void correct(Compared &keys, const Corrections &corrections,
             const std::function<bool(const QByteArray &)> &isPruned)
{
    std::vector<Change *> unproven;
    for (const auto &[key, stored] : corrections) {
        Change &change = keys.try_emplace(key, Change{key}).first->second;
        const bool wasSame = change.kind == Change::Kind::Same;
        change.compareWith(stored);
        if (!stored && !change.after && isPruned && isPruned(key))
            keys.erase(key);
        else if (stored && !wasSame && change.kind == Change::Kind::Same)
            unproven.push_back(&change);
    }
    // Perhaps only a minority has such a value. The write of a plan checks its unchanged keys, but
    // a plan without changes is not written.
    const auto isSame = [](const auto &each) { return each.second.kind == Change::Kind::Same; };
    if (!std::ranges::all_of(keys, isSame))
        return;
    for (Change *const change : unproven)
        change->kind = Change::Kind::Update;
}

} // namespace

void compareWithSnapshot(client::RestClient &client, const QByteArray &prefix, Compared &keys,
                         std::function<bool(const QByteArray &)> isPruned, QObject *context,
                         std::function<void(const std::optional<client::Failure> &)> done)
{
    const auto read = [=, &client, &keys](const QByteArray &snapshot,
                                          const client::Callback<Corrections> &end) {
        if (snapshot.isEmpty())
            return end({Corrections()});
        const client::ListQuery query{.prefix = prefix,
                                      .from = isPruned || keys.empty() ? QByteArray()
                                                                       : keys.begin()->first,
                                      .limit = base::limits::kPageKeysMax,
                                      .snapshot = snapshot};
        walkOn(std::make_shared<SnapshotWalk>(
            SnapshotWalk{client, keys, isPruned, context, query, end}));
    };
    const auto take = [&keys, isPruned,
                       done = std::move(done)](const client::Result<Corrections> &found) {
        if (!found.ok())
            return done(found.failure);
        correct(keys, *found.value, isPruned);
        done({});
    };
    client::readSnapshot<Corrections>(client, prefix, context, read, take);
}

} // namespace dynakv::bulk
