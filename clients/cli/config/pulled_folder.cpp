// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/config/pulled_folder.h"

#include "shared/bulk/folder_source.h"

#include <QCryptographicHash>
#include <QRegularExpression>
#include <QSaveFile>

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
    QFile file(path);
    return QFileInfo(path).isFile() && file.size() == bytes.size() &&
           file.open(QIODevice::ReadOnly) && file.readAll() == bytes;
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
    const QString root = m_folder.canonicalPath();
    QString walked = m_folder.path();
    for (const QString &name : QString::fromUtf8(path).split(u'/')) {
        if (!path.isValidUtf8() || !isFileName(name))
            return "a file cannot have this name";
        walked += u'/' + name;
        const QFileInfo part(walked);
        if ((part.exists() || part.isSymLink()) &&
            !part.canonicalFilePath().startsWith(root.endsWith(u'/') ? root : root + u'/'))
            return "a symbolic link leads out of the folder";
    }
    return {};
}

base::Result<PulledFolder::Paths> PulledFolder::readList() const
{
    QFile file(m_list);
    if (!file.exists())
        return Paths();
    if (!file.open(QIODevice::ReadOnly))
        return {base::ErrorCode::Denied,
                "cannot read " + file.fileName().toUtf8() + ": " + file.errorString().toUtf8()};
    const QByteArrayList lines = file.readAll().split('\n');
    Paths paths(lines.begin(), lines.end());
    paths.erase(QByteArray());
    return paths;
}

base::Result<void> PulledFolder::writeList(const Paths &paths) const
{
    QByteArray lines;
    for (const QByteArray &path : paths)
        lines += path + '\n';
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

base::Result<PulledFolder::Outcome> PulledFolder::update(const Files &files)
{
    if (!m_folder.mkpath(QStringLiteral(".")))
        return {base::ErrorCode::Denied, "cannot create the folder " + m_folder.path().toUtf8()};
    const auto before = readList();
    if (!before)
        return before.error();
    Outcome outcome;
    Paths own;
    // Files are deleted first, because a folder may take the name of one.
    for (const QByteArray &path : *before) {
        if (files.contains(path)) {
            own.insert(path);
        } else if (remove(path)) {
            ++outcome.deleted;
        } else if (QFileInfo(fileAt(path)).isFile() && whyUnsafe(path).isEmpty()) {
            own.insert(path);
            outcome.faults.push_back("cannot delete " + fileAt(path).toUtf8());
        }
    }
    Paths differing;
    for (const auto &[path, bytes] : files) {
        if (const QByteArray why = whyUnsafe(path); !why.isEmpty())
            outcome.faults.push_back("skipped " + path + ": " + why);
        else if (!hasContent(fileAt(path), bytes))
            differing.insert(path);
    }
    // The list comes first, so that no file is forgotten if the process ends in between.
    Paths planned = own;
    planned.insert(differing.begin(), differing.end());
    if (const auto listed = writeList(planned); !listed)
        return listed.error();
    for (const QByteArray &path : differing) {
        if (const auto saved = saveFile(fileAt(path), files.at(path)); !saved) {
            outcome.faults.push_back(saved.error().message);
        } else {
            own.insert(path);
            ++outcome.written;
        }
    }
    if (const auto listed = writeList(own); !listed)
        outcome.faults.push_back(listed.error().message);
    return outcome;
}

} // namespace dynakv::cli
