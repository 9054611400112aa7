// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "clients/cli/redis/redis_reply.h"
#include "shared/base/limits.h"
#include "shared/bulk/planner.h"

#include <deque>
#include <functional>
#include <map>
#include <span>

namespace dynakv::cli {

/// Reads the keys of a running Redis as pages for the planner. It sends only commands that read.
///
/// It asks for the type and the size of each key before its value. So Redis does not have to send
/// a value that is far too large, and each value can be read with one command, which is atomic.
class RedisSource
{
public:
    /// Sends a pipeline, see RedisConnection::ask().
    using Ask = std::function<base::Result<std::vector<RedisReply>>(
        const std::vector<QByteArrayList> &commands, qint64 replyBytesMax)>;
    /// Gets each key that exists in Redis and cannot be copied, with the reason as a clause.
    using Leave = std::function<void(const QByteArray &key, const QByteArray &why)>;

    struct Options
    {
        std::optional<int> database = {}; ///< Nothing: all databases.
        QByteArray prefix = {};           ///< Only the keys that begin with it in the cluster.
        qint64 valueBytesMax = base::limits::kValueBytesDefault;
        bool hasLargeCollections = false; ///< That limit does not count for a whole collection.
    };

    RedisSource(Ask ask, Options options, Leave leave);

    /// Finds the databases. \a clusterTime returns the Unix time of the cluster in ms. Fails with
    /// Unsupported if the server says that its data is not current or not complete.
    base::Result<void> open(const std::function<qint64()> &clusterTime);
    /// Returns the next page. It can be empty, even if more pages follow. Fails if the server would
    /// be refused by now, or has begun to serve other data.
    base::Result<bulk::Page> next();

    /// Returns the commands that programs have sent to the server, in lower case, with the numbers
    /// of their calls. It leaves out those that replicas or an import send by themselves.
    base::Result<std::map<QByteArray, qint64>> usedCommands();

    /// Returns whether \a key of the cluster belongs to a database that is imported.
    [[nodiscard]] bool covers(const QByteArray &key) const;
    /// Returns the databases that are imported, as open() has found them.
    [[nodiscard]] const std::vector<int> &databases() const { return m_imported; }
    /// Returns the time that is added to each expiry, because the clock of Redis is wrong by it.
    [[nodiscard]] qint64 clockShiftMs() const { return m_clockShiftMs; }

    static QByteArray prefixOf(int database);
    /// Returns whether a key can begin with both \a a and \a b.
    static bool overlap(const QByteArray &a, const QByteArray &b);

private:
    struct Type;
    struct Key
    {
        QByteArray name = {};
        const Type *type = nullptr;
        qint64 length = 0; ///< The bytes of a string, or the entries of a collection.
        qint64 bytes = 0;  ///< The expected size of the reply with its value.
    };
    using Keys = std::deque<Key>;

    /// Sends one command, and fails if its reply is an error.
    base::Result<RedisReply> call(const QByteArrayList &command);
    /// Returns the reply to INFO, unless it says that the server cannot be imported.
    base::Result<QByteArray> checkedInfo();
    base::Result<void> findDatabases();
    base::Result<void> scan();
    /// Sends the command of each pending key, and drops the keys for which \a keeps returns false.
    /// A key with an empty command stays.
    base::Result<void> filter(const std::function<QByteArrayList(const Key &)> &commandOf,
                              const std::function<bool(Key &, const RedisReply &)> &keeps);
    base::Result<void> readTypes();
    [[nodiscard]] qint64 bytesMaxOf(bool isCollection) const;
    base::Result<void> readSizes();
    base::Result<bulk::Page> readValues();
    /// \a replies are those of one key in readValues(). Returns nothing if it cannot be copied.
    std::optional<client::Value> valueOf(const Key &key, std::span<const RedisReply> replies);
    /// Returns whether no field expires, by the reply to HTTL. Otherwise it reports \a key.
    bool hasLastingFields(const Key &key, const RedisReply &ttls);
    /// These report a key that cannot be copied, and return false.
    bool leave(const Key &key, const QByteArray &why);
    bool leaveTooLarge(const Key &key);
    bool leaveFailed(const Key &key, const RedisReply &error);

    const Ask m_ask;
    const Options m_options;
    const Leave m_leave;
    std::vector<int> m_imported;
    std::deque<int> m_databases;        ///< The databases whose scan has not begun.
    int m_database = 0;                 ///< The selected database.
    std::optional<QByteArray> m_cursor; ///< Nothing between two databases.
    Keys m_pending;                     ///< The scanned keys whose values are not read yet.
    std::function<qint64()> m_clusterTime;
    bool m_hasTime = false;        ///< The server answers TIME.
    bool m_hasExpireTime = false;  ///< The server knows PEXPIRETIME, which came in Redis 7.
    bool m_hasFieldExpiry = false; ///< The server knows HTTL, which came in Redis 7.4.
    QByteArray m_origin;           ///< Says whose data the server had at the start.
    qint64 m_clockShiftMs = 0;
};

} // namespace dynakv::cli
