// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/command.h"

#include "clients/cli/keys/key_options.h"
#include "clients/cli/output.h"
#include "clients/cli/transfer/transfer_pace.h"
#include "shared/base/file_system.h"
#include "shared/client/answer_reader.h"
#include "shared/console/stop_signals.h"

#include <QDir>
#include <QElapsedTimer>
#include <QEventLoop>
#include <QFileInfo>
#include <QJsonArray>
#include <QRandomGenerator>
#include <QThread>
#include <QTimer>

#include <algorithm>
#include <array>
#include <bitset>
#include <cstdlib>
#include <memory>
#include <optional>

namespace dynakv::cli {
namespace {

/// A node writes the whole backup before it begins to send it, unless its disk hangs.
constexpr int kBackupPatienceMs = 3'600'000;
constexpr int kStatusPatienceMs = 15'000;
constexpr int kProbePauseMs = 2000;
constexpr int kFailedProbesMax = 3; ///< In a row.
/// How long a backup waits for a compaction, or begins again because partitions move.
constexpr int kRetryMs = 600'000;
using base::api::kPartitions;
constexpr qsizetype kSealBytes = 48;
constexpr const char *kCurrentTarget = "/readyz?reads&current";

using Sink = std::function<bool(const QByteArray &)>;

/// The partitions of one node.
struct Share
{
    Exchange answer = {};   ///< The node's status. If that failed, the other fields mean nothing.
    QByteArray member = {}; ///< The id of the node.
    qint64 step = 0;        ///< The step of the layout. 0: every member has every key.
    std::bitset<kPartitions> partitions = {};
    std::array<qsizetype, kPartitions> voters = {}; ///< Their number. 0 without a layout.
    bool isWhole = true;   ///< The node has every key, and is not about to give some away.
    bool isBehind = false; ///< The node knew before its download that it lacks writes.
};

/// Returns the share of \a member at the address \a node, or of any member if that id is empty.
Share shareOf(Session &session, const base::Endpoint &node, const QByteArray &member)
{
    Share share{.member = member};
    // Only a cluster with a layout is asked for the long answer.
    for (const char *target : {"/v1/cluster", "/v1/cluster?placement"}) {
        share.answer =
            session.askOnly(node, request(Method::Get, target, share.member), kStatusPatienceMs);
        const QJsonValue status = objectIn(share.answer);
        share.member = status[u"node_id"].toString().toUtf8();
        share.step = status[u"placement"][u"step"].toInteger();
        const QJsonArray groups = status[u"groups"].toArray();
        for (std::size_t i = 0; i < kPartitions; ++i) {
            const QJsonValue voters = groups.at(static_cast<qsizetype>(i))[u"voters"];
            share.partitions[i] = share.step == 0 || voters.toArray().contains(status[u"node_id"]);
            share.voters[i] = voters.toArray().size();
        }
        share.isWhole = share.partitions.all() && status[u"placement"][u"moving"].toInt() == 0;
        if (share.step == 0)
            break;
    }
    return share;
}

/// Sends \a wanted to \a node, and waits for its answer to begin while the node is alive. Nothing
/// closes the connection to a machine that has vanished.
Exchange askWhileAlive(const Access &access, const base::Endpoint &node, client::Request wanted,
                       const bool &hasBegun)
{
    const auto download = makeClient(access, node, kBackupPatienceMs);
    const auto probe = makeClient(access, node, kStatusPatienceMs);
    QEventLoop loop;
    std::optional<Exchange> result;
    const auto finish = [&](const Exchange &exchange) {
        result = result.value_or(exchange);
        loop.quit();
    };
    int failedProbes = 0;
    QTimer pause;
    pause.setSingleShot(true);
    QObject::connect(&pause, &QTimer::timeout, &loop, [&] {
        probe->ask(request(Method::Get, "/livez"), &loop, [&](const Exchange &exchange) {
            if (hasBegun)
                return; // From then on, the client notices silence by itself.
            failedProbes = exchange.status == 0 ? failedProbes + 1 : 0;
            if (failedProbes == kFailedProbesMax)
                return finish(exchange);
            pause.start();
        });
    });
    pause.start(kProbePauseMs);
    download->ask(std::move(wanted), &loop, finish);
    if (!result)
        loop.exec();
    return result.value_or(Exchange{});
}

/// Returns whether \a tail, the last kSealBytes of a backup, is a seal. See formats/storage_db.md.
bool isSeal(const QByteArray &tail)
{
    constexpr qsizetype kTypeOffset = 12;
    constexpr char kSealType = 5;
    return tail.size() == kSealBytes && tail.startsWith("DYKF") && tail[kTypeOffset] == kSealType;
}

Exchange downloadFile(Session &session, const base::Endpoint &node, client::Request wanted,
                      const Sink &sink)
{
    bool hasBegun = false;
    QByteArray tail;
    wanted.sink = [&](const QByteArray &piece) {
        hasBegun = true;
        tail = (tail + piece.right(kSealBytes)).right(kSealBytes);
        return sink(piece);
    };
    Exchange exchange = askWhileAlive(session.access(), node, wanted, hasBegun);
    const bool isFromMemory = isDone(exchange) && exchange.backupFrom == "memory";
    if (isFromMemory && isSeal(tail)) {
        printNote("warning: the disk of " + node.toString() +
                  " has no room for a backup, or fails. This backup comes from memory, so keys "
                  "that changed during the download have their old or their new value");
    } else if (isFromMemory) { // It has no length, so the client may not notice a cut.
        exchange.status = 0;
        exchange.failure.message = node.toString() + ": the end of the backup is missing";
    }
    exchange.failure.outcomeUnknown = false; // A backup changes nothing.
    if (exchange.status == 0) {
        exchange.failure.kind = client::FailureKind::Refused; // The node has just answered.
        exchange.failure.message +=
            hasBegun ? "; a node also ends a backup that is not read for 30 seconds"
                     : "; if the node could not write the backup, its log says why";
    }
    return exchange;
}

/// Like downloadFile(), but fails unless the node has all keys, before and afterwards.
Exchange downloadWhole(Session &session, const base::Endpoint &node, const Sink &sink)
{
    Share share = shareOf(session, node, {});
    if (!isDone(share.answer))
        return share.answer;
    if (share.isWhole) {
        Exchange exchange =
            downloadFile(session, node, request(Method::Post, "/v1/backup", share.member), sink);
        if (!isDone(exchange))
            return exchange;
        if (const auto status = client::readCluster(share.answer); status && isCutOff(*status))
            warnOfCutOffNode();
        if (Share after = shareOf(session, node, share.member); isDone(after.answer))
            share = std::move(after);
        if (share.isWhole)
            return exchange;
    }
    share.answer.failure.message = "each member of this cluster has only a part of the keys; name "
                                   "a directory for their files: dynakv backup DIRECTORY/";
    return share.answer;
}

/// Downloads a backup into \a sink, from a node that is up to date and can write a copy of its
/// data. Waits while that node compacts its data file. If a download breaks off, \a rewind empties
/// the sink for the next node, or returns false.
///
/// With the id of a \a member, downloads only that member's keys, even if it lacks writes.
Exchange download(Access access, const Sink &sink, const std::function<bool()> &rewind,
                  const QByteArray &member = {})
{
    const client::Request ofMember = request(Method::Post, "/v1/backup?force", member);
    QElapsedTimer waited;
    waited.start();
    bool hasWaited = false;
    bool hasRepeatedName = false;
    while (true) {
        Session session(access);
        base::Endpoint node = access.nodes.front();
        if (member.isEmpty()) {
            // This finds a node that has all data. A dead one would be waited for too long.
            Exchange found = session.ask(request(Method::Get, kCurrentTarget));
            if (QByteArray &why = found.failure.message;
                found.failure.problem.code == "catching_up")
                why += QByteArray(why.endsWith('.') ? "" : ".") +
                       " If no member has all writes, run `dynakv backup DIRECTORY/`.";
            if (!isDone(found))
                return found;
            node = found.node;
            if (!found.machine.isEmpty())
                session.askCluster(); // Chooses a machine of that name which is not cut off.
        }
        bool hasBegun = false;
        const Sink take = [&](const QByteArray &piece) {
            hasBegun = true;
            return sink(piece);
        };
        Exchange exchange = member.isEmpty() ? downloadWhole(session, node, take)
                                             : downloadFile(session, node, ofMember, take);
        if (hasBegun && (exchange.status != 0 || !rewind()))
            return exchange;
        const QByteArray &code = exchange.failure.problem.code;
        if (code == "no_answer")
            exchange.failure.message = "it has not begun the backup in time; check its disk";
        const bool isUnable =
            code == "memory_mode" || (exchange.status >= 500 && code != "catching_up");
        if (isUnable)
            exchange.failure.message.prepend(node.toString() + ": ");
        if (isUnable || exchange.status == 0) {
            const bool mayHaveOtherMachine = member.isEmpty() &&
                                             session.access().machine.first == node &&
                                             !std::exchange(hasRepeatedName, true);
            if (!mayHaveOtherMachine &&
                (std::erase(access.nodes, node) == 0 || access.nodes.empty()))
                return exchange;
            printNote(exchange.failure.message + "; asking another node");
            waited.restart();
            continue;
        }
        const qint64 patienceMs = code == "conflict"      ? kRetryMs
                                  : code == "catching_up" ? kUnavailableMs
                                                          : 0;
        if (waited.elapsed() >= patienceMs)
            return exchange;
        if (!std::exchange(hasWaited, true))
            printNote("waiting for " + node.toString() + ": " + exchange.failure.message);
        QThread::sleep(1);
    }
}

QByteArray summaryOf(qint64 size, const Exchange &exchange, const QByteArray &place)
{
    return "wrote " + sizeText(size) + " from " + exchange.node.toString() + " to " + place +
           "; `dynakvd verify` checks it, `dynakvd restore` makes a new cluster of it";
}

ExitCode printBackup(Session &session)
{
    if (console::isTerminal(stdout))
        return fail(ExitCode::Usage, "a backup is not text; write it to a file or into a pipe");
    qint64 size = 0;
    const Sink sink = [&size](const QByteArray &piece) {
        size += piece.size();
        return print(piece) == ExitCode::Done;
    };
    const Exchange exchange = download(session.access(), sink, [] { return false; });
    if (!isDone(exchange))
        return fail(fail(exchange), "the backup is incomplete");
    printNote(summaryOf(size, exchange, "standard output"));
    return ExitCode::Done;
}

/// Files that are being downloaded. Those that were not published are removed at the end, also if
/// the program is interrupted.
class Drafts
{
public:
    Drafts()
    {
        QObject::connect(&m_signals, &console::StopSignals::stopRequested, &m_signals, [this] {
            keepFirst(0);
            console::StopSignals::passOnInterrupt();
            std::_Exit(static_cast<int>(ExitCode::Interrupted));
        });
    }
    ~Drafts() { keepFirst(0); }
    Q_DISABLE_COPY_MOVE(Drafts)

    /// Downloads a backup that publish() will call \a path. An error is one of the local disk.
    /// See download() for \a member.
    base::Result<Exchange> add(const QString &path, const Access &access,
                               const QByteArray &member = {})
    {
        auto file = m_files.open(draftOf(path), base::FileSystem::OpenMode::New);
        if (!file)
            return file.error();
        Draft &draft = m_drafts.emplace_back(Draft{path, *std::move(file)});
        std::optional<base::Error> error;
        const Sink sink = [&](const QByteArray &piece) {
            auto written = draft.file->writeAt(draft.bytes, piece);
            draft.bytes += written.written;
            error = std::move(written.error);
            return !error;
        };
        const auto rewind = [&draft] {
            draft.bytes = 0;
            return draft.file->truncate(0).ok();
        };
        Exchange exchange = download(access, sink, rewind, member);
        if (error)
            return *error;
        return exchange;
    }
    /// Removes all files except the first \a count.
    void keepFirst(std::size_t count)
    {
        for (; m_drafts.size() > count; m_drafts.pop_back()) {
            m_drafts.back().file.reset();
            (void)m_files.remove(draftOf(m_drafts.back().path)).ok(); // A rest does no harm.
        }
    }
    /// Gives the files their names, and returns their total size.
    base::Result<qint64> publish()
    {
        qint64 bytes = 0;
        for (Draft &draft : m_drafts) {
            if (const auto done =
                    base::publish(m_files, std::move(draft.file), draftOf(draft.path), draft.path);
                !done)
                return done.error();
            bytes += draft.bytes;
        }
        return bytes;
    }

private:
    struct Draft
    {
        QString path = {};
        std::unique_ptr<base::File> file = {};
        qint64 bytes = 0;
    };
    /// Another backup to the same file must not disturb this one. Process ids repeat in containers.
    [[nodiscard]] QString draftOf(const QString &path) const
    {
        return path + QStringLiteral(".partial-%1").arg(m_draftId, 0, 16);
    }

    base::FileSystem &m_files = base::realFileSystem();
    const quint64 m_draftId = QRandomGenerator::global()->generate64();
    const console::StopSignals m_signals;
    std::vector<Draft> m_drafts;
};

ExitCode saveBackup(Session &session, const QString &path)
{
    Drafts drafts;
    const auto exchange = drafts.add(path, session.access());
    if (exchange && !isDone(*exchange))
        return fail(*exchange);
    const auto size = exchange ? drafts.publish() : exchange.error();
    return size ? print(summaryOf(*size, *exchange, path.toUtf8()) + '\n') : fail(size.error());
}

/// Downloads one file from each of the \a members that can give one, and returns their
/// shares. Conflict if the layout is not the same for all files: a write could then be in none.
base::Result<std::vector<Share>> downloadMembers(Access access, const std::vector<Route> &members,
                                                 const QDir &directory, Drafts &drafts)
{
    const base::Error moved = {base::ErrorCode::Conflict, "partitions are moving between members"};
    std::vector<Share> shares;
    for (const auto &[id, node, isDown, hasAnswered] : members) {
        if (isDown && !hasAnswered) {
            printNote("warning: no file from " + node.toString() + ": that member is down");
            continue;
        }
        access.nodes = {node};
        Session session(access);
        Share share = shareOf(session, node, id);
        const qint64 step = shares.empty() ? share.step : shares.front().step;
        if (isDone(share.answer) && share.step == step) {
            // The name comes from the network, so it must not be able to be a path.
            const QString name = QString::fromLatin1(id.toPercentEncoding() + ".db");
            const Exchange current =
                session.askOnly(node, request(Method::Get, kCurrentTarget, id), kStatusPatienceMs);
            const auto exchange = drafts.add(directory.absoluteFilePath(name), access, id);
            if (!exchange)
                return {base::ErrorCode::Io, exchange.error().message};
            // A backup from memory breaks off if partitions move.
            share = shareOf(session, node, id);
            share.isBehind = current.failure.problem.code == "catching_up";
            if (!isDone(*exchange) && (!isDone(share.answer) || share.step == step))
                share = Share{*exchange};
        }
        const QByteArray source = node.toString() + ": ";
        const QByteArray &why = share.answer.failure.message;
        if (!isDone(share.answer))
            printNote("warning: no file from " +
                      (why.startsWith(source) ? why : QByteArray(source + why)));
        else if (share.step != step)
            return moved;
        else
            shares.push_back(std::move(share));
        drafts.keepFirst(shares.size());
    }
    return shares;
}

/// Publishes the files with \a shares, if they have all partitions.
ExitCode finishDirectory(const std::vector<Share> &shares, std::size_t members, Drafts &drafts,
                         const QByteArray &path)
{
    int missing = 0;
    int thin = 0;
    for (std::size_t i = 0; i < kPartitions; ++i) {
        const auto files =
            std::ranges::count_if(shares, [i](const Share &each) { return each.partitions[i]; });
        const qsizetype voters = shares.empty() ? 0 : shares.front().voters[i];
        // Fewer files can all be from outside of the majority that has a write.
        const qsizetype needed = voters > 0 ? voters - voters / 2 : members > 1 ? 2 : 1;
        missing += files == 0 ? 1 : 0;
        thin += files < needed ? 1 : 0;
    }
    if (missing > 0)
        return fail(ExitCode::Refused,
                    "no backup was written: no member gave " + QByteArray::number(missing) +
                        " of 256 partitions; see the warnings. If this machine reaches a member at "
                        "another address, name it with --node");
    if (thin > 0)
        printNote("warning: the files have too few copies of " + QByteArray::number(thin) +
                  " of 256 partitions, so they may lack recent writes, even those with w=quorum");
    for (const Share &share : shares) {
        if (share.isBehind)
            printNote("warning: " + share.answer.node.toString() +
                      " lacks recent writes, so never restore its file " + share.member +
                      ".db alone" +
                      (shares.size() < members ? ". They may be in none of the files" : ""));
    }
    const auto size = drafts.publish();
    if (!size)
        return fail(size.error());
    return print("wrote " + sizeText(*size) + " from " + QByteArray::number(shares.size()) +
                 " of " + countText(static_cast<qint64>(members), "member") + " to " + path +
                 "; `dynakvd export` and `dynakv import` fill a new cluster with it\n");
}

ExitCode saveDirectory(Session &session, const QString &path)
{
    // Files of an older backup would bring deleted keys back.
    const QDir directory(path);
    if (directory.exists() && !directory.isEmpty(QDir::Files))
        return fail(ExitCode::CannotCreate, path.toUtf8() + " is not empty; name a new directory");
    if (const auto made = base::realFileSystem().makeDirectory(directory.absolutePath()); !made)
        return fail(made.error());
    QElapsedTimer waited;
    waited.start();
    for (unsigned long pauseS = 1;; pauseS = std::min(2 * pauseS, 16UL)) {
        const Exchange found = session.askCluster();
        const auto status = client::readCluster(found);
        if (!isDone(found) || !status)
            return isDone(found) ? failToRead(found, status.error()) : fail(found);
        const std::vector<Route> members = routesToMembers(session, *status, found.node);
        Access access = session.access();
        access.cluster = status->clusterId;
        Drafts drafts;
        const auto shares = downloadMembers(access, members, directory, drafts);
        if (shares)
            return finishDirectory(*shares, members.size(), drafts, path.toUtf8());
        if (shares.error().code != base::ErrorCode::Conflict)
            return fail(shares.error());
        if (waited.elapsed() >= kRetryMs)
            return fail(ExitCode::Refused, shares.error().message + "; try again later");
        printNote(shares.error().message + "; starting again");
        QThread::sleep(pauseS);
    }
}

/// Like console::parseOutput(), but accepts directories too. Their path ends with a slash.
base::Result<QString> parsePlace(const QByteArray &text)
{
    const auto path = console::asPath(text);
    if (!path || text.endsWith('/'))
        return path;
    return text != "-" && QFileInfo(*path).isDir() ? *path + u'/' : console::parseOutput(text);
}

} // namespace

Command backupCommand()
{
    const auto file = std::make_shared<QString>();
    return {
        .name = "backup",
        .topic = Topic::Operation,
        .summary = "save all data to a file or a directory, to restore a lost cluster",
        .details = "A FILE needs a member that has all keys, as with up to three members. To "
                   "restore it, run\n"
                   "`dynakvd restore FILE --data-dir DIR`, and start a node there.\n"
                   "A DIRECTORY/ gets one file from each member. To restore it, run `dynakvd "
                   "export DIRECTORY`,\n"
                   "and `dynakv import` the result into a new cluster.",
        .options =
            {{.name = "file",
              .form = Option::Word,
              .store = into(*file, parsePlace),
              .isRequired = true,
              .help = "the file to write or replace, or a new DIRECTORY/; - is standard output"}},
        .examples = {{"backup monday.db", "back up a cluster of up to three members"},
                     {"backup monday/", "back up a cluster of any size"}},
        .synonyms = {"snapshot"},
        .run = [file](Session &session) {
            if (file->endsWith(u'/'))
                return saveDirectory(session, *file);
            return file->isEmpty() ? printBackup(session) : saveBackup(session, *file);
        }};
}

} // namespace dynakv::cli
