// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/matches.h"

#include <QHashFunctions>

#include <algorithm>
#include <utility>

namespace dynakv::bulk {
namespace {

constexpr std::size_t kFoldersMax = 100;
/// The limit at the top level, below which there is only one count for all keys.
constexpr std::size_t kTopFoldersMax = 1000;

std::size_t hashOfVersion(const base::api::KeyEntry &entry)
{
    return qHash(QByteArray(entry.version + ' ' + entry.key), QHashSeed::globalSeed());
}

} // namespace

Matches::Matches(QByteArray root, QByteArray delimiter)
    : m_root(std::move(root))
    , m_delimiter(std::move(delimiter))
{
}

void Matches::add(const base::api::KeyEntry &entry)
{
    m_hashes.push_back(hashOfVersion(entry));
    Folder &folder = m_folders[folderOf(entry.key)];
    if (++folder.count <= kExamplesMax)
        folder.examples += entry.key;
    while (m_folders.size() > (m_depth > 1 ? kFoldersMax : kTopFoldersMax))
        mergeDeepestFolders();
}

void Matches::finish()
{
    std::ranges::sort(m_hashes);
}

void Matches::choose(const QByteArray &prefix, bool isChosen)
{
    if (const auto found = m_folders.find(prefix); found != m_folders.end())
        found->second.isChosen = isChosen;
}

qint64 Matches::countChosen() const
{
    qint64 chosen = 0;
    for (const auto &[prefix, folder] : m_folders)
        chosen += folder.isChosen ? folder.count : 0;
    return chosen;
}

bool Matches::has(const base::api::KeyEntry &entry) const
{
    return std::ranges::binary_search(m_hashes, hashOfVersion(entry));
}

bool Matches::isSpared(const QByteArray &key) const
{
    const auto found = m_folders.find(folderOf(key));
    return found != m_folders.end() && !found->second.isChosen;
}

QByteArray Matches::folderOf(const QByteArray &key) const
{
    qsizetype end = m_root.size();
    for (int level = 0; level < m_depth && !m_delimiter.isEmpty(); ++level) {
        const qsizetype at = key.indexOf(m_delimiter, end);
        if (at < 0)
            break;
        end = at + m_delimiter.size();
    }
    return key.left(end);
}

void Matches::mergeDeepestFolders()
{
    --m_depth;
    for (const auto &[prefix, folder] : std::exchange(m_folders, {})) {
        Folder &parent = m_folders[folderOf(prefix)];
        parent.count += folder.count;
        parent.examples += folder.examples;
    }
    for (auto &[prefix, folder] : m_folders) {
        std::ranges::sort(folder.examples);
        folder.examples.resize(std::min(folder.examples.size(), kExamplesMax));
    }
}

} // namespace dynakv::bulk
