// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/connection/key_rows.h"
#include "admin-gui/keys/key_selector.h"

#include <QTimer>

#include <vector>

namespace dynakv::admin {

/// The keys under a prefix as one list, which grows when the user scrolls to its end.
///
/// The rows are in segments, one for each page of the server. Only the segments that were used last
/// are in memory. The others show placeholders until their page is loaded again. A refresh changes
/// single rows, so that the list does not jump.
class KeyModel final : public KeyRows
{
    Q_OBJECT
public:
    static constexpr int kPageRows = 500;
    static constexpr int kHitsMax = 50'000;
    static constexpr std::size_t kLoadedSegmentsMax = 12;

    explicit KeyModel(KeySource &source, QObject *parent = nullptr);

    void setPrefix(const QByteArray &prefix) override { select({KeyFilter::under(prefix)}); }
    /// Lists the keys of \a selector. The hits of a search are one segment, which is not reloaded
    /// as a whole.
    void select(const KeySelector &selector);
    [[nodiscard]] bool isSearch() const { return m_selector.isSearch(); }
    void clear() override;
    void refreshVisible(const QModelIndexList &rows) override;
    /// Reloads the pages of these rows. The rows stay until the answer arrives.
    void refresh(int firstRow, int lastRow);
    void refreshAround(const QByteArray &key) override;
    /// Repeats failed requests.
    void retry();

    [[nodiscard]] QModelIndex indexTowards(const QByteArray &key) const override;
    /// Returns the row of \a key, or -1 if it is not loaded.
    [[nodiscard]] int rowOf(const QByteArray &key) const;
    /// Returns the key in this row, or an empty text for a placeholder.
    [[nodiscard]] QByteArray keyAt(int row) const;
    [[nodiscard]] bool isPlaceholder(const QModelIndex &index) const override;
    [[nodiscard]] std::optional<KeyRange> rangeIfPartial() const override;
    [[nodiscard]] QString summary() const override;
    [[nodiscard]] qint64 totalEstimate() const { return m_totalEstimate; }
    [[nodiscard]] bool isComplete() const { return m_isComplete; }
    [[nodiscard]] bool isLoading() const override { return m_isFetchingNextPage; }
    [[nodiscard]] std::size_t loadedSegments() const;

    [[nodiscard]] QModelIndex index(int row, int column,
                                    const QModelIndex &parent = {}) const override;
    [[nodiscard]] QModelIndex parent(const QModelIndex &child) const override;
    [[nodiscard]] int rowCount(const QModelIndex &parent = {}) const override;
    [[nodiscard]] QVariant data(const QModelIndex &index, int role) const override;
    [[nodiscard]] bool canFetchMore(const QModelIndex &parent) const override;
    void fetchMore(const QModelIndex &parent) override;

private:
    using Entries = std::vector<base::api::KeyEntry>;
    struct Segment
    {
        QByteArray after = {};   ///< Cursor that fetches the segment; empty for the first one.
        QByteArray lastKey = {}; ///< Last possible key; empty if the segment ends with the list.
        int rows = 0;
        Entries entries = {}; ///< Empty unless the segment is loaded.
        bool isLoaded = false;
        bool isFetching = false;
        mutable quint64 lastUsed = 0; ///< Value of m_useClock when a row was last read.
    };

    [[nodiscard]] bool hasAllKeys() const;
    void fetchNextPage();
    void fetchSegment(std::size_t index);
    void fetchQueued();
    void fetchSoon(std::size_t index) const;
    void appendPage(const base::api::KeyPage &page);
    void appendHits(const base::api::KeyPage &page);
    void refreshHit(const QByteArray &key);
    void updateSegment(const QByteArray &after, const base::api::KeyPage &page);
    void merge(std::size_t index, Entries fresh);
    void resizeUnloaded(std::size_t index, int rows);
    void splitAfter(std::size_t index, const base::api::KeyPage &page);
    void unloadOldSegments();
    void reindex();
    [[nodiscard]] std::size_t segmentOfRow(int row) const;
    [[nodiscard]] std::size_t segmentOfKey(const QByteArray &key) const;
    [[nodiscard]] const base::api::KeyEntry *entryAt(int row) const;

    std::vector<Segment> m_segments;
    std::vector<int> m_starts; ///< The first row of each segment, and the row count at the end.
    QByteArray m_nextCursor;
    KeySelector m_selector;
    qint64 m_searched = 0; ///< Keys that the search has read so far.
    bool m_isActive = false;
    bool m_isComplete = false;
    bool m_isFetchingNextPage = false;
    bool m_hasNextPageFailed = false;
    qint64 m_totalEstimate = 0;
    mutable quint64 m_useClock = 0;
    mutable std::vector<std::size_t> m_fetchQueue;
    mutable QTimer m_fetchTimer;
};

} // namespace dynakv::admin
