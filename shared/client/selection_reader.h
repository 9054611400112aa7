// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/page_reader.h"

#include <QByteArrayList>

#include <map>

namespace dynakv::client {

/// Some keys and prefixes.
struct Selection
{
    struct Range
    {
        QByteArray name = {};
        QByteArray version = {}; ///< The version of a single key. Empty: `name` is a prefix.

        [[nodiscard]] bool isPrefix() const { return version.isEmpty(); }
    };

    std::vector<Range> ranges = {}; ///< In byte order, and without overlaps.
    QByteArrayList excluded = {}; ///< Keys with these prefixes are not selected. Each ends in `/`.
    /// Optional. A listed key is selected only if this returns true.
    std::function<bool(const QByteArray &key)> accepts = {};

    [[nodiscard]] bool excludes(const QByteArray &key) const;
};

/// Returns the longest text that both \a a and \a b begin with.
QByteArray commonPrefix(const QByteArray &a, const QByteArray &b);

/// Lists the keys of a Selection, page by page and in byte order.
///
/// Thread: that of the client, which must outlive it.
class SelectionReader final : public QObject
{
public:
    struct Page
    {
        std::vector<ListedValue> keys = {}; ///< They have values only if the query asks for them.
        transfer::Coverage coverage = {};
        qint64 searched = 0;      ///< The keys that the node has read for this page.
        qint64 totalEstimate = 0; ///< The keys in the range of this page, matching or not.
        bool isLast = false;
    };

    /// \a selection has at least one range. Each request is \a query with the prefix of a range.
    SelectionReader(RestClient &client, Selection selection, ListQuery query);

    /// Passes the next page to \a done, after this call has returned. The page may be empty. Call
    /// it again only after that, and not after the last page.
    void read(const Callback<Page> &done);

private:
    void completeValues(const std::shared_ptr<Page> &page, const Callback<Page> &done);
    void advance(Page &page, const QByteArray &next);

    RestClient &m_client;
    PageReader m_pages;
    const Selection m_selection;
    ListQuery m_query;
    std::size_t m_range = 0; ///< The index of the range that is being read.
};

/// Values by their keys, with their versions and times.
using Values = std::map<QByteArray, Value>;

/// Returns the value of \a row with its times.
Value storedValueOf(const ListedValue &row);

/// Reads all pages of a SelectionReader into memory. Here the ranges can have any order, and
/// overlap. \a progressed gets the number of keys so far. Stops when \a context is deleted.
void readSelection(
    RestClient &client, Selection selection, ListQuery query, QObject *context,
    Callback<Values> done, std::function<void(qint64)> progressed = [](qint64) {});

} // namespace dynakv::client
