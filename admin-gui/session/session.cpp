// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/session/session.h"

#include "admin-gui/models/display_text.h"

namespace dynakv::admin {

using base::api::ClusterStatus;
using base::api::KeyPage;

Session::Session(QObject *parent)
    : QObject(parent)
{
    m_pollTimer.setSingleShot(true);
    connect(&m_pollTimer, &QTimer::timeout, this, &Session::poll);
}

base::Endpoint Session::nodeInUse() const
{
    return m_client ? m_client->nodeInUse() : base::Endpoint{};
}

void Session::connectTo(const base::Endpoint &node,
                        std::shared_ptr<const client::Credentials> credentials)
{
    disconnectFromCluster();
    m_client = std::make_unique<client::RestClient>(std::vector<base::Endpoint>{node});
    m_isReadOnly = false;
    m_credentials.reset();
    m_tokenRights = m_rights = security::unlimitedRights();
    renewAccess(std::move(credentials));
    connect(m_client.get(), &client::RestClient::nodeChanged, this,
            [this](const base::Endpoint &from, const base::Endpoint &to, const QByteArray &reason) {
                Q_EMIT nodeChanged(from, to, QString::fromUtf8(reason));
            });
    setState(State::Connecting);
    poll();
}

bool Session::renewAccess(std::shared_ptr<const client::Credentials> credentials)
{
    if (!m_client || !credentials || (m_credentials && credentials->token == m_credentials->token))
        return false;
    m_credentials = credentials;
    m_tokenRights = credentials->rights;
    m_client->setCredentials(std::move(credentials));
    setReadOnly(m_isReadOnly);
    return true;
}

void Session::setReadOnly(bool isOn)
{
    if (!m_client)
        return;
    m_isReadOnly = isOn;
    m_client->setReadOnly(isOn);
    m_rights = isOn ? std::make_shared<const security::Rights>(security::readOnly(*m_tokenRights))
                    : m_tokenRights;
    Q_EMIT rightsChanged();
}

std::unique_ptr<client::RestClient> Session::clientFor(const base::Endpoint &node) const
{
    auto client = std::make_unique<client::RestClient>(std::vector{node});
    client->setCredentials(m_credentials);
    client->setReadOnly(m_isReadOnly);
    client->setCluster(m_status.clusterId);
    return client;
}

void Session::disconnectFromCluster()
{
    m_pollTimer.stop();
    m_isPolling = false;
    // The client may be calling this function, so it is deleted later.
    if (m_client)
        m_client.release()->deleteLater();
    m_status = {};
    setState(State::Idle);
}

void Session::pollNow()
{
    if (m_client && !m_isPolling)
        poll();
}

void Session::useNode(const base::Endpoint &node)
{
    if (!m_client)
        return;
    m_client->use(node);
    Q_EMIT clusterUpdated();
    pollNow();
}

void Session::poll()
{
    m_pollTimer.stop();
    m_isPolling = true;
    m_client->cluster(m_client.get(), [this, asked = m_client.get()](const auto &answer) {
        if (asked == m_client.get())
            handleAnswer(answer);
    });
}

void Session::handleAnswer(const client::Answer<ClusterStatus> &answer)
{
    m_isPolling = false;
    const QString why = displaySentence(answer.failure.message);
    if (!answer.ok() && m_state == State::Connecting) {
        disconnectFromCluster();
        const bool isProtected = answer.failure.problem.code == "https_needed";
        Q_EMIT connectFailed(isProtected ? tr("This cluster is protected. Choose its access file.")
                                         : why);
        return;
    }
    m_pollTimer.start(m_pollIntervalMs);
    if (!answer.ok()) {
        setState(State::Unreachable);
        Q_EMIT stillUnreachable(why, answer.hasStatus(401));
        return;
    }
    m_status = *answer.value;
    m_client->setCluster(m_status.clusterId); // Another cluster may get one of the addresses.
    m_latencyMs = answer.latencyMs;
    setState(State::Connected);
    Q_EMIT clusterUpdated();
}

void Session::setState(State state)
{
    if (state == m_state)
        return;
    m_state = state;
    Q_EMIT stateChanged(state);
}

void Session::fetchKeys(const client::ListQuery &query, QObject *context,
                        client::Callback<KeyPage> done)
{
    if (m_client)
        m_client->keys(query, context, std::move(done));
}

} // namespace dynakv::admin
