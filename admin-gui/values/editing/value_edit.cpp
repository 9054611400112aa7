// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/editing/value_edit.h"

#include "admin-gui/values/editing/comparison_model.h"
#include "shared/text/collection.h"
#include "shared/text/json_text.h"
#include "shared/text/strict_json.h"
#include "shared/text/typed_value.h"

#include <QSet>

#include <algorithm>

namespace dynakv::admin {
namespace {

/// Three versions of a value, in the form in which they are compared.
struct MergeSides
{
    enum class Form : quint8 { Json, Lines, String };

    Form form = Form::Json;
    QByteArray base = {};
    QByteArray theirs = {};
    QByteArray mine = {};
};

/// Returns nothing if the values cannot be merged: they are binary, or of different kinds.
std::optional<MergeSides> mergeSidesOf(const ValueEdit &edit, const client::Value &stored)
{
    using enum MergeSides::Form;
    const auto all = [&](const auto &holds) {
        return holds(edit.base) && holds(stored) && holds(edit.mine);
    };
    const auto isAlike = [&](const client::Value &each) {
        return each.isRaw == stored.isRaw && each.contentType == stored.contentType;
    };
    const auto isText = [](const client::Value &each) {
        return each.bytes.isValidUtf8() && !each.bytes.contains('\0');
    };
    const auto isJson = [](const client::Value &each) { return !text::findJsonFault(each.bytes); };
    const auto string = [](const client::Value &each) {
        return text::fromJsonString(each.bytes.trimmed());
    };
    if (edit.isWhole || !all(isAlike))
        return std::nullopt;
    const MergeSides asText{Lines, edit.base.bytes, stored.bytes, edit.mine.bytes};
    if (stored.isRaw && !text::tableKindOf(stored.contentType))
        return all(isText) ? std::optional(asText) : std::nullopt;
    if (!all(isJson))
        return std::nullopt;
    if (all(string))
        return MergeSides{String, *string(edit.base), *string(stored), *string(edit.mine)};
    return MergeSides{Json, asText.base, asText.theirs, asText.mine};
}

/// The members of a set have no place, so their changes never overlap.
std::optional<QByteArray> mergedSet(const MergeSides &sides)
{
    using text::Collection;
    const auto membersOf = [](const QByteArray &json) -> std::optional<QSet<QByteArray>> {
        const auto set = Collection::fromJson(Collection::Kind::Set, json);
        if (!set)
            return std::nullopt;
        QSet<QByteArray> members;
        for (const Collection::Entry &entry : set->entries)
            members.insert(entry.name);
        return members;
    };
    const auto base = membersOf(sides.base);
    const auto theirs = membersOf(sides.theirs);
    const auto mine = membersOf(sides.mine);
    if (!base || !theirs || !mine)
        return std::nullopt;
    const QSet<QByteArray> members = (*theirs - (*base - *mine)) + (*mine - *base);
    Collection merged{Collection::Kind::Set};
    for (const QByteArray &member : members)
        merged.entries.push_back({member});
    merged.sort();
    return merged.toJson();
}

/// Gives the \a merged JSON the layout of its sides, as far as that is possible.
QByteArray withLayoutOf(const MergeSides &sides, const QByteArray &merged)
{
    const QByteArray mine = sides.mine.trimmed();
    if (!mine.contains('\n'))
        return text::compactJson(merged, text::spacesOf(mine).value_or(text::JsonSpaces()));
    const QByteArray byLines =
        ComparisonModel(sides.base.trimmed(), sides.theirs.trimmed(), mine, true).result();
    const bool isSame =
        !text::findJsonFault(byLines) && text::compactJson(byLines) == text::compactJson(merged);
    return isSame ? byLines : merged;
}

} // namespace

client::Value redisStringOf(const QByteArray &typed)
{
    return text::isStoredAsJson(typed) ? client::Value{typed}
                                       : client::Value{typed, true, "application/octet-stream"};
}

bool isPaged(const client::Value &value)
{
    return value.bytes.isEmpty() && text::collectionKindOf(value.contentType);
}

bool isSameContent(const client::Value &one, const client::Value &other)
{
    if (isPaged(one))
        return one.version == other.version;
    if (one.isRaw != other.isRaw)
        return false;
    return one.isRaw ? one.bytes == other.bytes : one.bytes.trimmed() == other.bytes.trimmed();
}

std::optional<QByteArray> ValueEdit::appliedTo(const client::Value &stored) const
{
    using Form = MergeSides::Form;
    if (isSameContent(stored, mine) || (!base.version.isEmpty() && isSameContent(stored, base)))
        return mine.bytes;
    const auto sides = mergeSidesOf(*this, stored);
    if (!sides)
        return prefersMine ? std::optional(mine.bytes) : std::nullopt;
    const auto kind = text::tableKindOf(stored.contentType);
    if (kind == text::Collection::Kind::Set)
        return mergedSet(*sides);
    const ComparisonModel merge(sides->base, sides->theirs, sides->mine, sides->form != Form::Json);
    // In a list that has moved, the same place holds another element.
    const auto isDecided = [&](const ComparisonModel::Overlap &each) {
        return each.isNarrow && kind != text::Collection::Kind::List && decided.contains(each.mine);
    };
    if (!prefersMine && !std::ranges::all_of(merge.overlaps(), isDecided))
        return std::nullopt;
    const QByteArray merged = merge.result();
    if (sides->form != Form::Json)
        return sides->form == Form::String ? text::toJsonString(merged) : merged;
    // Both sides can have added the same name with different escapes.
    return text::findJsonFault(merged) ? std::nullopt : std::optional(withLayoutOf(*sides, merged));
}

QByteArrayList ValueEdit::overlapsWith(const client::Value &stored) const
{
    QByteArrayList places;
    if (const auto sides = mergeSidesOf(*this, stored)) {
        const ComparisonModel merge(sides->base, sides->theirs, sides->mine,
                                    sides->form != MergeSides::Form::Json);
        for (const ComparisonModel::Overlap &each : merge.overlaps())
            places += each.mine;
    }
    return places;
}

bool ValueEdit::replacesAll(const client::Value &stored) const
{
    const auto sides = mergeSidesOf(*this, stored);
    if (!sides)
        return prefersMine;
    const auto hasParts = [&sides](const QByteArray &side) {
        const QByteArray bare = side.trimmed();
        return sides->form == MergeSides::Form::Json ? bare.startsWith('{') || bare.startsWith('[')
                                                     : bare.contains('\n');
    };
    return (prefersMine || !decided.isEmpty()) && !hasParts(sides->base) &&
           !hasParts(sides->theirs);
}

} // namespace dynakv::admin
