// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/rest_client.h"

#include <QTest>

#include <memory>
#include <optional>
#include <vector>

namespace dynakv::test {

/// Receives one response and lets the test wait for it.
template <typename T>
class Waiter : public QObject
{
public:
    client::Callback<T> callback()
    {
        return [this](const client::Result<T> &answer) {
            ++m_calls;
            m_answer = answer;
        };
    }
    const client::Result<T> &wait()
    {
        if (!QTest::qWaitFor([this] { return m_calls > 0; }, 20'000))
            qFatal("no answer came");
        return *m_answer;
    }
    [[nodiscard]] int calls() const { return m_calls; }

private:
    int m_calls = 0;
    std::optional<client::Result<T>> m_answer;
};

/// Returns a client with a long deadline, so that a short halt of the test machine causes no
/// failover. It asks each node once.
inline std::unique_ptr<client::RestClient> clientOf(std::vector<base::Endpoint> seeds)
{
    auto client = std::make_unique<client::RestClient>(std::move(seeds));
    client->setDeadlineMs(60'000);
    client->setOneRound(true);
    return client;
}

} // namespace dynakv::test
