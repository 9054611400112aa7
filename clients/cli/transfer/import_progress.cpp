// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/transfer/import_progress.h"

#include "shared/text/member_reader.h"

#include <QFileInfo>
#include <QJsonDocument>
#include <QJsonObject>

#include <array>

namespace dynakv::cli {
namespace {

using base::ErrorCode;
using base::Result;
using Mode = base::FileSystem::OpenMode;

constexpr qint64 kFileBytesMax = 4096;
constexpr qint64 kForm = 1;
constexpr std::array<std::pair<const char *, qint64 WriteCounts::*>, 9> kCounts{{
    {"written", &WriteCounts::written},
    {"existing", &WriteCounts::existing},
    {"expired", &WriteCounts::expired},
    {"failed", &WriteCounts::failed},
    {"other_prefix", &WriteCounts::otherPrefix},
    {"entries", &WriteCounts::entries},
    {"same", &WriteCounts::same},
    {"deleted", &WriteCounts::deleted},
    {"conflicts", &WriteCounts::conflicts},
}};

} // namespace

QByteArray toText(WriteMode mode)
{
    return mode == WriteMode::Overwrite ? "overwrite" : "only-missing";
}

QByteArray toText(const ImportProgress &progress)
{
    QJsonObject object{{QStringLiteral("dynakv_import"), kForm},
                       {QStringLiteral("cluster_id"), QString::fromUtf8(progress.clusterId)},
                       {QStringLiteral("mode"), QString::fromUtf8(toText(progress.mode))},
                       {QStringLiteral("sha256"), QString::fromUtf8(progress.sha256)},
                       {QStringLiteral("records"), progress.records}};
    for (const auto &[name, count] : kCounts)
        object.insert(QLatin1String(name), progress.counts.*count);
    return QJsonDocument(object).toJson(QJsonDocument::Compact) + '\n';
}

Result<ImportProgress> parseImportProgress(const QByteArray &text)
{
    text::MemberReader reader(text, "import progress");
    ImportProgress progress;
    const qint64 form = reader.number("dynakv_import");
    progress.clusterId = reader.text("cluster_id");
    const QByteArray mode = reader.text("mode");
    progress.sha256 = reader.text("sha256");
    progress.records = reader.number("records");
    for (const auto &[name, count] : kCounts)
        progress.counts.*count = reader.number(name);
    if (!reader.ok())
        return reader.error();
    if (form != kForm)
        return base::Error{ErrorCode::Unsupported, "import progress: it has an unknown version"};
    for (const WriteMode each : {WriteMode::OnlyMissing, WriteMode::Overwrite}) {
        if (mode == toText(each)) {
            progress.mode = each;
            return progress;
        }
    }
    return base::Error{ErrorCode::Invalid, "import progress: its mode is unknown"};
}

ImportProgressFile::ImportProgressFile(base::FileSystem &files, const QString &importPath)
    : m_files(files)
    , m_path(QFileInfo(importPath).absoluteFilePath() + QLatin1String(".import-progress"))
{
}

Result<ImportProgress> ImportProgressFile::load()
{
    auto file = m_files.open(m_path, Mode::Read);
    if (!file)
        return file.error();
    const auto text = (*file)->readAt(0, kFileBytesMax);
    if (!text)
        return text.error();
    auto progress = parseImportProgress(*text);
    if (!progress)
        return base::Error{progress.error().code, m_path.toUtf8() + ": " +
                                                      progress.error().message +
                                                      "; remove it and start again"};
    return progress;
}

Result<void> ImportProgressFile::save(const ImportProgress &progress)
{
    return base::writeFile(m_files, m_path, toText(progress));
}

Result<void> ImportProgressFile::remove()
{
    auto removed = m_files.remove(m_path);
    if (!removed && removed.error().code == ErrorCode::NotFound)
        return {};
    return removed;
}

} // namespace dynakv::cli
