// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/wire/cbor_fields.h"

#include <QtEndian>

#include <utility>

namespace dynakv::cluster::cbor {
namespace {

constexpr quint64 kMapEntriesMax = 64;
/// Nesting limit for the values of unknown keys.
constexpr int kUnknownDepthMax = 16;
/// The first byte of a head holds a number below this. Or it says that 1, 2, 4 or 8 bytes follow.
constexpr quint64 kFollows = 24;
constexpr Fault kCutShort = "the CBOR is cut short";
constexpr Fault kOutOfRange = "a number is out of range";

bool isControl(char c)
{
    return static_cast<unsigned char>(c) < 0x20 || c == 0x7f;
}

struct Head
{
    Major major = Major::Unsigned;
    quint64 number = 0; ///< The value or the length.
};

/// Reads the head of an item. Its length must be known and fit the input: each byte and each
/// element takes at least one byte.
Fault takeHead(Input &in, Head &head)
{
    if (in.rest.isEmpty())
        return kCutShort;
    const auto first = static_cast<quint8>(in.rest.front());
    head = {static_cast<Major>(first >> 5U), first & 0x1fU};
    if (head.number > kFollows + 3)
        return "the CBOR is damaged, or has an unknown length";
    const qsizetype follow = head.number < kFollows ? 0 : 1 << (head.number - kFollows);
    if (follow >= in.rest.size())
        return kCutShort;
    if (follow > 0)
        head.number = 0;
    for (const char byte : in.rest.sliced(1, follow))
        head.number = head.number << 8U | static_cast<quint8>(byte);
    if (head.major == Major::Simple && follow > 0)
        head.number = kFollows; // No field is a float, whose bits could look like a boolean.
    in.rest = in.rest.sliced(1 + follow);
    const bool isLength = head.major >= Major::Bytes && head.major <= Major::Map;
    return isLength && head.number > quint64(in.rest.size()) ? kCutShort : nullptr;
}

/// Reads a head of the type \a major, whose \a number is at most \a max.
Fault takeHead(Input &in, Major major, quint64 max, quint64 &number, Fault otherType,
               Fault tooLarge)
{
    Head head;
    if (const Fault fault = takeHead(in, head))
        return fault;
    if (head.major != major)
        return otherType;
    if (head.number > max)
        return tooLarge;
    number = head.number;
    return nullptr;
}

Fault skipItem(Input &in, int depthLeft)
{
    Head head;
    Fault fault = takeHead(in, head);
    if (fault)
        return fault;
    if (head.major == Major::Bytes || head.major == Major::Text)
        in.rest = in.rest.sliced(qsizetype(head.number));
    quint64 items = head.major == Major::Array ? head.number
                    : head.major == Major::Map ? 2 * head.number
                    : head.major == Major::Tag ? 1
                                               : 0;
    if (items > 0 && depthLeft == 0)
        return "an unknown field is nested too deeply";
    for (; items > 0 && !fault; --items)
        fault = skipItem(in, depthLeft - 1);
    return fault;
}

} // namespace

void putHead(Output &out, Major major, quint64 number)
{
    const unsigned order = number <= 0xff ? 0 : number <= 0xffff ? 1 : number <= 0xffffffff ? 2 : 3;
    out.bytes.append(char(quint64(major) << 5U | (number < kFollows ? number : kFollows + order)));
    const quint64 bigEndian = qToBigEndian(number);
    if (number >= kFollows)
        out.bytes.append(
            QByteArrayView(reinterpret_cast<const char *>(&bigEndian), 8).last(1 << order));
}

void putBytes(Output &out, QByteArrayView bytes)
{
    putHead(out, Major::Bytes, quint64(bytes.size()));
    out.bytes.append(bytes);
}

Fault takeUnsigned(Input &in, quint64 max, quint64 &number)
{
    return takeHead(in, Major::Unsigned, max, number, "not an unsigned number", kOutOfRange);
}

Fault take(Input &in, qint64 &number)
{
    Head head;
    if (const Fault fault = takeHead(in, head))
        return fault;
    if (head.major > Major::Negative)
        return "not a number";
    if (!std::in_range<qint64>(head.number))
        return kOutOfRange;
    number = head.major == Major::Negative ? -1 - qint64(head.number) : qint64(head.number);
    return nullptr;
}

Fault take(Input &in, bool &flag)
{
    Head head;
    if (const Fault fault = takeHead(in, head))
        return fault;
    flag = head.number == kTrue;
    return head.major == Major::Simple && (flag || head.number == kFalse) ? nullptr
                                                                          : "not a boolean";
}

Fault takeBytes(Input &in, qsizetype max, QByteArray &bytes)
{
    quint64 length = 0;
    if (const Fault fault = takeHead(in, Major::Bytes, quint64(max), length, "not a byte string",
                                     "a byte string is too long"))
        return fault;
    bytes = length == 0 ? QByteArray() : in.rest.first(qsizetype(length)).toByteArray();
    in.rest = in.rest.sliced(qsizetype(length));
    return nullptr;
}

Fault textFault(const QByteArray &text)
{
    return std::ranges::any_of(text, isControl) ? "a text has a control character" : nullptr;
}

QByteArray fittingText(QByteArray text, qsizetype max)
{
    if (text.size() > max) {
        constexpr QByteArrayView kCut("...");
        qsizetype end = max - kCut.size();
        // Do not cut a character of UTF-8 in two.
        while (end > 0 && (static_cast<unsigned char>(text.at(end)) & 0xc0U) == 0x80)
            --end;
        text = text.first(end) + kCut.toByteArray();
    }
    if (textFault(text))
        std::ranges::replace_if(text, isControl, ' ');
    return text;
}

Fault hostFault(const QByteArray &host)
{
    const base::Endpoint endpoint{host, 1};
    const bool isValid = host.isEmpty() || base::parseEndpoint(endpoint.toString());
    return isValid ? nullptr : "not a host";
}

Fault keyFault(const QByteArray &key)
{
    return key.isEmpty() ? "a key is empty" : nullptr;
}

Fault enterArray(Input &in, quint64 max, quint64 &count)
{
    return takeHead(in, Major::Array, max, count, "not an array", "an array is too long");
}

Fault enterMap(Input &in, quint64 &count)
{
    return takeHead(in, Major::Map, kMapEntriesMax, count, "not a map", "a map is too long");
}

Fault takeMapKey(Input &in, quint64 &key)
{
    return takeUnsigned(in, std::numeric_limits<quint64>::max(), key)
               ? "a map's key is not a number"
               : nullptr;
}

Fault skipValue(Input &in)
{
    return skipItem(in, kUnknownDepthMax);
}

} // namespace dynakv::cluster::cbor
