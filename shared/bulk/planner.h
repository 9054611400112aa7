// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/bulk/premise.h"
#include "shared/client/rest_client.h"

#include <QObject>
#include <QSet>

namespace dynakv::bulk {

/// Some keys of a source, or of a plan.
struct Page
{
    static constexpr std::size_t kKeysMax = 1000;
    static constexpr qsizetype kBytesMax = qsizetype{4} << 20;

    std::vector<Change> changes = {};
    bool isLast = false;
    qsizetype bytes = 0; ///< The size of the wanted values.
    /// Only in the last page of an export or a backup: see transfer::restoredPrefix().
    std::optional<QByteArray> restoredPrefix = {};
    /// The keys of a source that must not be copied, each with the reason. They are not pruned.
    std::vector<std::pair<QByteArray, QByteArray>> leftOut = {};

    void add(Change change);
    /// A source ends its page when this is true.
    [[nodiscard]] bool isFull() const { return changes.size() >= kKeysMax || bytes >= kBytesMax; }
};

/// Passes its next page to the callback, now or later. It is not called after its last page or
/// after a failure. A key may come several times, and then its last value counts.
using Source = std::function<void(client::Callback<Page>)>;
/// Returns the result of a source that fails for the reason \a why.
client::Result<Page> failedPage(const QByteArray &why);

/// Everything that has to change, in memory.
struct Plan
{
    /// The keys to create, change and delete, each once and in byte order.
    std::vector<Change> changes = {};
    qint64 same = 0; ///< The keys that need no change.
    /// The keys that cannot be changed, each with the reason as a clause.
    std::vector<std::pair<QByteArray, QByteArray>> leftAlone = {};
    Premise premise = {};

    [[nodiscard]] qint64 count(Change::Kind kind) const;
};

/// Compares a source with the cluster, page by page, and yields the keys to create, change and
/// delete. It reads from a majority, unless the client's SafetyPolicy waives that. It writes
/// nothing: see ChangeWriter. Besides one page, next() needs only a hash for each key.
///
/// Callbacks run after the call has returned, and not after the planner is deleted.
class Planner final : public QObject
{
public:
    struct Options
    {
        QByteArray prefix = {}; ///< All keys of the source begin with it, except history entries.
        /// The other keys of the prefix are to be deleted. A source without keys deletes nothing.
        bool prunes = false;
        bool isOneMoment = true; ///< planAll() compares all keys with one snapshot.
    };

    /// \a client outlives the planner.
    Planner(client::RestClient &client, Options options, Source source, QObject *parent = nullptr);

    /// Yields each key of the source in its order, and then the keys to prune. A key that cannot be
    /// read stays Change::Kind::Unread, as history entries do. Fails if the source fails, or if no
    /// majority lists the prefix. Call it again only after its callback.
    void next(client::Callback<Page> done);
    /// Collects all pages in memory. Fails if a key cannot be read. \a progressed gets the number
    /// of keys so far. Values that have expired at the Unix time \a nowMs are left out.
    void planAll(
        qint64 nowMs, client::Callback<Plan> done,
        std::function<void(qint64)> progressed = [](qint64) {});
    /// Counts \a key as part of the source, so that it is not pruned.
    void spare(const QByteArray &key);

private:
    struct Comparison;
    struct Collection;

    void readSource(const client::Callback<Page> &done);
    void compare(const std::shared_ptr<Comparison> &comparison);
    void compareWithList(const std::shared_ptr<Comparison> &comparison);
    void readKeys(const std::shared_ptr<Comparison> &comparison);
    void readLargeValues(const std::shared_ptr<Comparison> &comparison);
    void readCollections(const std::shared_ptr<Comparison> &comparison, std::size_t first);
    void finish(Comparison &comparison);
    void listOthers(const client::Callback<Page> &done);
    void collect(const std::shared_ptr<Collection> &collection);
    void complete(const std::shared_ptr<Collection> &collection);
    Plan planOf(Collection &collection) const;

    client::RestClient &m_client;
    const Options m_options;
    Source m_source;
    std::optional<bool> m_wasEmpty = {}; ///< The prefix had no keys at the start, so none is read.
    bool m_hasSourceEnded = false;
    bool m_mayList = true;       ///< No listing for a comparison has failed.
    bool m_isStale = false;      ///< A response was stale, see Change::isStale.
    QByteArray m_after = {};     ///< The cursor of the listing for pruning.
    QSet<std::size_t> m_spared;  ///< The hashes of the keys that are not pruned.
    QSet<std::size_t> m_changed; ///< The hashes of the keys that an earlier change may write.
};

} // namespace dynakv::bulk
