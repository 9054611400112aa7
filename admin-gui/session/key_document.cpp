// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/session/key_document.h"

#include "admin-gui/models/display_text.h"
#include "admin-gui/models/member_model.h"
#include "admin-gui/session/session.h"
#include "shared/base/api/key_text.h"

#include <QDateTime>
#include <QJsonDocument>
#include <QTimer>

#include <algorithm>
#include <utility>

namespace dynakv::admin {
namespace {

constexpr int kNotFound = 404;
constexpr int kPreconditionFailed = 412;
constexpr int kUnavailable = 503;
constexpr int kRetryMs = 500;
constexpr int kCheckMs = 200; ///< Shortest time between two reads of a key that changes often.

/// Compares two values. Ignores spaces around JSON, because a node does not store them.
bool isSameContent(const client::Value &one, const client::Value &other)
{
    if (one.isRaw != other.isRaw)
        return false;
    return one.isRaw ? one.bytes == other.bytes : one.bytes.trimmed() == other.bytes.trimmed();
}

/// Returns \a value with the time left until \a expiry, so that an edit does not change the expiry.
client::Value withTimeLeft(client::Value value, const QDeadlineTimer &expiry)
{
    value.ttlSeconds =
        expiry.isForever() ? 0 : std::max<qint64>(1, (expiry.remainingTime() + 999) / 1000);
    return value;
}

/// Only the cluster knows the present expiry: a renewal does not change the version.
client::Value withSameExpiry(client::Value value)
{
    value.keepsExpiry = true;
    return value;
}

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
    m_newTtlSeconds.reset();
    m_value = {};
    startExpiry(0);
    setState(State::Empty);
}

void KeyDocument::open(const QByteArray &key)
{
    if (!m_session.client())
        return;
    const quint64 generation = ++m_generation;
    m_key = key;
    m_newTtlSeconds.reset();
    m_isChecking = false;
    m_watch = std::make_unique<client::Watch>(*m_session.client(), key, false,
                                              [this](const auto &event) { handleEvent(event); });
    m_value = {};
    setState(State::Loading);
    m_session.client()->get(key, this, [this, generation](const Result<Value> &answer) {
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

void KeyDocument::checkNow()
{
    if (!isOpen() || !m_session.client())
        return;
    if (m_isChecking || isBusy() || m_state == State::Loading)
        return check();
    m_isChecking = true;
    const QByteArray announced = std::exchange(m_announced, {});
    const auto done = [this, announced, known = m_value.version](const Result<Value> &found) {
        m_isChecking = false;
        // An older version without an event comes from a node that is behind.
        const bool isCurrent =
            found.ok() && (found.value->version > known || found.value->version == announced);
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
    m_session.client()->get(m_key, m_watch.get(), done,
                            announced.isEmpty() ? m_value.version : QByteArray());
}

void KeyDocument::startExpiry(qint64 ttlSeconds)
{
    m_ttlSeconds = ttlSeconds;
    m_expiry = expiryOf(ttlSeconds);
}

Value KeyDocument::withNewTtl(Value value) const
{
    value.keepsExpiry &= !m_newTtlSeconds;
    value.ttlSeconds = m_newTtlSeconds.value_or(value.ttlSeconds);
    return value;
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

void KeyDocument::save(const Value &value, bool isForced)
{
    if (!m_session.client() || m_state != State::Ready)
        return;
    m_before = m_value;
    m_isForced = isForced;
    m_patience.setRemainingTime(isForced ? 0 : m_patienceMs);
    m_isUnsure = false;
    setState(State::Saving);
    replace(value, m_value.version);
}

void KeyDocument::overwrite(const Value &value)
{
    if (!m_session.client() || m_state != State::Ready)
        return;
    setState(State::Saving);
    fetchStored([this, value](const Result<Value> &found) {
        if (!found.ok() && !found.hasStatus(kNotFound))
            return reportSaveFailure(found.failure.message, false);
        m_before = found.value;
        if (found.ok())
            startExpiry(found.value->ttlSeconds);
        else if (hasExpired())
            startExpiry(m_ttlSeconds);
        put(value);
    });
}

/// Saves \a value if the stored version is \a version. The text of a newer version sorts later.
void KeyDocument::replace(const Value &value, const QByteArray &version)
{
    const auto done = [=, this, generation = m_generation](const Result<Receipt> &answer) {
        if (generation != m_generation)
            return;
        const QByteArray stored =
            answer.failure.problem.extra.value(QLatin1String("version")).toString().toUtf8();
        const bool isRefused = answer.hasStatus(kPreconditionFailed);
        const QByteArray &code = answer.failure.problem.code;
        const bool isLasting = code == "full" || code == "clock";
        m_isUnsure |= answer.failure.outcomeUnknown;
        if (answer.ok())
            finishSave(value, answer.value->version);
        else if (m_isUnsure)
            checkSave(value, version, answer.failure);
        else if (answer.hasStatus(kUnavailable) && !isLasting && mayRetry())
            replaceSoon(value, version, answer.failure);
        else if (code == "not_ready") {
            if (m_isForced)
                put(value);
            else
                reportConflict(Conflict::Unchecked);
        } else if (!isRefused)
            reportSaveFailure(answer.failure.message, false);
        else if (!stored.isEmpty() && stored < m_value.version && version == m_value.version)
            replace(value, stored); // The home of the key has not received the read version yet.
        else
            reportConflict(conflictWith(stored));
    };
    m_session.client()->replace(m_key, version, withNewTtl(withSameExpiry(value)), this, done);
}

/// A save waits while the cluster notices a failure, but not for a majority that is known to be
/// down.
bool KeyDocument::mayRetry() const
{
    const auto &members = m_session.status().members;
    const auto down = std::ranges::count(members, "down", &base::api::MemberStatus::state);
    // If the keys are spread, the window does not know which members have the key.
    return !m_patience.hasExpired() &&
           (m_session.status().isSpread() || 2 * down < countAll(members));
}

void KeyDocument::replaceSoon(const Value &value, const QByteArray &version, const Failure &failure)
{
    Q_EMIT saveDelayed(displaySentence(failure.message));
    QTimer::singleShot(kRetryMs, this, [=, this, generation = m_generation] {
        if (generation == m_generation && m_session.client())
            replace(value, version);
    });
}

/// An attempt to save \a value may have succeeded without an answer. Reads the stored value to find
/// out, and tries again if it has not changed.
void KeyDocument::checkSave(const Value &value, const QByteArray &version, const Failure &failure)
{
    m_session.client()->getSettled(
        m_key, this, [=, this, generation = m_generation](const Result<Value> &found) {
            if (generation != m_generation)
                return;
            const bool isOld = found.ok() && found.value->version <= m_value.version;
            if (found.hasStatus(kNotFound))
                reportConflict(conflictWith({}));
            else if ((isOld || found.hasStatus(kUnavailable)) && mayRetry())
                replaceSoon(value, version, failure);
            else if (!found.ok() || isOld)
                reportSaveFailure(failure.message, true);
            else if (isSameContent(*found.value, value))
                finishSave(value, found.value->version);
            else
                reportConflict(conflictWith(found.value->version));
        });
}

void KeyDocument::fetchStored(client::Callback<Value> found)
{
    const auto done = [this, generation = m_generation,
                       found = std::move(found)](const Result<Value> &answer) {
        if (generation == m_generation)
            found(answer);
    };
    m_session.client()->getSettled(m_key, this,
                                   [this, key = m_key, done](const Result<Value> &answer) {
                                       if (answer.hasStatus(kUnavailable) && m_session.client())
                                           m_session.client()->get(key, this, done);
                                       else
                                           done(answer);
                                   });
}

void KeyDocument::markAsSeen(const Value &stored, const QDeadlineTimer &expiry)
{
    m_value = stored;
    m_ttlSeconds = stored.ttlSeconds;
    m_expiry = expiry;
}

void KeyDocument::put(const Value &value)
{
    const auto done = [=, this, generation = m_generation](const Result<Receipt> &answer) {
        if (generation != m_generation)
            return;
        if (answer.ok())
            finishSave(value, answer.value->version);
        else
            reportSaveFailure(answer.failure.message, answer.failure.outcomeUnknown);
    };
    m_session.client()->put(m_key, withNewTtl(withTimeLeft(value, m_expiry)), this, done);
}

void KeyDocument::finishSave(const Value &value, const QByteArray &version)
{
    m_value = value;
    m_value.version = version;
    m_value.updatedAtMs = m_session.nowMs();
    const auto before = std::exchange(m_before, std::nullopt);
    const auto newTtlSeconds = std::exchange(m_newTtlSeconds, std::nullopt);
    const Change change =
        before ? Change{m_key, *before, m_expiry, version, newTtlSeconds.has_value()} : Change();
    if (newTtlSeconds)
        startExpiry(*newTtlSeconds);
    setState(State::Ready);
    Q_EMIT changed(change);
    Q_EMIT saved(m_key);
}

/// \a stored is the stored version, or empty if the key does not exist.
KeyDocument::Conflict KeyDocument::conflictWith(const QByteArray &stored) const
{
    if (!stored.isEmpty())
        return Conflict::Changed;
    return hasExpired() ? Conflict::Expired : Conflict::Deleted;
}

void KeyDocument::reportConflict(Conflict conflict)
{
    setState(State::Ready);
    Q_EMIT conflictFound(conflict);
}

void KeyDocument::reportSaveFailure(const QByteArray &why, bool outcomeUnknown)
{
    setState(State::Ready);
    Q_EMIT saveFailed(displaySentence(why), outcomeUnknown);
}

/// Reads the stored value before it deletes the key, because undo() needs its present expiry.
void KeyDocument::remove(bool isForced)
{
    if (!m_session.client() || m_key.isEmpty() || isBusy())
        return;
    const State before = m_state;
    setState(State::Removing);
    fetchStored([this, before, isForced](const Result<Value> &found) {
        if (!found.ok() && !found.hasStatus(kNotFound))
            return finishRemove(before, {}, {{}, found.failure});
        // Delete the version that the user has seen, also if the node has answered with another.
        std::optional<Value> value = found.value;
        if (!isForced && before == State::Ready && (!value || value->version != m_value.version))
            value = withTimeLeft(m_value, m_expiry);
        if (!value)
            return finishRemove(before, {}, {Receipt()});
        const auto done = [=, this, generation = m_generation](const Result<Receipt> &answer) {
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
        setState(before);
        if (isRefused && !failure.outcomeUnknown)
            Q_EMIT removeRefused();
        else
            Q_EMIT removeFailed(displaySentence(failure.message), failure.outcomeUnknown);
        return;
    }
    const QByteArray key = m_key;
    close();
    if (value && (answer.ok() || failure.outcomeUnknown))
        Q_EMIT changed({key, *value, expiryOf(value->ttlSeconds), {}});
    Q_EMIT removed(key);
}

void KeyDocument::undo(const Change &change)
{
    if (!m_session.client())
        return;
    const auto done = [this, change](const Result<Receipt> &answer) {
        if (answer.failure.outcomeUnknown)
            checkUndo(change, answer.failure);
        else
            reportUndone(change, answer.ok(), answer.hasStatus(kPreconditionFailed),
                         answer.failure);
    };
    if (change.version.isEmpty())
        m_session.client()->create(change.key, withTimeLeft(change.before, change.expiry), this,
                                   done);
    else
        m_session.client()->replace(change.key, change.version,
                                    change.hasNewExpiry ? withTimeLeft(change.before, change.expiry)
                                                        : withSameExpiry(change.before),
                                    this, done);
}

/// It is not known whether \a change was undone. Reads the stored value to find out.
void KeyDocument::checkUndo(const Change &change, const Failure &failure)
{
    m_session.client()->getSettled(change.key, this, [=, this](const Result<Value> &found) {
        const bool isDone = found.ok() && isSameContent(*found.value, change.before);
        const QByteArray version = found.ok() ? found.value->version : QByteArray();
        const bool isKnown = found.ok() || found.hasStatus(kNotFound);
        reportUndone(change, isDone, isKnown && version != change.version, failure);
    });
}

void KeyDocument::reportUndone(const Change &change, bool isDone, bool isChanged,
                               const Failure &failure)
{
    const QString key = displayKey(change.key);
    const QString why =
        isChanged ? tr("The key was changed again after that.") : displaySentence(failure.message);
    const QString text = failure.outcomeUnknown && !isChanged
                             ? tr("It is not known whether “%1” was restored. %2")
                             : tr("“%1” was not restored. %2");
    Q_EMIT undone(change.key, isDone ? QString() : text.arg(key, why), !isDone && !isChanged);
}

} // namespace dynakv::admin
