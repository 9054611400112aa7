// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/keys/batch_line.h"

#include "daemon/rest/keys/key_response.h"
#include "daemon/rest/request_options.h"
#include "shared/base/limits.h"
#include "shared/text/field_text.h"
#include "shared/text/strict_json.h"

#include <algorithm>
#include <array>

namespace dynakv::rest {
namespace {

namespace limits = base::limits;

/// Names of the known members, in the order of Members.
enum Name : quint8 {
    Op,
    Key,
    KeyB64,
    Value,
    ValueB64,
    ContentType,
    Ttl,
    IfMatch,
    IfNoneMatch,
    AtLeast,
    Amount,
    Min,
    Max,
    Patch,
    ExpiresAt,
    JsonB64
};
constexpr std::array<QByteArrayView, 16> kNames{
    "op",  "key",      "key_b64",       "value",    "value_b64", "content_type",
    "ttl", "if_match", "if_none_match", "at_least", "amount",    "min",
    "max", "patch",    "expires_at",    "json_b64"};

/// Source text of each member; null if it is missing.
using Members = std::array<QByteArrayView, kNames.size()>;

class LineReader
{
public:
    explicit LineReader(qsizetype valueBytesMax)
        : m_valueBytesMax(valueBytesMax)
    {
    }

    BatchLine read(QByteArrayView text)
    {
        // The key first, so that the response can name it if something else is wrong.
        if (takeMembers(text) && takeKey() && takeOp() && takeConditions() && takeAtLeast())
            takeRest();
        return std::move(m_line);
    }

private:
    bool takeMembers(QByteArrayView text);
    bool takeKey();
    bool takeOp();
    bool takeConditions();
    bool takeCondition(Name name, std::optional<core::VersionSet> &versions);
    bool takeAtLeast();
    bool takeRest();
    bool takeValue();
    bool takeAddition();
    bool takePatch();
    bool takeTtl();

    [[nodiscard]] bool has(Name name) const { return !m_members[name].isNull(); }
    /// Returns a string member, decoded if \a isBase64. Sets the fault if it is malformed.
    std::optional<QByteArray> string(Name name, bool isBase64);
    bool refuse(int status, const char *code, const QByteArray &detail)
    {
        if (!m_line.fault)
            m_line.fault = Failure{status, code, detail};
        return false;
    }

    qsizetype m_valueBytesMax;
    Members m_members = {};
    BatchLine m_line = {};
};

bool LineReader::takeMembers(QByteArrayView text)
{
    const auto members = text::parseJsonEnvelope(text);
    if (!members)
        return refuse(400, "bad_json",
                      "The line is not a valid JSON object: " + members.error().message + '.');
    QByteArray unknown;
    for (const text::JsonMember &member : *members) {
        const auto name = std::ranges::find(kNames, member.name);
        if (name != kNames.end())
            m_members[static_cast<std::size_t>(name - kNames.begin())] = member.text;
        else
            unknown = text::toJsonString(member.name.left(64));
    }
    if (unknown.isEmpty())
        return true;
    refuse(400, "bad_line",
           "The member " + unknown +
               " is not one of op, key, key_b64, value, value_b64, json_b64, content_type, "
               "ttl, expires_at, if_match, if_none_match, at_least, amount, min, max, patch.");
    takeKey();
    return false;
}

std::optional<QByteArray> LineReader::string(Name name, bool isBase64)
{
    auto text = text::fromJsonString(m_members[name]);
    if (text && isBase64) {
        auto decoded =
            QByteArray::fromBase64Encoding(*text, QByteArray::AbortOnBase64DecodingErrors);
        if (decoded)
            return std::move(*decoded);
        text.reset();
    }
    if (!text)
        refuse(400, "bad_line",
               "The member '" + kNames[name].toByteArray() + "' must be " +
                   (isBase64 ? "base64 in a string." : "a string."));
    return text;
}

bool LineReader::takeKey()
{
    if (has(Key) == has(KeyB64))
        return refuse(400, "bad_key", "The line needs either 'key' or 'key_b64'.");
    auto key = string(has(Key) ? Key : KeyB64, has(KeyB64));
    if (!key)
        return false;
    if (key->isEmpty() || key->size() > limits::kKeyBytesMax)
        return refuse(400, "bad_key", "A key has 1 to 1024 bytes.");
    m_line.key = *std::move(key);
    return true;
}

bool LineReader::takeOp()
{
    static constexpr std::array<QByteArrayView, 6> ops{"\"put\"", "\"get\"",   "\"delete\"",
                                                       "\"add\"", "\"merge\"", "\"check\""};
    const auto op = std::ranges::find(ops, m_members[Op]);
    if (op == ops.end())
        return refuse(400, "bad_line",
                      "The member 'op' must be put, get, delete, add, merge or check.");
    m_line.op = static_cast<BatchLine::Op>(op - ops.begin());
    return true;
}

bool LineReader::takeConditions()
{
    if (m_line.op == BatchLine::Op::Get && (has(IfMatch) || has(IfNoneMatch)))
        return refuse(400, "bad_line", "A get has no condition here.");
    if (m_line.op == BatchLine::Op::Check && !has(IfMatch) && !has(IfNoneMatch))
        return refuse(400, "bad_line", "A check needs 'if_match' or 'if_none_match'.");
    return takeCondition(IfMatch, m_line.condition.ifMatch) &&
           takeCondition(IfNoneMatch, m_line.condition.ifNoneMatch);
}

/// Reads a condition: a version as in our answers, or the text of the header field.
bool LineReader::takeCondition(Name name, std::optional<core::VersionSet> &versions)
{
    if (!has(name))
        return true;
    const auto text = string(name, false);
    if (!text)
        return false;
    if (const auto version = core::parseVersion(*text)) {
        versions = core::VersionSet{false, {*version}};
        return true;
    }
    auto listed = versionsOf(*text, name == IfNoneMatch);
    if (!listed)
        return refuse(400, "bad_condition",
                      "'" + kNames[name].toByteArray() +
                          "' must be a version, * or a list of at most 16 quoted versions.");
    versions = *std::move(listed);
    return true;
}

bool LineReader::takeAtLeast()
{
    if (!has(AtLeast))
        return true;
    if (m_line.op != BatchLine::Op::Get)
        return refuse(400, "bad_line", "Only a get has an 'at_least'.");
    m_line.atLeast = core::parseVersion(string(AtLeast, false).value_or(QByteArray()));
    return m_line.atLeast || refuse(400, "bad_line", "'at_least' must be a version.");
}

bool LineReader::takeRest()
{
    const bool isPut = m_line.op == BatchLine::Op::Put;
    const bool isAdd = m_line.op == BatchLine::Op::Add;
    const bool isMerge = m_line.op == BatchLine::Op::Merge;
    const auto allows = [this](bool isAllowed, const char *who, std::initializer_list<Name> names) {
        const auto *const name =
            std::ranges::find_if(names, [this](Name each) { return has(each); });
        return isAllowed || name == names.end() ||
               refuse(400, "bad_line",
                      "Only " + QByteArray(who) + " has '" + kNames[*name].toByteArray() + "'.");
    };
    if (!allows(isPut, "a put", {Value, ValueB64, JsonB64, ContentType, ExpiresAt}) ||
        !allows(isAdd, "an add", {Amount, Min, Max}) || !allows(isMerge, "a merge", {Patch}) ||
        !allows(isPut || isAdd || isMerge, "a put, an add or a merge", {Ttl}))
        return false;
    if ((isPut && !takeValue()) || (isAdd && !takeAddition()) || (isMerge && !takePatch()))
        return false;
    if (m_line.value.size() > m_valueBytesMax)
        return refuse(413, "too_large", valueTooLargeText(m_valueBytesMax));
    return takeTtl();
}

bool LineReader::takeValue()
{
    if (int{has(Value)} + int{has(ValueB64)} + int{has(JsonB64)} != 1)
        return refuse(400, "bad_line", "A put needs either 'value' or 'value_b64' or 'json_b64'.");
    if (!has(ValueB64) && has(ContentType))
        return refuse(400, "bad_line", "'content_type' goes with 'value_b64' only.");
    if (has(Value)) {
        m_line.value = m_members[Value].toByteArray();
    } else if (has(JsonB64)) {
        m_line.value = string(JsonB64, true).value_or(QByteArray()).trimmed();
        if (text::findJsonFault(m_line.value))
            return refuse(400, "bad_json", "'json_b64' must be one JSON value in base64.");
    } else {
        auto bytes = string(ValueB64, true);
        auto type = has(ContentType) ? string(ContentType, false) : QByteArray(http::kBytesType);
        if (!bytes || !type)
            return false;
        if (!text::isMediaType(*type))
            return refuse(400, "bad_type", "'content_type' is no media type.");
        if (bytes->size() > m_valueBytesMax)
            return refuse(413, "too_large", valueTooLargeText(m_valueBytesMax));
        if (const auto checked = normalizeCollection(*bytes, *type); !checked)
            return refuse(400, "bad_json", checked.error().message);
        m_line.value = *std::move(bytes);
        m_line.contentType = *std::move(type);
    }
    return true;
}

bool LineReader::takeAddition()
{
    const auto addition = additionFrom("amount", m_members[Amount], m_members[Min], m_members[Max]);
    if (!addition)
        return refuse(400, "bad_line", addition.error().message);
    m_line.addition = *addition;
    return true;
}

bool LineReader::takePatch()
{
    m_line.value = m_members[Patch].toByteArray();
    return has(Patch) || refuse(400, "bad_line", "A merge needs a 'patch'.");
}

bool LineReader::takeTtl()
{
    if (has(ExpiresAt)) {
        const auto time = expiresAtMsFrom(string(ExpiresAt, false).value_or(""), has(Ttl));
        if (!time)
            return refuse(400, "bad_ttl", time.error().message);
        m_line.expiresAtMs = *time;
    }
    if (!has(Ttl))
        return true;
    m_line.keepsExpiry =
        m_line.op == BatchLine::Op::Put && m_members[Ttl] == QByteArrayView("\"keep\"");
    if (m_line.keepsExpiry)
        return has(IfMatch) || refuse(400, "bad_ttl", "The ttl \"keep\" needs 'if_match'.");
    const auto ttlMs = ttlMsFrom(m_members[Ttl]);
    if (!ttlMs)
        return refuse(400, "bad_ttl", ttlMs.error().message);
    m_line.ttlMs = *ttlMs;
    return true;
}

} // namespace

BatchLine parseBatchLine(QByteArrayView text, qsizetype valueBytesMax)
{
    return LineReader(valueBytesMax).read(text);
}

} // namespace dynakv::rest
