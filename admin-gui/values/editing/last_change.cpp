// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/editing/last_change.h"

#include "admin-gui/connection/place.h"
#include "admin-gui/connection/session.h"
#include "admin-gui/widgets/display_text.h"

namespace dynakv::admin {

LastChange::LastChange(Session &session)
    : m_session(session)
{
    connect(&session.writes(), &UserWrites::changed, this, &LastChange::changed);
}

void LastChange::set(const KeyDocument::Change &change)
{
    if (!m_session.writes().isLast(change.write))
        return;
    m_change = change;
    Q_EMIT changed();
}

bool LastChange::canUndo() const
{
    const UserWrites &writes = m_session.writes();
    return !m_change.key.isEmpty() && writes.isLast(m_change.write) &&
           !writes.isAnyOpenBefore(m_change.write);
}

QString LastChange::undoText() const
{
    using Kind = KeyDocument::Change::Kind;
    constexpr qsizetype shownMax = 40;
    if (!canUndo())
        return tr("&Undo save or deletion");
    QString name = displayName(m_change.key);
    if (name.size() > shownMax)
        name = name.left(shownMax) + QStringLiteral("…");
    name.replace(QLatin1Char('&'), QLatin1String("&&"));
    return (m_change.kind == Kind::Deletion ? tr("&Undo deletion of “%1”")
            : m_change.kind == Kind::Expiry ? tr("&Undo expiry change of “%1”")
                                            : tr("&Undo save of “%1”"))
        .arg(name);
}

void LastChange::undo()
{
    using Kind = KeyDocument::Change::Kind;
    if (!canUndo() || !m_session.client())
        return;
    const auto finish = [this, change = m_change, ticket = m_session.writes().begin()](
                            const EditOutcome &outcome) { finishUndo(change, *ticket, outcome); };
    client::Value before = m_change.before;
    before.ttlSeconds = secondsUntil(m_change.expiry);
    if (m_change.kind != Kind::Expiry) {
        const ValueEdit edit{m_change.after, before, m_change.kind == Kind::Deletion};
        return writeEdit(m_session, {m_change.key, edit}, this, finish);
    }
    const auto done = [finish](const client::Result<client::Receipt> &answer) {
        using Outcome = EditOutcome::Kind;
        finish({answer.ok()                     ? Outcome::Saved
                : answer.hasStatus(404)         ? Outcome::Missing
                : answer.failure.outcomeUnknown ? Outcome::Unknown
                                                : Outcome::Failed,
                answer.failure.message});
    };
    writeExpiry(m_session, m_change.key, before.ttlSeconds, this, done);
}

/// An undo that the cluster has failed to store can be tried again. \a write is its number.
void LastChange::finishUndo(KeyDocument::Change change, quint64 write, const EditOutcome &outcome)
{
    using enum EditOutcome::Kind;
    change.write = write;
    if (outcome.kind == Failed || outcome.kind == Unknown || outcome.kind == Unchecked)
        set(change);
    report(change.key, outcome);
}

void LastChange::restore(const QByteArray &key, const client::Value &value,
                         const std::optional<client::Value> &seen)
{
    if (!m_session.client())
        return;
    client::Value lasting = value;
    lasting.ttlSeconds = 0;
    writeEdit(m_session, {key, {seen.value_or(client::Value()), lasting, true}}, this,
              [this, key, ticket = m_session.writes().begin()](const EditOutcome &outcome) {
                  report(key, outcome);
              });
}

void LastChange::report(const QByteArray &key, const EditOutcome &outcome)
{
    using enum EditOutcome::Kind;
    const bool isChanged = outcome.kind == Overlap || outcome.kind == Missing;
    if (outcome.kind == Saved)
        return Q_EMIT restored(key);
    const QString why =
        isChanged ? tr("The key was changed again after that.") : displaySentence(outcome.why);
    const QString text = outcome.kind == Unknown
                             ? tr("It is not known whether “%1” was restored. %2")
                             : tr("“%1” was not restored. %2");
    Q_EMIT failed(text.arg(displayNameAndPlace(key), why));
}

} // namespace dynakv::admin
