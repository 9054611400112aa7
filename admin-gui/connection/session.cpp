// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/session.h"

#include "admin-gui/connection/readable_keys.h"
#include "admin-gui/connection/value_previews.h"
#include "admin-gui/widgets/display_text.h"

#include <utility>

namespace dynakv::admin {

using base::api::ClusterStatus;
using base::api::KeyPage;

namespace {

constexpr int kOverdueMs = 3000;

/// Returns why the node of \a status misses writes. Empty: it does not.
QByteArray whyOutdated(const ClusterStatus &status)
{
    const base::api::MemberStatus self = status.self();
    if (self.has("no_majority"))
        return "it is cut off from other members";
    if (self.has("disk_full") || self.has("memory_full") || self.has("file_broken"))
        return "it cannot store changes";
    return {};
}

} // namespace

Session::Session(QObject *parent)
    : QObject(parent)
{
    m_pollTimer.setSingleShot(true);
    connect(&m_pollTimer, &QTimer::timeout, this, &Session::poll);
    m_overdueTimer.setSingleShot(true);
    connect(&m_overdueTimer, &QTimer::timeout, this, [this] {
        if (m_isPolling)
            Q_EMIT overdue();
    });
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
    m_client->requestGroups();
    m_client->setOneRound(true);
    m_previews = new ValuePreviews(*m_client);
    connect(m_previews, &ValuePreviews::loaded, this, &Session::previewLoaded);
    m_isReadOnly = false;
    m_credentials.reset();
    m_tokenRights = m_rights = security::unlimitedRights();
    renewAccess(std::move(credentials));
    setMajorityWaived(false);
    connect(m_client.get(), &client::RestClient::nodeChanged, this,
            [this](const base::Endpoint &from, const base::Endpoint &to, const QByteArray &reason) {
                Q_EMIT nodeChanged(from, to, QString::fromUtf8(reason));
            });
    connect(m_client.get(), &client::RestClient::keysRead, this, &Session::keysRead);
    Q_EMIT keysRead(false);
    setState(State::Connecting);
    poll();
}

void Session::setFallback(std::vector<base::Endpoint> members, const QByteArray &cluster)
{
    std::erase(members, nodeInUse());
    m_fallback = std::move(members);
    m_fallbackCluster = cluster;
}

/// Asks the nodes of setFallback(), once. Returns false if there are none.
bool Session::useFallback()
{
    if (m_fallback.empty())
        return false;
    m_client->setCluster(m_fallbackCluster);
    m_failedNode = nodeInUse();
    m_client->setMembers(m_fallback);
    m_client->use(std::exchange(m_fallback, {}).front());
    poll();
    return true;
}

bool Session::renewAccess(std::shared_ptr<const client::Credentials> credentials)
{
    if (!m_client || !credentials ||
        (m_credentials && credentials->fileHash == m_credentials->fileHash))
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

void Session::setMajorityWaived(bool isOn)
{
    if (!m_client)
        return;
    m_client->setPolicy(
        {tr("turn on “Work without a majority” in the Connection menu").toUtf8(), isOn});
    Q_EMIT majorityWaived(isOn);
}

std::unique_ptr<client::RestClient> Session::clientFor(const base::Endpoint &node) const
{
    auto client = std::make_unique<client::RestClient>(std::vector{node});
    client->setCredentials(m_credentials);
    client->setReadOnly(m_isReadOnly);
    if (m_client)
        client->setPolicy(m_client->policy());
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
    m_chosenNode = {};
    m_fallback.clear();
    m_failedNode = {};
    m_probe.reset();
    setState(State::Idle);
    m_writes.forget();
    setPlace({});
}

void Session::setPlace(const Place &place)
{
    if (std::exchange(m_place, place) != place)
        Q_EMIT placeChanged(m_place);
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
    m_chosenNode = node;
    Q_EMIT clusterUpdated();
    pollNow();
}

void Session::poll()
{
    m_pollTimer.stop();
    m_isPolling = true;
    m_overdueTimer.start(kOverdueMs);
    m_client->cluster(m_client.get(), [this, asked = m_client.get()](const auto &answer) {
        if (asked == m_client.get())
            handleAnswer(answer);
    });
}

void Session::handleAnswer(const client::Result<ClusterStatus> &answer)
{
    m_isPolling = false;
    const QString why = displaySentence(answer.failure.message);
    m_isRefused = answer.hasStatus(401) || answer.failure.isUntrusted;
    if (!answer.ok() && m_state == State::Connecting) {
        if (answer.failure.problem.status == 0 && useFallback())
            return;
        disconnectFromCluster();
        const bool isProtected = answer.failure.problem.code == "https_needed";
        Q_EMIT connectFailed(isProtected ? tr("This cluster is protected. Choose its access file.")
                                         : why);
        return;
    }
    m_pollTimer.start(m_pollIntervalMs);
    if (!answer.ok()) {
        setState(State::Unreachable);
        Q_EMIT stillUnreachable(why, answer.failure.problem.status);
        return;
    }
    if (client::isCutOff(m_status) && !client::isCutOff(*answer.value))
        setMajorityWaived(false);
    m_status = *answer.value;
    m_latencyMs = answer.latencyMs;
    m_clockOffsetMs = m_status.timeMs == 0 ? 0 : m_status.timeMs - KeySource::nowMs();
    lookForBetterNode();
    setState(State::Connected);
    if (const base::Endpoint from = std::exchange(m_failedNode, {});
        !from.isEmpty() && from != answer.node)
        Q_EMIT nodeChanged(from, answer.node, tr("it did not answer"));
    Q_EMIT clusterUpdated();
}

/// While the node in use misses writes, asks one other node after the other, and moves to the first
/// that does not.
void Session::lookForBetterNode()
{
    const base::Endpoint from = nodeInUse();
    const QByteArray why = whyOutdated(m_status);
    auto nodes = m_client->nodes().all();
    std::erase(nodes, from);
    if (why.isEmpty() || from == m_chosenNode || nodes.empty() || m_probe)
        return;
    m_probe = clientFor(nodes[m_probeCount++ % nodes.size()]);
    m_probe->setOneRound(true);
    m_probe->cluster(this, [=, this](const client::Result<ClusterStatus> &other) {
        m_probe.release()->deleteLater();
        if (other.ok() && other.value->state == "ready" && whyOutdated(*other.value).isEmpty() &&
            from == nodeInUse() && from != m_chosenNode)
            m_client->moveTo(other.node, why);
    });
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
    client::ListQuery partial = query;
    partial.mayBePartial = true;
    partial.isShown = true;
    if (m_client)
        listReadableKeys(*m_client, *m_rights, partial, context, std::move(done));
}

void Session::fetchValues(const client::ListQuery &query, QObject *context,
                          client::Callback<client::ValuePage> done)
{
    client::ListQuery shown = query;
    shown.isShown = true;
    if (m_client)
        m_client->values(shown, context, std::move(done));
}

ValuePreview Session::previewOf(const base::api::KeyEntry &entry)
{
    return m_client ? m_previews->of(entry) : ValuePreview();
}

QString Session::accessText() const
{
    if (!isProtected() || isSecret())
        return isSecret() ? tr("secret") : QString();
    QStringList prefixes;
    for (const QByteArray &prefix : readablePrefixesOf(*m_tokenRights))
        prefixes += displayKey(prefix + '*');
    const QByteArray &name = m_tokenRights->name;
    const QString token = name.isEmpty() ? tr("token") : tr("token “%1”").arg(displayKey(name));
    return m_tokenRights->isUnlimited ? tr("%1 for everything").arg(token)
           : prefixes.isEmpty()       ? tr("%1 for monitoring").arg(token)
                                      : tr("%1 for %2").arg(token, prefixes.join(u", "));
}

} // namespace dynakv::admin
