// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/updates/functions.h"

#include "shared/base/limits.h"
#include "shared/text/collection.h"
#include "shared/text/field_text.h"
#include "shared/text/merge_patch.h"

#include <QtNumeric>

#include <algorithm>

namespace dynakv::updates {
namespace {

using core::Change;
using core::Record;
using core::WriteRequest;

constexpr char kRenew[] = "renew";
constexpr char kReplace[] = "replace";
constexpr char kAdd[] = "add";
constexpr char kMerge[] = "merge";

Change rejected(const char *code, const QByteArray &why)
{
    return {
        .kind = Change::Kind::Rejected, .reply = code, .detail = why + "; nothing was changed."};
}

Change missing()
{
    return rejected("not_found", "There is no value under this key");
}

Change malformed()
{
    return rejected("bad_parameter", "The update has the wrong number of arguments");
}

bool isObject(QByteArrayView json)
{
    return json.trimmed().startsWith('{');
}

Change renew(const WriteRequest &write, const Record *live, qint64 wallMs, quint64)
{
    if (live == nullptr)
        return missing();
    return {.kind = Change::Kind::Expiry, .expiresAtMs = write.expiryAt(wallMs)};
}

Change replace(const WriteRequest &write, const Record *live, qint64, quint64)
{
    return {Change::Kind::Value, write.value, write.contentType, live ? live->expiresAtMs : 0};
}

Change add(const WriteRequest &write, const Record *live, qint64 wallMs, quint64)
{
    if (write.arguments.size() != 3)
        return malformed();
    const Addition addition{write.arguments[0], write.arguments[1], write.arguments[2]};
    const auto old = live == nullptr               ? std::optional<qint64>(0)
                     : live->contentType.isEmpty() ? text::integerFrom(live->value)
                                                   : std::nullopt;
    if (!old)
        return rejected("not_an_integer", "The value is not a JSON integer of 64 bits");
    qint64 sum = 0;
    if (qAddOverflow(*old, addition.amount, &sum)) {
        return rejected("overflow", "The counter is " + QByteArray::number(*old) +
                                        ", and the result would not fit into 64 bits");
    }
    const QByteArray value = QByteArray::number(sum);
    if (sum < addition.min || sum > addition.max) {
        const QByteArray bound = sum < addition.min
                                     ? "below the minimum " + QByteArray::number(addition.min)
                                     : "above the maximum " + QByteArray::number(addition.max);
        return rejected("out_of_bounds", "The counter is " + QByteArray::number(*old) +
                                             ", and the result " + value + " would be " + bound);
    }
    return {
        Change::Kind::Value, value, {}, live ? live->expiresAtMs : write.expiryAt(wallMs), value};
}

Change merge(const WriteRequest &write, const Record *live, qint64 wallMs, quint64)
{
    if (write.arguments.size() != 2)
        return malformed();
    const qint64 valueBytesMax = std::min<qint64>(write.arguments[0], base::limits::kValueBytesMax);
    const qint64 replyBytesMax = write.arguments[1];
    if (live == nullptr)
        return missing();
    if (text::collectionKindOf(live->contentType))
        return rejected("not_json", "The value is a collection of Redis, and cannot be merged");
    if (!live->contentType.isEmpty())
        return rejected("not_json", "The value is raw bytes, and only JSON can be merged");
    // RFC 7396 would replace the whole value in these cases.
    if (!isObject(live->value))
        return rejected("not_an_object", "The value is not a JSON object, so it has no members");
    if (!isObject(write.value))
        return rejected("not_an_object", "The patch is not a JSON object");
    const auto merged = text::mergePatch(live->value, write.value, valueBytesMax);
    if (!merged)
        return rejected("too_large", "Value and patch cannot be merged: " + merged.error().message);
    return {Change::Kind::Value,
            *merged,
            {},
            write.ttlMs ? write.expiryAt(wallMs) : live->expiresAtMs,
            merged->size() <= replyBytesMax ? *merged : QByteArray()};
}

} // namespace

const core::UpdateFunctions &functions()
{
    static const core::UpdateFunctions all{
        {kRenew, renew}, {kReplace, replace}, {kAdd, add}, {kMerge, merge}};
    return all;
}

void makeRenewal(WriteRequest &write)
{
    write.function = kRenew;
}

void makeReplacement(WriteRequest &write)
{
    write.function = kReplace;
}

void makeAddition(WriteRequest &write, const Addition &addition)
{
    write.function = kAdd;
    write.arguments = {addition.amount, addition.min, addition.max};
}

void makeMerge(WriteRequest &write, qsizetype valueBytesMax, qsizetype replyBytesMax)
{
    write.function = kMerge;
    write.arguments = {valueBytesMax, replyBytesMax};
}

} // namespace dynakv::updates
