// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/tables/cell_text.h"

#include "admin-gui/widgets/display_text.h"
#include "shared/text/score_text.h"
#include "shared/text/strict_json.h"

#include <cmath>

namespace dynakv::admin {

using text::Collection;

std::vector<RowPart> rowPartsOf(Collection::Kind kind)
{
    switch (kind) {
    case Collection::Kind::Hash:
    case Collection::Kind::Stream:
        return {RowPart::Name, RowPart::Value};
    case Collection::Kind::SortedSet:
        return {RowPart::Rank, RowPart::Name, RowPart::Score};
    case Collection::Kind::List:
        return {RowPart::Rank, RowPart::Name};
    case Collection::Kind::Set:
        break;
    }
    return {RowPart::Name};
}

QString titleOf(RowPart part, Collection::Kind kind)
{
    const bool isList = kind == Collection::Kind::List;
    if (kind == Collection::Kind::Stream)
        return part == RowPart::Name ? tr("Id") : tr("Fields");
    switch (part) {
    case RowPart::Rank:
        return isList ? tr("Index") : tr("Rank");
    case RowPart::Value:
        return tr("Value");
    case RowPart::Score:
        return tr("Score");
    case RowPart::Name:
        break;
    }
    if (kind == Collection::Kind::Hash)
        return tr("Field");
    return isList ? tr("Element") : tr("Member");
}

RowPart textPartOf(Collection::Kind kind)
{
    return kind == Collection::Kind::Hash || kind == Collection::Kind::Stream ? RowPart::Value
                                                                              : RowPart::Name;
}

std::optional<RowPart> timePartOf(Collection::Kind kind)
{
    if (kind == Collection::Kind::Stream)
        return RowPart::Name;
    return kind == Collection::Kind::SortedSet ? std::optional(RowPart::Score) : std::nullopt;
}

/// Programs count seconds or milliseconds. BullMQ counts 4,096 steps in a millisecond.
std::optional<qint64> unixMsOf(const QByteArray &number)
{
    const double count = number.split('-').first().toDouble();
    for (const double unitMs : {1000.0, 1.0, 1.0 / 4096}) {
        if (count * unitMs >= 1e12 && count * unitMs < 1e13)
            return qint64(count * unitMs);
    }
    return std::nullopt;
}

QString displayRowCount(qint64 count, Collection::Kind kind)
{
    if (kind == Collection::Kind::Hash)
        return displayCount(count, tr("1 field"), tr("%1 fields"));
    if (kind == Collection::Kind::List)
        return displayCount(count, tr("1 element"), tr("%1 elements"));
    if (kind == Collection::Kind::Stream)
        return displayCount(count, tr("1 entry"), tr("%1 entries"));
    return displayCount(count, tr("1 member"), tr("%1 members"));
}

QByteArray bytesOf(const Collection::Entry &entry, RowPart part)
{
    if (part == RowPart::Score)
        return text::scoreText(entry.score);
    return part == RowPart::Value ? entry.value : entry.name;
}

std::optional<double> scoreFrom(const QByteArray &text)
{
    bool isNumber = false;
    const double score = text.trimmed().toDouble(&isNumber);
    return isNumber && !std::isnan(score) ? std::optional(score) : std::nullopt;
}

bool isJsonTree(const QByteArray &bytes)
{
    return (bytes.startsWith('{') || bytes.startsWith('[')) && !text::findJsonFault(bytes);
}

bool needsEscapes(const QByteArray &bytes)
{
    return displayKey(QByteArray(bytes).replace('\\', '/')).contains(QLatin1Char('\\'));
}

QString lineOf(const QByteArray &bytes)
{
    return needsEscapes(bytes) ? displayKey(bytes) : QString::fromUtf8(bytes);
}

QString excerptOf(const QByteArray &bytes)
{
    constexpr qsizetype bytesMax = 200;
    qsizetype size = std::min(bytes.size(), bytesMax);
    const auto isInCharacter = [&bytes](qsizetype at) { return (bytes[at] & 0xC0) == 0x80; };
    while (size < bytes.size() && size > bytesMax - 3 && isInCharacter(size))
        --size;
    const QByteArray start = bytes.first(size);
    const QByteArray line =
        QByteArray(start).replace("\r\n", "\n").replace("\n", "↵").replace('\t', ' ');
    const QString excerpt = needsEscapes(line) ? displayKey(start) : QString::fromUtf8(line);
    return size < bytes.size() ? excerpt + QStringLiteral("…") : excerpt;
}

base::Result<Collection::Entry> withTyped(Collection::Entry entry, RowPart part,
                                          const QString &typed)
{
    const auto refusal = [](const QString &why) {
        return base::Error{base::ErrorCode::Invalid, why.toUtf8()};
    };
    if (part == RowPart::Score) {
        const auto score = scoreFrom(typed.toUtf8());
        if (!score)
            return refusal(tr("A score is a number such as 42 or 1.5, or inf or -inf."));
        entry.score = *score;
        return entry;
    }
    QByteArray &bytes = part == RowPart::Value ? entry.value : entry.name;
    const auto parsed = needsEscapes(bytes) ? keyFromDisplay(typed) : typed.toUtf8();
    if (!parsed)
        return refusal(tr(R"(Write a backslash as \\, and a byte as \xHH in hexadecimal.)"));
    bytes = *parsed;
    return entry;
}

} // namespace dynakv::admin
