// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/command.h"

#include "clients/cli/config/pulled_folder.h"
#include "clients/cli/config/shell_command.h"
#include "clients/cli/keys/key_options.h"
#include "clients/cli/keys/value_text.h"
#include "clients/cli/output.h"
#include "shared/bulk/file_value.h"
#include "shared/client/restore_state.h"
#include "shared/client/result_reader.h"
#include "shared/client/watch.h"

#include <QElapsedTimer>
#include <QEventLoop>
#include <QTimer>

#include <memory>
#include <utility>

namespace dynakv::cli {
namespace {

/// Changes belong to one group until there is such a pause, but for at most kGroupMsMax.
constexpr int kQuietMs = 500;
constexpr int kGroupMsMax = 5000;
/// Interval of checks of the watched node, and of new attempts after a failure.
constexpr int kPullCheckMs = 3000;

struct PullOptions
{
    QByteArray prefix = {};
    QString folder = {};
    bool watches = false;
    QString check = {};
    QString command = {};
    qint64 timeoutSeconds = 30;
    PulledFolder::Options files = {};
};

base::Result<QFileDevice::Permissions> parseMode(const QByteArray &text)
{
    bool isOctal = false;
    const uint mode = text.toUInt(&isOctal, 8);
    if (!isOctal || mode > 0777 || (mode & 0400) == 0)
        return base::Error{base::ErrorCode::Invalid,
                           "'" + text + "' is not a mode such as 640 or 644"};
    // Qt has four bits for each digit, and one more digit for the current user.
    return QFileDevice::Permissions::fromInt((mode & 0700) << 6 | (mode & 070) << 1 | (mode & 07));
}

PulledFolder::Options fileOptionsOf(const Session &session, const PullOptions &options)
{
    PulledFolder::Options files = options.files;
    if (!files.mode && session.access().credentials)
        files.mode = QFile::ReadOwner | QFile::WriteOwner;
    files.keepsLastGood = !options.check.isEmpty();
    return files;
}

/// Whether a restore that covers \a prefix has ended. False if the node cannot tell.
bool isRestored(Session &session, const QByteArray &prefix)
{
    const Response response = session.ask(client::restoreStateRequest(prefix));
    return client::resultOf(response, client::readIsRestored).value.value_or(false);
}

/// Runs `dynakv pull`.
class Puller
{
public:
    Puller(Session &session, const PullOptions &options)
        : m_session(session)
        , m_options(options)
        , m_folder(options.folder, options.prefix, fileOptionsOf(session, options))
        , m_hasChanged(m_folder.isPending())
    {
    }

    ExitCode run();

private:
    using Paths = PulledFolder::Paths;
    using Values = client::Values;
    using Versions = std::map<QByteArray, QByteArray>; ///< By path. Empty: the key is missing.

    ExitCode runOnce();
    ExitCode keepCurrent();
    std::optional<Values> readSome(const Paths &paths, const Versions &announced);
    ExitCode pullSnapshot(std::optional<Paths> changed);
    Response identifyCluster();
    ExitCode pull();
    ExitCode write(const Values &values, const std::optional<Paths> &only);
    void noteKept(const Paths &kept);
    void note(const client::Event &event);
    ExitCode runCheck();
    ExitCode runCommand();
    void waitForGroup();
    /// Prints \a text unless the last attempt has failed too, and returns \a code.
    ExitCode warnOnce(ExitCode code, const QByteArray &text);
    template <typename Failed>
    ExitCode failToPull(const Failed &result);

    Session &m_session;
    const PullOptions &m_options;
    PulledFolder m_folder;
    bool m_hasChanged; ///< Files have changed since the command last ran.
    bool m_hasPulled = false;
    Versions m_versions = {}; ///< Those that were pulled last.
    /// The versions that events have named since. Nothing: one of them is from a transaction.
    std::optional<Versions> m_announced = {};
    QByteArray m_cluster = {}; ///< The id of the cluster that answers.
    /// The files whose missing keys may wait for a restore. Nothing: all of them.
    std::optional<Paths> m_awaited = {};
    Paths m_kept = {}; ///< The files whose keys may still be restored.
    bool m_hasMetOtherCluster = false;
    bool m_isOutdated = true;            ///< Keys may have changed since the last pull began.
    std::optional<Paths> m_changed = {}; ///< Those keys, without the prefix. Nothing: any of them.
    Paths m_wanted = {};                 ///< The keys that should have a file, without the prefix.
    bool m_hasFailed = false;
    bool m_isRejected = false; ///< The check has failed for the keys as they were read last.
    bool m_isStopped = false;  ///< A signal has come while a command ran.
    PulledFolder::Faults m_faults = {};  ///< Those of the last pull.
    std::set<QByteArray> m_skipped = {}; ///< The collections, which have no files.
    QElapsedTimer m_sinceEvent;
    QEventLoop m_loop;
};

ExitCode Puller::warnOnce(ExitCode code, const QByteArray &text)
{
    if (!std::exchange(m_hasFailed, true))
        printNote(text.chopped(text.endsWith('.') ? 1 : 0) + "; the files stay as they are");
    return code;
}

template <typename Failed>
ExitCode Puller::failToPull(const Failed &result)
{
    return m_options.watches || result.failure.kind == client::FailureKind::NoMajority
               ? warnOnce(ExitCode::Refused, result.failure.message)
               : fail(result);
}

/// Returns the values of those \a paths that exist. Returns nothing if one cannot be read, or has
/// another version than the \a announced or else the pulled one, because that may be from a
/// transaction.
std::optional<Puller::Values> Puller::readSome(const Paths &paths, const Versions &announced)
{
    constexpr std::size_t kKeysPerRequest = 1000;
    Values values;
    for (auto next = paths.begin(); next != paths.end();) {
        std::vector<QByteArray> keys;
        for (; next != paths.end() && keys.size() < kKeysPerRequest; ++next)
            keys.push_back(m_options.prefix + *next);
        const auto reads = client::resultOf(m_session.ask(client::readKeysRequest(keys, {})),
                                            client::readKeyReads);
        if (!reads.ok() || reads.value->size() != keys.size())
            return std::nullopt;
        for (std::size_t i = 0; i < keys.size(); ++i) {
            const client::KeyRead &read = (*reads.value)[i];
            const QByteArray path = keys[i].sliced(m_options.prefix.size());
            const QByteArray version = read.value ? read.value->version : QByteArray();
            QByteArray &pulled = m_versions[path];
            if ((!read.value && read.status != 404) ||
                version != (announced.contains(path) ? announced.at(path) : pulled))
                return std::nullopt;
            pulled = version;
            if (read.value)
                values[path] = *read.value;
            else
                m_versions.erase(path);
        }
    }
    return values;
}

/// A cluster that has replaced the one of the files lacks keys until its restore has ended. Call it
/// before the keys are read, because only a later listing is complete.
Response Puller::identifyCluster()
{
    Response response = m_session.askCluster(true);
    const auto status = client::resultOf(response, client::readCluster);
    response.failure = status.failure;
    if (!isDone(response))
        return response;
    m_cluster = status.value->state == "joining" ? QByteArray() : status.value->clusterId;
    PulledFolder::Origin known = m_folder.origin();
    m_awaited.reset();
    if (known.cluster.isEmpty() || known.cluster == m_cluster)
        m_awaited = std::move(known.awaited);
    if (m_awaited != Paths() && isRestored(m_session, m_options.prefix))
        m_awaited.emplace();
    return response;
}

/// Reads the keys first, so that an outage in between changes no file. It writes only the changed
/// keys and those with faults if that is enough. After a transaction it reads all keys, because
/// the events of a transaction come one by one.
ExitCode Puller::pull()
{
    if (m_awaited != Paths() || m_cluster.isEmpty()) {
        if (const Response status = identifyCluster(); !isDone(status))
            return failToPull(status);
    }
    auto changed = std::exchange(m_changed, Paths());
    const auto announced = std::exchange(m_announced, Versions());
    if (m_hasFailed || !m_folder.isKnown())
        changed.reset();
    if (changed) {
        for (const auto &[path, why] : m_faults)
            changed->insert(path);
        changed->insert(m_kept.begin(), m_kept.end());
        if (const auto values = announced ? readSome(*changed, *announced) : std::nullopt)
            return write(*values, changed);
    }
    return pullSnapshot(std::move(changed));
}

/// Writes the keys that are \a changed or have a new version, or all if that is not known.
ExitCode Puller::pullSnapshot(std::optional<Paths> changed)
{
    const auto read = m_session.readValues({m_options.prefix});
    if (!read.ok())
        return failToPull(read);
    Values values = valuesBelow(*read.value, m_options.prefix);
    // A wrong prefix or a new cluster must not delete the files of an earlier run.
    if (values.empty() && !m_hasPulled)
        return warnOnce(ExitCode::NotFound, "no key begins with " + m_options.prefix);
    Versions before = std::exchange(m_versions, {});
    for (const auto &[path, value] : values)
        m_versions[path] = value.version;
    if (!changed)
        return write(values, {});
    // The snapshot can show changes whose events have not come yet.
    for (const auto &[path, version] : m_versions) {
        if (const auto old = before.extract(path); !old || old.mapped() != version)
            changed->insert(path);
    }
    for (const auto &[path, version] : before)
        changed->insert(path);
    std::erase_if(values, [&](const auto &each) { return !changed->contains(each.first); });
    return write(values, changed);
}

/// \a values are those of all keys, or of the keys among \a only.
ExitCode Puller::write(const Values &values, const std::optional<Paths> &only)
{
    if (!only)
        m_wanted.clear();
    for (const QByteArray &path : only.value_or(Paths()))
        m_wanted.erase(path);
    PulledFolder::Files files;
    for (const auto &[path, value] : values) {
        if (isFolderMark(m_options.prefix + path, value))
            continue;
        if (!isCollection(value))
            files[*m_wanted.insert(path).first] = bulk::fileOfValue(value);
        else if (m_skipped.insert(path).second)
            printNote("skipped " + path + ": it is " + kindOf(value));
    }
    const auto outcome = m_folder.update(files, only, m_awaited);
    if (!outcome) {
        (void)m_folder.takeBack(); // Files may be deleted already.
        return warnOnce(console::fileExitCode(outcome.error().code), outcome.error().message);
    }
    if (std::exchange(m_faults, outcome->faults) != outcome->faults) {
        for (const auto &[path, why] : m_faults)
            printNote(why);
    }
    const bool hasChanged = outcome->written + outcome->deleted > 0;
    const ExitCode checked = hasChanged ? runCheck() : ExitCode::Done;
    m_isRejected = checked != ExitCode::Done;
    if (m_isRejected) {
        m_hasFailed = false;
        return checked;
    }
    m_folder.confirm();
    noteKept(outcome->kept);
    if (hasChanged || !m_hasPulled || m_hasFailed)
        printNote(m_options.folder.toUtf8() + ": " + QByteArray::number(outcome->written) +
                  " written, " + QByteArray::number(outcome->deleted) + " deleted, for " +
                  countText(std::ssize(m_wanted), "key"));
    m_hasChanged |= hasChanged;
    m_hasPulled = true;
    m_hasFailed = false;
    return m_faults.empty() && m_kept.empty() ? ExitCode::Done : ExitCode::SomeRefused;
}

/// From now on, only the \a kept files wait for their keys.
void Puller::noteKept(const Paths &kept)
{
    if (!kept.empty() && m_kept.empty())
        printNote("kept " + countText(std::ssize(kept), "file") + " without a key, such as " +
                  *kept.begin() + ", because this is a new cluster, and no restore of " +
                  m_options.prefix +
                  " has ended there. If none will come, delete such files yourself");
    m_kept = kept;
    if (m_cluster.isEmpty())
        return;
    m_awaited = kept;
    if (const auto noted = m_folder.setOrigin({m_cluster, kept}); !noted)
        printNote(noted.error().message);
}

/// Runs the command of --check, and takes the changes back if it fails.
ExitCode Puller::runCheck()
{
    if (m_options.check.isEmpty())
        return ExitCode::Done;
    const ShellResult result = runInShell(m_options.check, m_options.timeoutSeconds);
    m_isStopped = result.isStopped;
    if (result.fault.isEmpty())
        return ExitCode::Done;
    const auto restored = m_folder.takeBack();
    printNote("the command of --check " + result.fault +
              (restored
                   ? "; the last good files are back"
                   : ", and the last good files are not all back: " + restored.error().message));
    return static_cast<ExitCode>(result.exitCode);
}

ExitCode Puller::runCommand()
{
    if (!m_hasPulled || m_isRejected || !std::exchange(m_hasChanged, false) ||
        m_options.command.isEmpty())
        return ExitCode::Done;
    m_folder.setPending(true);
    const ShellResult result = runInShell(m_options.command, m_options.timeoutSeconds);
    m_isStopped = result.isStopped;
    m_folder.setPending(!result.fault.isEmpty());
    if (!result.fault.isEmpty())
        printNote("the command of --exec " + result.fault);
    return static_cast<ExitCode>(result.exitCode);
}

ExitCode Puller::run()
{
    // An earlier process may have been killed before its check had ended.
    if (const auto restored = m_folder.takeBack(); !restored)
        return fail(restored.error());
    return m_options.watches ? keepCurrent() : runOnce();
}

ExitCode Puller::runOnce()
{
    const ExitCode pulled = pull();
    const ExitCode ran = runCommand();
    return ran != ExitCode::Done ? ran : pulled;
}

void Puller::waitForGroup()
{
    QElapsedTimer group;
    group.start();
    QTimer timer;
    QObject::connect(&timer, &QTimer::timeout, &m_loop, &QEventLoop::quit);
    timer.start(kQuietMs / 5);
    while (m_sinceEvent.elapsed() < kQuietMs && group.elapsed() < kGroupMsMax)
        m_loop.exec();
}

/// Notes the key of \a event as changed. An event without one stands for all keys.
void Puller::note(const client::Event &event)
{
    const auto members = text::parseJsonObject(event.data);
    const QByteArray key = members ? bytesMember(*members, "key") : QByteArray();
    if (key.isEmpty() || !key.startsWith(m_options.prefix)) {
        m_changed.reset();
    } else if (m_changed) {
        const QByteArray path = key.sliced(m_options.prefix.size());
        m_changed->insert(path);
        if (text::findMember(*members, "transaction"))
            m_announced.reset();
        else if (m_announced)
            (*m_announced)[path] =
                event.name == "put" ? text::stringMember(*members, "version") : QByteArray();
    }
    m_isOutdated = true;
    m_sinceEvent.start();
}

ExitCode Puller::keepCurrent()
{
    bool isStreaming = false;
    m_sinceEvent.start();
    const client::Watch watch(m_session.client(), m_options.prefix, false, [&](const auto &event) {
        // Changes from before the start of a stream may be missing.
        const bool wasStreaming = std::exchange(isStreaming, event.name != "error");
        if (isStreaming && (!wasStreaming || event.name != "bookmark"))
            note(wasStreaming ? event : client::Event());
        m_loop.quit();
    });
    // Only the node that has sent an event is sure to have its change.
    QObject::connect(&m_session.client(), &client::RestClient::nodeChanged, &watch,
                     [this] { note({}); });
    QTimer check;
    QElapsedTimer sinceCheck;
    QObject::connect(&check, &QTimer::timeout, &m_loop, &QEventLoop::quit);
    check.start(kPullCheckMs / 3);
    while (!m_isStopped) {
        const Response &refusal = watch.refusal();
        if (refusal.status != 0 && refusal.status != client::kOtherCluster)
            return fail(refusal);
        // A node that is cut off keeps the stream open. This request leaves such a node.
        if (!sinceCheck.isValid() || sinceCheck.elapsed() >= kPullCheckMs) {
            const Response status = m_session.askCluster(true);
            if (status.status == client::kOtherCluster &&
                !std::exchange(m_hasMetOtherCluster, true))
                printNote("another cluster runs at " + status.node.toString() +
                          " now; restart this command to follow it");
            if (!isDone(status))
                warnOnce(ExitCode::Refused, status.failure.message);
            sinceCheck.start();
            m_isOutdated |= m_hasFailed || (!(m_faults.empty() && m_kept.empty()) && !m_isRejected);
        }
        if (!m_isOutdated) {
            m_loop.exec();
            continue;
        }
        waitForGroup();
        m_isOutdated = false;
        pull();
        runCommand();
    }
    return ExitCode::Interrupted;
}

} // namespace

Command pullCommand()
{
    const auto options = std::make_shared<PullOptions>();
    return {
        .name = "pull",
        .summary = "write the keys of a prefix as files, and keep them current",
        .details =
            "Each file is replaced atomically, and only if it differs. It keeps its owner and its "
            "mode, and is\nexecutable if it begins with #!. The command replaces only files that "
            "it "
            "has written or found\nequal, deletes only those that it has written, and lists them "
            "in "
            "a hidden file. During an outage\nthe files stay as they are. A key that would be a "
            "hidden file or leave DIR is skipped.\nAfter a move to a new cluster, no file is "
            "deleted "
            "until the restore has ended.",
        .options = {folderOption(options->prefix),
                    {.name = "dir",
                     .form = Option::Word,
                     .store = into(options->folder, console::asPath),
                     .isRequired = true,
                     .help = "the folder for the files; it is created if necessary"},
                    toggle("watch", options->watches, "keep the files current until Ctrl-C"),
                    option("check", "COMMAND", into(options->check, console::asPath),
                           "let the shell run this on the new files; if it fails, the last good "
                           "ones are back"),
                    option("exec", "COMMAND", into(options->command, console::asPath),
                           "let the shell run this once after each group of changes"),
                    option("timeout", "TIME", into(options->timeoutSeconds, parseDuration),
                           "kill a command that runs longer (default: 30s)"),
                    option("mode", "MODE", into(options->files.mode, parseMode),
                           "the mode of new files, such as 640 (default: 600 for a protected "
                           "cluster, else by the umask)"),
                    toggle("overwrite", options->files.overwrites,
                           "also replace files that this command has not written")},
        .examples = {{"pull config/ ./config", "write the files once"},
                     {"pull nginx/ ./nginx --watch --check 'nginx -t' --exec 'nginx -s reload'",
                      "follow all changes"}},
        .synonyms = {"template", "render", "checkout"},
        .run = [options](Session &session) { return Puller(session, *options).run(); }};
}

} // namespace dynakv::cli
