// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/value_binary.h"

#include <algorithm>
#include <array>

/// MessagePack is read as CBOR. In both formats, an element is its type, its number or size, and
/// its bytes. Only the codes of the types and negative numbers differ.
namespace dynakv::admin {
namespace {

// The types of CBOR, in the upper three bits of the first byte. The other bits hold a number below
// 24, or say that it follows in 1, 2, 4 or 8 bytes (24 to 27).
constexpr quint8 kUnsigned = 0x00;
constexpr quint8 kNegative = 0x20;
constexpr quint8 kBytes = 0x40;
constexpr quint8 kText = 0x60;
constexpr quint8 kArray = 0x80;
constexpr quint8 kMap = 0xA0;
constexpr quint8 kTag = 0xC0;

/// The first byte in CBOR for the types from 0xC0 to 0xDF of MessagePack. 0xC1 does not exist.
constexpr std::array<quint8, 32> kFirstBytes{
    0xF6, 0x00, 0xF4, 0xF5,       // nil, none, false, true
    0x58, 0x59, 0x5A,             // bin
    0x58, 0x59, 0x5A,             // ext
    0xFA, 0xFB,                   // float
    0x18, 0x19, 0x1A, 0x1B,       // uint
    0x18, 0x19, 0x1A, 0x1B,       // int
    0x41, 0x42, 0x44, 0x48, 0x50, // fixext
    0x78, 0x79, 0x7A,             // str
    0x99, 0x9A, 0xB9, 0xBA,       // array, map
};

class MessagePackConverter
{
public:
    explicit MessagePackConverter(QByteArrayView messagePack)
        : m_rest(messagePack)
    {
    }

    /// Returns the elements as CBOR, or nothing if one is cut off or there are too many.
    std::optional<QByteArray> toCbor()
    {
        while (!m_rest.isEmpty())
            if (m_cbor.size() > kBinaryTextMax || !takeElement())
                return std::nullopt;
        return std::move(m_cbor);
    }

private:
    /// Converts the next element. The items of an array or map are elements too.
    bool takeElement()
    {
        const auto type = static_cast<quint8>(m_rest.front());
        m_rest = m_rest.sliced(1);
        if (type < 0x80)
            return begin(kUnsigned, type);
        if (type < 0x90)
            return begin(kMap, type & 0x0F);
        if (type < 0xA0)
            return begin(kArray, type & 0x0F);
        if (type < 0xC0)
            return begin(kText, type & 0x1F) && takeBytes(type & 0x1F);
        if (type >= 0xE0)
            return begin(kNegative, 0xFF - type);
        return takeLong(type);
    }

    /// Converts an element whose number or size follows its type.
    bool takeLong(quint8 type)
    {
        const quint8 first = kFirstBytes[type - 0xC0U];
        const bool isSigned = type >= 0xD0 && type <= 0xD3;
        const bool isExtension = (type >= 0xC7 && type <= 0xC9) || (type >= 0xD4 && type <= 0xD8);
        const int lowBits = first & 0x1F;
        const qsizetype numberBytes = lowBits < 24 ? 0 : qsizetype{1} << (lowBits - 24);
        if (first == 0 || m_rest.size() < numberBytes + (isExtension ? 1 : 0))
            return false;
        const QByteArrayView number = m_rest.first(numberBytes);
        m_rest = m_rest.sliced(numberBytes);
        if (isExtension)
            takeTag();
        // CBOR stores -1 - n for a negative n, which inverts all bits.
        const bool isNegative = isSigned && static_cast<qint8>(number.front()) < 0;
        const int inverted = isNegative ? 0xFF : 0;
        m_cbor += static_cast<char>(first | (isNegative ? kNegative : 0));
        quint64 size = numberBytes == 0 ? static_cast<quint64>(lowBits) : 0;
        for (const char c : number) {
            m_cbor += static_cast<char>(c ^ inverted);
            size = size << 8 | static_cast<quint8>(c);
        }
        const int kind = first & 0xE0;
        return (kind != kBytes && kind != kText) || takeBytes(size);
    }

    /// Converts the type of an extension. It may be negative, unlike a tag of CBOR.
    void takeTag()
    {
        const auto type = static_cast<qint8>(m_rest.front());
        m_rest = m_rest.sliced(1);
        if (type >= 0)
            begin(kTag, type);
        else
            m_cbor += '\xDB' + QByteArray(7, '\xFF') + static_cast<char>(type);
    }

    bool begin(quint8 kind, int number)
    {
        m_cbor += static_cast<char>(kind | std::min(number, 24));
        if (number >= 24)
            m_cbor += static_cast<char>(number);
        return true;
    }

    bool takeBytes(quint64 size)
    {
        if (size > static_cast<quint64>(m_rest.size()))
            return false;
        m_cbor += m_rest.first(static_cast<qsizetype>(size));
        m_rest = m_rest.sliced(static_cast<qsizetype>(size));
        return true;
    }

    QByteArrayView m_rest;
    QByteArray m_cbor = {};
};

} // namespace

std::optional<QByteArray> readMessagePack(const QByteArray &bytes, bool isNamed)
{
    const auto cbor = MessagePackConverter(bytes).toCbor();
    return cbor ? readCbor(*cbor, isNamed) : std::nullopt;
}

} // namespace dynakv::admin
