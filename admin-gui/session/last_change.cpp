// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/session/last_change.h"

#include "admin-gui/models/display_text.h"
#include "admin-gui/models/place.h"
#include "admin-gui/session/session.h"

namespace dynakv::admin {

LastChange::LastChange(Session &session)
    : m_session(session)
{
}

void LastChange::set(const KeyDocument::Change &change)
{
    m_change = change;
    m_isUndoing = false;
    Q_EMIT changed();
}

QString LastChange::undoText() const
{
    using Kind = KeyDocument::Change::Kind;
    constexpr qsizetype shownMax = 40;
    if (m_change.key.isEmpty())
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
    m_isUndoing = true;
    Q_EMIT changed();
    client::Value before = m_change.before;
    before.ttlSeconds = secondsUntil(m_change.expiry);
    if (m_change.kind != Kind::Expiry)
        return write(m_change.key, {m_change.after, before, m_change.kind == Kind::Deletion});
    const auto done = [this, key = m_change.key](const client::Result<client::Receipt> &answer) {
        using Outcome = EditOutcome::Kind;
        report(key, {answer.ok()                     ? Outcome::Saved
                     : answer.hasStatus(404)         ? Outcome::Missing
                     : answer.failure.outcomeUnknown ? Outcome::Unknown
                                                     : Outcome::Failed,
                     answer.failure.message});
    };
    writeExpiry(m_session, m_change.key, before.ttlSeconds, this, done);
}

void LastChange::restore(const QByteArray &key, const client::Value &value,
                         const std::optional<client::Value> &seen)
{
    client::Value lasting = value;
    lasting.ttlSeconds = 0;
    if (m_session.client())
        write(key, {seen.value_or(client::Value()), lasting, true});
}

void LastChange::write(const QByteArray &key, const ValueEdit &edit)
{
    writeEdit(m_session, {key, edit}, this,
              [this, key](const EditOutcome &outcome) { report(key, outcome); });
}

void LastChange::report(const QByteArray &key, const EditOutcome &outcome)
{
    using enum EditOutcome::Kind;
    const bool isChanged = outcome.kind == Overlap || outcome.kind == Missing;
    if (key == m_change.key) // Otherwise another key was changed since.
        set(outcome.kind == Saved || isChanged ? KeyDocument::Change() : m_change);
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
