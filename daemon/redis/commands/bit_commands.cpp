// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/handlers.h"
#include "daemon/redis/programs/key_context.h"

#include <QtEndian>

#include <algorithm>
#include <bit>

/// The commands for the bits of a string. Bit 0 is the highest of the first byte.
namespace dynakv::redis {
namespace {

constexpr char kBadBitOffset[] = "ERR bit offset is not an integer or out of range";

quint64 bitsOf(const QByteArray &value, qint64 offset, int width)
{
    quint64 bits = 0;
    for (qint64 at = offset; at < offset + width; ++at) {
        const auto byte = static_cast<quint8>(at / 8 < value.size() ? value[at / 8] : 0);
        bits = bits << 1 | ((byte >> (7 - at % 8)) & 1U);
    }
    return bits;
}

void setBits(QByteArray &value, qint64 offset, int width, quint64 bits)
{
    for (qint64 at = offset + width - 1; at >= offset; --at, bits >>= 1) {
        const int mask = 0x80 >> (at % 8);
        char &byte = value[at / 8];
        byte = static_cast<char>((bits & 1) != 0 ? byte | mask : byte & ~mask);
    }
}

/// With a \a width, `#N` is the offset of the field N.
std::optional<qint64> readBitOffset(QByteArrayView word, int width = 0)
{
    constexpr qint64 kRedisBitsMax = qint64{1} << 32;
    const bool isIndex = width > 0 && word.startsWith('#');
    const qint64 number = toInteger(word.sliced(isIndex ? 1 : 0)).value_or(-1);
    const qint64 offset = std::clamp<qint64>(number, -1, kRedisBitsMax) * (isIndex ? width : 1);
    return offset >= 0 && offset < kRedisBitsMax ? std::optional(offset) : std::nullopt;
}

/// Returns the string for a change, with at least \a bits. Otherwise it answers with an error.
QByteArray *editBits(qint64 bits, KeyContext &keyContext, Reply &reply)
{
    const qsizetype bytes = (bits + 7) / 8;
    if (bytes > std::max(keyContext.valueBytesMax(), keyContext.value().size())) {
        reply.error(kValueTooLarge);
        return nullptr;
    }
    QByteArray &value = keyContext.edit();
    return &value.append(std::max<qsizetype>(bytes - value.size(), 0), '\0');
}

/// The bits from `first` up to, but not including, `end`.
struct BitRange
{
    qint64 first = 0;
    qint64 end = 0;
};

/// Reads a first and a last index, and their unit. Those at the end of \a words can be missing.
/// \a isUnitFirst: a bad unit is reported before a bad last index.
std::expected<BitRange, const char *> readBitRange(std::span<const QByteArray> words, qint64 bytes,
                                                   bool isUnitFirst = false)
{
    if (words.size() > 3)
        return std::unexpected(kSyntaxError);
    const auto first = words.empty() ? 0 : toInteger(words[0]);
    const auto last = words.size() < 2 ? -1 : toInteger(words[1]);
    const bool isInBits = words.size() == 3 && isWord(words[2], "bit");
    const bool lacksUnit = words.size() == 3 && !isInBits && !isWord(words[2], "byte");
    if (!first || (!last && !(lacksUnit && isUnitFirst)))
        return std::unexpected(kNotAnInteger);
    if (lacksUnit || !last)
        return std::unexpected(kSyntaxError);
    const qint64 unit = isInBits ? 1 : 8;
    const qint64 size = bytes * 8 / unit;
    const auto placed = [size](qint64 index) {
        return std::clamp<qint64>(index < 0 ? index + size : index, 0, size);
    };
    return BitRange{placed(*first) * unit, std::min(placed(*last) + 1, size) * unit};
}

/// Calls \a visit with each 64 bits of \a range, the first as the highest, and with the mask of
/// those that belong to it, until it returns false.
void visitWords(KeyContext &keyContext, BitRange range, const auto &visit)
{
    const QByteArray &value = keyContext.value();
    constexpr quint64 kAll = ~quint64{0};
    qint64 at = range.first / 8 * 8;
    for (bool goesOn = range.first < range.end; goesOn && at < range.end; at += 64) {
        std::array<char, 8> last = {};
        const char *bytes = value.constData() + at / 8;
        if (value.size() - at / 8 < 8) {
            std::copy(bytes, value.cend(), last.begin());
            bytes = last.data();
        }
        goesOn = visit(at, qFromBigEndian<quint64>(bytes),
                       (kAll >> std::max<qint64>(range.first - at, 0)) &
                           (kAll << std::max<qint64>(at + 64 - range.end, 0)));
    }
    keyContext.addWork(std::max<qint64>(at - range.first, 0) / 64);
}

/// Returns the number of set bits in \a words, each of eight bytes. The compiler does this for
/// several words at once, while std::popcount() is a call on processors of the x86-64 baseline.
qint64 onesIn(QByteArrayView words)
{
    constexpr quint64 kAll = ~quint64{0};
    quint64 count = 0;
    for (qsizetype at = 0; at < words.size(); at += 8) {
        auto sums = qFromUnaligned<quint64>(words.data() + at);
        sums -= (sums >> 1) & (kAll / 3);
        sums = (sums & (kAll / 5)) + ((sums >> 2) & (kAll / 5));
        sums = (sums + (sums >> 4)) & (kAll / 17);
        sums += sums >> 8;
        sums += sums >> 16;
        count += (sums + (sums >> 32)) & 0x7F;
    }
    return static_cast<qint64>(count);
}

/// In which sources of BITOP the bits of one byte are set.
struct BitTally
{
    quint8 first = 0;
    quint8 others = 0;
    quint8 all = 0;
    quint8 odd = 0;
    quint8 several = 0;

    void add(quint8 byte, bool isFirst)
    {
        several |= (first | others) & byte;
        all = isFirst ? byte : all & byte;
        odd ^= byte;
        (isFirst ? first : others) |= byte;
    }
};

struct BitOperation
{
    const char *name;
    int (*bitsOf)(BitTally);
    bool needsTwoKeys = false;
};

constexpr BitOperation kBitOperations[] = {
    {"and", [](BitTally in) { return +in.all; }},
    {"or", [](BitTally in) { return in.first | in.others; }},
    {"xor", [](BitTally in) { return +in.odd; }},
    {"not", [](BitTally in) { return ~in.first; }},
    {"one", [](BitTally in) { return in.odd & ~in.several; }},
    {"diff", [](BitTally in) { return in.first & ~in.others; }, true},
    {"diff1", [](BitTally in) { return in.others & ~in.first; }, true},
    {"andor", [](BitTally in) { return in.first & in.others; }, true}};

/// One step of BITFIELD.
struct BitField
{
    enum class Action : quint8 { Get, Set, Add };
    enum class Overflow : quint8 { Wrap, Saturate, Fail };

    Action action = Action::Get;
    Overflow overflow = Overflow::Wrap;
    bool isSigned = false;
    int width = 0;
    qint64 offset = 0;
    qint64 number = 0;

    /// Reads the type, the offset and the number in \a words. Returns their error, or null.
    const char *read(std::span<const QByteArray> words)
    {
        isSigned = words[0].startsWith('i');
        const qint64 bits = isSigned || words[0].startsWith('u')
                                ? toInteger(QByteArrayView(words[0]).sliced(1)).value_or(0)
                                : 0;
        if (bits < 1 || bits > (isSigned ? 64 : 63))
            return "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not "
                   "supported but i64 is.";
        width = static_cast<int>(bits);
        offset = readBitOffset(words[1], width).value_or(-1);
        const auto given = action == Action::Get ? 0 : toInteger(words[2]);
        number = given.value_or(0);
        return offset < 0 ? kBadBitOffset : given ? nullptr : kNotAnInteger;
    }
    [[nodiscard]] qint64 wrapped(quint64 bits) const
    {
        bits <<= 64 - width;
        return isSigned ? static_cast<qint64>(bits) >> (64 - width)
                        : static_cast<qint64>(bits >> (64 - width));
    }
    /// Returns the new number of the field, or nothing if that has failed.
    [[nodiscard]] std::optional<qint64> after(qint64 old) const
    {
        const auto most = static_cast<qint64>((quint64{1} << (width - (isSigned ? 1 : 0))) - 1);
        const qint64 least = isSigned ? -most - 1 : 0;
        const qint64 base = action == Action::Add ? old : 0;
        qint64 sum = 0;
        const bool wraps = qAddOverflow(base, number, &sum);
        if (!wraps && sum >= least && sum <= most)
            return sum;
        if (overflow == Overflow::Wrap)
            return wrapped(static_cast<quint64>(base) + static_cast<quint64>(number));
        // Redis takes a negative number for an unsigned field as a very large one.
        const bool isTooLarge = number > 0 || (action == Action::Set && !isSigned);
        return overflow == Overflow::Fail ? std::nullopt : std::optional(isTooLarge ? most : least);
    }
};

std::expected<std::vector<BitField>, const char *> readBitFields(std::span<const QByteArray> words)
{
    using enum BitField::Action;
    using enum BitField::Overflow;
    std::vector<BitField> fields;
    for (auto overflow = Wrap; !words.empty();) {
        if (words.size() > 1 && isWord(words[0], "overflow")) {
            overflow = isWord(words[1], "sat") ? Saturate : isWord(words[1], "fail") ? Fail : Wrap;
            if (overflow == Wrap && !isWord(words[1], "wrap"))
                return std::unexpected("ERR Invalid OVERFLOW type specified");
            words = words.subspan(2);
            continue;
        }
        const auto action = isWord(words[0], "set") ? Set : isWord(words[0], "incrby") ? Add : Get;
        const std::size_t count = action == Get ? 3 : 4;
        if (words.size() < count || (action == Get && !isWord(words[0], "get")))
            return std::unexpected(kSyntaxError);
        if (const char *const fault = fields.emplace_back(action, overflow).read(words.subspan(1)))
            return std::unexpected(fault);
        words = words.subspan(count);
    }
    return fields;
}

} // namespace

namespace handlers {

void getbit(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto offset = readBitOffset(args[2]);
    if (!offset)
        reply.error(kBadBitOffset);
    else if (keyContext.expectString(reply))
        reply.integer(static_cast<qint64>(bitsOf(keyContext.value(), *offset, 1)));
}

void setbit(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto offset = readBitOffset(args[2]);
    if (!offset)
        return reply.error(kBadBitOffset);
    if (args[3] != "0" && args[3] != "1")
        return reply.error("ERR bit is not an integer or out of range");
    if (QByteArray *const value =
            keyContext.expectString(reply) ? editBits(*offset + 1, keyContext, reply) : nullptr) {
        reply.integer(static_cast<qint64>(bitsOf(*value, *offset, 1)));
        setBits(*value, *offset, 1, args[3] == "1" ? 1 : 0);
    }
}

void bitcount(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto range = args.size() == 3
                           ? std::unexpected(kSyntaxError)
                           : readBitRange(std::span(args).subspan(2), keyContext.value().size());
    if (!range)
        return reply.error(range.error());
    if (!keyContext.expectString(reply))
        return;
    const bool isReversed =
        args.size() > 3 && toInteger(args[2]) < 0 && toInteger(args[2]) > toInteger(args[3]);
    qint64 count = 0;
    const auto add = [&count](qint64, quint64 word, quint64 mask) {
        count += std::popcount(word & mask);
        return true;
    };
    const BitRange all = isReversed ? BitRange() : *range;
    const qint64 wordsFirst = (all.first + 63) / 64 * 64;
    const qint64 wordsEnd = all.end / 64 * 64;
    if (wordsFirst < wordsEnd) {
        visitWords(keyContext, {all.first, wordsFirst}, add);
        count += onesIn(
            QByteArrayView(keyContext.value()).sliced(wordsFirst / 8, (wordsEnd - wordsFirst) / 8));
        keyContext.addWork((wordsEnd - wordsFirst) / 64);
    }
    visitWords(keyContext, {wordsFirst < wordsEnd ? wordsEnd : all.first, all.end}, add);
    reply.integer(count);
}

void bitpos(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto bit = toInteger(args[2]);
    if (bit != 0 && bit != 1)
        return reply.error(bit ? "ERR The bit argument must be 1 or 0." : kNotAnInteger);
    const auto range = readBitRange(std::span(args).subspan(3), keyContext.value().size(), true);
    if (!range)
        return reply.error(range.error());
    if (!keyContext.exists())
        return reply.integer(bit == 1 ? -1 : 0);
    if (!keyContext.expectString(reply))
        return;
    // Without a last index, the string goes on with zeros.
    qint64 found = bit == 0 && args.size() < 5 && range->first < range->end ? range->end : -1;
    visitWords(keyContext, *range, [&](qint64 at, quint64 word, quint64 mask) {
        const quint64 hits = (bit == 1 ? word : ~word) & mask;
        found = hits != 0 ? at + std::countl_zero(hits) : found;
        return hits == 0;
    });
    reply.integer(found);
}

void bitop(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto operation = std::ranges::find_if(
        kBitOperations, [&args](const BitOperation &each) { return isWord(args[1], each.name); });
    if (operation == std::end(kBitOperations))
        return reply.error(kSyntaxError);
    if (isWord(args[1], "not") && args.size() != 4)
        return reply.error("ERR BITOP NOT must be called with a single source key.");
    if (operation->needsTwoKeys && args.size() < 5)
        return reply.error(QByteArray("ERR BITOP " + args[1].toUpper() +
                                      " must be called with at least two source keys."));
    std::vector<BitTally> tallies;
    for (const QByteArray &key : std::span(args).subspan(3)) {
        keyContext.select(key);
        const QByteArray &value = keyContext.value();
        const qsizetype growth = std::max<qsizetype>(value.size() - std::ssize(tallies), 0);
        if (!keyContext.expectString(reply) ||
            !keyContext.reserve(growth * qsizetype{sizeof(BitTally)}))
            return;
        tallies.resize(tallies.size() + static_cast<std::size_t>(growth));
        keyContext.addWork(std::ssize(tallies));
        for (qsizetype at = 0; BitTally &tally : tallies) {
            tally.add(static_cast<quint8>(at < value.size() ? value[at] : 0), &key == &args[3]);
            ++at;
        }
    }
    QByteArray result(std::ssize(tallies), '\0');
    std::ranges::transform(tallies, result.begin(), [operation](BitTally each) {
        return static_cast<char>(operation->bitsOf(each));
    });
    reply.integer(result.size());
    keyContext.select(args[2]);
    keyContext.remove();
    if (!result.isEmpty())
        keyContext.edit() = std::move(result);
}

void bitfield(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto fields = readBitFields(std::span(args).subspan(2));
    if (!fields)
        return reply.error(fields.error());
    qint64 writtenBits = 0;
    for (const BitField &field : *fields) {
        if (field.action != BitField::Action::Get)
            writtenBits = std::max(writtenBits, field.offset + field.width);
    }
    if (writtenBits > 0 && !isWord(args[0], "bitfield"))
        return reply.error("ERR BITFIELD_RO only supports the GET subcommand");
    if (!keyContext.expectString(reply) ||
        (writtenBits > 0 && editBits(writtenBits, keyContext, reply) == nullptr))
        return;
    reply.array(std::ssize(*fields));
    for (const BitField &field : *fields) {
        const qint64 old = field.wrapped(bitsOf(keyContext.value(), field.offset, field.width));
        const bool changes = field.action != BitField::Action::Get;
        const auto next = changes ? field.after(old) : old;
        if (!next) {
            reply.null();
            continue;
        }
        if (changes)
            setBits(keyContext.edit(), field.offset, field.width, static_cast<quint64>(*next));
        reply.integer(field.action == BitField::Action::Add ? *next : old);
    }
}

std::span<const Command> bitCommands()
{
    using enum Command::Flag;
    static constexpr Command kTable[] = {
        {"bitcount", -2, 0, 1, 0, bitcount},
        {"bitfield", -2, Writes | Heavy, 1, 0, bitfield},
        {"bitfield_ro", -2, 0, 1, 0, bitfield},
        {"bitop", -4, Writes | Heavy | Stores, 2, 1, bitop},
        {"bitpos", -3, 0, 1, 0, bitpos},
        {"getbit", 3, 0, 1, 0, getbit},
        {"setbit", 4, Writes | Heavy, 1, 0, setbit},
    };
    return kTable;
}

} // namespace handlers
} // namespace dynakv::redis
