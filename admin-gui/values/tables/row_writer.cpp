// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/tables/row_writer.h"

#include "admin-gui/connection/session.h"
#include "admin-gui/widgets/display_text.h"

#include <algorithm>

namespace dynakv::admin {
namespace {

constexpr int kRowRacesWithVersion = 3;
constexpr int kRowRacesMax = 100;

RowOutcome refusedRow(const QString &why)
{
    return {RowOutcome::Kind::Refused, why};
}

} // namespace

RowWriter::RowWriter(Session &session, QObject *parent)
    : QObject(parent)
    , m_session(session)
{
}

bool RowWriter::mayWrite(const QByteArray &key) const
{
    return m_session.client() && Place::of(key).isDatabase() && m_session.rights().mayWrite(key);
}

void RowWriter::read(const Job &job)
{
    if (!mayWrite(job.change.key))
        return job.done(refusedRow(tr("You may not change this key.")));
    const auto found = [this, job](const client::Result<client::Value> &answer) {
        if (answer.hasStatus(404))
            return job.done(refusedRow(tr("The key was deleted or has expired.")));
        if (!answer.ok())
            return job.done(refusedRow(displaySentence(answer.failure.message)));
        const text::Collection::Kind kind = job.change.seen->kind;
        auto stored = text::Collection::fromJson(kind, answer.value->bytes);
        if (!stored || text::tableKindOf(answer.value->contentType) != kind)
            return job.done(refusedRow(
                tr("The key is no longer a %1.").arg(QString::fromLatin1(toText(kind)))));
        const RowPlan plan =
            planRowChange(job.change, std::make_shared<text::Collection>(*std::move(stored)));
        if (!plan.objection.isEmpty())
            job.done({RowOutcome::Kind::Refused, plan.objection, plan.forced});
        else if (plan.commands.empty())
            job.done({});
        else
            send(job, plan, answer.value->version);
    };
    m_session.client()->getSettled(job.change.key, this, found);
}

void RowWriter::send(const Job &job, const RowPlan &plan, const QByteArray &version)
{
    const auto replied = [this, job, plan](const client::Result<client::RedisReplies> &answer) {
        const QString why = displaySentence(answer.failure.message);
        if (answer.ok())
            finish(job, plan, *answer.value);
        else if (answer.failure.outcomeUnknown)
            job.done(refusedRow(tr("It is not known whether the row was changed. %1").arg(why)));
        else if (answer.hasStatus(412))
            retry(job);
        else
            job.done(refusedRow(why));
    };
    const bool needsVersion = plan.checkedCommand.isEmpty() || job.lostRaces < kRowRacesWithVersion;
    const int database = Place::of(job.change.key).database().value_or(0);
    Q_EMIT planned(needsVersion);
    client::runRedis(*m_session.client(),
                     needsVersion ? client::RedisRequest{database, plan.commands, version}
                                  : client::RedisRequest{database, {plan.checkedCommand}},
                     this, replied);
}

void RowWriter::retry(const Job &job)
{
    if (job.lostRaces < kRowRacesMax)
        read({job.change, job.done, job.lostRaces + 1});
    else
        job.done(refusedRow(tr("The key changes too often to write this row safely. Try again.")));
}

void RowWriter::finish(const Job &job, const RowPlan &plan, const client::RedisReplies &replies)
{
    const auto error = std::ranges::find_if(replies, &client::RedisReply::isError);
    if (error != replies.end())
        return job.done(
            refusedRow(displaySentence(error->bytes.mid(error->bytes.indexOf(' ') + 1))));
    if (replies.front().type == client::RedisReply::Type::Null)
        return retry(job); // The row has changed, and the next plan says how.
    if (!plan.next)
        return job.done({});
    write(*plan.next, [done = job.done](const RowOutcome &outcome) {
        if (outcome.kind != RowOutcome::Kind::Refused)
            return done(outcome);
        done(refusedRow(tr("The row was stored under its new name, but the old row may still be "
                           "there. %1")
                            .arg(outcome.text)));
    });
}

} // namespace dynakv::admin
