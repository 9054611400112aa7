// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/command.h"

#include "clients/cli/config/pulled_folder.h"
#include "clients/cli/keys/key_options.h"
#include "clients/cli/keys/value_text.h"
#include "clients/cli/locks/process_group.h"
#include "clients/cli/output.h"
#include "shared/bulk/folder_source.h"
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
    QString command = {};
};

/// Runs `dynakv pull`.
class Puller
{
public:
    Puller(Session &session, const PullOptions &options)
        : m_session(session)
        , m_options(options)
        , m_folder(options.folder, options.prefix)
        , m_hasChanged(m_folder.isPending())
    {
    }

    ExitCode runOnce();
    ExitCode keepCurrent();

private:
    ExitCode pull();
    ExitCode runCommand();
    void waitForGroup();
    /// Prints \a text unless the last attempt has failed too, and returns \a code.
    ExitCode warnOnce(ExitCode code, const QByteArray &text);

    Session &m_session;
    const PullOptions &m_options;
    PulledFolder m_folder;
    bool m_hasChanged; ///< Files have changed since the command last ran.
    bool m_hasPulled = false;
    bool m_hasMetOtherCluster = false;
    bool m_isOutdated = true; ///< Keys may have changed since the last pull began.
    bool m_hasFailed = false;
    std::vector<QByteArray> m_faults = {}; ///< Those of the last pull.
    std::set<QByteArray> m_skipped = {};   ///< The collections, which have no files.
    QElapsedTimer m_sinceEvent;
    QEventLoop m_loop;
};

ExitCode Puller::warnOnce(ExitCode code, const QByteArray &text)
{
    if (!std::exchange(m_hasFailed, true))
        printNote(text.chopped(text.endsWith('.') ? 1 : 0) + "; the files stay as they are");
    return code;
}

/// Reads all keys first, so that an outage in between changes no file.
ExitCode Puller::pull()
{
    std::map<QByteArray, client::Value> values;
    const Response response = m_session.askValues(m_options.prefix, values);
    if (!isDone(response))
        return m_options.watches || response.isStale
                   ? warnOnce(ExitCode::Refused, response.failure.message)
                   : fail(response);
    // A wrong prefix or a new cluster must not delete the files of an earlier run.
    if (values.empty() && !m_hasPulled)
        return warnOnce(ExitCode::NotFound, "no key begins with " + m_options.prefix);
    PulledFolder::Files files;
    for (const auto &[path, value] : values) {
        if (!isCollection(value))
            files[path] = bulk::fileOfValue(value);
        else if (m_skipped.insert(path).second)
            printNote("skipped " + path + ": it is " + kindOf(value));
    }
    const auto outcome = m_folder.update(files);
    if (!outcome)
        return warnOnce(console::fileExitCode(outcome.error().code), outcome.error().message);
    if (std::exchange(m_faults, outcome->faults) != outcome->faults)
        std::ranges::for_each(m_faults, printNote);
    const bool hasChanged = outcome->written + outcome->deleted > 0;
    if (hasChanged || !m_hasPulled || m_hasFailed)
        printNote(m_options.folder.toUtf8() + ": " + QByteArray::number(outcome->written) +
                  " written, " + QByteArray::number(outcome->deleted) + " deleted, for " +
                  countText(std::ssize(files), "key"));
    m_hasChanged |= hasChanged;
    m_hasPulled = true;
    m_hasFailed = false;
    return m_faults.empty() ? ExitCode::Done : ExitCode::SomeRefused;
}

ExitCode Puller::runCommand()
{
    if (!m_hasPulled || !std::exchange(m_hasChanged, false) || m_options.command.isEmpty())
        return ExitCode::Done;
    m_folder.setPending(true);
    const int code = runInShell(m_options.command);
    m_folder.setPending(code != 0);
    if (code != 0)
        printNote("the command of --exec has ended with the exit code " + QByteArray::number(code));
    return static_cast<ExitCode>(code);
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

ExitCode Puller::keepCurrent()
{
    bool isStreaming = false;
    m_sinceEvent.start();
    const client::Watch watch(m_session.client(), m_options.prefix, false, [&](const auto &event) {
        // Changes from before the start of a stream may be missing.
        const bool wasStreaming = std::exchange(isStreaming, event.name != "error");
        if (isStreaming && (!wasStreaming || event.name != "bookmark")) {
            m_isOutdated = true;
            m_sinceEvent.start();
        }
        m_loop.quit();
    });
    QTimer check;
    QElapsedTimer sinceCheck;
    QObject::connect(&check, &QTimer::timeout, &m_loop, &QEventLoop::quit);
    check.start(kPullCheckMs / 3);
    while (true) {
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
            m_isOutdated |= m_hasFailed || !m_faults.empty();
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
}

} // namespace

Command pullCommand()
{
    const auto options = std::make_shared<PullOptions>();
    return {
        .name = "pull",
        .summary = "write the keys of a prefix as files, and keep them current",
        .details =
            "Each file is replaced atomically, and only if it differs. The command deletes only "
            "files that it\nhas written, and lists them in a hidden file. During an outage the "
            "files stay as they are.\nA key that would be a hidden file or leave DIR is skipped.",
        .options = {folderOption(options->prefix),
                    {.name = "dir",
                     .form = Option::Word,
                     .store = into(options->folder, console::asPath),
                     .isRequired = true,
                     .help = "the folder for the files; it is created if necessary"},
                    toggle("watch", options->watches, "keep the files current until Ctrl-C"),
                    option("exec", "COMMAND", into(options->command, console::asPath),
                           "let the shell run this once after each group of changes")},
        .examples = {{"pull config/ ./config", "write the files once"},
                     {"pull nginx/ ./nginx --watch --exec 'nginx -s reload'",
                      "follow all changes"}},
        .synonyms = {"template", "render", "checkout"},
        .run = [options](Session &session) {
            Puller puller(session, *options);
            return options->watches ? puller.keepCurrent() : puller.runOnce();
        }};
}

} // namespace dynakv::cli
