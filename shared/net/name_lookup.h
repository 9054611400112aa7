// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/return_path.h"

#include <QHostAddress>
#include <QObject>

#include <functional>
#include <map>
#include <memory>
#include <optional>

namespace dynakv::net {

/// Finds the IP addresses of host names without blocking.
///
/// Each lookup asks the system, whereas QHostInfo repeats its old answer for a minute. Each has a
/// detached thread, so a silent name server delays neither other names nor the end of the program.
/// If a name server is too slow for a dial, its last answer is used while the next lookup runs.
/// That answer also stays in use while the name server is down. A slow "unknown name" counts as an
/// outage: the system reports that if the server of a search domain is silent.
///
/// Thread: the owner's.
class NameLookup final : public QObject
{
    Q_OBJECT
public:
    /// Lookups at the same time. More of them are not started.
    static constexpr std::size_t kRunningMax = 32;

    /// An empty list if the name is unknown, and nothing if no name server has answered.
    using Addresses = std::optional<QList<QHostAddress>>;
    using Resolve = std::function<Addresses(const QByteArray &name)>;
    /// Blocks until the system answers.
    static Addresses askSystem(const QByteArray &name);

    /// A lookup that takes \a slowMs or more counts as slow.
    explicit NameLookup(Resolve resolve = askSystem, int slowMs = 1000);
    ~NameLookup() override;
    Q_DISABLE_COPY_MOVE(NameLookup)

    /// Looks \a name up, unless that is already under way. Ends with found(), or with no answer if
    /// there are too many lookups. After a slow lookup, found() also comes immediately.
    void start(const QByteArray &name);

Q_SIGNALS:
    /// \a addresses is empty if the name is unknown.
    void found(const QByteArray &name, const QList<QHostAddress> &addresses);

private:
    struct Known
    {
        QList<QHostAddress> addresses = {};
        bool isSlow = false; ///< The latest lookup was slow.
    };
    [[nodiscard]] bool isRunningLong(const QByteArray &name) const;
    void finish(const QByteArray &name, Addresses addresses);

    const Resolve m_resolve;
    const int m_slowMs;
    base::Mailbox m_mailbox;
    std::shared_ptr<base::ReturnPath> m_returnPath;
    std::map<QByteArray, qint64> m_running = {}; ///< The start of each lookup, in monotonic ms.
    std::map<QByteArray, Known> m_known = {};
};

} // namespace dynakv::net
