// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/text/member_reader.h"

#include "shared/base/api/timestamp.h"
#include "shared/text/field_text.h"

#include <algorithm>

namespace dynakv::text {
namespace {

const std::vector<JsonMember> kNoMembers;

} // namespace

MemberReader::MemberReader(QByteArrayView object, const char *what)
    : m_members(&kNoMembers)
    , m_what(what)
{
    constexpr int kLevels = 5; // The problems of a member are the deepest objects of the API.
    if (auto members = parseJsonObject(object, kLevels)) {
        m_parsed = std::make_shared<const std::vector<JsonMember>>(*std::move(members));
        m_members = m_parsed.get();
    } else {
        fail("it is not a JSON object");
    }
}

QByteArrayView MemberReader::source(QByteArrayView name) const
{
    const JsonMember *const member = findMember(*m_members, name);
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

MemberReader MemberReader::object(QByteArrayView name)
{
    return childFor(partsOf(name, '{', "an object"));
}

std::vector<MemberReader> MemberReader::objects(QByteArrayView name)
{
    std::vector<MemberReader> readers;
    for (const JsonMember &element : partsOf(name, '[', "an array"))
        readers.push_back(childFor(element.parts));
    return readers;
}

QByteArrayList MemberReader::texts(QByteArrayView name)
{
    QByteArrayList all;
    for (const JsonMember &element : partsOf(name, '[', "an array")) {
        if (auto text = fromJsonString(element.text))
            all += *std::move(text);
        else
            refuse(name, "an array of strings");
    }
    return all;
}

QByteArrayList MemberReader::optionalTexts(QByteArrayView name)
{
    return isSet(name) ? texts(name) : QByteArrayList();
}

std::vector<MemberReader> MemberReader::optionalObjects(QByteArrayView name)
{
    return isSet(name) ? objects(name) : std::vector<MemberReader>();
}

std::optional<qint64> MemberReader::optionalNumber(QByteArrayView name)
{
    return isSet(name) ? std::optional(number(name)) : std::nullopt;
}

std::optional<qint64> MemberReader::optionalTimestamp(QByteArrayView name)
{
    return isSet(name) ? std::optional(timestamp(name)) : std::nullopt;
}

std::optional<double> MemberReader::optionalReal(QByteArrayView name)
{
    bool isNumber = false;
    const double real = source(name).toDouble(&isNumber);
    if (!isNumber && isSet(name))
        refuse(name, "a number");
    return isNumber ? std::optional(real) : std::nullopt;
}

bool MemberReader::optionalFlag(QByteArrayView name)
{
    const QByteArrayView flag = source(name);
    if (isSet(name) && flag != "true" && flag != "false")
        refuse(name, "true or false");
    return flag == "true";
}

bool MemberReader::isSet(QByteArrayView name) const
{
    return has(name) && source(name) != "null";
}

const std::vector<JsonMember> &MemberReader::partsOf(QByteArrayView name, char bracket,
                                                     const char *expected)
{
    const JsonMember *const member = findMember(*m_members, name);
    if (member != nullptr && member->text.startsWith(bracket))
        return member->parts;
    refuse(name, expected);
    return kNoMembers;
}

MemberReader MemberReader::childFor(const std::vector<JsonMember> &members)
{
    MemberReader child(members);
    child.m_parent = this;
    return child;
}

void MemberReader::allowOnly(std::initializer_list<QByteArrayView> known)
{
    for (const JsonMember &member : *m_members) {
        if (std::ranges::find(known, QByteArrayView(member.name)) == known.end())
            fail("its member '" + member.name.left(64).toPercentEncoding() + "' is unknown");
    }
}

void MemberReader::fail(const QByteArray &why, base::ErrorCode code)
{
    if (m_parent != nullptr)
        m_parent->fail(why, code);
    if (ok())
        m_fault = {code, m_what != nullptr ? m_what + (": " + why) : why};
}

void MemberReader::refuse(QByteArrayView name, const char *expected)
{
    fail("its member '" + name.toByteArray() + "' is not " + expected);
}

} // namespace dynakv::text
