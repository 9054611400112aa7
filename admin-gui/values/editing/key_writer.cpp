// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/editing/key_writer.h"

#include "admin-gui/connection/member_model.h"
#include "admin-gui/connection/place.h"
#include "admin-gui/connection/session.h"
#include "admin-gui/values/editing/edit_writer.h"
#include "shared/client/api.h"
#include "shared/client/redis_request.h"
#include "shared/client/result_reader.h"
#include "shared/client/rows.h"

#include <QPointer>
#include <QTimer>

#include <algorithm>

namespace dynakv::admin {

/// Writes if the stored version is \a version, which is empty for a missing key.
void EditWriter::write(const QByteArray &version)
{
    const auto done = [this, version](const Answer &answer) { handleAnswer(version, answer); };
    client::Value value = m_value;
    // Only the cluster knows the present expiry: a renewal does not change the version.
    value.keepsExpiry = !m_isUnchecked && !version.isEmpty();
    if (m_isUnchecked)
        m_client->put(m_request.key, value, this, done);
    else if (version.isEmpty())
        m_client->create(m_request.key, value, this, done);
    else
        m_client->replace(m_request.key, version, value, this, done);
}

void EditWriter::handleAnswer(const QByteArray &version, const Answer &answer)
{
    const client::Failure &failure = answer.failure;
    const QByteArray &code = failure.problem.code;
    const QByteArray stored = failure.problem.extra.value(u"version").toString().toUtf8();
    const bool isLasting = code == "full" || code == "clock";
    m_isUnsure |= failure.outcomeUnknown;
    if (answer.ok())
        return finishAs(answer.value->version);
    if (m_isUnchecked)
        return finish(m_isUnsure ? Kind::Unknown : Kind::Failed, failure.message);
    if (m_isUnsure)
        return checkUnsure(version, failure);
    if (answer.hasStatus(client::kUnavailable) && !isLasting && !m_request.isForced && mayRetry())
        return writeSoon(version, failure);
    if (code == "not_ready") {
        m_isUnchecked = m_request.isForced;
        return m_isUnchecked ? read() : finish(Kind::Unchecked, failure.message);
    }
    if (!answer.hasStatus(412))
        return finish(Kind::Failed, failure.message);
    // The text of a newer version sorts later. An older one: the read version is still on its way.
    if (!stored.isEmpty() && m_stored && stored < version && version == m_stored->version)
        return write(stored);
    if (stored.isEmpty() && !m_request.edit.prefersMine)
        return finish(Kind::Missing);
    mergeAgain();
}

void EditWriter::mergeAgain()
{
    if (m_mergeCount > kLostRacesMax && m_patience.hasExpired())
        return finish(Kind::Failed, "other clients change the key faster than it can be merged");
    read();
}

/// A write waits while the cluster notices a failure, but not for a majority that is known to be
/// down.
bool EditWriter::mayRetry() const
{
    const auto &members = m_session.status().members;
    const auto down = std::ranges::count(members, "down", &base::api::MemberStatus::state);
    // If the keys are spread, the window does not know which members have the key.
    return !m_patience.hasExpired() &&
           (m_session.status().isSpread() || 2 * down < countAll(members));
}

void EditWriter::writeSoon(const QByteArray &version, const client::Failure &failure)
{
    QTimer::singleShot(kPauseMs, this, [this, version] {
        if (m_client)
            write(version);
    });
    if (m_request.delayed)
        m_request.delayed(failure.message);
}

/// An attempt may have succeeded without an answer. Reads the stored value to find out. It is not
/// merged, because that could add the user's lines twice.
void EditWriter::checkUnsure(const QByteArray &version, const client::Failure &failure)
{
    m_client->getSettled(
        m_request.key, this, [=, this](const client::Result<client::Value> &found) {
            const bool isMissing = found.hasStatus(404);
            const bool isOld =
                m_stored ? found.ok() && found.value->version <= m_stored->version : isMissing;
            if ((isOld || found.hasStatus(client::kUnavailable)) && mayRetry())
                writeSoon(version, failure);
            else if (isOld || (!found.ok() && !isMissing))
                finish(Kind::Unknown, failure.message);
            else if (isMissing)
                finish(Kind::Missing);
            else if (isSameContent(*found.value, m_value))
                finishAs(found.value->version);
            else
                finish(Kind::Overlap);
        });
}

void EditWriter::read()
{
    readStored(m_session, m_request.key, this, [this](const client::Result<client::Value> &found) {
        if (m_request.row)
            return takeCollection(found);
        const bool isMissing = found.hasStatus(404);
        if (found.ok())
            return merge(*found.value);
        if (!m_isUnchecked && !(isMissing && m_request.edit.prefersMine))
            return finish(isMissing ? Kind::Missing : Kind::Failed, found.failure.message);
        m_stored.reset();
        m_value = m_request.edit.mine;
        write({});
    });
}

void EditWriter::merge(const client::Value &stored)
{
    const auto merged = m_request.edit.appliedTo(stored);
    if (!merged)
        return finish(Kind::Overlap);
    m_stored = stored;
    m_value.bytes = *merged;
    m_value.ttlSeconds = stored.ttlSeconds;
    if (++m_mergeCount <= kLostRacesMax || m_isUnchecked || !sendUpdate())
        write(stored.version);
}

/// Sends the edit in a form that needs no version. Returns false if there is none.
bool EditWriter::sendUpdate()
{
    if (!m_mayUpdate)
        return false;
    const QByteArray &key = m_request.key;
    const Place place = Place::of(key);
    client::Request request;
    if (m_request.edit.replacesAll(*m_stored)) {
        client::Value whole = m_value;
        whole.keepsExpiry = true;
        request = client::putRequest(key, whole);
    } else if (const auto patch = m_request.edit.patchFor(*m_stored, m_value.bytes)) {
        request = client::mergeRequest(key, *patch);
    } else if (const QByteArrayList command =
                   m_request.edit.checkedCommandFor(place.nameOf(key), *m_stored, m_value.bytes);
               place.isDatabase() && !command.isEmpty()) {
        request = client::toRequest({*place.database(), {command}});
    } else {
        return false;
    }
    const bool isRedis = request.method == client::Method::Post;
    if (!isRedis)
        request.ifMatch = "*"; // An update must not create a key that has just expired.
    m_client->ask(std::move(request), this, [this, isRedis](const client::Response &response) {
        if (response.status / 100 != 2)
            return handleUpdate(response.failure);
        if (!isRedis)
            return finishAs(m_stored->version);
        if (const auto replies = client::readRedisReplies(response))
            handleReplies(*replies);
        else
            finish(Kind::Unknown, replies.error().message);
    });
    return true;
}

/// After a refusal, the conditional writes go on.
void EditWriter::handleUpdate(const client::Failure &failure)
{
    if (failure.outcomeUnknown)
        return finish(Kind::Unknown, failure.message);
    m_mayUpdate = false;
    read();
}

void EditWriter::handleReplies(const client::RedisReplies &replies)
{
    for (const client::RedisReply &reply : replies) {
        if (reply.isError())
            return finish(Kind::Unknown, reply.bytes);
        if (reply.type == client::RedisReply::Type::Null) // One of the rows has changed.
            return mergeAgain();
    }
    finishAs(m_stored->version);
}

void EditWriter::finishAs(const QByteArray &version)
{
    m_value.version = version;
    finish(Kind::Saved);
}

void EditWriter::finish(Kind kind, const QByteArray &why)
{
    deleteLater();
    // The callback may delete this object with its parent.
    std::exchange(m_done, {})(
        {kind,
         m_isRenamed && kind != Kind::Saved
             ? "the row was stored under its new name, but the old row may still be there: " + why
             : why,
         m_stored, m_value, m_isRenamed && kind != Kind::Saved ? std::nullopt : m_rowResult});
}

namespace {

/// Stores the same value again with another expiry, unless another client is faster.
void rewriteWithExpiry(Session &session, const QByteArray &key, qint64 seconds, QObject *context,
                       const client::Callback<client::Receipt> &done)
{
    const auto rewrite = [=, &session](const client::Result<client::Value> &found) {
        if (!found.ok())
            return done({{}, found.failure});
        client::Value value = *found.value;
        value.ttlSeconds = seconds;
        value.expiresAtMs = 0;
        session.client()->replace(key, value.version, value, context, done);
    };
    session.client()->getSettled(key, context, rewrite);
}

} // namespace

void writeEdit(Session &session, EditRequest request, QObject *context,
               std::function<void(const EditOutcome &)> done)
{
    (new EditWriter(session, std::move(request), std::move(done), context))->start();
}

void writeExpiry(Session &session, const QByteArray &key, qint64 seconds, QObject *context,
                 const client::Callback<client::Receipt> &done)
{
    if (session.client()->policy().isWaived) // A renewal needs a majority.
        return rewriteWithExpiry(session, key, seconds, context, done);
    session.client()->send(seconds > 0 ? client::renewRequest(key, seconds)
                                       : client::persistRequest(key),
                           client::readReceipt, context, done);
}

void readStored(Session &session, const QByteArray &key, QObject *context,
                const client::Callback<client::Value> &done)
{
    const auto pass = [=, &session](const client::Result<client::Value> &answer) {
        passValue(session, key, answer, context, done);
    };
    const auto check = [=, &session](const client::Result<client::Value> &answer) {
        if (answer.hasStatus(client::kUnavailable) && session.client())
            session.client()->get(key, context, pass);
        else
            pass(answer);
    };
    session.client()->getSettled(key, context, check);
}

void passValue(Session &session, const QByteArray &key, const client::Result<client::Value> &answer,
               QObject *context, const client::Callback<client::Value> &done)
{
    if (!answer.hasStatus(413) || !session.client())
        return done(answer);
    const auto convert = [done](const client::Result<client::Rows> &found) {
        if (found.ok())
            done({client::Value{{},
                                true,
                                contentTypeOf(found.value->rows.kind),
                                found.value->version,
                                found.value->ttlSeconds}});
        else
            done({{}, found.failure});
    };
    session.client()->send(client::rowsRequest(key, 0, 0), client::readRows, context,
                           client::Callback<client::Rows>(convert));
}

bool mayWriteRows(const Session &session, const QByteArray &key)
{
    return session.client() && Place::of(key).isDatabase() && session.rights().mayWrite(key);
}

qint64 secondsUntil(const QDeadlineTimer &expiry)
{
    return expiry.isForever() ? 0 : std::max<qint64>(1, (expiry.remainingTime() + 999) / 1000);
}

} // namespace dynakv::admin
