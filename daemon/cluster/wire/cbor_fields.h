// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/member.h"
#include "daemon/core/data/requests.h"
#include "shared/base/limits.h"
#include "shared/base/result.h"

#include <QByteArray>

#include <algorithm>
#include <concepts>
#include <limits>
#include <type_traits>
#include <utility>
#include <vector>

/// Encodes and decodes messages and the node's stored state as CBOR maps with small integer keys.
///
/// Each struct has one function `describe(value, visit)` in this namespace, which lists its keys (1
/// to 63) and fields. Writing, reading and checking all use this function.
///
/// Input is not trusted. Every size is checked before memory is allocated, and every number must
/// fit its field. Unknown keys are skipped. A repeated key is an error, and so is a missing one
/// unless its field is Added. Strings and containers of unknown length are refused.
namespace dynakv::cluster::cbor {

using base::limits::kKeyBytesMax;
inline constexpr qsizetype kHostBytesMax = 253;
/// Space for the numbers of a frequent message, so that its bytes are allocated once.
inline constexpr qsizetype kSmallFrameBytes = 48;
/// More than kMembersMax, because the table also contains members that left.
inline constexpr quint64 kMemberRecordsMax = 4 * base::limits::kMembersMax;

/// Why a field is invalid; null if it is valid.
using Fault = const char *;

// describe() puts fields into these wrappers, which say how to check them.

/// At most `max` bytes, in which `check` finds no fault. Without a check, any are valid.
template <typename B>
struct Bytes
{
    B &bytes;
    qsizetype max;
    Fault (*check)(const QByteArray &bytes) = nullptr;
};
template <typename B, typename... Rest>
Bytes(B &, qsizetype, Rest...) -> Bytes<B>;
/// Accepts text without control characters.
Fault textFault(const QByteArray &text);
/// Accepts a host name, an IP address or nothing.
Fault hostFault(const QByteArray &host);
/// Accepts a key that is not empty.
Fault keyFault(const QByteArray &key);

/// A text for people, of at most `max` bytes. It may contain names and numbers that nobody limits,
/// so the sender shortens it. The receiver would drop the link.
template <typename B>
struct Text
{
    B &text;
    qsizetype max;
};
template <typename B>
Text(B &, qsizetype) -> Text<B>;
/// Returns \a text with at most \a max bytes and without control characters.
QByteArray fittingText(QByteArray text, qsizetype max);

/// A number or an enumeration from 0 to `max`.
template <typename N, typename Max>
struct AtMost
{
    N &number;
    Max max;
};
template <typename N, typename Max>
AtMost(N &, Max) -> AtMost<N, Max>;
/// A number that must not be 0.
template <typename N>
struct Id
{
    N &number;
};
template <typename N>
Id(N &) -> Id<N>;

/// An array of at most `max` keys, numbers or structs.
template <typename V>
struct List
{
    V &values;
    quint64 max;
};
template <typename V>
List(V &, quint64) -> List<V>;

/// A field that came after its format was released. If a map lacks it, it keeps the default value
/// that its struct gives it. That value must describe a writer that does not know the field.
template <typename F>
struct Added
{
    F field;
};
template <typename F>
inline constexpr bool kIsAdded = false;
template <typename F>
inline constexpr bool kIsAdded<Added<F>> = true;
/// Returns a visitor that passes each field to \a visit as Added.
auto asAdded(auto &visit)
{
    return
        [&visit]<typename F>(int key, F &&field) { visit(key, Added<F>{std::forward<F>(field)}); };
}

/// The parameter type of describe(): M or const M.
template <typename T, typename M>
concept Of = std::same_as<std::remove_const_t<T>, M>;

template <typename T>
concept Number = std::unsigned_integral<T> && !std::same_as<T, bool>;

/// Reads CBOR from the start of some bytes. QCborStreamReader took a fifth of a quorum write.
struct Input
{
    QByteArrayView rest;
};

/// Writes CBOR to the end of a byte array. QCborStreamWriter needs a QIODevice for that, which
/// cost 4 % of a replicated write.
struct Output
{
    QByteArray &bytes;
};
/// The major types of RFC 8949, section 3.1.
enum class Major : quint8 { Unsigned, Negative, Bytes, Text, Array, Map, Tag, Simple };
inline constexpr quint64 kFalse = 20; ///< The value of false in the major type Simple.
inline constexpr quint64 kTrue = 21;
/// Writes the head of an item in its shortest form. \a number is the value or the length.
void putHead(Output &out, Major major, quint64 number);
void putBytes(Output &out, QByteArrayView bytes);

template <Number T>
void put(Output &out, T number)
{
    putHead(out, Major::Unsigned, number);
}
inline void put(Output &out, qint64 number)
{
    putHead(out, number < 0 ? Major::Negative : Major::Unsigned,
            quint64(number < 0 ? -1 - number : number));
}
inline void put(Output &out, bool flag)
{
    putHead(out, Major::Simple, flag ? kTrue : kFalse);
}
template <typename E>
requires std::is_enum_v<E>
void put(Output &out, E value)
{
    put(out, static_cast<quint8>(value));
}
template <typename B>
void put(Output &out, const Bytes<B> &field)
{
    putBytes(out, field.bytes);
}
template <typename B>
void put(Output &out, const Text<B> &field)
{
    putBytes(out, fittingText(field.text, field.max));
}
template <typename N, typename Max>
void put(Output &out, const AtMost<N, Max> &bounded)
{
    put(out, static_cast<quint64>(bounded.number));
}
template <typename N>
void put(Output &out, const Id<N> &id)
{
    put(out, id.number);
}
template <typename F>
void put(Output &out, const Added<F> &added)
{
    put(out, added.field);
}

// put() writes a field. take() reads and checks one.

Fault takeUnsigned(Input &in, quint64 max, quint64 &number);
Fault take(Input &in, qint64 &number);
Fault take(Input &in, bool &flag);
Fault takeBytes(Input &in, qsizetype max, QByteArray &bytes);
inline Fault take(Input &in, Bytes<QByteArray> field)
{
    const Fault fault = takeBytes(in, field.max, field.bytes);
    return fault || !field.check ? fault : field.check(field.bytes);
}
inline Fault take(Input &in, Text<QByteArray> field)
{
    return take(in, Bytes{field.text, field.max, textFault});
}
Fault enterArray(Input &in, quint64 max, quint64 &count);

template <Number T>
Fault take(Input &in, T &number)
{
    quint64 wide = 0;
    const Fault fault = takeUnsigned(in, std::numeric_limits<T>::max(), wide);
    number = static_cast<T>(wide);
    return fault;
}
template <typename N, typename Max>
Fault take(Input &in, AtMost<N, Max> bounded)
{
    quint64 wide = 0;
    const Fault fault = takeUnsigned(in, static_cast<quint64>(bounded.max), wide);
    bounded.number = static_cast<N>(wide);
    return fault;
}
template <typename N>
Fault take(Input &in, Id<N> id)
{
    const Fault fault = take(in, id.number);
    return fault || id.number != 0 ? fault : "an id is 0";
}
template <typename F>
Fault take(Input &in, Added<F> added)
{
    return take(in, added.field);
}

template <typename T>
void writeMap(Output &out, const T &value)
{
    quint64 count = 0;
    describe(value, [&](int, const auto &) { ++count; });
    putHead(out, Major::Map, count);
    describe(value, [&](int key, const auto &field) {
        put(out, qint64{key});
        put(out, field);
    });
}

/// Enters a map of at most 64 entries.
Fault enterMap(Input &in, quint64 &count);
Fault takeMapKey(Input &in, quint64 &key);
Fault skipValue(Input &in);

template <typename T>
Fault readMap(Input &in, T &value)
{
    quint64 count = 0;
    if (const Fault fault = enterMap(in, count))
        return fault;
    quint64 seen = 0;
    for (; count > 0; --count) {
        quint64 key = 0;
        Fault fault = takeMapKey(in, key);
        if (fault)
            return fault;
        bool isKnown = false;
        describe(value, [&](int known, auto &&field) {
            if (quint64(known) != key)
                return;
            isKnown = true;
            const quint64 bit = quint64{1} << known;
            fault = (seen & bit) != 0 ? "a key comes twice" : take(in, field);
            seen |= bit;
        });
        if (!isKnown)
            fault = skipValue(in);
        if (fault)
            return fault;
    }
    quint64 wanted = 0;
    describe(value, [&]<typename F>(int known, const F &) {
        wanted |= kIsAdded<F> ? 0 : quint64{1} << known;
    });
    return (seen & wanted) == wanted ? nullptr : "a field is missing";
}

template <typename V>
void put(Output &out, const List<V> &list)
{
    putHead(out, Major::Array, list.values.size());
    for (const auto &value : list.values) {
        if constexpr (std::same_as<V, const std::vector<QByteArray>>)
            putBytes(out, value);
        else if constexpr (std::integral<typename V::value_type>)
            put(out, value);
        else
            writeMap(out, value);
    }
}

template <typename V>
Fault take(Input &in, List<V> list)
{
    quint64 count = 0;
    if (const Fault fault = enterArray(in, list.max, count))
        return fault;
    list.values.clear();
    list.values.reserve(std::min<quint64>(count, base::limits::kMembersMax));
    for (quint64 i = 0; i < count; ++i) {
        Fault fault = nullptr;
        if constexpr (std::same_as<V, std::vector<QByteArray>>)
            fault = take(in, Bytes{list.values.emplace_back(), kKeyBytesMax, keyFault});
        else if constexpr (std::integral<typename V::value_type>)
            fault = take(in, list.values.emplace_back());
        else
            fault = readMap(in, list.values.emplace_back());
        if (fault)
            return fault;
    }
    return nullptr;
}

/// Reads \a bytes, which must be exactly one map.
template <typename T>
base::Result<T> parseMap(const QByteArray &bytes)
{
    Input in{bytes};
    T value;
    Fault fault = readMap(in, value);
    if (!fault && !in.rest.isEmpty())
        fault = "bytes follow the map";
    if (fault)
        return base::Error{base::ErrorCode::Corrupt, fault};
    return value;
}

void describe(Of<core::MemberRecord> auto &member, auto &&visit)
{
    visit(1, Id{member.id});
    visit(2, member.generation);
    visit(3, member.incarnation);
    visit(4, AtMost{member.state, core::MemberState::Leaving});
    visit(5, Bytes{member.api.host, kHostBytesMax, hostFault});
    visit(6, member.api.port);
    visit(7, Bytes{member.cluster.host, kHostBytesMax, hostFault});
    visit(8, member.cluster.port);
    visit(9, Bytes{member.programVersion, 64, textFault});
    visit(10, member.run);
    visit(11, AtMost{member.standing, core::Standing::New});
    visit(12, Bytes{member.name.host, kHostBytesMax, hostFault});
    visit(13, member.name.port);
    asAdded(visit)(14, member.knownLevel);
}

void put(Output &out, const core::Groups &groups);
Fault take(Input &in, core::Groups &groups);
void describe(Of<core::HistoryRule> auto &rule, auto &&visit)
{
    visit(1, Bytes{rule.prefix, base::limits::kHistoryPrefixBytesMax});
    visit(2, AtMost{rule.keep, base::limits::kHistoryKeepMax});
    visit(3, rule.clock);
    asAdded(visit)(4, rule.sinceMs);
}

void describe(Of<core::CacheRule> auto &rule, auto &&visit)
{
    visit(1, Bytes{rule.prefix, core::kRulePrefixBytesMax});
    visit(2, rule.isOn);
    visit(3, rule.clock);
    asAdded(visit)(4, rule.isOnlyExpiring);
}

/// A layout is a message, and a part of the stored state. Its keys follow \a lastKey, except for
/// \a cachesKey.
void describeLayout(Of<core::Layout> auto &layout, auto &&visit, int lastKey, int cachesKey)
{
    visit(lastKey + 1, layout.step);
    visit(lastKey + 2, layout.revision);
    visit(lastKey + 3, layout.writer);
    visit(lastKey + 4, layout.groups);
    visit(lastKey + 5, AtMost{layout.copies, base::limits::kMembersMax});
    visit(lastKey + 6, layout.copiesClock);
    visit(lastKey + 7, List{layout.history, base::limits::kHistoryRulesMax});
    asAdded(visit)(cachesKey, List{layout.caches, core::kRulesMax});
}

void describe(Of<core::RevokedToken> auto &token, auto &&visit)
{
    visit(1, Id{token.id});
    visit(2, token.untilSeconds);
}

} // namespace dynakv::cluster::cbor
