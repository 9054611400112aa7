// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/text/byte_search.h"

#include <algorithm>
#include <array>
#include <numeric>

namespace dynakv::text {
namespace {

/// Returns the number of addresses in \a text for which \a counts returns 1.
qsizetype countWhere(QByteArrayView text, auto counts)
{
    constexpr qsizetype kRowBytes = 64;
    constexpr qsizetype kRowsMax = 255; // Then a sum can be full.
    qsizetype count = 0;
    const char *at = text.begin();
    while (const qsizetype rows = std::min((text.end() - at) / kRowBytes, kRowsMax)) {
        std::array<quint8, kRowBytes> sums{};
        for (const char *const end = at + rows * kRowBytes; at != end; at += kRowBytes) {
            quint8 *const sum = sums.data();
            for (qsizetype i = 0; i < kRowBytes; ++i)
                sum[i] = static_cast<quint8>(sum[i] + counts(at + i));
        }
        count = std::accumulate(sums.begin(), sums.end(), count);
    }
    for (; at != text.end(); ++at)
        count += counts(at);
    return count;
}

} // namespace

qsizetype countOf(char byte, QByteArrayView text)
{
    return countWhere(text, [byte](const char *at) { return int{*at == byte}; });
}

qsizetype countOf(char first, char second, QByteArrayView text)
{
    const auto isPair = [=](const char *at) { return int{at[0] == first} & int{at[1] == second}; };
    return text.isEmpty() ? 0 : countWhere(text.chopped(1), isPair);
}

qsizetype nextPossibleStringEnd(QByteArrayView text, qsizetype from)
{
    constexpr qsizetype kBlockBytes = 64;
    for (; from < 4 && from < text.size(); ++from) {
        if (text[from] == '"')
            return from;
    }
    const auto fits = [bytes = text.data()](qsizetype i) {
        const auto has = [at = bytes + i](int distance) { return int{at[-distance] == '\\'}; };
        const int escapes = has(1) & ((1 ^ has(2)) | (has(3) & (1 ^ has(4))));
        return static_cast<quint8>(int{bytes[i] == '"'} & (1 ^ escapes));
    };
    for (; from + kBlockBytes <= text.size(); from += kBlockBytes) {
        quint8 anyFits = 0;
        for (qsizetype i = 0; i < kBlockBytes; ++i)
            anyFits |= fits(from + i);
        if (anyFits != 0)
            break;
    }
    while (from < text.size() && fits(from) == 0)
        ++from;
    return from;
}

/// Compares four bytes of \a part at all positions of a block. After a false alarm, the byte that
/// has differed replaces one of the four. So they soon are those that tell similar texts apart.
qsizetype positionOf(QByteArrayView part, QByteArrayView text)
{
    constexpr qsizetype kBlockBytes = 256;
    std::array<qsizetype, 4> probes{};
    for (qsizetype offset = part.size(); qsizetype & probe : probes)
        probe = std::max<qsizetype>(--offset, 0);
    std::size_t oldest = 0;
    const qsizetype starts = text.size() - part.size() + 1;
    for (qsizetype block = 0; block < starts; block += kBlockBytes) {
        const char *const at = text.data() + block;
        const auto fits = [at, a = probes[0], b = probes[1], c = probes[2], d = probes[3],
                           wanted = part.data()](qsizetype i) {
            return static_cast<quint8>(int{at[i + a] == wanted[a]} & int{at[i + b] == wanted[b]} &
                                       int{at[i + c] == wanted[c]} & int{at[i + d] == wanted[d]});
        };
        const qsizetype size = std::min(kBlockBytes, starts - block);
        quint8 anyFits = 0;
        for (qsizetype i = 0; i < size; ++i)
            anyFits |= fits(i);
        for (qsizetype i = 0; anyFits != 0 && i < size; ++i) {
            if (fits(i) == 0)
                continue;
            const char *const differs = std::mismatch(part.begin(), part.end(), at + i).first;
            if (differs == part.end())
                return block + i;
            probes[oldest++ % probes.size()] = differs - part.begin();
        }
    }
    return -1;
}

} // namespace dynakv::text
