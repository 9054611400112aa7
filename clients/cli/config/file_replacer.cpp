// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/config/file_replacer.h"

#include "shared/base/platform.h"
#include "shared/base/start_thread.h"

#include <QCryptographicHash>
#include <QDir>

#include <algorithm>
#include <functional>

namespace dynakv::cli {
namespace {

/// More files than this share one sync of their file system. That also waits for other programs.
constexpr std::size_t kWriterThreadsMax = 32;

/// Calls \a work for each index below \a count, on up to \a threadsMax threads.
void inParallel(std::size_t count, std::size_t threadsMax,
                const std::function<void(std::size_t)> &work)
{
    const std::size_t shares = std::min(count, threadsMax);
    std::vector<std::thread> threads;
    for (std::size_t share = 0; share < shares; ++share) {
        const auto doShare = [&, share] {
            for (std::size_t i = count * share / shares; i < count * (share + 1) / shares; ++i)
                work(i);
        };
        if (auto thread = base::startThread(doShare))
            threads.push_back(std::move(*thread));
        else
            doShare();
    }
    std::ranges::for_each(threads, &std::thread::join);
}

QString folderOf(const QString &path)
{
    return path.first(path.lastIndexOf(u'/') + 1);
}

/// Returns a hidden name. It is the same each time, so the next run replaces what a crash has left.
QString draftOf(const QString &path)
{
    const QByteArray hash = QCryptographicHash::hash(path.toUtf8(), QCryptographicHash::Sha1);
    return folderOf(path) + QLatin1String(".dynakv-new-" + hash.toHex().left(16));
}

/// Adds the right to execute for all who may read.
QFileDevice::Permissions executable(QFileDevice::Permissions mode)
{
    const auto readers = mode & (QFile::ReadOwner | QFile::ReadGroup | QFile::ReadOther);
    return mode | QFileDevice::Permissions::fromInt(readers.toInt() >> 2);
}

bool removeIfWithoutFiles(const QString &folder)
{
    const QStringList inner =
        QDir(folder).entryList(QDir::Dirs | QDir::NoDotAndDotDot | QDir::NoSymLinks);
    return std::ranges::all_of(
               inner, [&](auto &name) { return removeIfWithoutFiles(folder + u'/' + name); }) &&
           QDir().rmdir(folder);
}

/// Writes the draft of \a file. Returns why it could not, or nothing.
QByteArray writeDraft(const NewFile &file, std::optional<QFileDevice::Permissions> mode, bool syncs)
{
    constexpr auto kNew = QIODevice::WriteOnly | QIODevice::NewOnly | QIODevice::Unbuffered;
    if (QFileInfo(file.path).isDir() && !removeIfWithoutFiles(file.path))
        return "a folder has this name";
    const QFileInfo model(file.model);
    QFile draft(draftOf(file.path));
    const auto open = [&] {
        return mode || model.exists() ? draft.open(kNew, QFile::ReadOwner | QFile::WriteOwner)
                                      : draft.open(kNew);
    };
    if ((!open() && !(QFile::remove(draft.fileName()) && open())) ||
        draft.write(file.bytes) != file.bytes.size())
        return draft.errorString().toUtf8();
    if (model.exists()) {
        const bool isCopied = base::platform::copyAccess(file.model, draft.handle());
        if (const QFileInfo made(draft);
            made.ownerId() != model.ownerId() || made.groupId() != model.groupId())
            return "it would lose its owner or its group; run this command as its owner or as root";
        if (!isCopied)
            return "it would lose its access list";
    } else if (mode) {
        draft.setPermissions(*mode);
    }
    if (file.isExecutable)
        draft.setPermissions(executable(QFile::permissions(draft.fileName())));
    const auto synced =
        syncs ? base::platform::syncFile(draft.handle(), file.path) : base::Result<void>();
    return synced ? QByteArray() : synced.error().message;
}

} // namespace

std::map<std::size_t, QByteArray> replaceFiles(const std::vector<NewFile> &files,
                                               std::optional<QFileDevice::Permissions> mode)
{
    std::map<QString, QByteArray> folderFaults;
    for (const NewFile &file : files) {
        const auto [folder, isNew] = folderFaults.try_emplace(folderOf(file.path));
        if (isNew && !QDir().mkpath(folder->first))
            folder->second = "cannot create the folder of it";
    }
    // Syncs that wait at the same time share the work of the disk.
    const bool syncsEach =
        files.size() <= kWriterThreadsMax || !base::platform::canSyncFileSystem();
    const std::size_t threads =
        syncsEach ? kWriterThreadsMax : std::max(std::thread::hardware_concurrency(), 1U);
    std::vector<QByteArray> reasons(files.size());
    inParallel(files.size(), threads, [&](std::size_t i) {
        reasons[i] = folderFaults.at(folderOf(files[i].path));
        if (reasons[i].isEmpty())
            reasons[i] = writeDraft(files[i], mode, syncsEach);
    });
    const auto usable =
        std::ranges::find(folderFaults, QByteArray(), [](auto &each) { return each.second; });
    const auto synced = syncsEach || usable == folderFaults.end()
                            ? base::Result<void>()
                            : base::platform::syncFileSystem(usable->first);
    inParallel(files.size(), threads, [&](std::size_t i) {
        const QString draft = draftOf(files[i].path);
        if (reasons[i].isEmpty()) {
            const auto done = synced ? base::platform::replaceFile(draft, files[i].path) : synced;
            reasons[i] = done ? QByteArray() : done.error().message;
        }
        if (!reasons[i].isEmpty())
            QFile::remove(draft);
    });
    std::map<std::size_t, QByteArray> faults;
    for (std::size_t i = 0; i < files.size(); ++i) {
        if (!reasons[i].isEmpty())
            faults[i] = "cannot write " + files[i].path.toUtf8() + ": " + reasons[i];
    }
    return faults;
}

base::Result<void> replaceAllFiles(const std::vector<NewFile> &files,
                                   std::optional<QFileDevice::Permissions> mode)
{
    const auto faults = replaceFiles(files, mode);
    if (faults.empty())
        return {};
    return base::Error{base::ErrorCode::Denied, faults.begin()->second};
}

} // namespace dynakv::cli
