// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/editing/key_document.h"

#include "admin-gui/connection/session.h"
#include "admin-gui/widgets/display_text.h"
#include "shared/base/api/key_text.h"

#include <QDateTime>
#include <QJsonDocument>
#include <QTimer>

#include <utility>

namespace dynakv::admin {
namespace {

constexpr int kNotFound = 404;
constexpr int kPreconditionFailed = 412;
constexpr int kUnavailable = 503;
constexpr int kRetryMs = 500;
constexpr int kCheckMs = 200; ///< Shortest time between two reads of a key that changes often.

} // namespace

using client::Failure;
using client::Receipt;
using client::Result;
using client::Value;

KeyDocument::KeyDocument(Session &session, QObject *parent)
    : QObject(parent)
    , m_session(session)
{
    connect(&session, &Session::rightsChanged, this, &KeyDocument::stateChanged);
    m_checkTimer.setSingleShot(true);
    connect(&m_checkTimer, &QTimer::timeout, this, &KeyDocument::checkNow);
}

void KeyDocument::setState(State state)
{
    m_state = state;
    Q_EMIT stateChanged();
}

bool KeyDocument::mayWrite() const
{
    return m_session.rights().mayWrite(m_key);
}

void KeyDocument::close()
{
    ++m_generation;
    m_key.clear();
    m_watch.reset();
    m_decided.clear();
    m_value = {};
    startExpiry(0);
    setState(State::Empty);
}

void KeyDocument::follow(const QByteArray &key)
{
    ++m_generation;
    m_key = key;
    m_decided.clear();
    m_isChecking = false;
    m_watch = std::make_unique<client::Watch>(*m_session.client(), key, false,
                                              [this](const auto &event) { handleEvent(event); });
    m_value = {};
    setState(State::Loading);
}

void KeyDocument::read(QObject *context, const client::Callback<Value> &done,
                       const QByteArray &knownVersion)
{
    const auto pass = [=, this, key = m_key](const Result<Value> &answer) {
        passValue(m_session, key, answer, context, done);
    };
    m_session.client()->get(m_key, context, pass, knownVersion);
}

void KeyDocument::openWith(const QByteArray &key, const Value &value)
{
    follow(key);
    m_value = value;
    startExpiry(0);
    setState(State::Ready);
    Q_EMIT loaded();
    refresh();
}

void KeyDocument::open(const QByteArray &key)
{
    if (!m_session.client())
        return;
    follow(key);
    read(this, [this, generation = m_generation](const Result<Value> &answer) {
        if (generation != m_generation)
            return;
        if (answer.ok()) {
            m_value = *answer.value;
            startExpiry(m_value.ttlSeconds);
            setState(State::Ready);
            Q_EMIT loaded();
            return;
        }
        m_value = {};
        setState(State::Failed);
        Q_EMIT loadFailed(displaySentence(answer.failure.message), answer.hasStatus(kNotFound));
    });
}

void KeyDocument::handleEvent(const client::Event &event)
{
    const QJsonObject data = QJsonDocument::fromJson(event.data).object();
    const auto key = base::api::takeKey(data);
    if (event.name == "error" || (key && *key != m_key))
        return;
    if (key)
        m_announced = data[QLatin1String("version")].toString().toUtf8();
    check(); // Also after a bookmark: the key may have changed before the stream began.
}

void KeyDocument::check()
{
    if (!m_checkTimer.isActive())
        m_checkTimer.start(kCheckMs);
}

void KeyDocument::refresh()
{
    m_checksExpiry = true;
    check();
}

void KeyDocument::checkNow()
{
    if (!isOpen() || !m_session.client())
        return;
    if (m_isChecking || isBusy() || m_state == State::Loading)
        return check();
    m_isChecking = true;
    const QByteArray announced = std::exchange(m_announced, {});
    const bool wantsAll = std::exchange(m_checksExpiry, false) || !announced.isEmpty();
    const auto done = [this, announced, known = m_value.version](const Result<Value> &found) {
        m_isChecking = false;
        // An older version without an event comes from a node that is behind.
        const bool isCurrent =
            found.ok() && (found.value->version >= known || found.value->version == announced);
        if (isCurrent)
            m_expiry = expiryOf(found.value->ttlSeconds);
        if (isBusy() || known != m_value.version)
            check();
        else if (found.hasStatus(0) || found.hasStatus(kUnavailable))
            m_checkTimer.start(kRetryMs);
        else if (isCurrent && m_state == State::Failed)
            reload();
        else if (isCurrent && isSameContent(*found.value, m_value))
            markAsSeen(*found.value, expiryOf(found.value->ttlSeconds));
        else if (isCurrent || (found.hasStatus(kNotFound) && m_state == State::Ready))
            Q_EMIT outdated(found.value);
    };
    read(m_watch.get(), done, wantsAll ? QByteArray() : m_value.version);
}

void KeyDocument::startExpiry(qint64 ttlSeconds)
{
    m_ttlSeconds = ttlSeconds;
    m_expiry = expiryOf(ttlSeconds);
}

QDeadlineTimer KeyDocument::expiryOf(qint64 ttlSeconds)
{
    return ttlSeconds == 0 ? QDeadlineTimer(QDeadlineTimer::Forever)
                           : QDeadlineTimer(ttlSeconds * 1000);
}

/// A node reports the time left in whole seconds, rounded up. The key may expire a second earlier.
bool KeyDocument::hasExpired() const
{
    return !m_expiry.isForever() && m_expiry.remainingTime() <= 1000;
}

qint64 KeyDocument::expiresAtMs() const
{
    return m_expiry.isForever() ? 0
                                : QDateTime::currentMSecsSinceEpoch() + m_expiry.remainingTime();
}

QString KeyDocument::ageText() const
{
    return displayAge(m_value.updatedAtMs, m_session.nowMs());
}

void KeyDocument::save(const Value &value, bool isForced, Scope scope)
{
    write({m_value, value, scope == Scope::Whole, false, m_decided}, isForced);
}

void KeyDocument::overwrite(const Value &value, Scope scope)
{
    write({m_value, value, scope == Scope::Whole, true}, true);
}

void KeyDocument::write(ValueEdit edit, bool isForced)
{
    if (!m_session.client() || m_state != State::Ready)
        return;
    edit.mine.ttlSeconds = hasExpired() ? m_ttlSeconds : secondsUntil(m_expiry);
    const UserWrites::Ticket ticket = m_session.writes().begin();
    m_write = *ticket;
    setState(State::Saving);
    const auto delayed = [this](const QByteArray &why) {
        Q_EMIT saveDelayed(displaySentence(why));
    };
    writeEdit(m_session, {m_key, edit, isForced, m_patienceMs, delayed}, m_watch.get(),
              [this, edit, ticket](const EditOutcome &outcome) { finishWrite(edit, outcome); });
}

void KeyDocument::finishWrite(const ValueEdit &edit, const EditOutcome &outcome)
{
    using Kind = EditOutcome::Kind;
    if (outcome.kind == Kind::Saved)
        return finishSave(edit, outcome);
    if (outcome.kind != Kind::Unknown)
        Q_EMIT m_session.writes().refused(m_write);
    setState(State::Ready);
    if (outcome.kind == Kind::Overlap)
        Q_EMIT conflictFound(Conflict::Changed);
    else if (outcome.kind == Kind::Missing)
        Q_EMIT conflictFound(hasExpired() ? Conflict::Expired : Conflict::Deleted);
    else if (outcome.kind == Kind::Unchecked)
        Q_EMIT conflictFound(Conflict::Unchecked);
    else
        Q_EMIT saveFailed(displaySentence(outcome.why), outcome.kind == Kind::Unknown);
}

/// The value stays what the editor shows, because the next save stores the differences from it.
/// After a merge it gets a version that is no longer stored, so that this save is merged too.
void KeyDocument::finishSave(const ValueEdit &edit, const EditOutcome &outcome)
{
    const auto &before = outcome.before;
    const bool isMerged = before && !isSameContent(outcome.after, edit.mine);
    if (!before || before->version != m_value.version)
        startExpiry(outcome.after.ttlSeconds);
    m_value = edit.mine;
    m_value.version = isMerged ? before->version : outcome.after.version;
    m_value.updatedAtMs = m_session.nowMs();
    m_decided.clear();
    if (before && m_value.version == before->version)
        check();
    setState(State::Ready);
    if (!before || !isPaged(*before)) // The window does not have its rows.
        Q_EMIT changed(
            before
                ? Change{.key = m_key, .before = *before, .after = outcome.after, .write = m_write}
                : Change{.key = m_key,
                         .kind = Change::Kind::Creation,
                         .after = outcome.after,
                         .write = m_write});
    Q_EMIT saved(QByteArray(m_key), isMerged); // A receiver may close the key.
}

/// Reads the present expiry first, because the user may want it back.
void KeyDocument::changeExpiry(qint64 seconds)
{
    if (!m_session.client() || !isOpen())
        return;
    // The change goes on if the user opens another key.
    const UserWrites::Ticket ticket = m_session.writes().begin();
    readStored(m_session, m_key, this, [=, this, key = m_key](const Result<Value> &found) {
        if (!found.ok())
            return Q_EMIT expiryFailed(displaySentence(found.failure.message), false);
        const QDeadlineTimer before = expiryOf(found.value->ttlSeconds);
        writeExpiry(m_session, key, seconds, this, [=, this](const Result<Receipt> &answer) {
            if (!answer.ok())
                return Q_EMIT expiryFailed(displaySentence(answer.failure.message),
                                           answer.failure.outcomeUnknown);
            if (key == m_key)
                startExpiry(seconds);
            Q_EMIT changed({.key = key,
                            .kind = Change::Kind::Expiry,
                            .expiry = before,
                            .write = *ticket,
                            .newExpiry = expiryOf(seconds)});
            Q_EMIT expiryChanged(key);
        });
    });
}

void KeyDocument::fetchStored(const client::Callback<Value> &found)
{
    readStored(m_session, m_key, m_watch.get(), found);
}

void KeyDocument::markAsSeen(const Value &stored, const QDeadlineTimer &expiry)
{
    m_value = stored;
    m_decided.clear();
    m_ttlSeconds = stored.ttlSeconds;
    m_expiry = expiry;
}

void KeyDocument::markAsResolved(const Value &stored, const QDeadlineTimer &expiry,
                                 const Value &mine)
{
    const QByteArrayList decided = m_decided + ValueEdit{m_value, mine}.overlapsWith(stored);
    markAsSeen(stored, expiry);
    m_decided = decided;
}

/// Reads the stored value before it deletes the key, because an undo needs its present expiry.
void KeyDocument::remove(bool isForced)
{
    if (!m_session.client() || m_key.isEmpty() || isBusy())
        return;
    const State before = m_state;
    const UserWrites::Ticket ticket = m_session.writes().begin();
    m_write = *ticket;
    setState(State::Removing);
    fetchStored([this, before, isForced, ticket](const Result<Value> &found) {
        if (!found.ok() && !found.hasStatus(kNotFound))
            return finishRemove(before, {}, {{}, found.failure});
        // Delete the version that the user has seen, also if the node has answered with another.
        std::optional<Value> value = found.value;
        if (!isForced && before == State::Ready && (!value || value->version != m_value.version)) {
            value = m_value;
            value->ttlSeconds = secondsUntil(m_expiry);
        }
        if (!value)
            return finishRemove(before, {}, {Receipt()});
        const auto done = [this, before, value, ticket,
                           generation = m_generation](const Result<Receipt> &answer) {
            if (generation == m_generation)
                finishRemove(before, value, answer);
        };
        m_session.client()->remove(m_key, this, done, isForced ? QByteArray() : value->version);
    });
}

/// Reports the \a answer to the deletion of \a value. After a failure, returns to \a before.
void KeyDocument::finishRemove(State before, const std::optional<Value> &value,
                               const Result<Receipt> &answer)
{
    const Failure &failure = answer.failure;
    const bool isRefused = answer.hasStatus(kPreconditionFailed);
    const bool wasGone = isRefused && !failure.problem.extra.value(u"version").isString();
    if (!answer.ok() && !wasGone) {
        if (!failure.outcomeUnknown)
            Q_EMIT m_session.writes().refused(m_write);
        setState(before);
        if (isRefused && !failure.outcomeUnknown)
            Q_EMIT removeRefused();
        else
            Q_EMIT removeFailed(displaySentence(failure.message), failure.outcomeUnknown);
        return;
    }
    const QByteArray key = m_key;
    close();
    if (value && !isPaged(*value) && (answer.ok() || failure.outcomeUnknown))
        Q_EMIT changed(
            {key, Change::Kind::Deletion, *value, {}, expiryOf(value->ttlSeconds), m_write});
    Q_EMIT removed(key);
}

} // namespace dynakv::admin
