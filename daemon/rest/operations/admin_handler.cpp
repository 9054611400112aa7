// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/handlers.h"

#include "daemon/rest/handler_checks.h"
#include "daemon/rest/http_names.h"
#include "daemon/rest/operations/job_view.h"
#include "daemon/storage/file_keeper.h"
#include "shared/base/api/key_text.h"

#include <QDateTime>
#include <QJsonArray>
#include <QJsonObject>
#include <QRandomGenerator>

#include <algorithm>

namespace dynakv::rest {
namespace {

constexpr QByteArrayView kJobsPath("/v1/jobs/");
constexpr QByteArrayView kBackupsPath("/v1/backups/");

HttpReply errorReply(const base::Error &error)
{
    switch (error.code) {
    case base::ErrorCode::Invalid:
        return problemReply(400, "bad_parameter", error.message);
    case base::ErrorCode::Conflict:
        return problemReply(409, "conflict", error.message);
    case base::ErrorCode::NoSpace:
        return unavailableReply("full", error.message);
    case base::ErrorCode::NotFound:
        return problemReply(404, "no_such_backup", "There is no backup of this name.");
    default:
        return unavailableReply("unavailable", error.message);
    }
}

/// Returns 409 on a node without a data file. Not 503, because waiting would not help.
std::optional<HttpReply> refusedWithoutFile(const ApiContext &context)
{
    if (context.settings.durability != core::Durability::Memory)
        return std::nullopt;
    return problemReply(
        409, "memory_mode",
        "This node runs with --durability memory and has no file: ask another node.");
}

HttpReply begunReply(const base::Result<quint64> &begun, const ApiContext &context)
{
    if (!begun)
        return errorReply(begun.error());
    const auto job = context.file.job(*begun);
    return acceptedReply(job ? toJson(*job) : QJsonObject(), context);
}

/// Returns the current time in UTC as a file name. It says so if this node has only some keys.
QByteArray nameOfNow(const ApiContext &context)
{
    const auto view = context.coordinator.clusterView();
    const bool isWhole =
        std::ranges::all_of(view->placement.groups, [&view](const core::Group &group) {
            return group.isVoter(view->self);
        });
    return QDateTime::fromMSecsSinceEpoch(context.wallMs())
               .toUTC()
               .toString(QStringLiteral("yyyyMMdd-HHmmss"))
               .toLatin1() +
           (isWhole ? QByteArray() : "-part-" + core::toHex16(view->self));
}

/// Returns the backup name at the end of the path, or nothing for a temporary backup. Names need no
/// percent-encoding.
QByteArray nameIn(const HttpRequest &request)
{
    const QByteArray name = request.path.sliced(kBackupsPath.size());
    return name.startsWith(storage::kTemporaryBackupMark) ? QByteArray() : name;
}

HttpReply backupHead(const QByteArray &name)
{
    HttpReply head;
    head.contentType = http::kBytesType;
    head.headers = {{"Cache-Control", "no-store"},
                    {"Content-Disposition", "attachment; filename=\"" + name + ".db\""}};
    return head;
}

/// Returns whether the client may see \a job. A client that may delete keys may also see the job
/// that deletes them.
bool hasWriteRight(const security::Rights &rights, const QJsonObject &job)
{
    const auto prefix = base::api::takeBytes(job, QLatin1String("prefix"));
    return rights.isUnlimited || (prefix && rights.mayWrite(*prefix));
}

/// Removes the prefix of a deletion if the client has no right to those keys.
QJsonObject withoutHiddenPrefix(const security::Rights &rights, QJsonObject job)
{
    const auto prefix = base::api::takeBytes(job, QLatin1String("prefix"));
    if (prefix && !rights.mayRead(*prefix) && !rights.mayWrite(*prefix)) {
        job.remove(QLatin1String("prefix"));
        job.remove(QLatin1String("prefix_b64"));
    }
    return job;
}

/// Returns the job that \a request names, if its client may see it.
std::optional<QJsonObject> jobFor(const HttpRequest &request, const ApiContext &context)
{
    auto job = findJob(context, QByteArrayView(request.path).sliced(kJobsPath.size()));
    return job && (request.rights->canMonitor || hasWriteRight(*request.rights, *job))
               ? std::optional(withoutHiddenPrefix(*request.rights, *job))
               : std::nullopt;
}

Answer onFileThread(std::function<Answer()> work)
{
    return Pending<FileWork>{{std::move(work)},
                             [](const FileWork::Outcome &made) { return std::move(*made); }};
}

/// Begins a backup for a download. If the disk has no room for it or fails, it comes from memory.
Answer beginTemporaryBackup(const ApiContext &context)
{
    const QByteArray name = storage::kTemporaryBackupMark +
                            QByteArray::number(QRandomGenerator::global()->generate64(), 16);
    const HttpReply head = backupHead(nameOfNow(context));
    const auto job = context.file.backup(name);
    if (job)
        return PendingBackup{name, head, *job, true};
    const base::ErrorCode code = job.error().code;
    if (code == base::ErrorCode::Conflict || code == base::ErrorCode::Unavailable)
        return errorReply(job.error());
    return PendingBackup{{}, head};
}

HttpReply backupsReply(const ApiContext &context)
{
    const auto backups = context.file.backups();
    if (!backups)
        return errorReply(backups.error());
    QJsonArray list;
    for (const storage::BackupFile &backup : *backups) {
        QJsonObject each{{QStringLiteral("name"), QString::fromUtf8(backup.name)},
                         {QStringLiteral("bytes"), backup.bytes}};
        if (!backup.sha256.isEmpty())
            each.insert(QStringLiteral("sha256"), QString::fromUtf8(backup.sha256));
        list.append(each);
    }
    return jsonReply({{QStringLiteral("backups"), list}});
}

HttpReply noSuchJobReply()
{
    return problemReply(404, "no_such_job",
                        "There is no job of this number; a node forgets them when it stops.");
}

} // namespace

Answer postCompact(const HttpRequest &, const Query &, const ApiContext &context)
{
    if (auto refused = refusedWithoutFile(context))
        return *std::move(refused);
    return onFileThread([&context] { return begunReply(context.file.compact(), context); });
}

Answer postBackup(const HttpRequest &, const Query &query, const ApiContext &context)
{
    if (auto refused = refusedWithoutFile(context))
        return *std::move(refused);
    const QByteArray name = query.value("name").value_or(nameOfNow(context));
    if (name.startsWith(storage::kTemporaryBackupMark)) {
        return problemReply(400, "bad_parameter",
                            "The name of a backup must not begin with a dot.");
    }
    const auto begin = [&context, name] { return begunReply(context.file.backup(name), context); };
    return whenCurrent(context, [begin] { return onFileThread(begin); });
}

Answer postNewBackup(const HttpRequest &, const Query &query, const ApiContext &context)
{
    const auto isForced = query.flag("force");
    if (!isForced)
        return errorReply(isForced.error());
    if (auto refused = refusedWithoutFile(context))
        return *std::move(refused);
    const auto begin = [&context]() -> Answer {
        const storage::FileStatus file = context.file.status();
        if (!file.broken.isEmpty() || file.isJobStuck)
            return PendingBackup{{}, backupHead(nameOfNow(context))};
        return onFileThread([&context] { return beginTemporaryBackup(context); });
    };
    return *isForced && !refusedUntilCaughtUp(context) ? begin() : whenCurrent(context, begin);
}

Answer getBackups(const HttpRequest &, const Query &, const ApiContext &context)
{
    return onFileThread([&context] { return backupsReply(context); });
}

Answer getKeptBackup(const HttpRequest &request, const Query &, const ApiContext &context)
{
    return onFileThread([&context, name = nameIn(request)]() -> Answer {
        if (const auto file = context.file.openBackup(name); !file)
            return errorReply(file.error());
        return PendingBackup{name, backupHead(name)};
    });
}

Answer deleteBackup(const HttpRequest &request, const Query &, const ApiContext &context)
{
    return onFileThread([&context, name = nameIn(request)] {
        const auto removed = context.file.removeBackup(name);
        return removed ? HttpReply{204} : errorReply(removed.error());
    });
}

Answer getJobs(const HttpRequest &request, const Query &, const ApiContext &context)
{
    QJsonArray jobs = allJobs(context);
    for (QJsonValueRef job : jobs)
        job = withoutHiddenPrefix(*request.rights, job.toObject());
    return jsonReply({{QStringLiteral("jobs"), jobs}});
}

Answer getJob(const HttpRequest &request, const Query &, const ApiContext &context)
{
    const auto job = jobFor(request, context);
    return job ? jsonReply(*job) : noSuchJobReply();
}

Answer deleteJob(const HttpRequest &request, const Query &, const ApiContext &context)
{
    const auto job = jobFor(request, context);
    if (!job)
        return noSuchJobReply();
    if (!hasWriteRight(*request.rights, *job))
        return problemReply(403, "forbidden", "The token does not allow this.");
    if (!cancelJob(context, QByteArrayView(request.path).sliced(kJobsPath.size())))
        return problemReply(400, "bad_parameter", "Only a deletion by prefix can be stopped.");
    return jsonReply(*job);
}

Answer postLogLevel(const HttpRequest &, const Query &query, const ApiContext &context)
{
    const auto rules = query.value("level");
    if (rules && rules->isEmpty())
        return problemReply(400, "bad_parameter", "The parameter 'level' is empty.");
    const auto changed = context.settings.process.changeLogRules(rules.value_or(QByteArray()));
    if (!changed)
        return errorReply(changed.error());
    return jsonReply({{QStringLiteral("level"), QString::fromUtf8(changed->now)},
                      {QStringLiteral("before"), QString::fromUtf8(changed->before)}});
}

} // namespace dynakv::rest
