// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "clients/cli/redis/redis_connection.h"
#include "clients/cli/redis/redis_source.h"
#include "clients/cli/transfer/plan_output.h"
#include "clients/cli/transfer/transfer_command.h"

#include <deque>
#include <map>

namespace dynakv::cli {

/// The options that `import` has only for a Redis.
struct RedisImportOptions
{
    RedisTlsFiles tlsFiles = {};
    std::optional<qint64> valueBytesMax = {}; ///< Nothing: the default of the nodes.
};

/// Runs `dynakv import redis://HOST`: writes the keys of a running Redis that differ in the
/// cluster. It saves no progress, because a second run skips the keys that are already there.
class RedisImporter final : public TransferCommand
{
public:
    RedisImporter(Session &session, const TransferOptions &options, RedisUrl url,
                  const RedisImportOptions &redisOptions);

    void start();

private:
    [[nodiscard]] QByteArray withServer(const QByteArray &text) const;
    bool askCluster();
    bool openSource();
    void pump();
    void planMore();
    void readPage(const client::Callback<bulk::Page> &done);
    /// Counts what the writer would do with \a change.
    void preview(const bulk::Change &change);
    void leaveBehind(const QByteArray &key, const QByteArray &why);
    /// Returns a line for each reason why keys cannot be copied.
    [[nodiscard]] QByteArrayList leftBehindLines() const;
    /// Returns a sentence about the commands that the source has run and the cluster lacks.
    [[nodiscard]] QByteArray compareCommands();
    void finishDryRun();
    void finish();

    Session &m_session;
    const RedisUrl m_url;
    const RedisTlsFiles m_tlsFiles;
    RedisConnection m_connection;
    RedisSource m_source;
    bulk::Planner m_planner;
    qint64 m_clusterBootMs = 0; ///< The Unix time of the cluster minus sinceBootMs().
    bulk::ChangeWriter m_writer;
    std::optional<qint64> m_freeBytes;  ///< Nothing if a member has no memory limit.
    std::deque<bulk::Change> m_planned; ///< The changes that the writer has not got yet.
    bool m_isPlanning = false;
    bool m_isRead = false; ///< The planner has yielded its last page.
    qint64 m_keysRead = 0;
    PlanCounts m_previewed = {};
    qint64 m_neededBytes = 0; ///< The memory that the previewed changes add.
    qint64 m_leftBehind = 0;  ///< The number of keys that cannot be copied.
    std::map<QByteArray, qint64> m_leftByReason = {};
    QByteArray m_commandsText = {}; ///< The result of compareCommands() in a dry run.
};

} // namespace dynakv::cli
