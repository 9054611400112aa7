// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/operations/backup_stream.h"

#include <QLoggingCategory>

namespace dynakv::rest {
namespace {

Q_LOGGING_CATEGORY(lcBackup, "dynakv.http.backup", QtInfoMsg)

constexpr qint64 kReadBytes = 256 * 1024;
constexpr int kPollMs = 50;
constexpr int kOpenMsMax = 15'000;

} // namespace

BackupStream::BackupStream(http::Connection &client, storage::FileKeeper &files,
                           PendingBackup request, Post post, base::TaskThread &reader)
    : m_client(client)
    , m_files(files)
    , m_request(std::move(request))
    , m_post(std::move(post))
    , m_reader(reader)
{
    QObject::connect(&m_poll, &QTimer::timeout, &m_poll, [this] { awaitBackup(); });
    m_poll.start(kPollMs);
    m_patience.setSingleShot(true);
    QObject::connect(&m_patience, &QTimer::timeout, &m_patience,
                     [this] { onFileFailed("the disk does not answer"); });
}

BackupStream::~BackupStream()
{
    *m_self = nullptr;
    removeTemporaryFile();
}

void BackupStream::removeTemporaryFile()
{
    if (!std::exchange(m_request.isTemporary, false))
        return;
    if (!m_reader.start()) {
        (void)m_files.removeBackup(m_request.name);
        return;
    }
    // Removing a large file takes a while. Some systems do not remove open files.
    m_reader.post([&files = m_files, file = std::move(m_file), name = m_request.name]() mutable {
        file.reset();
        (void)files.removeBackup(name);
    });
}

void BackupStream::awaitBackup()
{
    const auto job = m_files.job(m_request.job);
    const bool isRunning = job && job->state == base::Job::State::Running;
    if (isRunning && !m_files.status().isJobStuck)
        return;
    m_poll.stop();
    if (m_request.name.isEmpty())
        return sendFromMemory();
    if (isRunning)
        return onFileFailed("the disk does not answer");
    if (job && job->state == base::Job::State::Failed)
        return onFileFailed(job->detail);
    m_patience.start(kOpenMsMax);
    if (const auto started = m_reader.start(); !started)
        return onOpened({}, started.error());
    m_reader.post([&files = m_files, name = m_request.name, self = m_self, post = m_post] {
        auto opened = files.openBackup(name);
        const auto bytes = opened ? (*opened)->size() : opened.error();
        const std::shared_ptr<base::File> file = opened ? std::move(*opened) : nullptr;
        post([self, file, bytes] {
            if (*self)
                (*self)->onOpened(file, bytes);
        });
    });
}

void BackupStream::onOpened(std::shared_ptr<base::File> file, const base::Result<qint64> &bytes)
{
    if (m_fromMemory)
        return; // Too late.
    m_patience.stop();
    if (!bytes)
        return onFileFailed(bytes.error().message);
    m_file = std::move(file);
    begin({}, *bytes);
}

void BackupStream::onFileFailed(const QByteArray &why)
{
    if (!m_request.isTemporary) {
        qCWarning(lcBackup, "a client got no backup: %s", why.constData());
        return m_client.refuseBody("The backup failed: " + why); // Destroys this.
    }
    qCWarning(lcBackup, "a backup could not be written, so it is sent from memory: %s",
              why.constData());
    removeTemporaryFile();
    sendFromMemory();
}

void BackupStream::sendFromMemory()
{
    m_fromMemory = m_files.backupFromMemory();
    begin({{"DynaKV-Backup-From", "memory"}}, std::nullopt);
}

void BackupStream::begin(const http::HeaderList &headers, std::optional<qint64> bytes)
{
    const auto self = m_self;
    m_client.beginBody(headers, bytes);
    if (*self)
        sendNext();
}

void BackupStream::sendNext()
{
    if ((!m_file && !m_fromMemory) || m_isReading || !m_client.hasRoom())
        return;
    m_isReading = true;
    if (m_fromMemory) {
        // Not at once, so that other clients get their turn. The reader may hang on the disk.
        return m_post([self = m_self] {
            if (*self)
                (*self)->onPartRead((*self)->m_fromMemory());
        });
    }
    m_reader.post([file = m_file, offset = m_sentBytes, self = m_self, post = m_post] {
        post([self, part = file->readAt(offset, kReadBytes)] {
            if (*self)
                (*self)->onPartRead(part);
        });
    });
}

void BackupStream::onPartRead(const base::Result<QByteArray> &part)
{
    m_isReading = false;
    if (!part) {
        qCWarning(lcBackup, "a client got only a part of a backup: %s",
                  part.error().message.constData());
        return m_client.leave(); // Destroys this.
    }
    if (part->isEmpty())
        return m_client.endStream(); // Destroys this.
    m_sentBytes += part->size();
    const auto self = m_self;
    m_client.sendPart(*part);
    if (*self)
        sendNext();
}

} // namespace dynakv::rest
