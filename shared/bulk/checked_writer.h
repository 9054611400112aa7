// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/bulk/change_writer.h"
#include "shared/bulk/planner.h"

#include <QPointer>

namespace dynakv::bulk {

/// Writes one page of changes, each only if its key is as expected, and tells what became of each.
///
/// It compares with a Planner and writes with a ChangeWriter. If a condition has failed or the
/// outcome of a write is unknown, it compares again. So it goes on after the death of a node.
class CheckedWriter final : public QObject
{
public:
    enum class Fate : quint8 {
        Unknown,    ///< An error came first.
        Written,    ///< The key is as wanted now.
        Unneeded,   ///< The key was already as wanted.
        Unexpected, ///< The key has another version, and was left alone.
    };
    struct Write
    {
        QByteArray key = {};
        std::optional<client::Value> value = {}; ///< Nothing: a delete.
        QByteArray version = {};                 ///< The expected one. Empty: the key is missing.
        Fate fate = Fate::Unknown;
    };
    struct Error
    {
        QByteArray why = {};    ///< Empty if there was no error.
        QByteArray key = {};    ///< Empty if it is not about one key.
        bool isInDoubt = false; ///< Keys with Fate::Unknown may have been written.
    };
    using Done = std::function<void(const std::vector<Write> &, const Error &)>;

    /// \a client outlives the writer. \a wallMs returns the Unix time.
    CheckedWriter(client::RestClient &client, std::function<qint64()> wallMs);

    /// \a writes are in byte order, and either all puts or all deletes. \a done gets them with
    /// their fates. Call it again only from \a done or later.
    void write(std::vector<Write> writes, Done done);
    /// From now on, fails instead of waiting for a cluster that refuses writes.
    void stopWaiting();

private:
    void compare();
    void send(const Page &compared);
    void settle();
    void finish();

    client::RestClient &m_client;
    std::function<qint64()> m_wallMs;
    std::vector<Write> m_writes;
    Done m_done;
    Error m_error;
    int m_round = 0;
    std::vector<Write *> m_open; ///< The writes that are being compared or sent.
    QSet<QByteArray> m_failed;   ///< The keys among them whose write a node has refused.
    QPointer<ChangeWriter> m_writer;
    QByteArray m_pauseReason; ///< Why `m_writer` has had to wait.
    bool m_mayWait = true;
};

} // namespace dynakv::bulk
