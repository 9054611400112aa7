// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/key_kind.h"

#include "admin-gui/connection/place.h"
#include "admin-gui/widgets/display_text.h"
#include "shared/text/collection.h"

#include <array>

namespace dynakv::admin {
namespace {

struct KeyKindNames
{
    const char *parameter;
    const char *title;
    const char *badge;
};

const KeyKindNames &namesOf(KeyKind kind)
{
    // The order is the same as in KeyKind.
    static constexpr std::array<KeyKindNames, 8> kNames{{{"json", "JSON", "JSON"},
                                                         {"raw", "Raw", "RAW"},
                                                         {"string", "String", "STR"},
                                                         {"hash", "Hash", "HASH"},
                                                         {"list", "List", "LIST"},
                                                         {"set", "Set", "SET"},
                                                         {"zset", "Sorted set", "ZSET"},
                                                         {"stream", "Stream", "STRM"}}};
    return kNames.at(static_cast<std::size_t>(kind));
}

} // namespace

KeyKind keyKindOf(const Place &place, const QByteArray &contentType)
{
    if (const auto collection = text::collectionKindOf(contentType))
        for (const KeyKind kind : keyKindsIn(place))
            if (text::redisTypeOf(*collection) == QByteArrayView(namesOf(kind).parameter))
                return kind;
    if (place.isDatabase())
        return KeyKind::String;
    return contentType.isEmpty() ? KeyKind::Json : KeyKind::Raw;
}

std::vector<KeyKind> keyKindsIn(const Place &place)
{
    using enum KeyKind;
    return place.isDatabase() ? std::vector{String, Hash, List, Set, SortedSet, Stream}
                              : std::vector{Json, Raw, Hash, List, Set, SortedSet, Stream};
}

QByteArray parameterOf(KeyKind kind)
{
    return namesOf(kind).parameter;
}

QString titleOf(KeyKind kind)
{
    return tr(namesOf(kind).title);
}

QString badgeOf(KeyKind kind)
{
    return QLatin1String(namesOf(kind).badge);
}

} // namespace dynakv::admin
