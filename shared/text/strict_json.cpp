// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/text/strict_json.h"

#include "shared/text/json_fault.h"
#include "shared/text/name_scopes.h"

#include <QVarLengthArray>

#include <algorithm>
#include <cstring>
#include <vector>

#include <rapidjson/memorystream.h>
#include <rapidjson/reader.h>

namespace dynakv::text {
namespace {

using rapidjson::SizeType;

/// The first reason to refuse a text, and its place in bytes.
struct Fault
{
    qsizetype offset = 0;
    QByteArray what = {};
};

/// Limit of the members and elements to keep, because each needs more memory than its source text.
constexpr int kMembersMax = 100'000;

constexpr char kNoObject[] = "it must be an object";

/// Handles the events of RapidJSON's reader, and adds what the reader lacks: it finds duplicate
/// names and lone surrogates, limits the depth, and keeps the source text of the outer values.
class Handler
{
public:
    Handler(QByteArrayView source, const rapidjson::MemoryStream &stream, int levels,
            bool keepsElements, int membersMax)
        : m_source(source)
        , m_stream(stream)
        , m_levels(static_cast<std::size_t>(levels))
        , m_keptLevels(m_levels)
        , m_keepsElements(keepsElements)
        , m_membersMax(membersMax)
        , m_hasEscapes(source.contains('\\'))
    {
        m_values.reserve(levels > 0 ? 12 : 1);
    }

    bool Null() { return scalar(); }
    bool Bool(bool) { return scalar(); }
    bool RawNumber(const char *, SizeType, bool) { return scalar(); }
    bool String(const char *text, SizeType length, bool)
    {
        return isIntact(text, length) && scalar();
    }
    bool StartObject() { return open(); }
    bool EndObject(SizeType) { return close(); }
    bool StartArray()
    {
        if (m_levels > 0 && m_names.depth() == 0)
            return refuse(kNoObject, 1);
        if (!m_keepsElements && isKept())
            m_keptLevels = m_names.depth(); // Until the array ends.
        return open();
    }
    bool EndArray(SizeType) { return close(); }
    bool Key(const char *text, SizeType length, bool);

    // The reader needs these functions to compile, but passes numbers to RawNumber().
    bool Int(int) { return false; }
    bool Uint(unsigned) { return false; }
    bool Int64(int64_t) { return false; }
    bool Uint64(uint64_t) { return false; }
    bool Double(double) { return false; }

    [[nodiscard]] const std::optional<Fault> &fault() const { return m_fault; }
    [[nodiscard]] JsonMember takeRoot() { return std::move(m_values.front()); }

private:
    /// Refuses what the reader has just read and what had \a length bytes.
    bool refuse(const char *why, qsizetype length)
    {
        m_fault = {std::max<qsizetype>(at() - length, 0), why};
        return false;
    }
    [[nodiscard]] qsizetype at() const { return static_cast<qsizetype>(m_stream.Tell()); }
    [[nodiscard]] bool isKept() const { return m_names.depth() <= m_keptLevels; }
    bool isIntact(const char *text, SizeType length);
    [[nodiscard]] QByteArray nameFrom(const char *text, qsizetype length) const;
    bool open();
    bool close();
    bool scalar();
    bool begin();
    void end();

    QByteArrayView m_source;
    const rapidjson::MemoryStream &m_stream;
    std::size_t m_levels;
    std::size_t m_keptLevels;
    bool m_keepsElements;
    int m_membersMax;
    bool m_hasEscapes;
    NameScopes m_names;     ///< The names in each open object. Arrays have none.
    QByteArray m_name = {}; ///< The name of the next value.
    qsizetype m_last = 0;   ///< Where the last name, bracket or value ended.
    /// The values that are kept and not complete, each followed by its complete parts.
    std::vector<JsonMember> m_values = {};
    QVarLengthArray<qsizetype, 8> m_open = {}; ///< The positions of the former in m_values.
    int m_kept = 0;
    std::optional<Fault> m_fault = {};
};

/// Refuses a low surrogate escape that stands alone, which the reader accepts. Decoded, it gives
/// bytes that are invalid in UTF-8. The source is valid UTF-8, so only an escape can produce them.
bool Handler::isIntact(const char *text, SizeType length)
{
    if (!m_hasEscapes)
        return true;
    const char *at = text;
    const char *const end = text + length;
    while ((at = static_cast<const char *>(std::memchr(at, 0xED, static_cast<size_t>(end - at))))) {
        if (at + 1 < end && static_cast<unsigned char>(at[1]) >= 0xA0)
            return refuse("this surrogate escape has no partner", qsizetype{length} + 2);
        ++at;
    }
    return true;
}

bool Handler::open()
{
    if (m_names.depth() >= m_levels + kJsonDepthMax)
        return refuse("it is nested more than 64 levels deep", 1);
    if (isKept() && !begin())
        return false;
    m_names.open();
    return true;
}

bool Handler::close()
{
    m_names.close();
    if (isKept()) {
        end();
        m_keptLevels = m_levels;
    }
    return true;
}

bool Handler::scalar()
{
    if (!isKept())
        return true;
    if (!begin())
        return false;
    end();
    return true;
}

/// Begins to keep a value. Only white space, a colon and a comma can come before it.
bool Handler::begin()
{
    if (++m_kept > m_membersMax)
        return refuse("it has too many members", 0);
    while (m_source[m_last] <= ' ' || m_source[m_last] == ':' || m_source[m_last] == ',')
        ++m_last;
    m_open.push_back(std::ssize(m_values));
    m_values.push_back({std::move(m_name), m_source.sliced(m_last), {}});
    ++m_last;
    return true;
}

/// Completes a value that ends where the reader is.
void Handler::end()
{
    const auto member = m_values.begin() + m_open.back();
    m_open.pop_back();
    m_last = at();
    member->text.truncate(m_last - (member->text.data() - m_source.data()));
    member->parts.assign(std::move_iterator(member + 1), std::move_iterator(m_values.end()));
    m_values.erase(member + 1, m_values.end());
}

/// Returns a name, without a copy if it has no escapes in the source.
QByteArray Handler::nameFrom(const char *text, qsizetype length) const
{
    const qsizetype begin = at() - 1 - length;
    if (begin > 0 && m_source[begin - 1] == '"') {
        const char *verbatim = m_source.data() + begin;
        if (!m_hasEscapes || std::memcmp(verbatim, text, static_cast<std::size_t>(length)) == 0)
            return QByteArray::fromRawData(verbatim, length);
    }
    return {text, length};
}

bool Handler::Key(const char *text, SizeType length, bool)
{
    if (!isIntact(text, length))
        return false;
    QByteArray name = nameFrom(text, static_cast<qsizetype>(length));
    if (!m_names.add(name))
        return refuse("an object has this member twice", qsizetype{length} + 2);
    if (isKept()) {
        m_name = std::move(name);
        m_last = at();
    }
    return true;
}

struct Parsed
{
    JsonMember root = {};
    std::optional<Fault> fault = {};
};

/// Passes one value to \a handler, and returns the first fault of its syntax.
template <unsigned extraFlags, typename Events>
std::optional<Fault> read(QByteArrayView text, rapidjson::MemoryStream &stream, Events &handler)
{
    rapidjson::Reader reader;
    constexpr unsigned flags = rapidjson::kParseNumbersAsStringsFlag | extraFlags;
    constexpr unsigned slowFlags = flags | rapidjson::kParseValidateEncodingFlag;
    const bool isUtf8 = text.isValidUtf8();
    rapidjson::ParseResult result =
        isUtf8 ? reader.Parse<flags>(stream, handler) : reader.Parse<slowFlags>(stream, handler);
    // The reader stops at a NUL byte as if it were the end.
    if (!result.IsError() && stream.Tell() != static_cast<size_t>(text.size()))
        result.Set(rapidjson::kParseErrorDocumentRootNotSingular, stream.Tell());
    if (!result.IsError() && !isUtf8)
        result.Set(rapidjson::kParseErrorStringInvalidEncoding, 0);
    if (!result.IsError())
        return std::nullopt;
    const auto offset = static_cast<qsizetype>(result.Offset());
    return Fault{offset, explain(result.Code(), text, offset)};
}

/// Parses one value and keeps what is in its outer \a levels.
Parsed parse(QByteArrayView text, int levels, bool keepsElements = true,
             int membersMax = kMembersMax)
{
    rapidjson::MemoryStream stream(text.data(), static_cast<size_t>(text.size()));
    Handler handler(text, stream, levels, keepsElements, membersMax);
    auto fault = read<0>(text, stream, handler);
    if (fault)
        return {{}, handler.fault() ? handler.fault() : std::move(fault)};
    return {handler.takeRoot(), {}};
}

std::optional<JsonFault> located(QByteArrayView text, const std::optional<Fault> &fault)
{
    if (!fault)
        return std::nullopt;
    const QByteArrayView before = text.first(fault->offset);
    const QByteArrayView inLine = before.sliced(before.lastIndexOf('\n') + 1);
    const auto isFirstByte = [](char c) { return (static_cast<unsigned char>(c) & 0xC0) != 0x80; };
    return JsonFault{fault->what, static_cast<int>(before.count('\n')) + 1,
                     static_cast<int>(std::ranges::count_if(inLine, isFirstByte)) + 1};
}

base::Result<JsonMember> objectOf(Parsed parsed)
{
    if (!parsed.fault && !parsed.root.text.startsWith('{'))
        parsed.fault = {0, kNoObject};
    if (parsed.fault)
        return base::Error{base::ErrorCode::Invalid, parsed.fault->what + " (at byte " +
                                                         QByteArray::number(parsed.fault->offset) +
                                                         ')'};
    return std::move(parsed.root);
}

base::Error invalidBody(const QByteArray &why)
{
    return {base::ErrorCode::Invalid,
            "The body is invalid: " + why +
                R"(. Send {"value": <any JSON>, "ttl": <seconds, optional>}.)"};
}

} // namespace

std::optional<JsonFault> findJsonFault(QByteArrayView text)
{
    return located(text, parse(text, 0).fault);
}

std::optional<JsonFault> findJsonSyntaxFault(QByteArrayView text)
{
    // RapidJSON refuses lone surrogates and large exponents, so it gets zeros in their place.
    QByteArray tame = text.toByteArray();
    bool isInExponent = false;
    for (char last = 0; char &c : tame) {
        const bool isDigit = c >= '0' && c <= '9';
        isInExponent = c == 'e' || c == 'E' || (isInExponent && (isDigit || c == '+' || c == '-'));
        if ((isInExponent && isDigit) || (last == 'u' && (c == 'd' || c == 'D')))
            c = '0';
        last = c;
    }
    rapidjson::MemoryStream stream(tame.constData(), static_cast<size_t>(tame.size()));
    rapidjson::BaseReaderHandler<> anything;
    return located(text, read<rapidjson::kParseIterativeFlag>(tame, stream, anything));
}

QByteArray toText(const JsonFault &fault)
{
    return "Line " + QByteArray::number(fault.line) + ", column " +
           QByteArray::number(fault.column) + ": " + fault.what;
}

base::Result<std::vector<JsonMember>> parseJsonObject(QByteArrayView text, int levels)
{
    auto object = objectOf(parse(text, levels));
    if (!object)
        return object.error();
    return std::move(object->parts);
}

base::Result<std::vector<JsonMember>> parseJsonEnvelope(QByteArrayView text)
{
    constexpr int kEnvelopeMembersMax = 1000;
    auto object = objectOf(parse(text, 1, true, kEnvelopeMembersMax));
    if (!object)
        return object.error();
    return std::move(object->parts);
}

base::Result<JsonMember> parseJsonMembers(QByteArrayView text, int levels)
{
    return objectOf(parse(text, levels, false));
}

const JsonMember *findMember(const std::vector<JsonMember> &members, QByteArrayView name)
{
    const auto found = std::ranges::find(members, name, &JsonMember::name);
    return found == members.end() ? nullptr : &*found;
}

base::Result<PutEnvelope> parsePutBody(const QByteArray &body)
{
    const auto members = parseJsonEnvelope(body);
    if (!members)
        return invalidBody(members.error().message);
    PutEnvelope envelope;
    bool hasValue = false;
    for (const JsonMember &member : *members) {
        if (member.name == "value") {
            envelope.value = member.text.toByteArray();
            hasValue = true;
        } else if (member.name == "ttl") {
            const char first = member.text.front();
            if (first != '-' && (first < '0' || first > '9'))
                return invalidBody("its member 'ttl' must be a number of seconds");
            envelope.ttl = member.text.toByteArray();
        } else if (member.name == "kind" || member.name == "content_type") {
            return base::Error{base::ErrorCode::Invalid,
                               "The body is invalid: it cannot set the kind of a value. To keep "
                               "the kind, send only the value, with its type as Content-Type."};
        } else {
            return invalidBody("its member " + toJsonString(member.name.left(64)) +
                               " is not known here");
        }
    }
    if (!hasValue)
        return invalidBody("its member 'value' is missing");
    return envelope;
}

bool isJsonValue(QByteArrayView text)
{
    return !findJsonFault(text) && text.trimmed().size() == text.size();
}

} // namespace dynakv::text
