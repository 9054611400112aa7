// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/console/terminal.h"

#include "shared/console/exit_code.h"

#include <fcntl.h>
#ifdef _WIN32
#include <io.h>
#include <qt_windows.h>
#else
#include <poll.h>
#include <unistd.h>
#endif

namespace dynakv::console {
namespace {

constexpr qsizetype kTextCharactersMax = 4096;

bool isUnsafe(char16_t c)
{
    const bool isControl = c < 0x20 || (c >= 0x7f && c <= 0x9f);
    const bool isSeparator = c == 0x2028 || c == 0x2029;
    const bool isBidi = c == 0x061c || c == 0x200e || c == 0x200f || (c >= 0x202a && c <= 0x202e) ||
                        (c >= 0x2066 && c <= 0x2069);
    return isControl || isSeparator || isBidi;
}

/// Escapes characters that are not safe, and those in \a quoted. Keeps those in \a kept.
QByteArray escaped(QStringView text, QStringView quoted, QStringView kept)
{
    QByteArray out;
    out.reserve(text.size() + 16);
    for (qsizetype i = 0; i < text.size(); ++i) {
        const char16_t c = text[i].unicode();
        const bool isPair = QChar::isHighSurrogate(c) && i + 1 < text.size() &&
                            QChar::isLowSurrogate(text[i + 1].unicode());
        if (isPair) {
            out += text.sliced(i, 2).toUtf8();
            ++i;
        } else if ((isUnsafe(c) && !kept.contains(c)) || QChar::isSurrogate(c)) {
            out += "\\u" + QByteArray::number(uint{c}, 16).rightJustified(4, '0');
        } else {
            if (quoted.contains(c))
                out += '\\';
            out += text.sliced(i, 1).toUtf8();
        }
    }
    return out;
}

/// Cuts before it escapes, so that no escape sequence is cut.
QByteArray cutAndEscaped(QStringView text, QStringView quoted)
{
    return text.size() <= kTextCharactersMax
               ? escaped(text, quoted, {})
               : escaped(text.first(kTextCharactersMax), quoted, {}) + "...";
}

} // namespace

bool isTerminal(std::FILE *stream)
{
#ifdef _WIN32
    return ::_isatty(::_fileno(stream)) != 0;
#else
    return ::isatty(::fileno(stream)) == 1;
#endif
}

bool isBlocked([[maybe_unused]] std::FILE *stream, [[maybe_unused]] int waitMs)
{
#ifdef _WIN32
    return false;
#else
    pollfd output = {::fileno(stream), POLLOUT, 0};
    return ::poll(&output, 1, waitMs) <= 0; // A signal ends the wait too.
#endif
}

QByteArray clearScreen()
{
#ifdef _WIN32
    const HANDLE output = ::GetStdHandle(STD_OUTPUT_HANDLE);
    DWORD mode = 0;
    if (!::GetConsoleMode(output, &mode) ||
        !::SetConsoleMode(output, mode | ENABLE_VIRTUAL_TERMINAL_PROCESSING))
        return "\n";
#endif
    return qgetenv("TERM") == "dumb" ? "\n" : "\x1b[H\x1b[J";
}

void prepareStreams()
{
#ifdef _WIN32
    for (const int stream : {0, 1, 2})
        ::_setmode(stream, _O_BINARY);
#else
    for (const int stream : {0, 1, 2}) {
        // open() returns the lowest free number, and all lower streams are open here.
        if (::fcntl(stream, F_GETFD) == -1)
            (void)!::open("/dev/null", stream == 0 ? O_WRONLY : O_RDONLY);
    }
#endif
}

qint64 readInput(char *bytes, unsigned bytesMax)
{
#ifdef _WIN32
    return ::_read(0, bytes, bytesMax);
#else
    return ::read(STDIN_FILENO, bytes, bytesMax);
#endif
}

void print(std::FILE *stream, const QByteArray &text)
{
    std::fwrite(text.constData(), 1, static_cast<std::size_t>(text.size()), stream);
}

int finishOutput(int code)
{
    const bool isWritten = std::fflush(stdout) == 0 && std::ferror(stdout) == 0;
    if (isWritten || code != 0)
        return code;
    std::fputs("cannot write to standard output\n", stderr);
    return static_cast<int>(ExitCode::Io);
}

QByteArray escapedLine(QStringView text)
{
    return cutAndEscaped(text, {});
}

QByteArray escapedJson(QStringView text)
{
    return '"' + cutAndEscaped(text, u"\"\\") + '"';
}

QByteArray escapedText(QStringView text, bool hasLines)
{
    return escaped(text, {}, hasLines ? u"\n\t" : u"");
}

} // namespace dynakv::console
