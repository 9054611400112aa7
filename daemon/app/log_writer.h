// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

#include <condition_variable>
#include <mutex>
#include <vector>

namespace dynakv::app {

/// Writes log lines to standard error on a thread of its own. So the node goes on when nobody reads
/// its log: a terminal after Ctrl-S, a stuck log collector or a hanging disk.
///
/// Drops the lines that it cannot keep or write, and logs how many they were when it can write
/// again. It must live until the process ends, because its thread can be blocked forever.
///
/// Thread: any.
class LogWriter
{
public:
    /// Returns the log line that says how many lines are missing.
    using DescribeLoss = QByteArray (*)(qint64 lines);

    explicit LogWriter(DescribeLoss describeLoss);

    void add(const QByteArray &line);
    /// Waits until all lines are written, but at most kFlushMs.
    void flush();

    static constexpr qsizetype kWaitingBytesMax = qsizetype{1} << 20;
    static constexpr int kFlushMs = 1000;

private:
    [[noreturn]] void run();

    const DescribeLoss m_describeLoss;
    bool m_hasThread = false;
    std::mutex m_mutex;
    std::condition_variable m_changed;
    std::vector<QByteArray> m_lines;
    qsizetype m_waitingBytes = 0; ///< Includes the lines that the thread is writing.
    qint64 m_lost = 0;
};

} // namespace dynakv::app
