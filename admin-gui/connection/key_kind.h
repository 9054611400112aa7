// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QString>

#include <vector>

namespace dynakv::admin {

class Place;

/// The kind of a value, as the program of its place knows it. In a Redis database, JSON and raw
/// bytes are both strings.
enum class KeyKind : quint8 { Json, Raw, String, Hash, List, Set, SortedSet, Stream };

/// Returns the kind of a value in \a place. The content type of JSON is empty.
KeyKind keyKindOf(const Place &place, const QByteArray &contentType);
/// Returns the kinds that the keys of \a place can have.
std::vector<KeyKind> keyKindsIn(const Place &place);
/// Returns the name for client::ListQuery::kind, such as `zset`.
QByteArray parameterOf(KeyKind kind);
/// Returns a name such as `Sorted set`.
QString titleOf(KeyKind kind);
/// Returns at most four letters, such as `ZSET`.
QString badgeOf(KeyKind kind);

} // namespace dynakv::admin
