// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/text/json_fault.h"

namespace dynakv::text {
namespace {

bool isDigit(char c)
{
    return c >= '0' && c <= '9';
}

/// Returns the character at \a offset as a person would name it.
QByteArray characterAt(QByteArrayView text, qsizetype offset)
{
    if (offset >= text.size())
        return "the end";
    qsizetype size = 1;
    while (size < 4 && offset + size < text.size() &&
           (static_cast<unsigned char>(text[offset + size]) & 0xC0) == 0x80)
        ++size;
    const QByteArray character = text.sliced(offset, size).toByteArray();
    const bool isVisible = static_cast<unsigned char>(character[0]) > 0x20;
    return isVisible && character.isValidUtf8() ? '\'' + character + '\''
                                                : "the byte 0x" + character.first(1).toHex();
}

QByteArray explainEscape(char c)
{
    if (c == '\\')
        return R"(this escape does not exist; a backslash itself is written \\)";
    return c == '\n' ? R"(a line break inside quotes is written \n)"
                     : R"(a control character inside quotes is written \u00XX)";
}

} // namespace

QByteArray explain(rapidjson::ParseErrorCode error, QByteArrayView text, qsizetype offset)
{
    const char found = offset < text.size() ? text[offset] : '\0';
    const auto expected = [&](const char *what) {
        return offset > 0 && text[offset - 1] == '0' && isDigit(found)
                   ? QByteArray("a number does not begin with 0")
                   : what + (" is expected, not " + characterAt(text, offset));
    };
    switch (error) {
    case rapidjson::kParseErrorDocumentEmpty:
        return "it is empty";
    case rapidjson::kParseErrorDocumentRootNotSingular:
        return expected("the end");
    case rapidjson::kParseErrorObjectMissName:
        return expected("a name in double quotes");
    case rapidjson::kParseErrorObjectMissColon:
        return expected("':'");
    case rapidjson::kParseErrorObjectMissCommaOrCurlyBracket:
        return expected("',' or '}'");
    case rapidjson::kParseErrorArrayMissCommaOrSquareBracket:
        return expected("',' or ']'");
    case rapidjson::kParseErrorNumberMissFraction:
    case rapidjson::kParseErrorNumberMissExponent:
        return expected("a digit");
    case rapidjson::kParseErrorNumberTooBig:
        return "this number is too large: most programs would read it as infinite";
    case rapidjson::kParseErrorStringUnicodeEscapeInvalidHex:
        return R"(\u needs four hexadecimal digits)";
    case rapidjson::kParseErrorStringUnicodeSurrogateInvalid:
        return "this surrogate escape has no partner";
    case rapidjson::kParseErrorStringEscapeInvalid:
        return explainEscape(found);
    case rapidjson::kParseErrorStringMissQuotationMark:
        return expected("a closing quotation mark");
    case rapidjson::kParseErrorStringInvalidEncoding:
        // After version 1.1.0, RapidJSON reports a control character like this too.
        return static_cast<unsigned char>(found) < 0x20 ? explainEscape(found)
                                                        : "this is not valid UTF-8";
    default:
        return expected("a value");
    }
}

} // namespace dynakv::text
