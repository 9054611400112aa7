// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/text/merge_patch.h"

#include "shared/text/strict_json.h"

#include <algorithm>
#include <map>
#include <utility>

namespace dynakv::text {
namespace {

bool isObject(const JsonMember &value)
{
    return value.text.startsWith('{');
}

int depthOf(const JsonMember &value)
{
    int deepest = 0;
    for (const JsonMember &member : value.parts)
        deepest = std::max(deepest, depthOf(member));
    return isObject(value) ? deepest + 1 : 0;
}

/// Appends \a target with \a patch applied to \a out. \a target is null if it does not exist.
/// Adds no member once \a out has more than \a bytesMax bytes.
void appendMerged(QByteArray &out, const JsonMember *target, const JsonMember &patch,
                  qsizetype bytesMax)
{
    if (!isObject(patch)) {
        out.append(patch.text);
        return;
    }
    static const JsonMember empty{{}, "{}"};
    const JsonMember &object = target != nullptr && isObject(*target) ? *target : empty;
    std::map<QByteArray, const JsonMember *> changes;
    for (const JsonMember &member : patch.parts)
        changes.emplace(member.name, &member);

    out.append('{');
    const qsizetype start = out.size();
    const char *end = object.text.data() + 1; // Of the last member that was looked at.
    QByteArrayView indent;
    QByteArrayView colon = ":";
    for (const JsonMember &member : object.parts) {
        // The comma before the member, its name and its colon.
        QByteArrayView head(std::exchange(end, member.text.end()), member.text.data());
        const qsizetype name = head.indexOf('"');
        const qsizetype comma = head.first(name).indexOf(',');
        indent = head.first(name).sliced(comma + 1);
        colon = head.sliced(head.lastIndexOf('"') + 1);
        const auto change = changes.extract(member.name);
        if (change && change.mapped()->text == "null")
            continue;
        out.append(out.size() == start ? head.sliced(comma + 1) : head);
        if (change)
            appendMerged(out, &member, *change.mapped(), bytesMax);
        else
            out.append(member.text);
    }
    for (const JsonMember &member : patch.parts) {
        if (out.size() > bytesMax) // Each new member repeats the indent, which can be long.
            return;
        if (member.text == "null" || !changes.contains(member.name))
            continue;
        out.append(out.size() == start ? "" : ",").append(indent);
        out.append(toJsonString(member.name)).append(colon);
        appendMerged(out, nullptr, member, bytesMax);
    }
    out.append(QByteArrayView(end, object.text.end()));
}

} // namespace

base::Result<QByteArray> mergePatch(QByteArrayView target, QByteArrayView patch, qsizetype bytesMax)
{
    const auto changes = parseJsonMembers(patch.trimmed(), kJsonDepthMax);
    if (!changes)
        return changes.error();
    const auto old = parseJsonMembers(target.trimmed(), depthOf(*changes));
    if (!old)
        return old.error();
    QByteArray merged;
    appendMerged(merged, &*old, *changes, bytesMax);
    if (merged.size() <= bytesMax)
        return merged;
    return base::Error{base::ErrorCode::Invalid, "the result would have more than " +
                                                     QByteArray::number(bytesMax) + " bytes"};
}

} // namespace dynakv::text
