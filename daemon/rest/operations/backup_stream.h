// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/http/connection.h"
#include "daemon/rest/api_context.h"
#include "daemon/storage/file_keeper.h"
#include "shared/base/task_thread.h"

#include <QTimer>

#include <functional>
#include <memory>

namespace dynakv::rest {

/// Sends a backup to a client, once it is written. The file is read on another thread, one part at
/// a time, whenever the client has taken the last one. The head names the length, so that the
/// client notices a body that was cut.
///
/// A temporary backup is removed when the client has it or leaves. If the disk cannot deliver a
/// temporary backup, the client gets one from memory, without a length.
///
/// Thread: the HTTP thread's.
class BackupStream final : public http::BodyStream
{
public:
    /// Runs a task on this thread, or drops it if the thread has ended.
    using Post = std::function<void(std::function<void()>)>;

    /// \a client owns the stream. \a files and \a reader outlive it.
    BackupStream(http::Connection &client, storage::FileKeeper &files, PendingBackup request,
                 Post post, base::TaskThread &reader);
    ~BackupStream() override;

    void onSent() override { sendNext(); }
    [[nodiscard]] bool hasEnd() const override { return true; }

private:
    void awaitBackup();
    void onOpened(std::shared_ptr<base::File> file, const base::Result<qint64> &bytes);
    void onFileFailed(const QByteArray &why);
    void sendFromMemory();
    void begin(const http::HeaderList &headers, std::optional<qint64> bytes);
    void sendNext();
    void onPartRead(const base::Result<QByteArray> &part);
    void removeTemporaryFile();

    http::Connection &m_client;
    storage::FileKeeper &m_files;
    PendingBackup m_request;
    Post m_post;
    base::TaskThread &m_reader;
    QTimer m_poll;     ///< Runs while the backup is being written.
    QTimer m_patience; ///< Runs while the file is being opened.
    std::shared_ptr<base::File> m_file = {};
    storage::FileKeeper::NextPart m_fromMemory = {}; ///< Used instead of m_file, if it is set.
    qint64 m_sentBytes = 0;
    bool m_isReading = false;
    /// Lets tasks see whether the stream still exists.
    std::shared_ptr<BackupStream *> m_self = std::make_shared<BackupStream *>(this);
};

} // namespace dynakv::rest
