// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/sorted_keys.h"

#include "admin-gui/widgets/display_text.h"
#include "shared/base/limits.h"

#include <algorithm>
#include <cmath>
#include <limits>

namespace dynakv::admin {

SortedKeys::SortedKeys(KeySource &source, QObject *parent)
    : KeyRows(source, parent)
{
}

void SortedKeys::clear()
{
    beginResetModel();
    restart({});
    m_rows = {};
    m_loaded = {};
    m_isLoading = false;
    endResetModel();
    Q_EMIT progressed();
}

void SortedKeys::load(const KeySelector &selector, Column column, Qt::SortOrder order)
{
    m_selector = selector;
    m_column = column;
    m_order = order;
    reload();
}

void SortedKeys::reload()
{
    restart(m_selector.query().prefix);
    m_loaded.clear();
    m_loadedBytes = m_unread = 0;
    m_isLoading = true;
    loadPage({});
    Q_EMIT progressed();
}

void SortedKeys::refreshAround(const QByteArray &key)
{
    if (m_selector.names.matches(key))
        reload();
}

void SortedKeys::loadPage(const QByteArray &after)
{
    client::ListQuery query = m_selector.query();
    query.limit = base::limits::kPageKeysMax;
    query.after = after;
    if (m_column == ValueColumn)
        return fetchValues(query, [this](const client::ValuePage *page) {
            if (!page)
                return stop({});
            for (const auto &[entry, value] : page->keys) {
                add(entry, previewOf(value).text);
                m_loadedBytes += entry.size;
            }
            goOn(page->next, page->totalEstimate);
        });
    fetch(query, [this](const base::api::KeyPage *page) {
        if (!page)
            return stop({});
        for (const base::api::KeyEntry &entry : page->keys)
            add(entry, {});
        m_unread = std::max(m_unread, page->partitionsUnread);
        goOn(page->next, page->totalEstimate);
    });
}

/// Numbers come before other values, and keys that never expire come last.
void SortedKeys::add(const base::api::KeyEntry &entry, const QString &valueText)
{
    if (!m_selector.names.matches(entry.key))
        return;
    constexpr double last = std::numeric_limits<double>::infinity();
    bool isNumber = false;
    const double number = valueText.toDouble(&isNumber);
    const double ranks[ColumnCount] = {
        0, isNumber && !std::isnan(number) ? number : last, double(entry.size),
        entry.expiresAtMs ? double(*entry.expiresAtMs) : last, double(entry.updatedAtMs)};
    m_loaded.push_back({entry, {ranks[m_column], valueText.toCaseFolded()}});
}

void SortedKeys::goOn(const QByteArray &next, qint64 totalEstimate)
{
    if (std::max(m_selector.isSearch() ? 0 : totalEstimate, qint64(m_loaded.size())) > kKeysMax)
        return stop(tr("At most %1 can be sorted. Choose a smaller folder.")
                        .arg(displayKeyCount(kKeysMax)));
    if (m_loadedBytes > kValueBytesMax)
        return stop(tr("At most %1 of values can be sorted. Choose a smaller folder.")
                        .arg(displaySize(kValueBytesMax)));
    if (!next.isEmpty())
        return loadPage(next);
    std::ranges::stable_sort(m_loaded, {}, &Row::rank);
    if (m_order == Qt::DescendingOrder)
        std::ranges::reverse(m_loaded);
    base::api::KeyPage flags{.partitionsUnread = m_unread};
    for (const Row &row : m_loaded)
        if (row.entry.expiresAtMs)
            flags.keys = {row.entry};
    beginResetModel();
    m_rows = std::exchange(m_loaded, {});
    m_isLoading = false;
    updateFlags(flags);
    endResetModel();
    Q_EMIT progressed();
}

/// An empty \a why means that a request has failed, which is reported already.
void SortedKeys::stop(const QString &why)
{
    clear();
    if (!why.isEmpty())
        Q_EMIT failed(why);
}

QModelIndex SortedKeys::indexTowards(const QByteArray &key) const
{
    const auto row = std::ranges::find(m_rows, key, [](const Row &each) { return each.entry.key; });
    return index(static_cast<int>(row - m_rows.begin()), 0);
}

QString SortedKeys::summary() const
{
    const QString keys = displayKeyCount(rowCount());
    const QString name = displayName(prefix());
    return name.isEmpty() ? keys : tr("%1 under %2").arg(keys, name);
}

QModelIndex SortedKeys::index(int row, int column, const QModelIndex &parent) const
{
    return hasIndex(row, column, parent) ? createIndex(row, column) : QModelIndex();
}

int SortedKeys::rowCount(const QModelIndex &parent) const
{
    return parent.isValid() ? 0 : static_cast<int>(m_rows.size());
}

QVariant SortedKeys::data(const QModelIndex &index, int role) const
{
    if (!index.isValid())
        return {};
    if (role == Qt::TextAlignmentRole && index.column() > ValueColumn)
        return QVariant::fromValue(Qt::Alignment(Qt::AlignRight | Qt::AlignVCenter));
    return cell(m_rows[std::size_t(index.row())].entry, index.column(), role);
}

} // namespace dynakv::admin
