// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QByteArrayView>
#include <QtEndian>

#include <optional>

/// Reads and writes the numbers in records and frames: little-endian integers and LEB128 varints.
///
/// The take functions decode a number at the front of \a in and remove it from there. They return
/// nothing, and leave \a in unchanged, if there are too few bytes or the number is not encoded in
/// its shortest form.
namespace dynakv::storage {

template <typename Int>
void putLittleEndian(Int number, QByteArray &out)
{
    const qsizetype at = out.size();
    out.resize(at + static_cast<qsizetype>(sizeof(Int)));
    qToLittleEndian(number, out.data() + at);
}

template <typename Int>
std::optional<Int> takeLittleEndian(QByteArrayView &in)
{
    constexpr auto kSize = static_cast<qsizetype>(sizeof(Int));
    if (in.size() < kSize)
        return std::nullopt;
    const auto number = qFromLittleEndian<Int>(in.data());
    in = in.sliced(kSize);
    return number;
}

/// Writes \a length as a varint at \a at and moves \a at behind it.
inline void putLength(qsizetype length, char *&at)
{
    auto number = static_cast<quint64>(length);
    for (; number >= 0x80; number >>= 7)
        *at++ = static_cast<char>(0x80 | (number & 0x7F));
    *at++ = static_cast<char>(number);
}

/// Decodes a varint. Also returns nothing if the length is greater than \a max.
inline std::optional<qsizetype> takeLength(QByteArrayView &in, qsizetype max)
{
    // Four groups of seven bits can hold lengths up to 256 MiB, more than any limit.
    constexpr qsizetype kBytesMax = 4;
    quint64 number = 0;
    for (qsizetype i = 0; i < qMin(in.size(), kBytesMax); ++i) {
        const auto byte = static_cast<quint8>(in[i]);
        number |= static_cast<quint64>(byte & 0x7F) << (7 * i);
        if ((byte & 0x80) != 0)
            continue;
        const bool isShortest = i == 0 || byte != 0;
        if (!isShortest || number > static_cast<quint64>(max))
            return std::nullopt;
        in = in.sliced(i + 1);
        return static_cast<qsizetype>(number);
    }
    return std::nullopt;
}

} // namespace dynakv::storage
