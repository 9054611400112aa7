// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArrayList>
#include <QJsonArray>
#include <QJsonObject>

#include <optional>

namespace dynakv::base::api {

/// Reads the fields of one JSON object. It remembers the first field that is missing or has the
/// wrong type, so that the caller checks ok() only once, after the last field.
/// \a what names the object in the error message.
class JsonReader
{
public:
    JsonReader(QJsonObject object, const char *what)
        : m_object(std::move(object))
        , m_what(what)
    {
    }

    QByteArray text(const char *name);
    /// Returns an empty text if the field is absent.
    QByteArray optionalText(const char *name);
    /// Reads an array of strings. Returns an empty list if the field is absent.
    QByteArrayList optionalTexts(const char *name);
    /// Reads a whole number that is not negative.
    qint64 integer(const char *name);
    std::optional<qint64> optionalInteger(const char *name);
    std::optional<double> optionalNumber(const char *name);
    /// Returns false if the field is absent.
    bool optionalFlag(const char *name);
    /// Reads an RFC 3339 timestamp and returns it as Unix ms.
    qint64 timestamp(const char *name);
    std::optional<qint64> optionalTimestamp(const char *name);
    QJsonArray array(const char *name);

    [[nodiscard]] bool ok() const { return m_firstError.isEmpty(); }
    [[nodiscard]] Error error() const { return {ErrorCode::Invalid, m_firstError}; }
    /// Returns \a value, which was made of the fields, or the first error.
    template <typename T>
    [[nodiscard]] Result<T> result(T value) const
    {
        if (!ok())
            return error();
        return value;
    }

private:
    /// Returns Undefined if the field is absent or null.
    QJsonValue field(const char *name) const;
    void fail(const char *name, const char *expected);

    const QJsonObject m_object;
    const char *m_what;
    QByteArray m_firstError = {};
};

} // namespace dynakv::base::api
