// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/handlers.h"
#include "daemon/redis/programs/key_context.h"

#include <QtEndian>

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <numbers>
#include <string>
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
quint32 fourRegistersAt(const char *bytes)
{
    return qFromLittleEndian<quint16>(bytes) | quint32{static_cast<quint8>(bytes[2])} << 16;
}

void storeFourRegisters(quint32 bits, char *bytes)
{
    qToLittleEndian(static_cast<quint16>(bits), bytes);
    bytes[2] = static_cast<char>(bits >> 16);
}

void mergeDense(QByteArrayView bytes, Registers &registers)
{
    for (std::size_t at = 0; at < registers.size(); at += 4, bytes = bytes.sliced(3)) {
        quint32 bits = fourRegistersAt(bytes.data());
        for (quint8 &each : std::span(registers).subspan(at, 4))
            each = std::max(each, static_cast<quint8>(std::exchange(bits, bits >> 6) & 0x3F));
    }
}

bool isDenseSketch(QByteArrayView value)
{
    return value.size() == kSketchHeadBytes + kDenseBytes && value.startsWith("HYLL") &&
           value[4] == 0;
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
    if (isDenseSketch(value)) {
        mergeDense(value.sliced(kSketchHeadBytes), registers);
        return true;
    }
    const bool isSparse = value.size() >= kSketchHeadBytes && value.startsWith("HYLL\1");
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
    std::string runs;
    for (auto at = registers.begin(); at != registers.end();) {
        const int rank = *at;
        const auto end =
            rank == 0 ? registers.end() : at + std::min<qsizetype>(registers.end() - at, 4);
        const auto next = std::find_if(at, end, [rank](int each) { return each != rank; });
        const auto more = static_cast<int>(next - at - 1);
        at = next;
        if (rank > 32 || std::ssize(runs) > kSparseBytesMax)
            return {};
        if (rank == 0 && more >= 64)
            runs += static_cast<char>(0x40 | more >> 8);
        runs += static_cast<char>(rank == 0 ? more : 0x80 | (rank - 1) << 2 | more);
    }
    return QByteArray::fromStdString(runs);
}

QByteArray denseOf(const Registers &registers)
{
    QByteArray bytes(kDenseBytes, Qt::Uninitialized);
    char *to = bytes.data();
    for (const quint8 *at = registers.data(); at != std::to_address(registers.end());
         at += 4, to += 3)
        storeFourRegisters(static_cast<quint32>(at[0] | at[1] << 6 | at[2] << 12 | at[3] << 18),
                           to);
    return bytes;
}

/// The improved estimator of Otmar Ertl, "New cardinality estimation algorithms for HyperLogLog
/// sketches", 2017. The two loops are its series for the full and the empty registers.
qint64 estimateOf(QByteArrayView dense)
{
    constexpr auto kCount = static_cast<double>(Registers().size());
    // With one tally, each increment would wait for the one before.
    std::array<std::array<int, 64>, 4> tallies{};
    for (qsizetype at = 0; at < kDenseBytes; at += 3) {
        quint32 bits = fourRegistersAt(dense.data() + at);
        for (auto &tally : tallies)
            ++tally.at(std::exchange(bits, bits >> 6) & 0x3F);
    }
    std::array<double, 64> ranks{};
    for (const auto &tally : tallies)
        std::ranges::transform(ranks, tally, ranks.begin(), std::plus());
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

/// With \a runs, it stores those in place of \a dense.
void storeSketch(const QByteArray &dense, const QByteArray &runs, KeyContext &keyContext)
{
    QByteArray value =
        QByteArray("HYLL").leftJustified(kSketchHeadBytes, '\0') + (runs.isEmpty() ? dense : runs);
    value[4] = runs.isEmpty() ? 0 : 1;
    value[kSketchHeadBytes - 1] = '\x80'; // The head has no estimate.
    if (value.size() > keyContext.valueBytesMax())
        keyContext.fault = kValueTooLarge;
    keyContext.edit() = std::move(value);
}

/// Returns whether one of \a elements has raised its register.
bool addToDense(std::span<const QByteArray> elements, QByteArray &dense)
{
    bool changes = false;
    for (const QByteArray &element : elements) {
        const quint64 hash = elementHashOf(element);
        const auto rank =
            static_cast<quint32>(std::min(std::countr_zero(hash >> kIndexBits) + 1, kRankMax));
        char *const bytes = dense.data() + (hash % (1U << kIndexBits) / 4 * 3);
        const quint32 bits = fourRegistersAt(bytes);
        const quint64 shift = hash % 4 * 6;
        if (rank > (bits >> shift & 0x3F)) {
            storeFourRegisters((bits & ~(0x3FU << shift)) | rank << shift, bytes);
            changes = true;
        }
    }
    return changes;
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
    if (!keyContext.expectString(reply))
        return;
    const bool wasDense = isDenseSketch(keyContext.value());
    Registers registers{};
    if (!wasDense && !mergeSelected(keyContext, registers, reply))
        return;
    keyContext.addWork(wasDense ? kDenseBytes : 0);
    QByteArray dense = wasDense ? keyContext.value().sliced(kSketchHeadBytes) : denseOf(registers);
    const bool changes = addToDense(std::span(args).subspan(2), dense) || !keyContext.exists();
    if (changes && !wasDense)
        mergeDense(dense, registers);
    if (changes)
        storeSketch(dense, wasDense ? QByteArray() : sparseOf(registers), keyContext);
    reply.integer(changes ? 1 : 0);
}

void pfcount(const Args &args, KeyContext &keyContext, Reply &reply)
{
    keyContext.select(args[1]);
    if (!keyContext.expectString(reply))
        return;
    if (args.size() == 2 && isDenseSketch(keyContext.value())) {
        keyContext.addWork(kDenseBytes);
        return reply.integer(
            estimateOf(QByteArrayView(keyContext.value()).sliced(kSketchHeadBytes)));
    }
    if (Registers registers{}; mergeAll(args, keyContext, registers, reply))
        reply.integer(estimateOf(denseOf(registers)));
}

void pfmerge(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (Registers registers{}; mergeAll(args, keyContext, registers, reply)) {
        keyContext.select(args[1]);
        storeSketch(denseOf(registers), sparseOf(registers), keyContext);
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
