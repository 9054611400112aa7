// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/config/pulled_folder.h"

#include "clients/cli/config/file_replacer.h"
#include "shared/bulk/folder_source.h"

#include <QCryptographicHash>
#include <QRegularExpression>

#include <utility>
#include <vector>

namespace dynakv::cli {
namespace {

/// Each prefix has its own list, so that several of them can share a folder.
QByteArray listNameOf(const QByteArray &prefix)
{
    return ".dynakv-pull-" +
           QCryptographicHash::hash(prefix, QCryptographicHash::Sha256).toHex().left(16);
}

/// A line of the list begins with it if its file was only found equal. No path begins so.
constexpr char kEqualMark = '/';

/// Whether a folder of \a path is one of \a files.
bool isBelowFile(const QByteArray &path, const PulledFolder::Files &files)
{
    for (qsizetype end = path.indexOf('/'); end >= 0; end = path.indexOf('/', end + 1)) {
        if (files.contains(path.first(end)))
            return true;
    }
    return false;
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

/// The steps of one update.
struct PulledFolder::Work
{
    Paths unwanted = {};
    std::vector<QByteArray> differing = {};
    bool isListOutdated = false;
    Outcome outcome = {};
};

PulledFolder::PulledFolder(const QString &path, const QByteArray &prefix, Options options)
    : m_folder(QDir(path).absolutePath())
    , m_list(fileAt(listNameOf(prefix)))
    , m_options(options)
    , m_lastGood(m_folder.path(), m_list + QLatin1String(".good"))
{
}

bool PulledFolder::isPending() const
{
    return QFile::exists(m_list + QLatin1String(".pending"));
}

void PulledFolder::setPending(bool isPending) const
{
    if (isPending)
        (void)replaceAllFiles({{m_list + QLatin1String(".pending")}}, m_options.mode);
    else
        QFile::remove(m_list + QLatin1String(".pending"));
}

PulledFolder::Origin PulledFolder::origin() const
{
    QFile file(m_list + QLatin1String(".cluster"));
    if (!file.open(QIODevice::ReadOnly))
        return {};
    const QByteArrayList lines = file.readAll().split('\n');
    Origin origin{lines.front(), {lines.begin() + 1, lines.end()}};
    origin.awaited.erase(QByteArray());
    return origin;
}

base::Result<void> PulledFolder::setOrigin(const Origin &origin) const
{
    const QString name = m_list + QLatin1String(".cluster");
    QByteArray lines = origin.cluster + '\n';
    for (const QByteArray &path : origin.awaited)
        lines.append(path).append('\n');
    if (hasContent(name, lines))
        return {};
    return replaceAllFiles({{name, lines}}, m_options.mode);
}

QString PulledFolder::fileAt(const QByteArray &path) const
{
    return m_folder.path() + u'/' + QString::fromUtf8(path);
}

/// Returns the file that gets the content of \a path, so that a symbolic link stays one.
QString PulledFolder::targetOf(const QByteArray &path) const
{
    const QFileInfo file(fileAt(path));
    if (!file.isSymbolicLink())
        return file.filePath();
    return m_folder.filePath(
        QDir(m_folder.canonicalPath()).relativeFilePath(file.canonicalFilePath()));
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
    QFile file(m_list);
    if (!file.exists()) // If it was deleted, this process still knows its files.
        return {};
    m_own.clear();
    if (!file.open(QIODevice::ReadOnly))
        return base::Error{base::ErrorCode::Denied, "cannot read " + file.fileName().toUtf8() +
                                                        ": " + file.errorString().toUtf8()};
    for (const QByteArray &line : file.readAll().split('\n')) {
        const bool isEqual = line.startsWith(kEqualMark);
        m_own[line.mid(isEqual ? 1 : 0)] = isEqual ? Claim::Equal : Claim::Written;
    }
    m_own.erase(QByteArray());
    return {};
}

base::Result<void> PulledFolder::writeList() const
{
    QByteArray lines;
    for (const auto &[path, claim] : m_own)
        lines.append(claim == Claim::Equal ? 1 : 0, kEqualMark).append(path).append('\n');
    if (hasContent(m_list, lines))
        return {};
    return replaceAllFiles({{m_list, lines}}, m_options.mode);
}

void PulledFolder::findUnwanted(const Files &files, const std::optional<Paths> &only, Work &work)
{
    Paths paths = only.value_or(Paths());
    if (!only) {
        for (const auto &[path, claim] : m_own)
            paths.insert(paths.end(), path);
    }
    for (const QByteArray &path : paths) {
        const auto own = m_own.find(path);
        if (files.contains(path) || own == m_own.end())
            continue;
        if (own->second == Claim::Written && whyUnsafe(path).isEmpty() &&
            QFileInfo(fileAt(path)).isFile())
            work.unwanted.insert(path);
        else
            m_own.erase(own);
        work.isListOutdated = true;
    }
}

void PulledFolder::findDiffering(const Files &files, Work &work)
{
    for (const auto &[path, bytes] : files) {
        QByteArray why = whyUnsafe(path);
        if (why.isEmpty() && isBelowFile(path, files))
            why = "cannot create the folder, because another key has its name";
        if (why.isEmpty() && hasContent(fileAt(path), bytes)) {
            work.isListOutdated |= m_own.try_emplace(path, Claim::Equal).second;
            continue;
        }
        if (why.isEmpty() && !m_options.overwrites && !m_own.contains(path) &&
            QFileInfo(fileAt(path)).isFile())
            why = "another file has this name; move it away, or add --overwrite";
        if (why.isEmpty())
            work.differing.push_back(path);
        else
            work.outcome.faults[path] = "skipped " + path + ": " + why;
    }
}

base::Result<void> PulledFolder::saveLastGood(const Work &work) const
{
    if (!m_options.keepsLastGood || (work.unwanted.empty() && work.differing.empty()))
        return {};
    QStringList paths{m_folder.relativeFilePath(m_list)};
    for (const QByteArray &path : work.unwanted)
        paths += QString::fromUtf8(path);
    for (const QByteArray &path : work.differing)
        paths += m_folder.relativeFilePath(targetOf(path));
    return m_lastGood.save(paths);
}

void PulledFolder::removeUnwanted(Work &work)
{
    for (const QByteArray &path : work.unwanted) {
        if (QFile::remove(fileAt(path)))
            work.outcome.deleted += static_cast<qint64>(m_own.erase(path));
        else
            work.outcome.faults[path] = "cannot delete " + fileAt(path).toUtf8();
    }
}

base::Result<void> PulledFolder::writeDiffering(const Files &files, Work &work)
{
    std::vector<NewFile> newFiles;
    std::vector<std::optional<Claim>> oldClaims;
    for (const QByteArray &path : work.differing) {
        const QString target = targetOf(path);
        const QByteArray &bytes = files.at(path);
        newFiles.push_back({target, bytes, target, bytes.startsWith("#!")});
        const auto [own, isNew] = m_own.try_emplace(path, Claim::Written);
        const Claim old = std::exchange(own->second, Claim::Written);
        oldClaims.push_back(isNew ? std::nullopt : std::optional(old));
        work.isListOutdated |= oldClaims.back() != Claim::Written;
    }
    // The list comes first, so that no file is forgotten if the process ends in between.
    if (const auto written = work.isListOutdated ? writeList() : base::Result<void>(); !written)
        return written;
    const auto faults = replaceFiles(newFiles, m_options.mode);
    work.outcome.written = std::ssize(newFiles) - std::ssize(faults);
    for (const auto &[index, why] : faults) {
        const QByteArray &path = work.differing[index];
        work.outcome.faults[path] = why;
        if (oldClaims[index])
            m_own[path] = *oldClaims[index];
        else
            m_own.erase(path);
    }
    if (const auto written = faults.empty() ? base::Result<void>() : writeList(); !written)
        work.outcome.faults[QFileInfo(m_list).fileName().toUtf8()] = written.error().message;
    else
        m_listTime = QFileInfo(m_list).lastModified();
    return {};
}

base::Result<PulledFolder::Outcome> PulledFolder::update(const Files &files,
                                                         const std::optional<Paths> &only,
                                                         const std::optional<Paths> &spared)
{
    m_listTime = {};
    if (!m_folder.mkpath(QStringLiteral(".")))
        return base::Error{base::ErrorCode::Denied,
                           "cannot create the folder " + m_folder.path().toUtf8()};
    if (const auto read = only ? base::Result<void>() : readList(); !read)
        return read.error();
    Work work{.isListOutdated = !only};
    findUnwanted(files, only, work);
    for (const QByteArray &path : spared.value_or(work.unwanted))
        work.outcome.kept.insert(work.unwanted.extract(path));
    findDiffering(files, work);
    if (const auto saved = saveLastGood(work); !saved)
        return saved.error();
    // Files are deleted first, because a folder may take the name of one.
    removeUnwanted(work);
    if (const auto written = writeDiffering(files, work); !written)
        return written.error();
    return std::move(work.outcome);
}

base::Result<void> PulledFolder::takeBack()
{
    m_listTime = {};
    m_own.clear();
    return m_lastGood.restore([this](const QString &path) {
        return fileAt(path.toUtf8()) == m_list || whyUnsafe(path.toUtf8()).isEmpty();
    });
}

} // namespace dynakv::cli
