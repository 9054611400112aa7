// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/locks/lease.h"

#include "clients/cli/keys/value_text.h"
#include "clients/cli/output.h"
#include "shared/client/result_reader.h"
#include "shared/client/event_reader.h"

#include <QRandomGenerator>
#include <QUuid>

#include <algorithm>
#include <utility>

namespace dynakv::cli {
namespace {

constexpr qint64 kRenewPercent = 20;
/// A new lease that is older than this is renewed before it is used.
constexpr qint64 kFreshPercent = 40;
/// Interval of reads while waiting, because the watched node may be cut off.
constexpr int kLockPollMs = 3000;
constexpr int kLockSpreadMsMax = 500;
constexpr int kLockRetryMs = 250;
constexpr int kLockMembersMs = 60'000;
/// Time for the cluster to answer a client that does not wait for the lock.
constexpr qint64 kNoWaitPatienceMs = 15'000;

bool isMismatch(const Response &response)
{
    return (response.status == 404 || response.status == 412) && !response.requestId.isEmpty();
}

/// Returns whether the lock \a key may be free after \a event.
bool seemsFreeAfter(const client::Event &event, const QByteArray &key, bool before)
{
    if (event.name == "reset")
        return true;
    const auto data = text::parseJsonObject(event.data);
    return data && bytesMember(*data, "key") == key ? event.name != "put" : before;
}

} // namespace

Lease::Lease(const Access &access, LeaseOptions options)
    : m_options(std::move(options))
    , m_value(R"({"holder":)" + text::toJsonString(m_options.holder) + R"(,"id":")" +
              QUuid::createUuid().toByteArray(QUuid::Id128) + R"("})")
    , m_startMs(m_options.clockMs())
    , m_client(makeClient(access))
{
    m_next.setSingleShot(true);
    connect(&m_next, &QTimer::timeout, this, &Lease::sendNext);
    connect(&m_members, &QTimer::timeout, this,
            [this] { m_client->cluster(this, [](const auto &) {}); });
    // A renewal has half of the TTL before the command must stop, and asks three nodes in that
    // time.
    m_client->setDeadlineMs(
        static_cast<int>(std::clamp<qint64>(m_options.ttlSeconds * 500, 3000, 15'000)));
}

void Lease::acquire()
{
    m_members.start(kLockMembersMs);
    m_client->cluster(this, [this](const client::Result<base::api::ClusterStatus> &answer) {
        if (answer.ok() && answer.value->state == "left") {
            Q_EMIT failed(failAsLeft(answer.node));
            return;
        }
        m_hasReachedNode = answer.ok();
        sendNext();
    });
}

void Lease::release()
{
    m_state = State::Releasing;
    // A request that is under way may still take the lock, so its response comes first.
    if (m_next.isActive())
        m_next.start(0);
}

qint64 Lease::usedPercent() const
{
    return (m_options.clockMs() - m_confirmedMs) / (m_options.ttlSeconds * 10);
}

QByteArray Lease::renewalProblem() const
{
    return m_failures > 0 ? m_problem : "no node answered, or this process was paused";
}

void Lease::sendNext()
{
    client::Request request{.method = Method::Get, .target = client::keyTarget(m_options.key)};
    if (!m_version.isEmpty()) {
        request.ifMatch = '"' + m_version + '"';
        request.isRepeatable = true;
        if (m_state == State::Releasing) {
            request.method = Method::Delete;
            return send(request, &Lease::onDeleted);
        }
        request.method = Method::Patch;
        addParameter(request.target, "ttl", QByteArray::number(m_options.ttlSeconds));
        send(request, &Lease::onRenewed);
    } else if (m_state == State::Releasing) {
        Q_EMIT released();
    } else if (std::exchange(m_seemsFree, false)) {
        request = client::putRequest(m_options.key,
                                     {.bytes = m_value, .ttlSeconds = m_options.ttlSeconds});
        request.ifNoneMatch = "*";
        send(request, &Lease::onCreated);
    } else {
        send(request, &Lease::onRead);
    }
}

void Lease::send(client::Request request, Handler handler)
{
    addParameter(request.target, request.isWrite() ? "w" : "r", "quorum");
    if (m_state != State::Releasing)
        request.isAbandoned = [this] { return m_state == State::Releasing; };
    m_sentMs = m_options.clockMs();
    m_client->ask(std::move(request), this, [this, handler](const Response &response) {
        m_hasReachedNode = m_hasReachedNode || !response.requestId.isEmpty();
        m_mayBeStored |= handler == &Lease::onCreated && response.failure.outcomeUnknown;
        if (!isDone(response) && !isMismatch(response) && handler != &Lease::onDeleted)
            return onFailure(response);
        if (response.status != 404) // Otherwise the write that follows decides.
            m_failures = 0;
        (this->*handler)(response);
    });
}

void Lease::onCreated(const Response &response)
{
    if (!isDone(response)) {
        m_spreadMs = std::min(m_spreadMs * 2, kLockSpreadMsMax);
        // A read shows who has it, and whether it is a lock.
        return m_mayBeStored || !std::exchange(m_hasReadKey, true) ? m_next.start(0)
                                                                   : waitForRelease();
    }
    const auto receipt = client::readReceipt(response);
    if (!receipt) {
        Q_EMIT failed(failToRead(response, receipt.error()));
        return;
    }
    m_version = receipt->version;
    confirm();
}

void Lease::onRead(const Response &response)
{
    if (!isDone(response))
        m_seemsFree = true;
    else if (const auto value = client::readValue(response); value && value->bytes == m_value)
        m_version = value->version; // Its age is unknown, so a renewal must confirm it.
    else
        return value && value->ttlSeconds == 0 ? onPermanentKey() : waitForRelease();
    m_next.start(0);
}

/// A person may have set the key to keep the command from running, so the wait goes on.
void Lease::onPermanentKey()
{
    if (!std::exchange(m_hasNotedPermanentKey, true) && !console::isBlocked(stderr))
        printNote(m_options.key + " is no lock: it has a value that will never expire. Choose "
                                  "another key, or delete this one");
    waitForRelease();
}

void Lease::onRenewed(const Response &response)
{
    if (isDone(response))
        return confirm();
    m_version.clear();
    if (m_state == State::Holding)
        Q_EMIT lost();
    else
        m_next.start(0);
}

void Lease::onDeleted(const Response &response)
{
    if (!isDone(response) && !isMismatch(response))
        printNote("cannot release the lock, so it stays until it expires: " +
                  response.failure.message);
    // The other clients leave a lock free for 0.4 s after each 2 s, so that a loop cannot keep it.
    // This program remembers no earlier run, so it pauses as often on average.
    constexpr int kTurnMs = 2000;
    constexpr int kFreeMs = 400;
    const bool pauses = m_acquiredMs && QRandomGenerator::global()->bounded(kTurnMs) <
                                            m_options.clockMs() - *m_acquiredMs;
    QTimer::singleShot(pauses ? kFreeMs : 0, this, &Lease::released);
}

void Lease::onFailure(const Response &response)
{
    ++m_failures;
    m_problem = response.failure.message;
    if (m_state == State::Waiting) {
        const bool mayPass = m_hasReachedNode && (response.status == 0 || response.status >= 500);
        const qint64 limitMs =
            m_options.waitSeconds == 0 ? kNoWaitPatienceMs : m_options.waitSeconds * 1000;
        if (!mayPass || (limitMs > 0 && m_options.clockMs() - m_startMs >= limitMs)) {
            if (m_mayBeStored || !m_version.isEmpty())
                printNote("an attempt may have taken the lock; it then stays until it expires");
            Q_EMIT failed(fail(response));
            return;
        }
        if (m_failures == 1 && !console::isBlocked(stderr))
            printNote("trying again: " + m_problem);
    }
    m_next.start(kLockRetryMs);
}

/// Records that the last request has started the TTL again.
void Lease::confirm()
{
    m_confirmedMs = m_sentMs;
    if (m_state == State::Releasing || usedPercent() >= kFreshPercent)
        return m_next.start(0);
    const qint64 leftPercent = std::max<qint64>(kRenewPercent - usedPercent(), 0);
    m_next.start(static_cast<int>(leftPercent * m_options.ttlSeconds * 10));
    if (std::exchange(m_state, State::Holding) == State::Holding)
        return;
    m_acquiredMs = m_options.clockMs();
    Q_EMIT acquired();
}

void Lease::waitForRelease()
{
    if (m_state == State::Releasing)
        return m_next.start(0);
    if (m_options.waitSeconds >= 0 &&
        m_options.clockMs() - m_startMs >= m_options.waitSeconds * 1000) {
        Q_EMIT failed(fail(ExitCode::Conflict,
                           "the lock " + m_options.key + " is taken; the command did not run"));
        return;
    }
    if (m_watchNumber == 0 && !console::isBlocked(stderr)) // A note must not delay the command.
        printNote("waiting for the lock " + m_options.key);
    if (m_watchedNode != m_client->nodeInUse())
        watch();
    scheduleAttempt();
}

void Lease::scheduleAttempt()
{
    qint64 pauseMs = m_seemsFree ? QRandomGenerator::global()->bounded(m_spreadMs) : kLockPollMs;
    if (m_options.waitSeconds >= 0) {
        pauseMs = std::clamp<qint64>(m_startMs + m_options.waitSeconds * 1000 - m_options.clockMs(),
                                     0, pauseMs);
    }
    m_next.start(static_cast<int>(pauseMs));
}

/// Follows the changes of the key. They only decide when to try, never who has the lock.
void Lease::watch()
{
    m_watchedNode = m_client->nodeInUse();
    const quint64 number = ++m_watchNumber;
    client::Request request = client::watchRequest(m_options.key);
    request.sink = [this, number, reader = client::EventReader(),
                    isFirst = true](const QByteArray &piece) mutable {
        const auto events = reader.read(piece);
        if (!events || number != m_watchNumber || m_state != State::Waiting)
            return false;
        const bool seemedFree = m_seemsFree;
        if (std::exchange(isFirst, false))
            m_seemsFree = true; // The lock may have been released before the watch began.
        for (const client::Event &event : *events)
            m_seemsFree = seemsFreeAfter(event, m_options.key, m_seemsFree);
        if (seemedFree && !m_seemsFree)
            m_spreadMs -= m_spreadMs / 20;
        if (m_seemsFree != seemedFree && m_next.isActive() && m_version.isEmpty())
            scheduleAttempt();
        return true;
    };
    m_client->ask(std::move(request), this, [this, number](const Response &) {
        if (number == m_watchNumber)
            m_watchedNode = {};
    });
}

} // namespace dynakv::cli
