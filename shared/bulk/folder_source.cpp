// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/folder_source.h"

#include "shared/base/file_system.h"
#include "shared/bulk/yaml_fault.h"
#include "shared/text/typed_value.h"

#include <QDir>
#include <QFileInfo>

#include <algorithm>

namespace dynakv::bulk {
namespace {

using base::ErrorCode;

/// Adds the files below \a folder to \a files, each with \a start before its name. \a parents are
/// the real paths of the folders above.
base::Result<void> addFiles(const QString &folder, const QString &start, QStringList parents,
                            std::vector<QString> &files)
{
    const QString real = QFileInfo(folder).canonicalFilePath();
    if (parents.contains(real))
        return {ErrorCode::Invalid, folder.toUtf8() + " is a link to a folder that contains it"};
    parents += real;
    auto names = base::realFileSystem().list(QFileInfo(folder).absoluteFilePath());
    if (!names)
        return names.error();
    std::ranges::sort(*names);
    for (const QString &name : *names) {
        const QFileInfo file(folder + u'/' + name);
        if (name.startsWith(u'.'))
            continue;
        if (file.isFile())
            files.push_back(start + name);
        else if (!file.isDir())
            return {ErrorCode::Invalid, file.filePath().toUtf8() +
                                            " is neither a file nor a folder, nor a link to one"};
        else if (auto added = addFiles(file.filePath(), start + name + u'/', parents, files);
                 !added)
            return added;
    }
    return {};
}

base::Result<client::Value> readValueFile(const QString &path)
{
    const auto file = base::realFileSystem().open(QFileInfo(path).absoluteFilePath(),
                                                  base::FileSystem::OpenMode::Read);
    const auto size = file ? (*file)->size() : file.error();
    if (size && *size > base::limits::kValueBytesMax)
        return {ErrorCode::Invalid,
                path.toUtf8() + " has more than 16 MiB, the largest possible value"};
    const auto bytes = size ? (*file)->readAt(0, *size) : size.error();
    if (!bytes)
        return bytes.error();
    const QString ending = QFileInfo(path).suffix().toLower();
    const bool isJson = ending == u"json";
    const auto fault = isJson                                  ? text::findJsonFault(*bytes)
                       : ending == u"yaml" || ending == u"yml" ? findYamlFault(*bytes)
                                                               : std::nullopt;
    if (fault)
        return {ErrorCode::Invalid, path.toUtf8() + " is not valid " + (isJson ? "JSON" : "YAML") +
                                        ". " + toText(*fault)};
    return valueOfFile(*bytes);
}

} // namespace

client::Value valueOfFile(const QByteArray &bytes)
{
    const auto json = bytes.trimmed() == "null" ? text::jsonStringFor(bytes) : text::jsonFor(bytes);
    return json ? client::Value{.bytes = *json} : client::Value{.bytes = bytes, .isRaw = true};
}

QByteArray fileOfValue(const client::Value &value)
{
    if (value.isRaw)
        return value.bytes;
    return value.bytes.startsWith('"') ? text::fromJsonString(value.bytes).value_or(QByteArray())
                                       : value.bytes + '\n';
}

bool isHiddenPath(const QByteArray &path)
{
    return path.startsWith('.') || path.contains("/.");
}

base::Result<std::vector<QString>> filesIn(const QString &folder)
{
    if (!QFileInfo(folder).isDir())
        return {ErrorCode::NotFound, folder.toUtf8() + " is not a folder"};
    std::vector<QString> files;
    if (const auto added = addFiles(QDir::cleanPath(folder), {}, {}, files); !added)
        return added.error();
    return files;
}

Source folderSource(const QString &folder, std::vector<QString> files, const QByteArray &prefix)
{
    return [folder = QDir(folder), files = std::move(files), prefix,
            next = std::size_t{0}](const client::Callback<Page> &done) mutable {
        Page page;
        for (; next < files.size() && !page.isFull(); ++next) {
            auto value = readValueFile(folder.filePath(files[next]));
            if (!value)
                return done(failedPage(value.error().message));
            page.add({prefix + files[next].toUtf8(), *std::move(value)});
        }
        page.isLast = next == files.size();
        done({std::move(page)});
    };
}

} // namespace dynakv::bulk
