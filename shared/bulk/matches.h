// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/key_page.h"

#include <QByteArrayList>

#include <map>
#include <vector>

namespace dynakv::bulk {

/// The keys that a search has found, counted by folder. It needs eight bytes for each key, so there
/// can be any number of them. Folders are as deep as possible while their list stays short.
class Matches
{
public:
    static constexpr qsizetype kExamplesMax = 200;

    struct Folder
    {
        qint64 count = 0;
        QByteArrayList examples = {}; ///< Its first keys.
        bool isChosen = true;
    };

    /// All keys begin with \a root. After it, each \a delimiter ends the name of a folder.
    Matches(QByteArray root, QByteArray delimiter);

    /// Adds a key. Keys come in byte order, and each only once.
    void add(const base::api::KeyEntry &entry);
    /// Call it after the last add(), and before has().
    void finish();

    /// Returns the folders by their prefixes. The root has the keys that are in no other folder.
    [[nodiscard]] const std::map<QByteArray, Folder> &folders() const { return m_folders; }
    void choose(const QByteArray &prefix, bool isChosen);
    [[nodiscard]] qint64 count() const { return std::ssize(m_hashes); }
    [[nodiscard]] qint64 countChosen() const;
    /// Returns whether the key was added with this version.
    [[nodiscard]] bool has(const base::api::KeyEntry &entry) const;
    /// Returns whether \a key belongs to a folder that is not chosen.
    [[nodiscard]] bool isSpared(const QByteArray &key) const;

private:
    [[nodiscard]] QByteArray folderOf(const QByteArray &key) const;
    void mergeDeepestFolders();

    QByteArray m_root;
    QByteArray m_delimiter;
    int m_depth = 8; ///< The greatest number of delimiters in the name of a folder.
    std::map<QByteArray, Folder> m_folders;
    std::vector<std::size_t> m_hashes; ///< One for each key with its version.
};

} // namespace dynakv::bulk
