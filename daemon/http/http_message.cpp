// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/http/http_message.h"

#include <QDate>
#include <QVarLengthArray>

#include <algorithm>
#include <array>
#include <charconv>

namespace dynakv::http {
namespace {

bool hasBody(int status)
{
    return status != 204 && status != 304;
}

/// Collects texts, and appends them in one step. QByteArray::append() takes 150 instructions
/// for each.
class Pieces
{
public:
    void add(std::initializer_list<QByteArrayView> texts)
    {
        m_texts.append(texts.begin(), std::ssize(texts));
    }
    void appendTo(QByteArray &wire) const
    {
        const qsizetype before = wire.size();
        qsizetype size = before;
        for (const QByteArrayView text : m_texts)
            size += text.size();
        if (wire.capacity() < size)
            wire.reserve(std::max(size, 2 * before));
        wire.resize(size);
        char *end = wire.data() + before;
        for (const QByteArrayView text : m_texts)
            end = std::copy(text.begin(), text.end(), end);
    }

private:
    QVarLengthArray<QByteArrayView, 48> m_texts;
};

/// Writes \a number to \a digits.
QByteArrayView decimalOf(qint64 number, std::array<char, 20> &digits)
{
    return {digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), number).ptr};
}

} // namespace

QByteArrayView toText(Method method)
{
    static constexpr std::array<QByteArrayView, 7> names{"GET",    "HEAD",  "PUT",    "POST",
                                                         "DELETE", "PATCH", "OPTIONS"};
    return names.at(static_cast<std::size_t>(method));
}

QByteArrayView reasonPhrase(int status)
{
    static constexpr std::pair<int, const char *> phrases[] = {
        {100, "Continue"},
        {200, "OK"},
        {202, "Accepted"},
        {204, "No Content"},
        {304, "Not Modified"},
        {400, "Bad Request"},
        {401, "Unauthorized"},
        {403, "Forbidden"},
        {404, "Not Found"},
        {405, "Method Not Allowed"},
        {408, "Request Timeout"},
        {409, "Conflict"},
        {410, "Gone"},
        {411, "Length Required"},
        {412, "Precondition Failed"},
        {413, "Content Too Large"},
        {414, "URI Too Long"},
        {415, "Unsupported Media Type"},
        {417, "Expectation Failed"},
        {421, "Misdirected Request"},
        {429, "Too Many Requests"},
        {431, "Request Header Fields Too Large"},
        {500, "Internal Server Error"},
        {501, "Not Implemented"},
        {503, "Service Unavailable"},
        {505, "HTTP Version Not Supported"},
    };
    for (const auto &[each, phrase] : phrases) {
        if (each == status)
            return phrase;
    }
    return "Status";
}

void appendResponse(QByteArray &wire, const HttpResponse &response, const ResponseFrame &frame)
{
    std::array<char, 20> status{};
    std::array<char, 20> length{};
    Pieces pieces;
    pieces.add({"HTTP/1.1 ", decimalOf(response.status, status), " ", reasonPhrase(response.status),
                "\r\nDate: ", frame.date});
    if (frame.isEndless && !frame.isHttp10)
        pieces.add({"\r\nTransfer-Encoding: chunked"});
    else if (!frame.isEndless && hasBody(response.status))
        pieces.add({"\r\nContent-Length: ", decimalOf(response.body.size(), length)});
    if (!frame.requestId.isEmpty())
        pieces.add({"\r\nX-Request-Id: ", frame.requestId});
    if (frame.closes)
        pieces.add({"\r\nConnection: close"});
    else if (frame.isHttp10)
        pieces.add({"\r\nConnection: keep-alive"});
    if (!response.contentType.isEmpty())
        pieces.add({"\r\nContent-Type: ", response.contentType});
    for (const auto &[name, value] : response.headers)
        pieces.add({"\r\n", name, ": ", value});
    const bool sendsBody = !frame.isHead && !frame.isEndless && hasBody(response.status);
    pieces.add({"\r\n\r\n", sendsBody ? QByteArrayView(response.body) : QByteArrayView()});
    pieces.appendTo(wire);
}

QByteArray toHttpDate(qint64 unixSeconds)
{
    // QLocale would take longer than the rest of a small response.
    static constexpr char days[] = "SunMonTueWedThuFriSat";
    static constexpr char months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
    constexpr qint64 secondsPerDay = 86'400;
    constexpr qint64 epochDay = 2'440'588;         // Julian day of 1970-01-01.
    constexpr qint64 lastSecond = 253'402'300'799; // Of the year 9999: four digits of year.
    const qint64 seconds = qBound<qint64>(0, unixSeconds, lastSecond);
    const QDate date = QDate::fromJulianDay(epochDay + seconds / secondsPerDay);
    const qint64 ofDay = seconds % secondsPerDay;

    QByteArray text("day, dd mon yyyy hh:mm:ss GMT");
    char *const at = text.data();
    const auto putTwoDigits = [at](int place, qint64 number) {
        at[place] = static_cast<char>('0' + number / 10);
        at[place + 1] = static_cast<char>('0' + number % 10);
    };
    std::copy_n(days + 3 * (date.dayOfWeek() % 7), 3, at);
    putTwoDigits(5, date.day());
    std::copy_n(months + 3 * (date.month() - 1), 3, at + 8);
    putTwoDigits(12, date.year() / 100);
    putTwoDigits(14, date.year() % 100);
    putTwoDigits(17, ofDay / 3600);
    putTwoDigits(20, ofDay / 60 % 60);
    putTwoDigits(23, ofDay % 60);
    return text;
}

} // namespace dynakv::http
