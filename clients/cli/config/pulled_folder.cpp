// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/config/pulled_folder.h"

#include "shared/base/start_thread.h"
#include "shared/bulk/folder_source.h"

#include <QCryptographicHash>
#include <QRegularExpression>
#include <QSaveFile>

#include <algorithm>
#include <mutex>
#include <vector>

namespace dynakv::cli {
namespace {

/// Each prefix has its own list, so that several of them can share a folder.
QByteArray listNameOf(const QByteArray &prefix)
{
    return ".dynakv-pull-" +
           QCryptographicHash::hash(prefix, QCryptographicHash::Sha256).toHex().left(16);
}

base::Result<void> saveFile(const QString &path, const QByteArray &bytes)
{
    QSaveFile file(path);
    if (!QDir().mkpath(QFileInfo(path).path()))
        return {base::ErrorCode::Denied, "cannot create the folder of " + path.toUtf8()};
    if (!file.open(QIODevice::WriteOnly) || file.write(bytes) != bytes.size() || !file.commit())
        return {base::ErrorCode::Denied,
                "cannot write " + path.toUtf8() + ": " + file.errorString().toUtf8()};
    return {};
}

bool hasContent(const QString &path, const QByteArray &bytes)
{
    const QFileInfo found(path);
    if (!found.isFile() || found.size() != bytes.size())
        return false;
    QFile file(path);
    return file.open(QIODevice::ReadOnly | QIODevice::Unbuffered) &&
           file.read(bytes.size() + 1) == bytes;
}

/// Calls \a work for all \a paths, on many threads: syncs that wait at the same time share the
/// work of the disk.
void inParallel(const std::vector<QByteArray> &paths,
                const std::function<void(const QByteArray &)> &work)
{
    constexpr std::size_t kThreadsMax = 32;
    const std::size_t shares = std::min(paths.size(), kThreadsMax);
    std::vector<std::thread> threads;
    for (std::size_t share = 0; share < shares; ++share) {
        const auto doShare = [&, share] {
            for (std::size_t i = paths.size() * share / shares;
                 i < paths.size() * (share + 1) / shares; ++i)
                work(paths[i]);
        };
        if (auto thread = base::startThread(doShare))
            threads.push_back(std::move(*thread));
        else
            doShare();
    }
    std::ranges::for_each(threads, &std::thread::join);
}

/// Whether the system takes \a name as the name of an ordinary file.
bool isFileName(const QString &name)
{
#ifdef Q_OS_WIN
    static const QRegularExpression special(
        QStringLiteral(R"([\x00-\x1f\\:*?"<>|]|[. ]$|^(con|prn|aux|nul|com\d|lpt\d)(\.|$))"),
        QRegularExpression::CaseInsensitiveOption);
#else
    static const QRegularExpression special(QStringLiteral(R"([\x00-\x1f])"));
#endif
    return !name.isEmpty() && !name.contains(special);
}

} // namespace

PulledFolder::PulledFolder(const QString &path, const QByteArray &prefix)
    : m_folder(QDir(path).absolutePath())
    , m_list(fileAt(listNameOf(prefix)))
{
}

bool PulledFolder::isPending() const
{
    return QFile::exists(m_list + QLatin1String(".pending"));
}

void PulledFolder::setPending(bool isPending) const
{
    if (isPending)
        (void)saveFile(m_list + QLatin1String(".pending"), {});
    else
        QFile::remove(m_list + QLatin1String(".pending"));
}

QString PulledFolder::fileAt(const QByteArray &path) const
{
    return m_folder.path() + u'/' + QString::fromUtf8(path);
}

/// Returns why \a path must not be written or deleted. Empty: it may be.
QByteArray PulledFolder::whyUnsafe(const QByteArray &path) const
{
    if (bulk::isHiddenPath(path))
        return "a part of its name begins with a dot";
    QString walked = m_folder.path();
    for (const QString &name : QString::fromUtf8(path).split(u'/')) {
        if (!path.isValidUtf8() || !isFileName(name))
            return "a file cannot have this name";
        walked += u'/' + name;
        const QFileInfo part(walked);
        if (!part.isSymLink() && !part.isJunction())
            continue;
        const QString root = m_folder.canonicalPath();
        if (!part.canonicalFilePath().startsWith(root.endsWith(u'/') ? root : root + u'/'))
            return "a symbolic link leads out of the folder";
    }
    return {};
}

bool PulledFolder::isKnown() const
{
    return m_listTime.isValid() && m_listTime == QFileInfo(m_list).lastModified();
}

base::Result<void> PulledFolder::readList()
{
    m_own.clear();
    QFile file(m_list);
    if (!file.exists())
        return {};
    if (!file.open(QIODevice::ReadOnly))
        return {base::ErrorCode::Denied,
                "cannot read " + file.fileName().toUtf8() + ": " + file.errorString().toUtf8()};
    const QByteArrayList lines = file.readAll().split('\n');
    m_own.insert(lines.begin(), lines.end());
    m_own.erase(QByteArray());
    return {};
}

base::Result<void> PulledFolder::writeList() const
{
    QByteArray lines;
    for (const QByteArray &path : m_own)
        lines.append(path).append('\n');
    return hasContent(m_list, lines) ? base::Result<void>() : saveFile(m_list, lines);
}

/// Deletes a file, and the folders that are empty without it. Returns false if there was no file.
bool PulledFolder::remove(const QByteArray &path) const
{
    if (!whyUnsafe(path).isEmpty() || !QFileInfo(fileAt(path)).isFile() ||
        !QFile::remove(fileAt(path)))
        return false;
    for (QByteArray parent = path; parent.contains('/');) {
        parent.truncate(parent.lastIndexOf('/'));
        m_folder.rmdir(fileAt(parent));
    }
    return true;
}

/// Deletes the own files among \a paths that are not in \a files.
void PulledFolder::removeUnwanted(const Files &files, const Paths &paths, Outcome &outcome)
{
    for (const QByteArray &path : paths) {
        if (files.contains(path) || !m_own.contains(path))
            continue;
        if (remove(path))
            ++outcome.deleted;
        if (QFileInfo(fileAt(path)).isFile() && whyUnsafe(path).isEmpty())
            outcome.faults[path] = "cannot delete " + fileAt(path).toUtf8();
        else
            m_own.erase(path);
    }
}

PulledFolder::Faults PulledFolder::saveAll(const Files &files, const Paths &paths) const
{
    // Depth by depth, so that it is always the file that gets a name which a folder needs too.
    std::map<qsizetype, std::vector<QByteArray>> byDepth;
    for (const QByteArray &path : paths)
        byDepth[path.count('/')].push_back(path);
    Faults faults;
    std::mutex mutex;
    const QString folder = fileAt({}); // QDir must not be used by several threads.
    for (const auto &[depth, group] : byDepth) {
        inParallel(group, [&](const QByteArray &path) {
            const auto saved = saveFile(folder + QString::fromUtf8(path), files.at(path));
            const std::scoped_lock lock(mutex);
            if (!saved)
                faults[path] = saved.error().message;
        });
    }
    return faults;
}

base::Result<PulledFolder::Outcome> PulledFolder::update(const Files &files,
                                                         const std::optional<Paths> &only)
{
    m_listTime = {};
    if (!m_folder.mkpath(QStringLiteral(".")))
        return {base::ErrorCode::Denied, "cannot create the folder " + m_folder.path().toUtf8()};
    if (const auto read = only ? base::Result<void>() : readList(); !read)
        return read.error();
    Outcome outcome;
    const std::size_t listed = m_own.size();
    // Files are deleted first, because a folder may take the name of one.
    removeUnwanted(files, only ? *only : Paths(m_own), outcome);
    const bool hasShrunk = m_own.size() < listed;
    Paths differing;
    Paths added;
    for (const auto &[path, bytes] : files) {
        if (const QByteArray why = whyUnsafe(path); !why.isEmpty()) {
            outcome.faults[path] = "skipped " + path + ": " + why;
        } else if (!hasContent(fileAt(path), bytes)) {
            differing.insert(path);
            if (m_own.insert(path).second)
                added.insert(path);
        }
    }
    // The list comes first, so that no file is forgotten if the process ends in between.
    if (!only || hasShrunk || !added.empty()) {
        if (const auto written = writeList(); !written)
            return written.error();
    }
    const Faults unsaved = saveAll(files, differing);
    outcome.written = std::ssize(differing) - std::ssize(unsaved);
    std::size_t notAdded = 0;
    for (const auto &[path, why] : unsaved) {
        outcome.faults[path] = why;
        notAdded += added.contains(path) ? m_own.erase(path) : 0;
    }
    if (const auto written = notAdded > 0 ? writeList() : base::Result<void>(); !written)
        outcome.faults[QFileInfo(m_list).fileName().toUtf8()] = written.error().message;
    else
        m_listTime = QFileInfo(m_list).lastModified();
    return outcome;
}

} // namespace dynakv::cli
