// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/transfer/import_input.h"

#include "shared/console/stop_signals.h"
#include "shared/console/terminal.h"

#include <cerrno>
#include <tuple>

namespace dynakv::cli {
namespace {

using base::ErrorCode;
using base::Result;

/// Reads \a bytesMax bytes, or fewer if the input ends or is slow. Unavailable if a signal asks the
/// program to stop.
Result<QByteArray> readStandardInput(qint64 bytesMax, bool &hasEnded)
{
    constexpr qint64 kCollectMs = 200; // Large pieces make large batches.
    QByteArray piece(bytesMax, Qt::Uninitialized);
    qint64 length = 0;
    QDeadlineTimer deadline(QDeadlineTimer::Forever);
    // After the end, a terminal would wait for another Ctrl-D.
    while (!hasEnded && length < bytesMax && console::StopSignals::waitForInput(deadline)) {
        const qint64 count =
            console::readInput(piece.data() + length, static_cast<unsigned>(bytesMax - length));
        if (count < 0)
            return base::Error{ErrorCode::Io, "cannot read it: " + qt_error_string(errno).toUtf8()};
        if (length == 0)
            deadline.setRemainingTime(kCollectMs);
        length += count;
        hasEnded = count == 0;
    }
    if (length == 0 && !hasEnded)
        return base::Error{ErrorCode::Unavailable, "stopped"};
    return piece.left(length);
}

} // namespace

ImportInput::ImportInput(QString file, transfer::ImportFormat format)
    : m_file(std::move(file))
    , m_format(format)
    , m_rest([hasEnded = false](qint64 bytesMax) mutable {
        return readStandardInput(bytesMax, hasEnded);
    })
{
}

QByteArray ImportInput::name() const
{
    return isStandardInput() ? QByteArray("standard input") : m_file.toUtf8();
}

Result<std::unique_ptr<transfer::ImportSource>> ImportInput::open()
{
    using transfer::ImportSource;
    if (!isStandardInput())
        return ImportSource::open(base::realFileSystem(), m_file, m_format);
    const auto input = [this](qint64 bytesMax) { return m_rest(bytesMax); };
    if (isStream())
        return std::make_unique<ImportSource>(input, m_format);
    if (m_copy)
        return std::make_unique<ImportSource>(m_copy->replay(), m_format);
    if (const auto opened = m_copy.emplace().open(); !opened)
        return opened.error();
    return std::make_unique<ImportSource>(m_copy->recording(input), m_format);
}

bool ImportInput::isJudgedByEnd()
{
    QByteArray start;
    transfer::ImportSource source(
        [&](qint64 bytesMax) {
            auto piece = m_rest(bytesMax);
            if (piece)
                start += *piece;
            return piece;
        },
        m_format);
    std::ignore = source.next(); // The next reader reports an error.
    m_rest = [start, rest = m_rest](qint64 bytesMax) mutable -> Result<QByteArray> {
        const QByteArray piece = start.left(bytesMax);
        start.remove(0, piece.size());
        return piece.isEmpty() ? rest(bytesMax) : piece;
    };
    return source.isJudgedByEnd();
}

} // namespace dynakv::cli
