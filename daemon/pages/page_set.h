// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/record_source.h"
#include "daemon/core/data/transaction.h"
#include "daemon/pages/node.h"

#include <functional>
#include <map>
#include <set>

namespace dynakv::pages {

/// The pages that some commands read, and their changes. Only those of a transaction may change
/// any.
///
/// If a page is missing, the work goes on as if it had no entries, so that it names the other pages
/// that it needs. Its results then mean nothing, see isIncomplete().
class PageSet
{
public:
    using Find = std::function<std::optional<core::Record>(const QByteArray &key)>;

    /// Has no pages at all.
    PageSet() = default;
    /// Reads the pages that \a find returns.
    explicit PageSet(Find find);
    /// \a input must outlive this object.
    explicit PageSet(const core::TransactionInput &input);

    /// Is told of each page that is read or written, and whether it stays in memory. If it returns
    /// false, all work stops quickly.
    std::function<bool(qsizetype bytes, bool isKept)> allows = {};

    /// Whether a page was missing or damaged, or could not be changed, or the work was stopped.
    [[nodiscard]] bool isIncomplete() const { return m_isIncomplete; }
    [[nodiscard]] bool isStopped() const { return m_isStopped; }
    void fail() { m_isIncomplete = true; }
    void stop() { m_isIncomplete = m_isStopped = true; }
    /// Returns false outside a transaction, and fails then.
    bool beginChange();

    /// Returns the page of \a child with its generation in front, or a null array.
    QByteArray read(core::TreeId tree, const Child &child, bool isLeaf, bool isKept = true);
    /// \a page begins with its generation. Without more than that, the page is deleted.
    void write(core::TreeId tree, quint64 number, QByteArray page);
    /// Returns the id for a new tree, which belongs to the key \a owner.
    core::TreeId create(const QByteArray &owner);
    void setAnchor(core::TreeId tree, const core::Anchor &anchor);

    /// Returns the memory of the changes.
    [[nodiscard]] qsizetype changedBytes() const { return m_changedBytes; }
    /// Returns the space that the changes of all trees take in a commit.
    [[nodiscard]] qsizetype commitBytes() const { return m_commitBytes; }
    /// Forgets the changes of \a tree, which no root has any more.
    void drop(core::TreeId tree);
    /// Returns the changes of the \a trees, which are those that still have a root.
    [[nodiscard]] std::map<QByteArray, core::Change>
    changesOf(const std::set<core::TreeId> &trees) const;

private:
    void count(const QByteArray &key, const core::Change &change, int sign);

    core::TransactionInput::FindPage m_find = {};
    const core::TransactionInput *m_input = nullptr;
    std::map<QByteArray, core::Change> m_changes = {};
    std::set<core::TreeId> m_created = {};
    qsizetype m_changedBytes = 0;
    qsizetype m_commitBytes = 0;
    bool m_isIncomplete = false;
    bool m_isStopped = false;
};

} // namespace dynakv::pages
