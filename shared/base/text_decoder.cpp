// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/text_decoder.h"

#include <utility>

namespace dynakv::base {

std::optional<QByteArray> TextDecoder::decode(const QByteArray &piece, bool isLast)
{
    constexpr qsizetype kUnitBytesMax = 4;
    m_held += piece;
    if (!m_hasBegun && m_held.size() < kUnitBytesMax && !isLast)
        return QByteArray();
    if (!std::exchange(m_hasBegun, true)) {
        if (const auto encoding = QStringConverter::encodingForData(m_held))
            m_decoder = QStringDecoder(*encoding);
    }
    if (!m_decoder.isValid())
        return std::exchange(m_held, {});
    // The decoder gets whole code units only.
    const qsizetype whole = isLast ? m_held.size() : m_held.size() / kUnitBytesMax * kUnitBytesMax;
    QString text = std::exchange(m_half, {});
    text += m_decoder.decode(QByteArrayView(m_held).first(whole));
    m_held.remove(0, whole);
    if (!isLast && !text.isEmpty() && text.back().isHighSurrogate()) {
        m_half = text.back();
        text.chop(1);
    }
    if (m_decoder.hasError() || !text.isValidUtf16())
        return std::nullopt;
    return text.toUtf8();
}

QByteArray decodedText(const QByteArray &bytes)
{
    return TextDecoder().decode(bytes, true).value_or(bytes);
}

} // namespace dynakv::base
