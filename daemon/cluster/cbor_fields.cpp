// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/cbor_fields.h"

#include <QtEndian>

namespace dynakv::cluster::cbor {
namespace {

constexpr quint64 kMapEntriesMax = 64;
/// Nesting limit for the values of unknown keys.
constexpr int kUnknownDepthMax = 16;

bool isControl(char c)
{
    return static_cast<unsigned char>(c) < 0x20 || c == 0x7f;
}

Fault advance(Input &in)
{
    return in.reader().next() ? nullptr : "the CBOR is damaged";
}

} // namespace

void putHead(Output &out, Major major, quint64 number)
{
    // The first byte holds a number below 24. Or it says that 1, 2, 4 or 8 bytes follow.
    constexpr quint64 kFollows = 24;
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
    if (!in.reader().isUnsignedInteger())
        return "not an unsigned number";
    const quint64 value = in.reader().toUnsignedInteger();
    if (value > max)
        return "a number is out of range";
    number = value;
    return advance(in);
}

Fault take(Input &in, qint64 &number)
{
    if (!in.reader().isInteger())
        return "not a number";
    constexpr auto kMax = quint64(std::numeric_limits<qint64>::max());
    if (in.reader().isUnsignedInteger()) {
        if (in.reader().toUnsignedInteger() > kMax)
            return "a number is out of range";
        number = qint64(in.reader().toUnsignedInteger());
        return advance(in);
    }
    // CBOR encodes a negative number as n = -1 - number. Qt returns n + 1, which overflows to 0 for
    // the lowest possible number.
    const quint64 above = quint64(in.reader().toNegativeInteger()) - 1;
    if (above > kMax)
        return "a number is out of range";
    number = -1 - qint64(above);
    return advance(in);
}

Fault take(Input &in, bool &flag)
{
    if (!in.reader().isBool())
        return "not a boolean";
    flag = in.reader().toBool();
    return advance(in);
}

Fault takeBytes(Input &in, qsizetype max, QByteArray &bytes)
{
    QCborStreamReader &reader = in.reader();
    if (!reader.isByteArray() || !reader.isLengthKnown())
        return "not a byte string";
    const quint64 length = reader.length();
    if (length > quint64(max))
        return "a byte string is too long";
    if (length > quint64(std::max<qint64>(in.bytesLeft(), 0)))
        return "the CBOR is cut short";
    bytes.resize(qsizetype(length));
    qsizetype filled = 0;
    for (;;) {
        const auto chunk = reader.readStringChunk(bytes.data() + filled, bytes.size() - filled);
        if (chunk.status == QCborStreamReader::Error)
            return "the CBOR is damaged";
        if (chunk.status == QCborStreamReader::EndOfString)
            break;
        filled += chunk.data;
    }
    return filled == bytes.size() ? nullptr : "the CBOR is cut short";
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
    QCborStreamReader &reader = in.reader();
    if (!reader.isArray() || !reader.isLengthKnown())
        return "not an array";
    count = reader.length();
    if (count > max)
        return "an array is too long";
    // Each element has at least one byte.
    if (count > quint64(std::max<qint64>(in.bytesLeft(), 0)))
        return "the CBOR is cut short";
    return reader.enterContainer() ? nullptr : "the CBOR is damaged";
}

Fault leaveContainer(Input &in)
{
    // The reader's hasNext() is false at the end, but also after an error. So check for errors.
    if (in.reader().lastError() != QCborError::NoError || !in.reader().leaveContainer())
        return "the CBOR is damaged";
    return nullptr;
}

Fault enterMap(Input &in)
{
    QCborStreamReader &reader = in.reader();
    if (!reader.isMap() || !reader.isLengthKnown())
        return "not a map";
    if (reader.length() > kMapEntriesMax)
        return "a map is too long";
    return reader.enterContainer() ? nullptr : "the CBOR is damaged";
}

Fault takeMapKey(Input &in, quint64 &key)
{
    return takeUnsigned(in, std::numeric_limits<quint64>::max(), key)
               ? "a map's key is not a number"
               : nullptr;
}

Fault skipValue(Input &in)
{
    if (!in.reader().hasNext())
        return "the CBOR is cut short";
    return in.reader().next(kUnknownDepthMax) ? nullptr : "the CBOR is damaged";
}

} // namespace dynakv::cluster::cbor
