// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/transfer/export_line.h"
#include "shared/transfer/sha256.h"

#include <functional>
#include <optional>

namespace dynakv::transfer {

/// Splits a stream of bytes into lines and limits their length. Uses little memory.
class LineReader
{
public:
    /// Returns up to \a bytesMax of the next bytes, or none at the end. Can block.
    using Source = std::function<base::Result<QByteArray>(qint64 bytesMax)>;

    struct Line
    {
        QByteArrayView text = {}; ///< The line without its end. Valid until the next call.
        bool isWhole = true;      ///< False if the stream ended within the line.
    };

    LineReader(Source source, qsizetype lineBytesMax)
        : m_source(std::move(source))
        , m_lineBytesMax(lineBytesMax)
    {
    }

    /// Returns the next line, or nothing at the end. Invalid if the line is too long.
    base::Result<std::optional<Line>> next();
    /// The offset after the last complete line.
    [[nodiscard]] qint64 offset() const { return m_offset; }

private:
    std::optional<Line> take(qsizetype end, bool isWhole);

    Source m_source;
    qsizetype m_lineBytesMax;
    QByteArray m_buffer = {};
    qsizetype m_begin = 0; ///< Start of the next line in `m_buffer`.
    bool m_isOver = false;
    qint64 m_lines = 0;
    qint64 m_offset = 0;
};

/// Checks that the lines of an export fit together: one header, keys in ascending byte order that
/// begin with the prefix, and a trailer with the right count and checksum. Used to write, check and
/// resume an export. Does no input or output.
class ExportSequence
{
public:
    /// Checks and parses the next line, without its line end. The error begins with its number. A
    /// refused line does not count.
    base::Result<ExportLine> take(QByteArrayView line);

    [[nodiscard]] qint64 lines() const { return m_lines; } ///< Accepted so far.
    /// A collection in parts counts once, with its last part.
    [[nodiscard]] qint64 records() const { return m_records; }
    [[nodiscard]] bool hasHeader() const { return m_lines > 0; }
    [[nodiscard]] bool isComplete() const { return m_isComplete; } ///< The trailer was read.
    [[nodiscard]] const ExportHeader &header() const { return m_header; }
    /// Returns what the trailer has said.
    [[nodiscard]] const Coverage &coverage() const { return m_coverage; }
    /// Empty if there is none.
    [[nodiscard]] const QByteArray &lastKey() const { return m_lastKey; }
    /// Returns the trailer for the lines so far. Call it only once, at the end.
    [[nodiscard]] ExportTrailer trailer() const { return {m_records, m_hash.toHex()}; }

private:
    base::Result<void> check(const ExportLine &line) const;

    Sha256 m_hash;
    ExportHeader m_header = {};
    Coverage m_coverage = {};
    QByteArray m_lastKey = {};
    std::optional<ExportRecord> m_open = {}; ///< The last line without its value, if it has `more`.
    qint64 m_lines = 0;
    qint64 m_records = 0;
    bool m_isComplete = false;
};

} // namespace dynakv::transfer
