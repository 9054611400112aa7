// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/place.h"

#include "admin-gui/widgets/display_text.h"
#include "shared/base/api/redis_databases.h"

namespace dynakv::admin {

Place Place::ofDatabase(int number)
{
    Place place;
    place.m_database = number;
    return place;
}

Place Place::of(const QByteArray &key)
{
    const auto number = base::api::redisDatabaseOf(key);
    return number ? ofDatabase(static_cast<int>(*number)) : Place();
}

std::vector<Place> Place::all()
{
    std::vector<Place> places(1);
    for (int number = 0; number < base::api::kRedisDatabases; ++number)
        places.push_back(ofDatabase(number));
    return places;
}

QByteArray Place::prefix() const
{
    return m_database ? QByteArray("redis/" + QByteArray::number(*m_database) + '/') : QByteArray();
}

QString Place::title() const
{
    return m_database ? tr("Redis database %1").arg(*m_database) : tr("REST keys");
}

QByteArray Place::nameOf(const QByteArray &key) const
{
    return contains(key) ? key.sliced(prefix().size()) : key;
}

QString displayName(const QByteArray &key)
{
    return displayKey(Place::of(key).nameOf(key));
}

QString displayNameAndPlace(const QByteArray &key)
{
    const auto database = Place::of(key).database();
    return database ? tr("%1 (database %2)").arg(displayName(key), QString::number(*database))
                    : displayKey(key);
}

} // namespace dynakv::admin
