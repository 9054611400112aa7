// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/transfer/plan_output.h"

#include "clients/cli/confirmation.h"
#include "clients/cli/keys/key_history.h"
#include "clients/cli/keys/value_text.h"
#include "clients/cli/output.h"
#include "shared/client/result_reader.h"
#include "shared/client/selection_reader.h"

#include <QEventLoop>

#include <algorithm>
#include <utility>

namespace dynakv::cli {
namespace {

using Kind = bulk::Change::Kind;

QByteArray expiryText(const client::Value &value)
{
    return value.ttlSeconds > 0    ? "in " + durationText(value.ttlSeconds * 1000)
           : value.expiresAtMs > 0 ? timeText(value.expiresAtMs)
                                   : QByteArray("never");
}

/// Returns lines for the differences that the text of two values does not show.
QByteArray otherDifferences(const client::Value &before, const client::Value &after)
{
    QByteArray lines;
    if (kindOf(before) != kindOf(after) && (before.isRaw || after.isRaw))
        lines += "  type: " + safe(kindOf(before)) + " -> " + safe(kindOf(after)) + '\n';
    if (!after.keepsExpiry && expiryText(before) != expiryText(after))
        lines += "  expires: " + expiryText(before) + " -> " + expiryText(after) + '\n';
    return lines;
}

ExitCode writeChanges(Session &session, const bulk::Plan &plan, qint64 featureLevel)
{
    const qint64 total = std::ssize(plan.changes);
    bulk::ChangeWriter writer(session.client(), bulk::WriteMode::AsPlanned, [] { return 0; });
    QEventLoop loop;
    QObject::connect(&writer, &bulk::ChangeWriter::conflicted, &loop,
                     [](const QByteArray &key) { printNote(conflictText(key)); });
    QObject::connect(&writer, &bulk::ChangeWriter::recordRefused, &loop,
                     [](qint64, const QByteArray &key, const QByteArray &why) {
                         printNote(key + " was refused: " + why);
                     });
    QObject::connect(
        &writer, &bulk::ChangeWriter::paused, &loop,
        [](const QByteArray &why) { printNote("trying again for up to a minute: " + why); },
        Qt::SingleShotConnection);
    QObject::connect(&writer, &bulk::ChangeWriter::progressed, &loop, [&] {
        if (writer.isIdle())
            loop.quit();
    });
    writer.addTogether(plan.changes, plan.premise, featureLevel);
    loop.exec();
    const bulk::WriteCounts &counts = writer.counts();
    const qint64 done = counts.written + counts.deleted;
    if (!writer.stopReason().isEmpty()) {
        const char *const rest =
            !writer.isTogether() ? "; only some keys may have been changed. Run the command again "
                                   "to change the others"
            : writer.isOutcomeUnknown()
                ? "; either all keys were changed or none. Run the command again to find out"
                : "; no key was changed";
        return fail(writer.isOutcomeUnknown() ? ExitCode::OutcomeUnknown : ExitCode::Refused,
                    writer.stopReason() + rest);
    }
    if (done < total && writer.isTogether())
        return fail(exitCodeOf(counts), "no key was changed, because they change only together");
    if (done < total)
        return fail(exitCodeOf(counts),
                    "changed only " + QByteArray::number(done) + " of " + countText(total, "key"));
    if (!writer.overtakenAt().isEmpty())
        return fail(
            ExitCode::Conflict,
            "changed " + countText(done, "key") + ", but another client has changed " +
                writer.overtakenAt() +
                " at the same time. The keys may be a mixture of both, so run the command again");
    return print("Changed " + countText(done, "key") + ".\n");
}

/// Whether history is on for keys that begin with \a prefix.
bool hasHistory(Session &session, const QByteArray &prefix)
{
    const client::HistoryQuery query{prefix.left(base::limits::kHistoryKeyBytesMax)};
    const auto page =
        client::resultOf(session.ask(client::historyRequest(query)), client::readHistoryPage);
    return page.ok() && page.value->keep > 0;
}

/// Prints each of the \a changes, or why a node would refuse it. Returns whether all can be
/// written.
bool showChanges(Session &session, const base::api::ClusterStatus &status,
                 const std::vector<bulk::Change> &changes, bool wantsValues)
{
    bulk::Obstacles obstacles(status, *session.rights());
    QByteArrayList refusals;
    const bool keepsVersions =
        !changes.empty() &&
        hasHistory(session, client::commonPrefix(changes.front().key, changes.back().key));
    for (const bulk::Change &change : changes) {
        QByteArray why = obstacles.add(change, keepsVersions);
        if (why.isEmpty() || !session.rights()->mayWrite(change.key))
            print(changeText(change, wantsValues));
        if (change.after && change.key.size() > base::limits::kHistoryKeyBytesMax &&
            hasHistory(session, change.key))
            why = "a key with a history has at most 950 bytes";
        if (!why.isEmpty())
            refusals += change.key + " would be refused: " + why;
    }
    // The keys of a cache make way for others.
    if (!obstacles.fitsIntoMemory() && status.caches.isEmpty())
        refusals += lackOfMemoryText(obstacles);
    std::ranges::for_each(refusals, printNote);
    return refusals.isEmpty();
}

} // namespace

void PlanCounts::add(Kind kind)
{
    ++(kind == Kind::Create   ? created
       : kind == Kind::Update ? changed
       : kind == Kind::Delete ? deleted
                              : same);
}

QByteArray PlanCounts::text() const
{
    const auto number = [](qint64 count) { return QByteArray::number(count); };
    if (isEmpty())
        return "Nothing to change: " + number(same) + " unchanged.\n";
    return number(created) + " to create, " + number(changed) + " to change, " + number(deleted) +
           " to delete, " + number(same) + " unchanged.\n";
}

bool showsValues(bool isRequested)
{
    static bool isNoted = false;
    const bool shows = isRequested || console::isTerminal(stdout);
    if (!shows && !std::exchange(isNoted, true))
        print("Values are hidden without a terminal. --show-values prints them.\n");
    return shows;
}

QByteArray changeText(const bulk::Change &change, bool wantsValues)
{
    const char *const verb = change.kind == Kind::Create   ? "create "
                             : change.kind == Kind::Delete ? "delete "
                                                           : "change ";
    const QByteArray heading = verb + safe(change.key) + '\n';
    const QByteArray others = change.before && change.after
                                  ? otherDifferences(*change.before, *change.after)
                                  : QByteArray();
    if (!showsValues(wantsValues))
        return heading + others;
    return heading + differenceText(change.before, change.after) + others + '\n';
}

QByteArray conflictText(const QByteArray &key)
{
    return key + " was changed by another client meanwhile, so it was left alone";
}

QByteArray lackOfMemoryText(const bulk::Obstacles &obstacles)
{
    return "the changes need about " + sizeText(obstacles.neededBytes()) +
           " of memory, and the cluster has " + sizeText(obstacles.freeBytes().value_or(0)) +
           " free";
}

ExitCode exitCodeOf(const bulk::WriteCounts &counts)
{
    return counts.failed > 0      ? ExitCode::SomeRefused
           : counts.conflicts > 0 ? ExitCode::Conflict
                                  : ExitCode::Done;
}

ExitCode carryOut(Session &session, const PlanOptions &options,
                  const std::function<void(QObject *, client::Callback<bulk::Plan>)> &makePlan)
{
    const Response found = session.askCluster(true);
    if (!isDone(found))
        return fail(found);
    const auto status = client::readCluster(found);
    if (!status)
        return failToRead(found, status.error());
    QEventLoop loop;
    client::Result<bulk::Plan> result;
    makePlan(&loop, [&](const client::Result<bulk::Plan> &made) {
        result = made;
        loop.quit();
    });
    loop.exec();
    if (!result.ok()) {
        QByteArray why = result.failure.message;
        return fail(ExitCode::Refused,
                    why.chopped(why.endsWith('.') ? 1 : 0) + "; nothing was changed");
    }
    bulk::Plan &plan = *result.value;
    PlanCounts counts{.same = plan.same};
    for (const bulk::Change &change : plan.changes)
        counts.add(change.kind);
    const bool isPossible = showChanges(session, *status, plan.changes, options.wantsValues);
    for (const auto &[key, why] : plan.leftAlone)
        printNote(key + " is left alone, because " + why);
    print(counts.text());
    if (!isPossible)
        return fail(ExitCode::Refused, "the nodes would refuse these changes; nothing was changed");
    if (const QByteArray why = bulk::whyInSteps(plan.changes, *status, session.client().policy());
        !why.isEmpty()) {
        const QByteArray limit = bulk::exceededLimit(plan.changes, status->featureLevel);
        if (!limit.isEmpty() && !options.allowsSteps)
            return fail(ExitCode::Refused,
                        limit + ", so nothing was changed. --in-steps makes these changes, but "
                                "programs can then see a part of them");
        print("The keys change in steps, so programs can see a part of the change: " + why + ".\n");
    }
    const ExitCode complete = plan.leftAlone.empty() ? ExitCode::Done : ExitCode::SomeRefused;
    if (counts.isEmpty() || options.isDryRun)
        return counts.isEmpty() ? complete : ExitCode::Differs;
    const bool deletes = counts.deleted > 0;
    const QByteArray question =
        "Make these changes" +
        (deletes ? ", and delete " + countText(counts.deleted, "key") : QByteArray()) + '?';
    if (!isConfirmed(deletes ? Effect::Loss : Effect::Change, question, options.isConfirmed))
        return ExitCode::Usage;
    const ExitCode written = writeChanges(session, plan, status->featureLevel);
    if (written == ExitCode::Done && options.written)
        options.written(plan.changes);
    return written == ExitCode::Done ? complete : written;
}

} // namespace dynakv::cli
