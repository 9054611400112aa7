// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/query.h"

#include "shared/base/api/key_text.h"
#include "shared/text/field_text.h"

#include <algorithm>

namespace dynakv::rest {

base::Result<Query> Query::parse(QByteArrayView text)
{
    Query query;
    while (!text.isEmpty()) {
        const qsizetype end = text.indexOf('&');
        const QByteArrayView part = end < 0 ? text : text.first(end);
        text = end < 0 ? QByteArrayView() : text.sliced(end + 1);
        if (part.isEmpty())
            continue;
        const qsizetype equals = part.indexOf('=');
        auto name = base::api::percentDecoded(equals < 0 ? part : part.first(equals));
        auto value =
            base::api::percentDecoded(equals < 0 ? QByteArrayView("") : part.sliced(equals + 1));
        if (!name || !value) {
            return base::Error{base::ErrorCode::Invalid,
                               "In the query " + (name ? value.error() : name.error()).message +
                                   "."};
        }
        if (std::ranges::any_of(query.m_parameters,
                                [&name](const auto &each) { return each.first == *name; }))
            return base::Error{base::ErrorCode::Invalid, "A query parameter appears twice."};
        query.m_parameters.emplace_back(*std::move(name), *std::move(value));
    }
    return query;
}

std::optional<QByteArray> Query::unknown(const ParameterNames &known) const
{
    for (const auto &[name, value] : m_parameters) {
        const bool isKnown = std::any_of(
            known.begin(), known.end(), [&name](const char *each) { return each && name == each; });
        if (!isKnown)
            return name;
    }
    return std::nullopt;
}

std::optional<QByteArray> Query::value(const char *name) const
{
    for (const auto &[each, value] : m_parameters) {
        if (each == name)
            return value;
    }
    return std::nullopt;
}

base::Result<bool> Query::flag(const char *name) const
{
    const auto text = value(name);
    if (!text || *text == "false" || *text == "0")
        return false;
    if (text->isEmpty() || *text == "true" || *text == "1")
        return true;
    return base::Error{base::ErrorCode::Invalid,
                       QByteArray("The parameter '") + name + "' must be true or false."};
}

base::Result<qint64> Query::number(const char *name, qint64 absent, qint64 least, qint64 most) const
{
    const auto text = value(name);
    if (!text)
        return absent;
    const auto number = text::decimalFrom(*text);
    if (!number || *number < least || *number > most) {
        return base::Error{base::ErrorCode::Invalid,
                           QByteArray("The parameter '") + name + "' must be a number from " +
                               QByteArray::number(least) + " to " + QByteArray::number(most) + "."};
    }
    return *number;
}

} // namespace dynakv::rest
