// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/transfer/export_sequence.h"

namespace dynakv::transfer {
namespace {

base::Error outOfPlace(const char *why)
{
    return {base::ErrorCode::Invalid, why};
}

} // namespace

std::optional<LineReader::Line> LineReader::take(qsizetype end, bool isWhole)
{
    const Line line{QByteArrayView(m_buffer).sliced(m_begin, end - m_begin), isWhole};
    m_begin = isWhole ? end + 1 : end;
    ++m_lines;
    if (isWhole)
        m_offset += line.text.size() + 1;
    return line;
}

base::Result<std::optional<LineReader::Line>> LineReader::next()
{
    qsizetype searched = m_begin;
    while (true) {
        const qsizetype end = m_buffer.indexOf('\n', searched);
        const qsizetype length = (end < 0 ? m_buffer.size() : end) - m_begin;
        if (length > m_lineBytesMax)
            return base::Error{base::ErrorCode::Invalid,
                               "line " + QByteArray::number(m_lines + 1) + ": it has more than " +
                                   QByteArray::number(m_lineBytesMax) + " bytes"};
        if (end >= 0)
            return take(end, true);
        if (m_isOver)
            return length > 0 ? take(m_buffer.size(), false) : std::nullopt;
        auto piece = m_source(qint64{1} << 20);
        if (!piece)
            return piece.error();
        m_isOver = piece->isEmpty();
        m_buffer.remove(0, m_begin);
        m_begin = 0;
        searched = m_buffer.size();
        m_buffer.append(*piece);
    }
}

base::Result<void> ExportSequence::check(const ExportLine &line) const
{
    if (m_isComplete)
        return outOfPlace("there is text after the end of the export");
    const bool isHeader = std::holds_alternative<ExportHeader>(line);
    if (!hasHeader() && !isHeader)
        return outOfPlace("the header of an export is missing");
    if (hasHeader() && isHeader)
        return outOfPlace("a second header; one file can hold only one export");
    if (const auto *part = std::get_if<ExportRecord>(&line); m_open) {
        if (part == nullptr || part->key != m_open->key || part->version != m_open->version ||
            part->contentType != m_open->contentType)
            return outOfPlace("a part of the collection before it is missing");
        return {};
    }
    if (const auto *record = std::get_if<ExportRecord>(&line)) {
        if (!record->key.startsWith(m_header.prefix))
            return outOfPlace("its key does not begin with the prefix of the header");
        if (record->key <= m_lastKey)
            return outOfPlace("its key is not greater than the previous one");
    }
    if (const auto *told = std::get_if<ExportTrailer>(&line)) {
        const ExportTrailer counted = trailer();
        if (told->count != counted.count)
            return base::Error{base::ErrorCode::Corrupt,
                               "it promises " + QByteArray::number(told->count) +
                                   " records, but there are " + QByteArray::number(counted.count)};
        if (told->sha256 != counted.sha256)
            return base::Error{base::ErrorCode::Corrupt,
                               "its SHA-256 does not match the lines before it"};
    }
    return {};
}

base::Result<ExportLine> ExportSequence::take(QByteArrayView line)
{
    const auto place = [this]() -> QByteArray {
        return "line " + QByteArray::number(m_lines + 1) + ": ";
    };
    auto parsed = parseExportLine(line);
    if (!parsed)
        return base::Error{parsed.error().code, place() + parsed.error().message};
    if (const auto checked = check(*parsed); !checked)
        return base::Error{checked.error().code, place() + checked.error().message};
    if (const auto *header = std::get_if<ExportHeader>(&*parsed)) {
        m_header = *header;
    } else if (const auto *record = std::get_if<ExportRecord>(&*parsed)) {
        m_lastKey = record->key;
        m_records += record->hasMore ? 0 : 1;
        m_open.reset();
        if (record->hasMore)
            m_open = {record->key, {}, record->contentType, record->version};
    } else {
        m_coverage = std::get<ExportTrailer>(*parsed).coverage;
        m_isComplete = true;
    }
    if (!m_isComplete) {
        m_hash.add(line);
        m_hash.add("\n");
    }
    ++m_lines;
    return parsed;
}

} // namespace dynakv::transfer
