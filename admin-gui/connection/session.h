// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/connection/key_rows.h"
#include "admin-gui/connection/place.h"
#include "admin-gui/connection/user_writes.h"
#include "shared/client/credentials.h"
#include "shared/client/rest_client.h"

#include <QObject>
#include <QTimer>

#include <memory>

namespace dynakv::admin {

/// The connection to a cluster, with the status of its members. Polls the status every second. If
/// no node answers, it keeps polling and so reconnects automatically. It leaves a node that no
/// longer gets the writes of the others.
class Session final : public QObject, public KeySource
{
    Q_OBJECT
public:
    enum class State : quint8 {
        Idle,        ///< Not connected.
        Connecting,  ///< Waiting for the first answer.
        Connected,   ///< A node answers.
        Unreachable, ///< No node answers any more. The last status is kept.
    };

    explicit Session(QObject *parent = nullptr);

    /// \a credentials are null for a cluster without a secret.
    void connectTo(const base::Endpoint &node,
                   std::shared_ptr<const client::Credentials> credentials = {});
    /// If the node of connectTo() does not answer, tries these \a members of \a cluster.
    void setFallback(std::vector<base::Endpoint> members, const QByteArray &cluster);
    /// Uses a renewed access file from now on. Returns false if the file has not changed.
    bool renewAccess(std::shared_ptr<const client::Credentials> credentials);
    void disconnectFromCluster();
    /// Forbids all changes, even if the token allows them.
    void setReadOnly(bool isOn);
    /// Sets client::SafetyPolicy::isWaived. That ends with the connection, or when a missing
    /// majority is back.
    void setMajorityWaived(bool isOn);
    /// Returns a client with the same rights and policy that begins at \a node.
    [[nodiscard]] std::unique_ptr<client::RestClient> clientFor(const base::Endpoint &node) const;
    /// Requests the status now instead of at the next interval.
    void pollNow();
    /// Prefers this member for all requests from now on.
    void useNode(const base::Endpoint &node);
    /// Chooses the place whose keys the window shows. Each connection begins with the REST keys.
    void setPlace(const Place &place);
    void setPollIntervalMs(int ms) { m_pollIntervalMs = ms; }

    [[nodiscard]] State state() const { return m_state; }
    /// Returns whether the state is Unreachable because the access file is no longer valid.
    [[nodiscard]] bool isRefused() const { return m_isRefused; }
    /// Returns whether the next status is late. To try all nodes can take much longer, so the state
    /// may still be Connected.
    [[nodiscard]] bool isOverdue() const { return m_isPolling && !m_overdueTimer.isActive(); }
    /// Returns whether status() is from the last second or two.
    [[nodiscard]] bool isCurrent() const { return m_state == State::Connected && !isOverdue(); }
    /// Returns whether the cluster needs an access file.
    [[nodiscard]] bool isProtected() const { return m_credentials != nullptr; }
    /// Returns whether the access file has the secret of the cluster, and not a token.
    [[nodiscard]] bool isSecret() const { return isProtected() && m_tokenRights->id == 0; }
    /// Returns `secret`, or a text such as `token for config/*`. Empty without an access file.
    [[nodiscard]] QString accessText() const;
    [[nodiscard]] bool isOpen() const { return m_client && m_state != State::Connecting; }
    /// Returns the client, or null while idle. Do not store it, because connectTo() replaces it.
    [[nodiscard]] client::RestClient *client() const { return m_client.get(); }
    [[nodiscard]] UserWrites &writes() { return m_writes; }
    [[nodiscard]] base::Endpoint nodeInUse() const;
    [[nodiscard]] const base::api::ClusterStatus &status() const { return m_status; }
    [[nodiscard]] const Place &place() const { return m_place; }
    [[nodiscard]] int latencyMs() const { return m_latencyMs; }
    /// Returns what the user may do. A cluster without a secret allows everything.
    [[nodiscard]] const security::Rights &rights() const { return *m_rights; }
    /// Returns whether the token allows a backup. A connection that is read only does.
    [[nodiscard]] bool mayBackUp() const { return m_tokenRights->mayRead({}); }
    /// Returns whether the user may change at least some keys.
    [[nodiscard]] bool mayWrite() const
    {
        return m_rights->isUnlimited || !m_rights->writePrefixes.empty();
    }

    void fetchKeys(const client::ListQuery &query, QObject *context,
                   client::Callback<base::api::KeyPage> done) override;
    void fetchValues(const client::ListQuery &query, QObject *context,
                     client::Callback<client::ValuePage> done) override;
    [[nodiscard]] ValuePreview previewOf(const base::api::KeyEntry &entry) override;
    [[nodiscard]] qint64 nowMs() const override { return KeySource::nowMs() + m_clockOffsetMs; }

Q_SIGNALS:
    void stateChanged(dynakv::admin::Session::State state);
    /// A new status arrived, or the user chose another node.
    void clusterUpdated();
    void nodeChanged(const dynakv::base::Endpoint &from, const dynakv::base::Endpoint &to,
                     const QString &reason);
    void rightsChanged();
    void placeChanged(const dynakv::admin::Place &place);
    void majorityWaived(bool isOn);
    /// See client::RestClient::keysRead(). Also emitted for a new connection.
    void keysRead(bool isStale);
    /// previewOf() knows another value now.
    void previewLoaded();
    /// isOverdue() has become true.
    void overdue();
    /// The first request failed. The state is Idle again.
    void connectFailed(const QString &why);
    /// Emitted for each attempt that fails. \a status is that of a refusal, or 0.
    void stillUnreachable(const QString &why, int status);

private:
    void poll();
    void handleAnswer(const client::Result<base::api::ClusterStatus> &answer);
    bool useFallback();
    void lookForBetterNode();
    void setState(State state);

    UserWrites m_writes;
    std::unique_ptr<client::RestClient> m_client;
    class ValuePreviews *m_previews = nullptr; ///< Belongs to the client.
    std::shared_ptr<const security::Rights> m_rights = security::unlimitedRights();
    std::shared_ptr<const security::Rights> m_tokenRights = m_rights;
    std::shared_ptr<const client::Credentials> m_credentials;
    bool m_isReadOnly = false;
    State m_state = State::Idle;
    Place m_place;
    base::api::ClusterStatus m_status;
    QTimer m_pollTimer;
    QTimer m_overdueTimer;
    int m_pollIntervalMs = 1000;
    int m_latencyMs = 0;
    bool m_isPolling = false;
    bool m_isRefused = false;
    std::vector<base::Endpoint> m_fallback;
    QByteArray m_fallbackCluster;
    base::Endpoint m_failedNode; ///< The node of connectTo(), while the fallback is tried.
    qint64 m_clockOffsetMs = 0;
    /// The node that the user has chosen. The session leaves it only if it fails.
    base::Endpoint m_chosenNode;
    std::unique_ptr<client::RestClient> m_probe; ///< Asks whether another node is better.
    std::size_t m_probeCount = 0;
};

} // namespace dynakv::admin
