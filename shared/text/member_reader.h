// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/text/strict_json.h"

#include <initializer_list>

namespace dynakv::text {

/// Reads the members of a parsed object by name, and keeps the first error. A function that fails
/// returns an empty value. The members must outlive the reader.
class MemberReader
{
public:
    explicit MemberReader(const std::vector<JsonMember> &members)
        : m_members(members)
    {
    }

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
    /// Fails if there is a member that is not \a known.
    void allowOnly(std::initializer_list<QByteArrayView> known);

    void fail(const QByteArray &why, base::ErrorCode code = base::ErrorCode::Invalid);
    [[nodiscard]] bool ok() const { return m_fault.message.isEmpty(); }
    [[nodiscard]] const base::Error &error() const { return m_fault; }

private:
    void refuse(QByteArrayView name, const char *expected);

    const std::vector<JsonMember> &m_members;
    base::Error m_fault = {};
};

} // namespace dynakv::text
