// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/folder_source.h"

#include "shared/base/api/amount_text.h"
#include "shared/base/file_system.h"
#include "shared/base/text_decoder.h"
#include "shared/bulk/file_value.h"
#include "shared/bulk/yaml_reader.h"

#include <QDir>
#include <QFileInfo>

#include <algorithm>

namespace dynakv::bulk {
namespace {

using base::ErrorCode;

constexpr QLatin1String kIgnoreFile(".dynakvignore");

/// Collects the files of one folder.
struct FolderWalk
{
    FolderListing listing;
    bool followsAllLinks;
    QStringList parents = {}; ///< The real paths of the open folders, the outermost first.

    base::Result<void> addFolder(const QString &start);
    base::Result<void> addIgnoreFile(const QString &start);
    [[nodiscard]] base::Result<void> checkLink(const QFileInfo &file) const;
};

base::Result<void> FolderWalk::checkLink(const QFileInfo &file) const
{
    // Hidden files such as .git/config hold secrets. A ConfigMap has its files in `..DATE`.
    static const QRegularExpression hidden(QStringLiteral(R"(/\.(?!\.|dynakvignore$))"));
    if (followsAllLinks || (!file.isSymbolicLink() && !file.isJunction()) || !file.exists())
        return {};
    const QString root = parents.first().chopped(parents.first().endsWith(u'/') ? 1 : 0);
    const QString target = file.canonicalFilePath();
    const bool isInside = target == root || target.startsWith(root + u'/');
    if (isInside && !target.sliced(root.size()).contains(hidden))
        return {};
    return base::Error{ErrorCode::Invalid,
                       file.filePath().toUtf8() + " is a link " +
                           (isInside ? "to a hidden file" : "that leads out of the folder") +
                           "; add --follow-links if you trust it, or list it in .dynakvignore"};
}

base::Result<void> FolderWalk::addIgnoreFile(const QString &start)
{
    const QFileInfo file(listing.folder + u'/' + start + kIgnoreFile);
    if (const auto checked = checkLink(file); !checked)
        return checked;
    if (!file.isFile())
        return base::Error{ErrorCode::Invalid, file.filePath().toUtf8() + " is not a file"};
    const auto bytes = readValueFile(file.filePath());
    if (!bytes)
        return bytes.error();
    const QByteArray lines = base::decodedText(*bytes);
    if (!lines.isValidUtf8() || lines.contains('\0'))
        return base::Error{ErrorCode::Invalid,
                           file.filePath().toUtf8() + " is not text; save it as UTF-8"};
    listing.ignored.add(start, QString::fromUtf8(lines));
    return {};
}

/// Adds the files of the subfolder \a start, which is empty or ends with `/`.
base::Result<void> FolderWalk::addFolder(const QString &start)
{
    const QFileInfo folder(QDir::cleanPath(listing.folder + u'/' + start));
    if (parents.contains(folder.canonicalFilePath()))
        return base::Error{ErrorCode::Invalid,
                           folder.filePath().toUtf8() + " is a link to a folder that contains it"};
    parents += folder.canonicalFilePath();
    auto names = base::realFileSystem().list(folder.absoluteFilePath());
    if (!names)
        return names.error();
    std::ranges::sort(*names);
    if (std::ranges::binary_search(*names, QString(kIgnoreFile))) {
        if (auto added = addIgnoreFile(start); !added)
            return added;
    }
    for (const QString &name : *names) {
        const QFileInfo file(folder.filePath() + u'/' + name);
        if (name.startsWith(u'.') || listing.ignored.matches(start + name, file.isDir()))
            continue;
        if (const auto checked = checkLink(file); !checked)
            return checked;
        if (file.isFile())
            listing.files.push_back(start + name);
        else if (!file.isDir())
            return base::Error{ErrorCode::Invalid,
                               file.filePath().toUtf8() +
                                   " is neither a file nor a folder, nor a link to one"};
        else if (auto added = addFolder(start + name + u'/'); !added)
            return added;
    }
    parents.removeLast();
    return {};
}

/// Returns the value of the file \a path with these \a bytes, unless its format forbids them.
base::Result<client::Value> checkedValue(const QByteArray &path, const QByteArray &bytes,
                                         const std::function<void(const QByteArray &)> &report)
{
    const QByteArray name = path.toLower();
    const bool isJson = name.endsWith(".json");
    if (!isJson && !name.endsWith(".yaml") && !name.endsWith(".yml"))
        return valueOfFile(bytes);
    const QByteArray decoded = base::decodedText(bytes);
    auto fault = isJson ? text::findJsonFault(decoded) : findYamlFault(decoded);
    if (fault && isJson) {
        const text::JsonFault strict = *std::exchange(fault, text::findJsonSyntaxFault(decoded));
        if (!fault)
            report(path + " keeps its bytes, and is no JSON value for clients. " + toText(strict));
    }
    if (fault)
        return base::Error{ErrorCode::Invalid, path + " is not valid " +
                                                   (isJson ? "JSON" : "YAML") + ". " +
                                                   toText(*fault)};
    return valueOfFile(bytes);
}

} // namespace

bool isHiddenPath(const QByteArray &path)
{
    return path.startsWith('.') || path.contains("/.");
}

base::Result<FolderListing> listFolder(const QString &folder, bool followsAllLinks)
{
    if (!QFileInfo(folder).isDir())
        return base::Error{ErrorCode::NotFound,
                           folder.toUtf8() + " is neither a folder nor a file"};
    FolderWalk walk{{QDir::cleanPath(folder)}, followsAllLinks};
    if (const auto added = walk.addFolder({}); !added)
        return added.error();
    return std::move(walk.listing);
}

Source folderSource(FolderListing listing, const QByteArray &prefix, IgnoreRules asText,
                    std::function<void(const QByteArray &)> report)
{
    return [listing = std::move(listing), prefix, asText = std::move(asText),
            report = std::move(report), next = std::size_t{0}](const auto &done) mutable {
        Page page;
        qint64 faults = 0;
        for (; next < listing.files.size() && !page.isFull(); ++next) {
            const QString &file = listing.files[next];
            const QString path = listing.folder + u'/' + file;
            const auto bytes = readValueFile(path);
            auto value = !bytes                ? bytes.error()
                         : asText.covers(file) ? exactValueOf(*bytes)
                                               : checkedValue(path.toUtf8(), *bytes, report);
            if (!value) {
                report(value.error().message);
                ++faults;
            } else if (faults == 0) { // Otherwise only the other faults are of interest.
                page.add({prefix + file.toUtf8(), *std::move(value)});
            }
        }
        if (faults > 0)
            return done(
                failedPage(base::api::countText(faults, "file") +
                           " cannot be applied. --as-text PATTERN stores templates and "
                           "JSON with comments as text, and .dynakvignore leaves files out"));
        page.isLast = next == listing.files.size();
        done({std::move(page)});
    };
}

} // namespace dynakv::bulk
