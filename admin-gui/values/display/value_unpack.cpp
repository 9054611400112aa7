// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/value_unpack.h"

#include "admin-gui/widgets/display_text.h"

#include <zlib.h>

#include <algorithm>

namespace dynakv::admin {
namespace {

enum class Outcome : quint8 { Whole, Damaged, TooLarge };

bool isGzip(QByteArrayView bytes)
{
    return bytes.startsWith("\x1F\x8B\x08");
}

/// Returns whether the value begins like zlib: with the method 8, and with two bytes whose number
/// is a multiple of 31. Some texts begin in the same way.
bool mayBeZlib(QByteArrayView bytes)
{
    if (bytes.size() < 8)
        return false;
    const auto first = static_cast<unsigned char>(bytes[0]);
    const auto second = static_cast<unsigned char>(bytes[1]);
    return (first & 0x0F) == 8 && first <= 0x78 && (first * 256 + second) % 31 == 0;
}

/// Unpacks all streams in \a packed, because a gzip file can consist of several.
Outcome inflateAll(QByteArrayView packed, QByteArray &unpacked)
{
    constexpr qsizetype kGrowthMin = qsizetype{64} << 10;
    constexpr int kAnyHeader = 32 + MAX_WBITS;
    z_stream stream{};
    if (inflateInit2(&stream, kAnyHeader) != Z_OK)
        return Outcome::Damaged;
    // The cast is safe, because zlib does not write to its input.
    stream.next_in = reinterpret_cast<Bytef *>(const_cast<char *>(packed.data()));
    stream.avail_in = static_cast<uInt>(packed.size());
    qsizetype size = 0;
    int status = Z_OK;
    while (status == Z_OK && size <= kUnpackedBytesMax) {
        if (size == unpacked.size())
            unpacked.resize(std::clamp(2 * size, kGrowthMin, kUnpackedBytesMax + 1));
        stream.next_out = reinterpret_cast<Bytef *>(unpacked.data() + size);
        stream.avail_out = static_cast<uInt>(unpacked.size() - size);
        status = inflate(&stream, Z_NO_FLUSH);
        size = unpacked.size() - static_cast<qsizetype>(stream.avail_out);
        if (status == Z_STREAM_END && stream.avail_in > 0)
            status = inflateReset(&stream);
    }
    inflateEnd(&stream);
    unpacked.resize(size);
    return size > kUnpackedBytesMax ? Outcome::TooLarge
           : status == Z_STREAM_END ? Outcome::Whole
                                    : Outcome::Damaged;
}

} // namespace

std::optional<Unpacked> unpack(const QByteArray &bytes)
{
    const bool isMarked = isGzip(bytes);
    if (!isMarked && !mayBeZlib(bytes))
        return std::nullopt;
    Unpacked result;
    result.format = isMarked ? QStringLiteral("gzip") : QStringLiteral("zlib");
    QByteArray unpacked;
    switch (inflateAll(bytes, unpacked)) {
    case Outcome::Whole:
        result.bytes = unpacked;
        break;
    case Outcome::Damaged:
        if (!isMarked)
            return std::nullopt;
        result.fault = tr("This gzip value is damaged and cannot be unpacked.");
        break;
    case Outcome::TooLarge:
        result.fault = tr("This %1 value unpacks to more than %2, so it is left packed.")
                           .arg(result.format, displaySize(kUnpackedBytesMax));
        break;
    }
    return result;
}

} // namespace dynakv::admin
