// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/text/member_reader.h"

#include "shared/base/api/timestamp.h"
#include "shared/text/field_text.h"

#include <algorithm>

namespace dynakv::text {

QByteArrayView MemberReader::source(QByteArrayView name) const
{
    const JsonMember *const member = findMember(m_members, name);
    return member ? member->text : QByteArrayView();
}

QByteArray MemberReader::text(QByteArrayView name)
{
    auto text = fromJsonString(source(name));
    if (!text)
        refuse(name, "a string");
    return std::move(text).value_or(QByteArray());
}

QByteArray MemberReader::bytes(QByteArrayView name)
{
    auto decoded =
        QByteArray::fromBase64Encoding(text(name), QByteArray::AbortOnBase64DecodingErrors);
    if (!decoded)
        refuse(name, "base64");
    return std::move(*decoded);
}

QByteArray MemberReader::textOrBytes(QByteArrayView name, QByteArrayView base64Name)
{
    const bool isText = has(name);
    if (isText != has(base64Name))
        return isText ? text(name) : bytes(base64Name);
    fail("it needs exactly one of '" + name.toByteArray() + "' and '" + base64Name.toByteArray() +
         "'");
    return {};
}

qint64 MemberReader::timestamp(QByteArrayView name)
{
    const auto time = base::api::timestampFromText(text(name));
    if (!time || *time < 0)
        refuse(name, "an RFC 3339 timestamp");
    return time ? *time : 0;
}

qint64 MemberReader::number(QByteArrayView name)
{
    const auto number = decimalFrom(source(name));
    if (!number)
        refuse(name, "a whole number");
    return number.value_or(0);
}

void MemberReader::allowOnly(std::initializer_list<QByteArrayView> known)
{
    for (const JsonMember &member : m_members) {
        if (std::ranges::find(known, QByteArrayView(member.name)) == known.end())
            fail("its member '" + member.name.left(64).toPercentEncoding() + "' is unknown");
    }
}

void MemberReader::fail(const QByteArray &why, base::ErrorCode code)
{
    if (ok())
        m_fault = {code, why};
}

void MemberReader::refuse(QByteArrayView name, const char *expected)
{
    fail("its member '" + name.toByteArray() + "' is not " + expected);
}

} // namespace dynakv::text
