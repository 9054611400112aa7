// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/app/log_writer.h"

#include "daemon/app/service.h"
#include "shared/base/start_thread.h"

#include <QFile>

#include <chrono>
#include <cstdio>
#include <thread>
#include <utility>

namespace dynakv::app {

LogWriter::LogWriter(DescribeLoss describeLoss)
    : m_describeLoss(describeLoss)
{
    if (auto thread = base::startThread([this] { run(); })) {
        thread->detach();
        m_hasThread = true;
    }
}

void LogWriter::add(const QByteArray &line)
{
    const std::lock_guard lock(m_mutex);
    if (!m_hasThread) { // The node cannot start either, and must be able to say why.
        std::fputs(line.constData(), stderr);
        return;
    }
    if (m_waitingBytes + line.size() > kWaitingBytesMax) {
        ++m_lost;
        return;
    }
    m_waitingBytes += line.size();
    m_lines.push_back(line);
    m_changed.notify_all();
}

void LogWriter::flush()
{
    std::unique_lock lock(m_mutex);
    m_changed.wait_for(lock, std::chrono::milliseconds(kFlushMs),
                       [this] { return m_waitingBytes == 0; });
}

void LogWriter::run()
{
    // Not `stderr`: the end of the process would wait for its lock.
    QFile file;
    const bool isOpen = file.open(2, QIODevice::WriteOnly | QIODevice::Unbuffered);
    bool isTorn = false; // A full disk has taken only a part of the last line.
    // One call per line, so that lines of two processes on one terminal do not mix.
    const auto write = [&](const QByteArray &line) {
        const QByteArray text = isTorn ? '\n' + line : line;
        const qint64 written = isOpen ? file.write(text) : 0;
        if (written > 0)
            isTorn = text[written - 1] != '\n';
        return written == text.size();
    };
    std::unique_lock lock(m_mutex);
    while (true) {
        m_changed.wait(lock, [this] { return !m_lines.empty(); });
        const std::vector<QByteArray> lines = std::exchange(m_lines, {});
        const qsizetype bytes = m_waitingBytes;
        lock.unlock();
        qint64 lost = 0;
        for (const QByteArray &line : lines)
            lost += write(line) ? 0 : 1;
        lock.lock();
        lost += std::exchange(m_lost, 0);
        lock.unlock();
        const bool isTold = lost == 0 || write(m_describeLoss(lost));
        limitLogFile();
        lock.lock();
        m_lost += isTold ? 0 : lost;
        m_waitingBytes -= bytes;
        m_changed.notify_all();
    }
}

} // namespace dynakv::app
