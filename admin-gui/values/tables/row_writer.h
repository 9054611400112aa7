// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/values/tables/row_change.h"
#include "shared/client/redis_request.h"

#include <QObject>

namespace dynakv::admin {

class Session;

/// How the write of a RowChange has ended.
struct RowOutcome
{
    enum class Kind : quint8 {
        Written,
        Refused, ///< Not written, or perhaps written. `remedy` can overrule another client.
    };

    Kind kind = Kind::Written;
    QString text = {}; ///< What has happened, for the user. Empty for Written.
    std::optional<RowChange> remedy = {};
};

/// Writes single rows of collections with Redis commands, so that all other rows and the expiry
/// stay as they are. Each write has a condition.
///
/// Each attempt reads the collection, checks the row, and writes with If-Match. A busy writer can
/// win that race every time. So after a few attempts, the condition is only that the row itself is
/// unchanged. That takes a script, which the cluster then stores for a day.
class RowWriter final : public QObject
{
    Q_OBJECT
public:
    using Done = std::function<void(const RowOutcome &)>;

    /// Borrows the session, which must outlive the writer.
    explicit RowWriter(Session &session, QObject *parent = nullptr);

    /// Returns whether the user may change the rows of \a key. Redis commands reach only the keys
    /// of a database.
    [[nodiscard]] bool mayWrite(const QByteArray &key) const;
    /// Calls \a done at the end, unless the writer or the connection ends first.
    void write(const RowChange &change, const Done &done) { read({change, done}); }

Q_SIGNALS:
    /// An attempt has read the collection, and sends its commands now.
    void planned(bool hasVersion);

private:
    struct Job
    {
        RowChange change;
        Done done;
        int lostRaces = 0;
    };

    void read(const Job &job);
    void send(const Job &job, const RowPlan &plan, const QByteArray &version);
    void retry(const Job &job);
    void finish(const Job &job, const RowPlan &plan, const client::RedisReplies &replies);

    Session &m_session;
};

} // namespace dynakv::admin
