// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/connection/value_preview.h"
#include "shared/base/api/key_page.h"
#include "shared/client/result.h"

#include <QAbstractItemModel>

#include <algorithm>
#include <functional>
#include <iterator>
#include <optional>
#include <vector>

namespace dynakv::admin {

/// A key, or all keys of a folder. A folder has only keys of its own place.
struct KeyRange
{
    QByteArray name = {};
    QByteArray version = {}; ///< The version that the user has seen; empty for a folder.
    qint64 count = 1;
    bool isEstimated = false;

    [[nodiscard]] bool isFolder() const { return version.isEmpty(); }
    [[nodiscard]] bool contains(const QByteArray &key) const;
    /// Returns whether keys of Redis databases begin with the name too, although they are not in
    /// the range. A command must then ask contains() for each key, and cannot delete by prefix.
    [[nodiscard]] bool surroundsDatabases() const;
};

/// Returns a text such as `“a”`, `3 keys` or `about 3,000 keys under log/`.
QString displayRanges(const std::vector<KeyRange> &ranges);

/// The source of the pages in a list of keys. It separates the models from the network.
class KeySource
{
public:
    virtual ~KeySource() = default;
    /// Requests a page of keys. Calls \a done once, later and on the same thread, unless \a context
    /// was deleted.
    virtual void fetchKeys(const client::ListQuery &query, QObject *context,
                           client::Callback<base::api::KeyPage> done) = 0;
    /// Works like fetchKeys(), but the page has the values.
    virtual void fetchValues(const client::ListQuery &, QObject *,
                             client::Callback<client::ValuePage>)
    {
    }
    /// Returns what is known of a value, and may begin to load it. Call it only for visible rows.
    [[nodiscard]] virtual ValuePreview previewOf(const base::api::KeyEntry &) { return {}; }
    /// Returns the time of the cluster, Unix ms. The clock of this machine may be wrong.
    [[nodiscard]] virtual qint64 nowMs() const;
};

/// Base class for the keys under a prefix: as one list (KeyModel), in folders (FolderModel), or
/// sorted by a column (SortedKeys).
///
/// Borrows the source, which must outlive the model.
class KeyRows : public QAbstractItemModel
{
    Q_OBJECT
public:
    enum Column { KeyColumn, ValueColumn, SizeColumn, ExpiresColumn, UpdatedColumn, ColumnCount };
    enum Role {
        KeyRole = Qt::UserRole, ///< The whole key, or empty if the row is not a key.
        CountRole,              ///< The number of keys in a folder, as text.
        RangeRole,              ///< The KeyRange of a key or folder.
        IconRole,               ///< The name of the icon for the type of the value.
        KindRole,               ///< The KeyKind of a key, if it is known.
    };

    /// Starts again with the first keys of \a prefix.
    virtual void setPrefix(const QByteArray &prefix) = 0;
    [[nodiscard]] const QByteArray &prefix() const { return m_prefix; }
    /// Drops all rows. Sends no requests until setPrefix().
    virtual void clear() = 0;
    /// Reloads these rows and repeats failed requests. The rows stay until the answer arrives.
    virtual void refreshVisible(const QModelIndexList &rows) = 0;
    /// Reloads the rows around \a key.
    virtual void refreshAround(const QByteArray &key) = 0;

    /// Returns the row of \a key. If it is not loaded, returns the innermost folder that contains
    /// it, or an invalid index.
    [[nodiscard]] virtual QModelIndex indexTowards(const QByteArray &key) const = 0;
    /// Returns the row of \a key, or an invalid index if it is not among the loaded rows.
    [[nodiscard]] QModelIndex indexOf(const QByteArray &key) const;

    /// Returns whether the row stands for a key that is not loaded yet.
    [[nodiscard]] virtual bool isPlaceholder(const QModelIndex &index) const = 0;
    /// Returns the range of all keys, or nothing if one loaded page has them all. The hits of a
    /// search are not a range, so their count is 0.
    [[nodiscard]] virtual std::optional<KeyRange> rangeIfPartial() const = 0;
    /// Returns the number of keys as a text for the user.
    [[nodiscard]] virtual QString summary() const = 0;
    /// Returns whether a page is being loaded. Pages of folders inside do not count.
    [[nodiscard]] virtual bool isLoading() const = 0;

    [[nodiscard]] bool hasAnswer() const { return m_hasAnswer; }
    /// Returns whether the last request has failed, so that the rows may be old.
    [[nodiscard]] bool isOutdated() const { return m_isOutdated; }
    /// Returns the number of partitions whose keys the last page lacked, because of an outage.
    [[nodiscard]] qint64 partitionsUnread() const { return m_partitionsUnread; }
    /// Returns whether a page since setPrefix() had a key that expires.
    [[nodiscard]] bool hasExpiringKeys() const { return m_hasExpiringKeys; }

    [[nodiscard]] int columnCount(const QModelIndex &parent = {}) const override;
    [[nodiscard]] QVariant headerData(int section, Qt::Orientation orientation,
                                      int role) const override;

Q_SIGNALS:
    /// A request was sent or answered, so summary() and isLoading() may have changed.
    void progressed();
    void failed(const QString &why);

protected:
    KeyRows(KeySource &source, QObject *parent);

    /// Sets the prefix. Answers to earlier requests are ignored. Call this after dropping all rows.
    void restart(const QByteArray &prefix);
    /// Sends \a query. \a done gets the page, or null if the request failed.
    void fetch(const client::ListQuery &query,
               std::function<void(const base::api::KeyPage *)> done);
    /// Returns the number of keys of a list that was complete, with \a loaded keys. A large \a
    /// estimate of the node counts only if it differs by more than its usual error.
    static qint64 likelyCount(qint64 loaded, qint64 estimate)
    {
        return estimate > 1000 && qAbs(estimate - loaded) < loaded / 8 ? loaded : estimate;
    }
    /// Updates hasAnswer(), partitionsUnread() and hasExpiringKeys().
    void updateFlags(const base::api::KeyPage &page);
    /// Replaces the rows \a begin to \a end by \a fresh. Inserts, removes and changes single rows,
    /// so that a view keeps its selection and scroll position.
    ///
    /// Both lists are sorted by \a name, without duplicates. \a content is the part of a row that
    /// is replaced. \a offset is the number of rows in the model before \a rows. \a afterStep runs
    /// after each step, before the view is notified.
    template <typename Row, typename Name, typename Content>
    void mergeRows(std::vector<Row> &rows, std::size_t begin, std::size_t end,
                   std::vector<Row> fresh, Name name, Content content, const QModelIndex &parent,
                   int offset, const std::function<void()> &afterStep);
    /// Works like fetch(), but the page has the values.
    void fetchValues(const client::ListQuery &query,
                     std::function<void(const client::ValuePage *)> done);
    /// Returns the data of a cell in the row of a key.
    [[nodiscard]] QVariant cell(const base::api::KeyEntry &entry, int column, int role) const;

private:
    template <typename Page>
    client::Callback<Page> callbackFor(std::function<void(const Page *)> done);

    KeySource &m_source;
    QByteArray m_prefix;
    quint64 m_generation = 0;
    qint64 m_partitionsUnread = 0;
    bool m_hasAnswer = false;
    bool m_isOutdated = false;
    bool m_hasExpiringKeys = false;
};

template <typename Row, typename Name, typename Content>
void KeyRows::mergeRows(std::vector<Row> &rows, std::size_t begin, std::size_t end,
                        std::vector<Row> fresh, Name name, Content content,
                        const QModelIndex &parent, int offset,
                        const std::function<void()> &afterStep)
{
    const auto isBefore = [&name](const Row &one, const Row &other) {
        return std::invoke(name, one) < std::invoke(name, other);
    };
    auto next = fresh.begin();
    for (auto row = static_cast<int>(begin), last = static_cast<int>(end);
         row < last || next != fresh.end();) {
        const auto at = rows.begin() + row;
        const auto old = std::find_if(at, rows.begin() + last, [&](const Row &each) {
            return next != fresh.end() && !isBefore(each, *next);
        });
        if (const int gone = static_cast<int>(old - at); gone > 0) {
            beginRemoveRows(parent, offset + row, offset + row + gone - 1);
            rows.erase(at, old);
            afterStep();
            endRemoveRows();
            last -= gone;
            continue;
        }
        const auto known = std::find_if(
            next, fresh.end(), [&](const Row &each) { return row < last && !isBefore(each, *at); });
        if (const int added = static_cast<int>(known - next); added > 0) {
            beginInsertRows(parent, offset + row, offset + row + added - 1);
            rows.insert(at, std::make_move_iterator(next), std::make_move_iterator(known));
            afterStep();
            endInsertRows();
            row += added;
            last += added;
            next = known;
            continue;
        }
        if (!(*at == *next)) {
            std::invoke(content, *at) = std::move(std::invoke(content, *next));
            Q_EMIT dataChanged(index(offset + row, 0, parent),
                               index(offset + row, ColumnCount - 1, parent));
        }
        ++row;
        ++next;
    }
}

} // namespace dynakv::admin
