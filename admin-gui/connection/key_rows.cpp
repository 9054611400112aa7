// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/key_rows.h"

#include "admin-gui/connection/place.h"
#include "admin-gui/widgets/display_text.h"

#include <QDateTime>

#include <algorithm>

namespace dynakv::admin {

using base::api::KeyEntry;
using base::api::KeyPage;

bool KeyRange::contains(const QByteArray &key) const
{
    return isFolder() ? key.startsWith(name) && Place::of(name).contains(key) : key == name;
}

bool KeyRange::surroundsDatabases() const
{
    return isFolder() && std::ranges::any_of(Place::all(), [this](const Place &place) {
               return place.prefix().startsWith(name) && place != Place::of(name);
           });
}

QString displayRanges(const std::vector<KeyRange> &ranges)
{
    qint64 count = 0;
    for (const KeyRange &range : ranges)
        count += range.count;
    const QString keys =
        displayKeyCount(count, std::ranges::any_of(ranges, &KeyRange::isEstimated));
    if (ranges.size() > 1)
        return keys;
    const QString name = displayName(ranges[0].name);
    const auto database = Place::of(ranges[0].name).database();
    const QString where = database ? tr(" in database %1").arg(*database) : QString();
    if (!ranges[0].isFolder())
        return tr("“%1”%2").arg(name, where);
    if (name.isEmpty())
        return tr("everything%1 (%2)")
            .arg(database ? where : tr(" outside of Redis databases"), keys);
    return tr("%1 under %2%3").arg(keys, name, where);
}

KeyRows::KeyRows(KeySource &source, QObject *parent)
    : QAbstractItemModel(parent)
    , m_source(source)
{
}

void KeyRows::restart(const QByteArray &prefix)
{
    ++m_generation;
    m_prefix = prefix;
    m_partitionsUnread = 0;
    m_hasAnswer = m_isOutdated = m_hasExpiringKeys = false;
}

template <typename Page>
client::Callback<Page> KeyRows::callbackFor(std::function<void(const Page *)> done)
{
    return [this, generation = m_generation,
            done = std::move(done)](const client::Result<Page> &answer) {
        if (generation != m_generation)
            return;
        m_isOutdated = !answer.ok();
        if (!answer.ok())
            Q_EMIT failed(displaySentence(answer.failure.message));
        done(answer.ok() ? &*answer.value : nullptr);
    };
}

void KeyRows::fetch(const client::ListQuery &query, std::function<void(const KeyPage *)> done)
{
    m_source.fetchKeys(query, this, callbackFor(std::move(done)));
}

void KeyRows::fetchValues(const client::ListQuery &query,
                          std::function<void(const client::ValuePage *)> done)
{
    m_source.fetchValues(query, this, callbackFor(std::move(done)));
}

void KeyRows::updateFlags(const KeyPage &page)
{
    m_hasAnswer = true;
    m_partitionsUnread = page.partitionsUnread;
    m_hasExpiringKeys |= std::ranges::any_of(
        page.keys, [](const KeyEntry &entry) { return entry.expiresAtMs.has_value(); });
}

QModelIndex KeyRows::indexOf(const QByteArray &key) const
{
    const QModelIndex index = indexTowards(key);
    return index.data(KeyRole).toByteArray() == key ? index : QModelIndex();
}

int KeyRows::columnCount(const QModelIndex &parent) const
{
    return parent.column() > 0 ? 0 : ColumnCount;
}

qint64 KeySource::nowMs() const
{
    return QDateTime::currentMSecsSinceEpoch();
}

QVariant KeyRows::cell(const KeyEntry &entry, int column, int role) const
{
    const qint64 nowMs = m_source.nowMs();
    switch (role) {
    case Qt::DisplayRole:
        if (column == KeyColumn)
            return displayName(entry.key);
        if (column == ValueColumn)
            return m_source.previewOf(entry).text;
        if (column == SizeColumn)
            return displaySize(entry.size);
        if (column == ExpiresColumn)
            return entry.expiresAtMs ? displayTimeLeft(*entry.expiresAtMs, nowMs) : QString();
        return displayAge(entry.updatedAtMs, nowMs);
    case Qt::ToolTipRole:
        if (column == KeyColumn)
            return toolTipOf(displayName(entry.key)); // The key may be too long for the column.
        if (column == ValueColumn)
            return toolTipOf(displaySize(entry.size) + u'\n' + m_source.previewOf(entry).text);
        if (column == ExpiresColumn && entry.expiresAtMs)
            return displayTime(*entry.expiresAtMs);
        return column == UpdatedColumn ? displayTime(entry.updatedAtMs) : QVariant();
    case IconRole:
        return QByteArray(m_source.previewOf(entry).icon);
    case KindRole: {
        const auto kind = m_source.previewOf(entry).kind;
        return kind ? QVariant::fromValue(*kind) : QVariant();
    }
    case Qt::AccessibleDescriptionRole: {
        const auto kind = m_source.previewOf(entry).kind;
        return kind && column == KeyColumn ? titleOf(*kind) : QString();
    }
    case KeyRole:
        return entry.key;
    case RangeRole:
        return QVariant::fromValue(KeyRange{entry.key, entry.version});
    default:
        return {};
    }
}

QVariant KeyRows::headerData(int section, Qt::Orientation orientation, int role) const
{
    if (orientation != Qt::Horizontal || section < 0 || section >= ColumnCount)
        return {};
    if (role == Qt::TextAlignmentRole)
        return QVariant::fromValue(Qt::Alignment(
            (section <= ValueColumn ? Qt::AlignLeft : Qt::AlignRight) | Qt::AlignVCenter));
    if (role != Qt::DisplayRole)
        return {};
    static constexpr const char *kTitles[] = {QT_TR_NOOP("Key"), QT_TR_NOOP("Value"),
                                              QT_TR_NOOP("Size"), QT_TR_NOOP("Expires in"),
                                              QT_TR_NOOP("Changed")};
    return tr(kTitles[section]);
}

} // namespace dynakv::admin
