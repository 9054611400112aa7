// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "clients/cli/redis/redis_connection.h"
#include "clients/cli/redis/redis_source.h"
#include "clients/cli/transfer/importer.h"

#include <map>

namespace dynakv::cli {

/// The options that `import` has only for a Redis.
struct RedisImportOptions
{
    RedisTlsFiles tlsFiles = {};
    std::optional<qint64> valueBytesMax = {}; ///< Nothing: the limit of the node.
};

/// Runs `dynakv import redis://HOST`: writes the keys of a running Redis that differ in the
/// cluster. It saves no progress, because a second run skips the keys that are already there.
class RedisImporter final : public Importer
{
public:
    RedisImporter(Session &session, const TransferOptions &options, RedisUrl url,
                  const RedisImportOptions &redisOptions);

    void start();

private:
    [[nodiscard]] QByteArray withServer(const QByteArray &text) const;
    [[nodiscard]] RedisSource::Ask asker();
    bool openSource();
    void findSettings();
    void readPage(const client::Callback<bulk::Page> &done);
    void leaveBehind(const QByteArray &key, const QByteArray &why);
    /// Returns a line for each reason why keys cannot be copied.
    [[nodiscard]] QByteArrayList leftBehindLines() const;
    /// Returns a sentence about the commands that the source has run and the cluster lacks.
    [[nodiscard]] QByteArray compareCommands();

    [[nodiscard]] bool skips(const bulk::Change &change) const override;
    void show(const bulk::Change &change) override;
    void noteRefusal(qint64 line, const QByteArray &key, const QByteArray &why) override;
    void noteProgress() override { showProgress(m_keysRead, 0); }
    void finishDryRun() override;
    void finish() override;

    const RedisUrl m_url;
    const RedisImportOptions m_redisOptions;
    RedisConnection m_connection;
    std::optional<RedisSource> m_source;
    qint64 m_keysRead = 0;
    qint64 m_leftBehind = 0; ///< The number of keys that cannot be copied.
    std::map<QByteArray, qint64> m_leftByReason = {};
    QByteArray m_commandsText = {}; ///< The result of compareCommands() in a dry run.
    QByteArrayList m_settings = {}; ///< Clauses about the settings that are not copied.
};

} // namespace dynakv::cli
