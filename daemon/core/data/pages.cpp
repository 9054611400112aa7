// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/pages.h"

#include <QDataStream>
#include <QIODevice>

#include <algorithm>
#include <utility>

namespace dynakv::core {
namespace {

QByteArray keyOfNumbers(QByteArrayView prefix, std::initializer_list<quint64> numbers)
{
    QByteArray key(prefix.size() + (8 * std::ssize(numbers)), Qt::Uninitialized);
    qToBigEndian<quint64>(numbers.begin(), std::ssize(numbers),
                          std::ranges::copy(prefix, key.data()).out);
    return key;
}

} // namespace

QByteArray anchorKeyOf(TreeId tree)
{
    return keyOfNumbers(kAnchorPrefix, {tree});
}

QByteArray pagePrefixOf(TreeId tree)
{
    return keyOfNumbers(kPagePrefix, {tree});
}

QByteArray pageKeyOf(TreeId tree, quint64 number)
{
    return keyOfNumbers(kPagePrefix, {tree, number});
}

bool mayHavePages(QByteArrayView prefix)
{
    constexpr QByteArrayView kRedis("redis/");
    return prefix.startsWith(kRedis) || kRedis.startsWith(prefix);
}

RootHead RootHead::of(QByteArrayView root)
{
    if (root.size() < kBytes)
        return {};
    const auto at = [root](qsizetype word) {
        return qFromLittleEndian<quint64>(root.data() + (8 * word));
    };
    constexpr quint64 kNumberMax = quint64{1} << 56; // So that no sum overflows.
    return {at(0), at(1), static_cast<qint64>(std::min(at(2), kNumberMax)),
            static_cast<qint64>(std::min(at(3), kNumberMax))};
}

/// A dead anchor is the smallest, so a full node can still sweep.
QByteArray Anchor::toBytes() const
{
    QByteArray bytes;
    QDataStream out(&bytes, QIODevice::WriteOnly);
    out.setVersion(QDataStream::Qt_6_0);
    out << std::to_underlying(state) << owner;
    if (state != State::Dead)
        out << parts << partAtMs;
    if (state == State::Building)
        out << rootType << root;
    return bytes;
}

std::optional<Anchor> Anchor::fromBytes(const QByteArray &bytes)
{
    QDataStream in(bytes);
    in.setVersion(QDataStream::Qt_6_0);
    Anchor anchor;
    quint8 number = 0;
    in >> number >> anchor.owner;
    anchor.state = static_cast<State>(number);
    if (anchor.state != State::Dead)
        in >> anchor.parts >> anchor.partAtMs;
    if (anchor.state == State::Building)
        in >> anchor.rootType >> anchor.root;
    if (in.status() != QDataStream::Ok || anchor.state > State::Building || anchor.owner.isEmpty())
        return std::nullopt;
    return anchor;
}

} // namespace dynakv::core
