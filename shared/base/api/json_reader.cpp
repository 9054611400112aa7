// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/api/json_reader.h"

#include "shared/base/api/timestamp.h"

#include <cmath>

namespace dynakv::base::api {

QJsonValue JsonReader::field(const char *name) const
{
    const QJsonValue value = m_object.value(QLatin1String(name));
    return value.isNull() ? QJsonValue(QJsonValue::Undefined) : value;
}

void JsonReader::fail(const char *name, const char *expected)
{
    if (m_firstError.isEmpty())
        m_firstError = QByteArray(m_what) + ": field '" + name + "' is not " + expected;
}

QByteArray JsonReader::text(const char *name)
{
    const QJsonValue value = field(name);
    if (!value.isString())
        fail(name, "a string");
    return value.toString().toUtf8();
}

QByteArray JsonReader::optionalText(const char *name)
{
    return field(name).isUndefined() ? QByteArray() : text(name);
}

std::optional<qint64> JsonReader::optionalInteger(const char *name)
{
    const QJsonValue value = field(name);
    if (value.isUndefined())
        return std::nullopt;
    const qint64 integer = value.toInteger(-1); // -1 if it is not whole. 1e3 and 5.0 are.
    if (integer < 0) {
        fail(name, "a whole number from 0 up");
        return std::nullopt;
    }
    return integer;
}

QByteArrayList JsonReader::optionalTexts(const char *name)
{
    QByteArrayList texts;
    if (field(name).isUndefined())
        return texts;
    for (const QJsonValue each : array(name)) {
        if (!each.isString())
            fail(name, "an array of strings");
        texts.append(each.toString().toUtf8());
    }
    return texts;
}

qint64 JsonReader::integer(const char *name)
{
    if (field(name).isUndefined())
        fail(name, "a whole number from 0 up");
    return optionalInteger(name).value_or(0);
}

std::optional<double> JsonReader::optionalNumber(const char *name)
{
    const QJsonValue value = field(name);
    if (value.isUndefined())
        return std::nullopt;
    if (!value.isDouble() || !std::isfinite(value.toDouble())) {
        fail(name, "a number");
        return std::nullopt;
    }
    return value.toDouble();
}

bool JsonReader::optionalFlag(const char *name)
{
    const QJsonValue value = field(name);
    if (!value.isUndefined() && !value.isBool())
        fail(name, "true or false");
    return value.toBool();
}

qint64 JsonReader::timestamp(const char *name)
{
    const Result<qint64> time = timestampFromText(text(name));
    if (!time) {
        fail(name, "an RFC 3339 timestamp");
        return 0;
    }
    return *time;
}

std::optional<qint64> JsonReader::optionalTimestamp(const char *name)
{
    if (field(name).isUndefined())
        return std::nullopt;
    return timestamp(name);
}

QJsonArray JsonReader::array(const char *name)
{
    const QJsonValue value = field(name);
    if (!value.isArray())
        fail(name, "an array");
    return value.toArray();
}

} // namespace dynakv::base::api
