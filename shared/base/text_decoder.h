// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QStringDecoder>

#include <optional>

namespace dynakv::base {

/// Converts a file to UTF-8 if it begins with a byte order mark, as editors and shells of Windows
/// write it. Any other file passes unchanged. Everything that parses a file of a user begins here.
class TextDecoder
{
public:
    /// Takes the next \a piece of the file, and returns the text that is complete by now. Returns
    /// nothing if the file does not have the encoding that its mark names.
    std::optional<QByteArray> decode(const QByteArray &piece, bool isLast);

private:
    QByteArray m_held = {}; ///< Bytes that may be the start of a mark or of a code unit.
    bool m_hasBegun = false;
    QStringDecoder m_decoder; ///< Invalid if the file has no mark.
    QString m_half = {};      ///< The first half of a surrogate pair.
};

/// Decodes a whole file. Returns \a bytes if they are no text, so that their parser refuses them.
QByteArray decodedText(const QByteArray &bytes);

} // namespace dynakv::base
