// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/text/strict_json.h"

#include <QByteArrayList>

#include <initializer_list>
#include <memory>

namespace dynakv::text {

/// Reads the members of a parsed object by name, and keeps the first error. A function that fails
/// returns an empty value. The members must outlive the reader.
class MemberReader
{
public:
    explicit MemberReader(const std::vector<JsonMember> &members)
        : m_members(&members)
    {
    }
    /// Parses the \a object, which must outlive the reader. \a what names it in an error.
    MemberReader(QByteArrayView object, const char *what);

    [[nodiscard]] bool has(QByteArrayView name) const { return !source(name).isEmpty(); }
    /// Returns the JSON text of a member. It is empty if there is none.
    [[nodiscard]] QByteArrayView source(QByteArrayView name) const;
    QByteArray text(QByteArrayView name);
    /// Decodes a string in base64.
    QByteArray bytes(QByteArrayView name);
    /// Returns the bytes of \a name or, if they are not text, of \a base64Name. One must exist.
    QByteArray textOrBytes(QByteArrayView name, QByteArrayView base64Name);
    /// Returns Unix ms.
    qint64 timestamp(QByteArrayView name);
    /// Reads a whole number from 0 up.
    qint64 number(QByteArrayView name);
    /// Returns a reader whose errors count for this one, which must outlive it.
    MemberReader object(QByteArrayView name);
    /// The same for each element of an array.
    std::vector<MemberReader> objects(QByteArrayView name);
    QByteArrayList texts(QByteArrayView name);

    // These return an empty value if the member is missing or null.
    QByteArray optionalText(QByteArrayView name) { return isSet(name) ? text(name) : QByteArray(); }
    QByteArrayList optionalTexts(QByteArrayView name);
    std::vector<MemberReader> optionalObjects(QByteArrayView name);
    std::optional<qint64> optionalNumber(QByteArrayView name);
    std::optional<qint64> optionalTimestamp(QByteArrayView name);
    std::optional<double> optionalReal(QByteArrayView name);
    bool optionalFlag(QByteArrayView name);

    /// Fails if there is a member that is not \a known.
    void allowOnly(std::initializer_list<QByteArrayView> known);

    void fail(const QByteArray &why, base::ErrorCode code = base::ErrorCode::Invalid);
    [[nodiscard]] bool ok() const { return m_fault.message.isEmpty(); }
    [[nodiscard]] const base::Error &error() const { return m_fault; }
    /// Returns \a value, which was made of the members, or the first error.
    template <typename T>
    [[nodiscard]] base::Result<T> result(T value) const
    {
        if (!ok())
            return m_fault;
        return value;
    }

private:
    void refuse(QByteArrayView name, const char *expected);
    [[nodiscard]] bool isSet(QByteArrayView name) const;
    const std::vector<JsonMember> &partsOf(QByteArrayView name, char bracket, const char *expected);
    MemberReader childFor(const std::vector<JsonMember> &members);

    std::shared_ptr<const std::vector<JsonMember>> m_parsed = {};
    const std::vector<JsonMember> *m_members;
    MemberReader *m_parent = nullptr;
    const char *m_what = nullptr;
    base::Error m_fault = {};
};

} // namespace dynakv::text
