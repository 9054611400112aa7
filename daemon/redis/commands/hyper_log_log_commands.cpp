// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/handlers.h"
#include "daemon/redis/programs/key_context.h"

#include <QtEndian>

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <numbers>
#include <utility>

/// HyperLogLog. Its strings have the two forms and the hash of Redis, so imported ones go on
/// counting, and the estimates are the same.
namespace dynakv::redis {
namespace {

constexpr int kIndexBits = 14;
constexpr int kRankMax = 64 - kIndexBits + 1;
constexpr qsizetype kSketchHeadBytes = 16;
constexpr qsizetype kDenseBytes = (6 << kIndexBits) / 8;
using Registers = std::array<quint8, std::size_t{1} << kIndexBits>;

/// MurmurHash64A, with the seed of Redis.
quint64 elementHashOf(QByteArrayView bytes)
{
    constexpr quint64 kFactor = 0xC6A4A7935BD1E995;
    const auto mixed = [](quint64 word) { return word ^ (word >> 47); };
    quint64 hash = 0xADC83B19 ^ (static_cast<quint64>(bytes.size()) * kFactor);
    for (; bytes.size() >= 8; bytes = bytes.sliced(8))
        hash = (hash ^ (mixed(qFromLittleEndian<quint64>(bytes.data()) * kFactor) * kFactor)) *
               kFactor;
    if (std::array<char, 8> rest{}; !bytes.isEmpty()) {
        std::ranges::copy(bytes, rest.begin());
        hash = (hash ^ qFromLittleEndian<quint64>(rest.data())) * kFactor;
    }
    return mixed(mixed(hash) * kFactor);
}

/// A sparse sketch has runs of equal registers. Returns whether they add up.
bool mergeSparse(QByteArrayView runs, Registers &registers)
{
    std::size_t at = 0;
    for (qsizetype i = 0; i < runs.size(); ++i) {
        const auto code = static_cast<quint8>(runs[i]);
        std::size_t length = code & (code >= 0x80 ? 0x03U : 0x3FU);
        if ((code & 0xC0) == 0x40)
            length = length << 8 | (++i < runs.size() ? static_cast<quint8>(runs[i]) : 0xFFFFU);
        if (++length > registers.size() - at)
            return false;
        for (quint8 &each : std::span(registers).subspan(at, code >= 0x80 ? length : 0))
            each = std::max(each, static_cast<quint8>(((code >> 2) & 0x1F) + 1));
        at += length;
    }
    return at == registers.size();
}

/// Each three bytes of a dense sketch have four registers, from the lowest bits on.
void mergeDense(QByteArrayView bytes, Registers &registers)
{
    for (std::size_t at = 0; at < registers.size(); at += 4, bytes = bytes.sliced(3)) {
        quint32 bits =
            qFromLittleEndian<quint16>(bytes.data()) | quint32{static_cast<quint8>(bytes[2])} << 16;
        for (quint8 &each : std::span(registers).subspan(at, 4))
            each = std::max(each, static_cast<quint8>(std::exchange(bits, bits >> 6) & 0x3F));
    }
}

/// Raises \a registers to those of the selected key. Otherwise it answers with an error.
bool mergeSelected(KeyContext &keyContext, Registers &registers, Reply &reply)
{
    if (!keyContext.expectString(reply))
        return false;
    if (!keyContext.exists())
        return true;
    const QByteArrayView value = keyContext.value();
    keyContext.addWork(kDenseBytes);
    const bool hasHead = value.size() >= kSketchHeadBytes && value.startsWith("HYLL");
    if (hasHead && value[4] == 0 && value.size() == kSketchHeadBytes + kDenseBytes) {
        mergeDense(value.sliced(kSketchHeadBytes), registers);
        return true;
    }
    const bool isSparse = hasHead && value[4] == 1;
    if (isSparse && mergeSparse(value.sliced(kSketchHeadBytes), registers))
        return true;
    reply.error(isSparse ? "INVALIDOBJ Corrupted HLL object detected"
                         : "WRONGTYPE Key is not a valid HyperLogLog string value.");
    return false;
}

/// Returns nothing if the sketch is too full for that form.
QByteArray sparseOf(const Registers &registers)
{
    constexpr qsizetype kSparseBytesMax = 3000;
    QByteArray runs;
    for (auto at = registers.begin(); at != registers.end();) {
        const int rank = *at;
        const auto end =
            rank == 0 ? registers.end() : at + std::min<qsizetype>(registers.end() - at, 4);
        const auto next = std::find_if(at, end, [rank](int each) { return each != rank; });
        const auto more = static_cast<int>(next - at - 1);
        at = next;
        if (rank > 32 || runs.size() > kSparseBytesMax)
            return {};
        if (rank == 0 && more >= 64)
            runs += static_cast<char>(0x40 | more >> 8);
        runs += static_cast<char>(rank == 0 ? more : 0x80 | (rank - 1) << 2 | more);
    }
    return runs;
}

void storeSketch(const Registers &registers, KeyContext &keyContext)
{
    const QByteArray runs = sparseOf(registers);
    QByteArray value = QByteArray("HYLL").leftJustified(kSketchHeadBytes, '\0') + runs;
    value[4] = runs.isEmpty() ? 0 : 1;
    value[kSketchHeadBytes - 1] = '\x80'; // The head has no estimate.
    for (std::size_t at = 0; runs.isEmpty() && at < registers.size(); at += 4) {
        const int bits = registers.at(at) | registers.at(at + 1) << 6 | registers.at(at + 2) << 12 |
                         registers.at(at + 3) << 18;
        for (const int shift : {0, 8, 16})
            value += static_cast<char>(bits >> shift);
    }
    if (value.size() > keyContext.valueBytesMax())
        keyContext.fault = kValueTooLarge;
    keyContext.edit() = std::move(value);
}

/// The improved estimator of Otmar Ertl, "New cardinality estimation algorithms for HyperLogLog
/// sketches", 2017. The two loops are its series for the full and the empty registers.
qint64 estimateOf(const Registers &registers)
{
    constexpr auto kCount = static_cast<double>(Registers().size());
    std::array<double, 64> ranks{};
    for (const quint8 rank : registers)
        ++ranks.at(rank);
    if (ranks[0] == kCount)
        return 0;
    double share = 1 - (ranks[kRankMax] / kCount);
    double full = share == 0 ? 0 : 1 - share;
    for (double weight = 0.5, before = -1; share > 0 && full != before; weight /= 2) {
        share = std::sqrt(share);
        before = std::exchange(full, full - ((1 - share) * (1 - share) * weight));
    }
    double sum = kCount * full / 3;
    for (std::size_t rank = kRankMax - 1; rank > 0; --rank)
        sum = (sum + ranks.at(rank)) / 2;
    share = ranks[0] / kCount;
    double empty = share;
    for (double weight = 1, before = -1; empty != before; weight *= 2) {
        share *= share;
        before = std::exchange(empty, empty + (share * weight));
    }
    const double estimate = kCount * kCount / (2 * std::numbers::ln2) / (sum + (kCount * empty));
    return std::llround(std::min(estimate, 0x1p62));
}

bool mergeAll(const Args &args, KeyContext &keyContext, Registers &registers, Reply &reply)
{
    return std::ranges::all_of(std::span(args).subspan(1), [&](const QByteArray &key) {
        keyContext.select(key);
        return mergeSelected(keyContext, registers, reply);
    });
}

} // namespace

namespace handlers {

void pfadd(const Args &args, KeyContext &keyContext, Reply &reply)
{
    Registers registers{};
    if (!mergeSelected(keyContext, registers, reply))
        return;
    bool changes = !keyContext.exists();
    for (const QByteArray &element : std::span(args).subspan(2)) {
        const quint64 hash = elementHashOf(element);
        const int rank = std::min(std::countr_zero(hash >> kIndexBits) + 1, kRankMax);
        quint8 &stored = registers.at(hash % registers.size());
        changes |= rank > stored;
        stored = std::max(stored, static_cast<quint8>(rank));
    }
    if (changes)
        storeSketch(registers, keyContext);
    reply.integer(changes ? 1 : 0);
}

void pfcount(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (Registers registers{}; mergeAll(args, keyContext, registers, reply))
        reply.integer(estimateOf(registers));
}

void pfmerge(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (Registers registers{}; mergeAll(args, keyContext, registers, reply)) {
        keyContext.select(args[1]);
        storeSketch(registers, keyContext);
        reply.ok();
    }
}

std::span<const Command> hyperLogLogCommands()
{
    using enum Command::Flag;
    static constexpr Command kTable[] = {
        {"pfadd", -2, Writes | Heavy, 1, 0, pfadd},
        {"pfcount", -2, 0, 1, 1, pfcount},
        {"pfmerge", -2, Writes | Heavy | Stores, 1, 1, pfmerge},
    };
    return kTable;
}

} // namespace handlers
} // namespace dynakv::redis
