// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/connection/key_rows.h"
#include "tests/shared/client/fake_listing.h"

#include <map>
#include <vector>

namespace dynakv::test {

/// A key source that keeps requests waiting until the test answers them, in any order.
class FakeKeySource final : public admin::KeySource
{
public:
    void fetchKeys(const client::ListQuery &query, QObject *context,
                   client::Callback<base::api::KeyPage> done) override;
    /// Stores \a count numbered keys.
    void fill(int count);
    void put(const QByteArray &key) { m_table[key] = "v" + QByteArray::number(++m_versions); }
    void remove(const QByteArray &key) { m_table.erase(key); }
    /// Makes listings return \a keys instead of the stored ones.
    void setGeneratedKeys(FakeKeys keys) { m_generated = std::move(keys); }
    /// Answers the waiting request with the number \a which. Returns false if there is none.
    bool answerOne(std::size_t which = 0);
    void answerAll();
    void setFailing(bool fails) { m_fails = fails; }
    [[nodiscard]] int requests() const { return m_requests; }
    [[nodiscard]] std::size_t waiting() const { return m_waiting.size(); }
    [[nodiscard]] QByteArrayList keys() const;

private:
    struct Request
    {
        client::ListQuery query;
        client::Callback<base::api::KeyPage> done;
    };
    [[nodiscard]] base::api::KeyPage page(const client::ListQuery &query) const;

    std::map<QByteArray, QByteArray> m_table; ///< Versions by key.
    FakeKeys m_generated = {};
    std::vector<Request> m_waiting;
    int m_requests = 0;
    int m_versions = 0;
    bool m_fails = false;
};

} // namespace dynakv::test
