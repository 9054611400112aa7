// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/config/last_good_files.h"

#include "clients/cli/config/file_replacer.h"
#include "shared/base/file_system.h"
#include "shared/bulk/file_value.h"

#include <QDir>

namespace dynakv::cli {
namespace {

constexpr auto kOnlyForOwner = QFile::ReadOwner | QFile::WriteOwner;

/// Adds a copy of the file \a from, with its owner and its mode, to \a files.
base::Result<void> addCopy(const QString &from, const QString &to, std::vector<NewFile> &files)
{
    auto bytes = bulk::readValueFile(from);
    if (!bytes)
        return bytes.error();
    files.push_back({to, *std::move(bytes), from});
    return {};
}

} // namespace

LastGoodFiles::LastGoodFiles(QString root, QString copies)
    : m_root(std::move(root))
    , m_copies(std::move(copies))
{
}

QString LastGoodFiles::copyOf(qsizetype line) const
{
    return m_copies + u'/' + QString::number(line);
}

base::Result<void> LastGoodFiles::save(const QStringList &paths) const
{
    discard();
    if (const auto made = base::realFileSystem().makeDirectory(m_copies); !made)
        return made;
    std::vector<NewFile> copies;
    for (qsizetype line = 0; line < paths.size(); ++line) {
        const QString file = m_root + u'/' + paths[line];
        if (!QFileInfo(file).isFile())
            continue;
        if (const auto added = addCopy(file, copyOf(line), copies); !added)
            return added;
    }
    if (const auto saved = replaceAllFiles(copies, kOnlyForOwner); !saved)
        return saved;
    return replaceAllFiles({{index(), paths.join(u'\n').toUtf8()}}, kOnlyForOwner);
}

base::Result<void> LastGoodFiles::restore(const std::function<bool(const QString &)> &isSafe) const
{
    if (!QFile::exists(index()) || QFileInfo(m_copies).isSymbolicLink())
        return {};
    const auto lines = bulk::readValueFile(index());
    if (!lines)
        return lines.error();
    const QStringList paths = QString::fromUtf8(*lines).split(u'\n');
    std::vector<NewFile> files;
    // The new files are deleted first, because an old file may need the name of their folder.
    for (qsizetype line = 0; line < paths.size(); ++line) {
        const QString file = m_root + u'/' + paths[line];
        if (!isSafe(paths[line]) || QFileInfo(copyOf(line)).isSymbolicLink())
            continue;
        if (QFile::exists(copyOf(line))) {
            if (const auto added = addCopy(copyOf(line), file, files); !added)
                return added;
        } else if (QFileInfo(file).isFile() && !QFile::remove(file)) {
            return base::Error{base::ErrorCode::Denied, "cannot delete " + file.toUtf8()};
        }
    }
    const auto restored = replaceAllFiles(files, kOnlyForOwner);
    if (restored)
        discard();
    return restored;
}

void LastGoodFiles::discard() const
{
    if (QFileInfo(m_copies).isSymbolicLink())
        return;
    QFile::remove(index());
    QDir(m_copies).removeRecursively();
}

} // namespace dynakv::cli
