// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/file_system.h"
#include "shared/base/platform.h"

#include <QCoreApplication>
#include <QDir>
#include <QFile>
#include <QFileInfo>
#include <QStorageInfo>

#include <filesystem>

namespace dynakv::base {
namespace {

constexpr auto kOwnerFile = QFileDevice::ReadOwner | QFileDevice::WriteOwner;
constexpr auto kOwnerDirectory = kOwnerFile | QFileDevice::ExeOwner;

/// Largest size of one read or write. Some systems and older versions of Qt truncate longer ones.
constexpr qint64 kCallBytesMax = qint64{64} << 20;

/// Describes a failed call. Call it directly after the failure, before the error code changes.
Error fileError(const QFile &file, QByteArrayView verb)
{
    const ErrorCode code = platform::lastErrorCode();
    return {code, "cannot " + verb.toByteArray() + " " + file.fileName().toUtf8() + ": " +
                      file.errorString().toUtf8()};
}

class QtFile final : public File
{
public:
    explicit QtFile(std::unique_ptr<QFile> file)
        : m_file(std::move(file))
    {
    }

    Result<QByteArray> readAt(qint64 offset, qint64 length) override
    {
        begin();
        if (!m_file->seek(offset))
            return fileError(*m_file, "read");
        QByteArray bytes(length, Qt::Uninitialized);
        qint64 done = 0;
        while (done < length) {
            const qint64 part =
                m_file->read(bytes.data() + done, qMin(length - done, kCallBytesMax));
            if (part < 0)
                return fileError(*m_file, "read");
            if (part == 0)
                break;
            done += part;
        }
        bytes.truncate(done);
        return bytes;
    }

    Written writeAt(qint64 offset, QByteArrayView bytes) override
    {
        begin();
        Written result;
        if (!m_file->seek(offset)) {
            result.error = fileError(*m_file, "write");
            return result;
        }
        // On a full disk QFile writes fewer bytes and reports no error. The next write reports it.
        while (result.written < bytes.size()) {
            begin();
            const qint64 part =
                m_file->write(bytes.data() + result.written,
                              qMin<qint64>(bytes.size() - result.written, kCallBytesMax));
            if (part <= 0) {
                result.error = fileError(*m_file, "write");
                return result;
            }
            result.written += part;
        }
        return result;
    }

    Result<void> sync() override
    {
        return platform::syncFile(m_file->handle(), m_file->fileName());
    }
    void takeAccessOf(const QString &path) override
    {
        platform::copyAccess(path, m_file->handle());
    }
    bool isDeleted() override { return platform::isDeleted(m_file->handle()); }
    bool isAt(const QString &path) override { return platform::isAt(m_file->handle(), path); }

    Result<void> truncate(qint64 size) override
    {
        begin();
        if (!m_file->resize(size))
            return fileError(*m_file, "truncate");
        return {};
    }

    void forgetCached() override { platform::forgetCached(m_file->handle()); }

    Result<qint64> size() override { return m_file->size(); }

private:
    void begin()
    {
        m_file->unsetError();
        platform::clearLastError();
    }

    std::unique_ptr<QFile> m_file;
};

/// Accesses the real disk: reads and writes with an unbuffered QFile, syncs, locks and renames with
/// system calls. A buffered QFile would report writes as successful while up to 16 KiB are still in
/// the process, and Qt has no function that syncs a file and reports errors.
class QtFileSystem final : public FileSystem
{
public:
    Result<std::unique_ptr<File>> open(const QString &path, OpenMode mode) override
    {
        auto file = std::make_unique<QFile>(path);
        constexpr QIODevice::OpenMode flagsOf[] = {
            QIODevice::ReadOnly | QIODevice::ExistingOnly,  // Read
            QIODevice::ReadWrite | QIODevice::ExistingOnly, // ReadWrite
            QIODevice::ReadWrite | QIODevice::Truncate,     // Replace
            QIODevice::ReadWrite | QIODevice::NewOnly,      // New
        };
        const auto flags = flagsOf[static_cast<int>(mode)] | QIODevice::Unbuffered;
        const bool inherits = platform::inheritsAccess(path);
        platform::clearLastError();
        if (!(inherits ? file->open(flags) : file->open(flags, kOwnerFile)))
            return fileError(*file, "open");
        if (file->isSequential()) // Qt also says so if fstat() fails.
            return Error{ErrorCode::Io,
                         path.toUtf8() + " is not a regular file, or its disk fails"};
        return std::unique_ptr<File>(std::make_unique<QtFile>(std::move(file)));
    }

    Result<std::vector<QString>> list(const QString &directory) override
    {
        const QFileInfo info(directory);
        if (!info.exists())
            return Error{ErrorCode::NotFound, directory.toUtf8() + " does not exist"};
        if (!info.isDir())
            return Error{ErrorCode::Denied, directory.toUtf8() + " is not a directory"};
        if (!info.isReadable() || !info.isExecutable())
            return Error{ErrorCode::Denied, "cannot read " + directory.toUtf8()};
        // After any error, QDir would return an empty list, and a start would make a new data file.
        std::vector<QString> names;
        std::error_code error;
        for (std::filesystem::directory_iterator entry(info.filesystemFilePath(), error), end;
             !error && entry != end; entry.increment(error))
            names.push_back(QFileInfo(entry->path()).fileName());
        if (error)
            return Error{ErrorCode::Io,
                         "cannot read " + directory.toUtf8() + ": " + error.message().c_str()};
        return names;
    }

    Result<void> makeDirectory(const QString &directory) override
    {
        if (QFileInfo(directory).isDir())
            return {};
        const bool inherits = platform::inheritsAccess(directory);
        platform::clearLastError();
        if (inherits ? QDir().mkdir(directory) : QDir().mkdir(directory, kOwnerDirectory))
            return {};
        const ErrorCode code = platform::lastErrorCode();
        const bool hasParent = QFileInfo(directory).dir().exists();
        return Error{code, "cannot create the directory " + directory.toUtf8() +
                               (hasParent ? "" : ": the directory above it does not exist")};
    }

    Result<void> rename(const QString &from, const QString &to) override
    {
        return platform::replaceFile(from, to);
    }
    Result<void> remove(const QString &path) override
    {
        QFile file(path);
        platform::clearLastError();
        if (!file.remove())
            return fileError(file, "remove");
        return {};
    }

    Result<void> syncDirectory(const QString &directory) override
    {
        return platform::syncDirectory(directory);
    }
    Result<std::unique_ptr<FileLock>> lock(const QString &path) override
    {
        return platform::lockFile(path);
    }
    [[nodiscard]] bool canReplaceOpenFiles() const override
    {
        return platform::canReplaceOpenFiles();
    }

    Result<DiskSpace> space(const QString &directory) override
    {
        const QStorageInfo volume(directory);
        if (!volume.isValid())
            return Error{ErrorCode::Io, "cannot determine the free space of " + directory.toUtf8()};
        return DiskSpace{volume.bytesAvailable(), volume.bytesTotal()};
    }
};

} // namespace

Result<void> publish(FileSystem &files, std::unique_ptr<File> file, const QString &from,
                     const QString &to)
{
    file->takeAccessOf(to);
    if (auto synced = file->sync(); !synced)
        return synced;
    file.reset();
    if (auto renamed = files.rename(from, to); !renamed)
        return renamed;
    return files.syncDirectory(QFileInfo(to).absolutePath());
}

Result<void> writeFile(FileSystem &files, const QString &path, QByteArrayView bytes)
{
    // Another process may write the same file now.
    const QString partial =
        path + QStringLiteral(".partial-%1").arg(QCoreApplication::applicationPid());
    (void)files.remove(partial)
        .has_value(); // Of a process that was killed. Another user may own it.
    auto file = files.open(partial, FileSystem::OpenMode::New);
    if (!file)
        return file.error();
    const auto error = (*file)->writeAt(0, bytes).error;
    auto done = error ? Result<void>(*error) : publish(files, std::move(*file), partial, path);
    file->reset();
    if (!done)
        (void)files.remove(partial).has_value(); // It is useless, but harmless too.
    return done;
}

FileSystem &realFileSystem()
{
    static QtFileSystem files;
    return files;
}

} // namespace dynakv::base
