// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/cluster_status.h"
#include "shared/client/result.h"
#include "tests/shared/client/fake_listing.h"
#include "tests/shared/client/fake_node.h"

#include <map>
#include <memory>
#include <optional>
#include <vector>

namespace dynakv::test {

/// A cluster of fake nodes that share one table. It implements the part of the REST API that the
/// client and DynaKV Admin need. It runs on the test's thread.
class FakeCluster
{
public:
    explicit FakeCluster(int nodeCount);

    FakeNode &node(int index) { return *m_nodes[static_cast<std::size_t>(index)]; }
    [[nodiscard]] base::Endpoint endpoint(int index) const;
    /// Stops the node. The others list it as down.
    void kill(int index);
    void revive(int index);
    /// Sets the state that all nodes report for this node.
    void setState(int index, const QByteArray &state);

    /// Lets the node report a problem of its own.
    void setProblem(int index, const QByteArray &code) { m_problems[index] = code; }

    /// Lets \a edit change each status before a node sends it.
    void editStatus(std::function<void(base::api::ClusterStatus &)> edit)
    {
        m_editStatus = std::move(edit);
    }

    void put(const QByteArray &key, const client::Value &value);
    void putJson(const QByteArray &key, const QByteArray &text) { put(key, {text, false, {}, {}}); }
    /// Behaviour of the key's home node, which decides about conditional writes.
    enum class Home {
        Judges,         ///< It checks the condition and answers.
        IsGone,         ///< It cannot be reached, so conditional writes are refused.
        ForgetsToAnswer ///< It stores the value, but its response is lost.
    };
    void setHome(Home home) { m_home = home; }
    /// Sets the version of a stored key, for example to an old one, as on a node that has not
    /// caught up.
    void setVersion(const QByteArray &key, const QByteArray &version)
    {
        m_table[key].version = version;
    }
    /// Lets reads of keys go to a node that is cut off, and has only the values in \a table.
    void setStaleReads(std::map<QByteArray, client::Value> table)
    {
        m_staleTable = std::move(table);
    }
    void remove(const QByteArray &key) { m_table.erase(key); }
    [[nodiscard]] const client::Value *find(const QByteArray &key) const;
    /// Makes listings return \a keys instead of the stored ones, for tests with millions of keys.
    void setGeneratedKeys(FakeKeys keys) { m_generated = std::move(keys); }
    /// Returns the number of listing requests so far.
    [[nodiscard]] int listings() const { return m_listings; }
    /// Runs \a step after each listing has been answered.
    void afterEachListing(std::function<void()> step) { m_afterListing = std::move(step); }

    /// Lets the nodes open snapshots, or answer with \a reason. By default they lack that path.
    void offerSnapshots(const QByteArray &reason = {}) { m_snapshotReason = reason; }
    void endSnapshots() { m_snapshots.clear(); }
    [[nodiscard]] int openSnapshots() const { return static_cast<int>(m_snapshots.size()); }

private:
    QByteArray answer(int index, const FakeRequest &request);
    QByteArray answerKey(const QByteArray &key, const FakeRequest &request,
                         const QByteArray &query);
    QByteArray answerPut(const QByteArray &key, const FakeRequest &request,
                         const QByteArray &query);
    QByteArray answerBatch(const QByteArray &body);
    [[nodiscard]] FakeKeys keys() const;
    QByteArray answerSnapshots(const FakeRequest &request);
    QByteArray answerListOf(const QByteArray &snapshot, const QByteArray &query);
    QByteArray answerList(const QByteArray &query, const QByteArray &headers = {});
    QByteArray answerCluster(int index) const;

    std::vector<std::unique_ptr<FakeNode>> m_nodes;
    std::vector<QByteArray> m_states;
    std::map<QByteArray, client::Value> m_table;
    std::optional<std::map<QByteArray, client::Value>> m_staleTable;
    std::map<int, QByteArray> m_problems;
    std::function<void(base::api::ClusterStatus &)> m_editStatus;
    std::function<void()> m_afterListing = [] {};
    std::optional<QByteArray> m_snapshotReason;
    std::map<QByteArray, std::map<QByteArray, client::Value>> m_snapshots;
    int m_snapshotIds = 0;
    Home m_home = Home::Judges;
    FakeKeys m_generated = {};
    int m_versions = 0;
    int m_listings = 0;
};

} // namespace dynakv::test
