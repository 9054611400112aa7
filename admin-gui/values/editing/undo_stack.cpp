// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/editing/undo_stack.h"

#include "admin-gui/connection/place.h"
#include "admin-gui/connection/session.h"
#include "admin-gui/widgets/display_text.h"

namespace dynakv::admin {

namespace {

using KeyChange = KeyDocument::Change;

QString stepTitleOf(const KeyChange &change)
{
    constexpr qsizetype shownMax = 40;
    QString name = displayName(change.key);
    if (name.size() > shownMax)
        name = name.left(shownMax) + QStringLiteral("…");
    name.replace(QLatin1Char('&'), QLatin1String("&&"));
    const std::array titles{tr("save of “%1”"), tr("deletion of “%1”"), tr("expiry change of “%1”"),
                            tr("creation of “%1”"), tr("row change of “%1”")};
    return titles.at(std::to_underlying(change.kind)).arg(name);
}

EditOutcome outcomeOfWrite(const client::Result<client::Receipt> &answer)
{
    using enum EditOutcome::Kind;
    return {answer.ok()                                      ? Saved
            : answer.failure.outcomeUnknown                  ? Unknown
            : answer.hasStatus(404) || answer.hasStatus(412) ? Overlap
                                                             : Failed,
            answer.hasStatus(404) || answer.hasStatus(412) ? QByteArray() : answer.failure.message};
}

/// Returns what the reversal of \a change has done.
KeyChange changeBy(const KeyChange &change, const EditOutcome &outcome)
{
    using enum KeyChange::Kind;
    const client::Value before = outcome.before.value_or(client::Value());
    if (change.kind == Creation)
        return {change.key, Deletion, before, {}, KeyDocument::expiryOf(before.ttlSeconds)};
    return {change.key,       change.kind == Deletion ? Creation : change.kind,
            before,           outcome.after,
            change.newExpiry, 0,
            change.expiry,    outcome.row};
}

} // namespace

UndoStack::UndoStack(Session &session)
    : m_session(session)
{
    connect(&session.writes(), &UserWrites::changed, this, &UndoStack::changed);
    connect(&session.writes(), &UserWrites::refused, this, [this](quint64 number) {
        if (number == m_lastWrite + 1)
            m_lastWrite = number;
        Q_EMIT changed();
    });
}

void UndoStack::add(const KeyChange &change)
{
    constexpr std::size_t kStepsMax = 100;
    constexpr qsizetype kBytesMax = qsizetype{64} << 20;
    if (!m_session.writes().isLast(change.write))
        return;
    if (std::exchange(m_lastWrite, change.write) + 1 != change.write)
        m_done.clear();
    m_undone.clear();
    m_done.push_back({change, stepTitleOf(change)});
    qsizetype bytes = 0;
    const auto isTooOld = [&bytes](const Step &step) {
        bytes += step.change.before.bytes.size() + step.change.after.bytes.size();
        if (const auto &row = step.change.reversal)
            bytes +=
                std::ssize(row->seen->entries) * qsizetype{2 * sizeof(text::Collection::Entry)};
        return bytes > kBytesMax;
    };
    m_done.erase(m_done.begin(), std::find_if(m_done.rbegin() + 1, m_done.rend(), isTooOld).base());
    if (m_done.size() > kStepsMax)
        m_done.pop_front();
    Q_EMIT changed();
}

bool UndoStack::isCurrent() const
{
    const UserWrites &writes = m_session.writes();
    return writes.isLast(m_lastWrite) && !writes.isAnyOpenBefore(m_lastWrite);
}

QString UndoStack::undoText() const
{
    return canUndo() ? tr("&Undo %1").arg(m_done.back().title) : tr("&Undo the last write");
}

QString UndoStack::redoText() const
{
    return canRedo() ? tr("Red&o %1").arg(m_undone.back().title) : tr("Red&o a write");
}

/// A step that the cluster has failed to store can be tried again.
void UndoStack::reverse(Steps &from, Steps &to)
{
    using enum EditOutcome::Kind;
    if (!isCurrent() || from.empty() || !m_session.client())
        return;
    const Step step = from.back();
    writeReversal(step.change, [this, &from, &to, step,
                                ticket = m_session.writes().begin()](const EditOutcome &outcome) {
        if (m_session.writes().isLast(*ticket)) {
            m_lastWrite = *ticket;
            if (outcome.kind == Saved || outcome.kind == Overlap || outcome.kind == Missing)
                from.pop_back();
            if (outcome.kind == Saved && (outcome.row || !step.change.reversal))
                to.push_back({changeBy(step.change, outcome), step.title});
            Q_EMIT changed();
        }
        if (outcome.kind == Saved && step.change.kind == KeyChange::Kind::Creation)
            Q_EMIT removed(step.change.key);
        else
            report(step.change.key, outcome);
    });
}

void UndoStack::writeReversal(const KeyChange &change,
                              const std::function<void(const EditOutcome &)> &done)
{
    using enum KeyChange::Kind;
    client::Value before = change.before;
    before.ttlSeconds = secondsUntil(change.expiry);
    if (change.kind == Creation)
        removeCreated(change, done);
    else if (change.kind == Expiry)
        restoreExpiry(change, done);
    else
        writeEdit(m_session,
                  {.key = change.key,
                   .edit = {change.after, before, change.kind == Deletion},
                   .row = change.reversal},
                  this, done);
}

/// Only while the key has the expiry that the user has set. Another one is that of another client.
void UndoStack::restoreExpiry(const KeyChange &change,
                              const std::function<void(const EditOutcome &)> &done)
{
    constexpr qint64 kRoundingSeconds = 2;
    if (change.expiry.hasExpired())
        return done({EditOutcome::Kind::Overlap, "its earlier expiry has passed"});
    readStored(m_session, change.key, this, [=, this](const client::Result<client::Value> &found) {
        if (!found.value)
            return done(outcomeOfWrite({{}, found.failure}));
        const qint64 left = found.value->ttlSeconds;
        if ((left == 0) != change.newExpiry.isForever() ||
            std::abs(left - secondsUntil(change.newExpiry)) > kRoundingSeconds)
            return done({EditOutcome::Kind::Overlap});
        writeExpiry(m_session, change.key, secondsUntil(change.expiry), this,
                    [done](const auto &answer) { done(outcomeOfWrite(answer)); });
    });
}

/// Deletes the key unless it has another value by now.
void UndoStack::removeCreated(const KeyChange &change,
                              const std::function<void(const EditOutcome &)> &done)
{
    readStored(m_session, change.key, this, [=, this](const client::Result<client::Value> &found) {
        if (!found.value)
            return done(outcomeOfWrite({{}, found.failure}));
        if (found.value->version != change.after.version &&
            !isSameContent(*found.value, change.after))
            return done({EditOutcome::Kind::Overlap});
        const auto answered = [done, before = found.value](const auto &answer) {
            EditOutcome outcome = outcomeOfWrite(answer);
            outcome.before = before;
            done(outcome);
        };
        m_session.client()->remove(change.key, this, answered, found.value->version);
    });
}

void UndoStack::restore(const QByteArray &key, const client::Value &value,
                        const std::optional<client::Value> &seen)
{
    if (!m_session.client())
        return;
    client::Value lasting = value;
    lasting.ttlSeconds = 0;
    writeEdit(
        m_session, {key, {seen.value_or(client::Value()), lasting, true}}, this,
        [this, key, ticket = m_session.writes().begin()](const EditOutcome &outcome) {
            if (outcome.kind == EditOutcome::Kind::Saved)
                add({.key = key,
                     .kind = outcome.before ? KeyChange::Kind::Save : KeyChange::Kind::Creation,
                     .before = outcome.before.value_or(client::Value()),
                     .after = outcome.after,
                     .write = *ticket});
            report(key, outcome);
        });
}

void UndoStack::report(const QByteArray &key, const EditOutcome &outcome)
{
    using enum EditOutcome::Kind;
    const bool isChanged =
        (outcome.kind == Overlap || outcome.kind == Missing) && outcome.why.isEmpty();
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
