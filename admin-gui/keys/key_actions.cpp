// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/key_actions.h"

#include "admin-gui/bulk/bulk_questions.h"
#include "admin-gui/bulk/export_dialog.h"
#include "admin-gui/bulk/matches_dialog.h"
#include "admin-gui/connection/session.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/question_dialog.h"
#include "shared/bulk/selection_job.h"
#include "shared/client/api.h"
#include "shared/text/strict_json.h"

#include <QClipboard>
#include <QGuiApplication>

namespace dynakv::admin {

namespace {

using bulk::SelectionJob;

/// Quotes \a bytes for a shell. Unreadable bytes need the form `$'\xHH'` of bash and zsh.
QString shellWord(const QByteArray &bytes)
{
    QString text = displayKey(bytes);
    return text.contains(u'\\')
               ? QLatin1String("$'%1'").arg(text.replace(u'\'', QLatin1String("\\x27")))
               : QLatin1String("'%1'").arg(text.replace(u'\'', QLatin1String("'\\''")));
}

/// Returns the keys that a job has left alone, and why it has stopped.
QString faultsInReport(const SelectionJob::Report &report)
{
    const auto line = [](const QByteArray &key, const QByteArray &why) {
        return key.isEmpty() ? displaySentence(why)
                             : tr("“%1”: %2").arg(displayName(key), displaySentence(why));
    };
    QStringList lines;
    for (const auto &[key, why] : report.examples)
        lines += line(key, why);
    if (const qint64 others = report.leftAlone - std::ssize(report.examples); others > 0)
        lines += displayCount(others, tr("1 more key was left alone."),
                              tr("%1 more keys were left alone."));
    if (!report.error.why.isEmpty())
        lines += line(report.error.key, report.error.why);
    if (report.error.isInDoubt)
        lines += tr("Some other keys may have been changed too. To go on, run the command again.");
    else if (report.wasStopped)
        lines += tr("You stopped it. The remaining keys were not changed.");
    return lines.join(u'\n');
}

} // namespace

struct KeyActions::Scope
{
    /// Selects the keys of \a ranges that are in their own place.
    explicit Scope(Ranges ranges)
        : isEstimated(std::ranges::any_of(ranges, &KeyRange::isEstimated))
    {
        std::ranges::sort(ranges, {}, [](const KeyRange &range) {
            return std::pair(range.name, !range.isFolder());
        });
        for (const KeyRange &range : ranges) {
            const auto &earlier = selection.ranges;
            if (!earlier.empty() && earlier.back().isPrefix() &&
                range.name.startsWith(earlier.back().name))
                continue;
            selection.ranges.push_back({range.name, range.version});
            count += range.count;
        }
        for (const Place &other : Place::all()) {
            const auto isIn = [&](const KeyRange &range) { return other.contains(range.name); };
            if (other.isDatabase() && std::ranges::none_of(ranges, isIn))
                selection.excluded += other.prefix();
        }
    }
    /// Selects the matches of \a filter. \a matches is their number, or 0 if it is not known.
    Scope(const KeyFilter &filter, qint64 matches)
        : Scope(Ranges{{filter.query().prefix, {}, matches, matches == 0}})
    {
        selection.accepts = [filter](const QByteArray &key) { return filter.matches(key); };
    }

    client::Selection selection;
    qint64 count = 0;
    bool isEstimated;
};

KeyActions::KeyActions(Session &session, QWidget *parent)
    : QObject(parent)
    , m_session(session)
    , m_page(parent)
{
}

void KeyActions::copyText(const Ranges &ranges, Text form, const QString &accessFile)
{
    const bool isOpen = accessFile.isEmpty();
    const QByteArray node = m_session.nodeInUse().toString();
    const QString file = shellWord(accessFile.toUtf8());
    const QString access = isOpen ? QString()
                           : form == Text::Curl
                               ? QString::fromUtf8(' ' + client::curlOptions(file.toUtf8()))
                               : QLatin1String(" --access-file %1").arg(file);
    QStringList lines;
    for (const KeyRange &range : ranges) {
        const QByteArray url =
            (isOpen ? "http://" : "https://") + node +
            (range.isFolder() ? client::listRequest({.prefix = range.name, .limit = 0}).target
                              : client::keyTarget(range.name));
        const QLatin1String verb(range.isFolder() ? "list" : "get");
        lines += form == Text::Name ? displayName(range.name)
                 : form == Text::Curl
                     ? QLatin1String("curl%1 %2").arg(access, shellWord(url))
                     : QLatin1String("dynakv %1 --node %2%3 -- %4")
                           .arg(verb, shellWord(node), access, shellWord(range.name));
    }
    QGuiApplication::clipboard()->setText(lines.join(u'\n'));
    Q_EMIT statusMessage(form == Text::Name && ranges[0].isFolder()
                             ? tr("Copied the prefix. For all its keys, copy a command and run it.")
                             : tr("Copied"));
}

void KeyActions::copyValue(const QByteArray &key)
{
    m_session.client()->get(key, this, [this](const client::Result<client::Value> &found) {
        const client::Value value = found.value.value_or(client::Value());
        if (!found.ok() || !value.bytes.isValidUtf8())
            return showText(m_page, tr("The value was not copied"),
                            found.ok() ? tr("It is not text. Save it to a file.")
                                       : displaySentence(found.failure.message));
        const auto string = value.isRaw ? std::nullopt : text::fromJsonString(value.bytes);
        QGuiApplication::clipboard()->setText(QString::fromUtf8(string.value_or(value.bytes)));
    });
}

SelectionJob *KeyActions::newJob(const Verb &verb, const Scope &scope)
{
    auto *const progress = new ProgressDialog(verb.title, tr("Reading the keys…"), m_page);
    auto *const job = new SelectionJob(
        *m_session.client(), scope.selection, [this] { return m_session.nowMs(); }, progress);
    connect(job, &SelectionJob::progressed, progress, [=](qint64 estimate) {
        progress->showProgress(verb.past + tr(" %1 of %2"), job->report().done,
                               scope.count > 0 ? scope.count : estimate, scope.isEstimated);
    });
    connect(job, &SelectionJob::finished, progress, &ProgressDialog::finish);
    connect(progress, &ProgressDialog::stopRequested, job, &SelectionJob::stop);
    connect(&m_session, &Session::stateChanged, progress, [progress](Session::State state) {
        if (state == Session::State::Idle) // The job must not outlive the client.
            progress->finish();
    });
    return job;
}

SelectionJob *KeyActions::newChange(const Verb &verb, const Scope &scope, const QByteArray &newKey)
{
    SelectionJob *const job = newJob(verb, scope);
    connect(job, &SelectionJob::finished, this, [=, this, ticket = m_session.writes().begin()] {
        const SelectionJob::Report &report = job->report();
        const QString done = displayKeyCount(report.done);
        if (!report.isComplete())
            showText(m_page, tr("%1: stopped after %2").arg(verb.title, done),
                     faultsInReport(report));
        else if (report.leftAlone > 0)
            showText(m_page,
                     tr("%1 only %2 of %3")
                         .arg(verb.past, displayCount(report.done),
                              displayKeyCount(report.done + report.leftAlone)),
                     faultsInReport(report), Tone::Warning);
        else
            Q_EMIT statusMessage(report.done > 0 ? verb.past + u' ' + done
                                                 : tr("%1: no key was found").arg(verb.title));
        Q_EMIT keysChanged(report.done > 0 ? newKey : QByteArray());
    });
    return job;
}

SelectionJob *KeyActions::newCount(const Verb &verb, const Scope &scope,
                                   const std::function<void(qint64)> &then)
{
    SelectionJob *const job = newJob(verb, scope);
    connect(job, &SelectionJob::finished, this, [=, this] {
        const SelectionJob::Report &report = job->report();
        if (report.isComplete())
            then(report.done);
        else if (!report.wasStopped)
            showText(m_page, tr("Nothing was deleted"), faultsInReport(report));
    });
    return job;
}

void KeyActions::duplicate(const KeyRange &range, bool isMove, const QByteArray &delimiter)
{
    const Verb verb =
        isMove ? Verb{tr("Rename"), tr("Renamed")} : Verb{tr("Duplicate"), tr("Duplicated")};
    const auto copy = [=, this](const QByteArray &key) {
        newChange(verb, Scope(Ranges{range}), range.isFolder() ? QByteArray() : key)
            ->copy(key, isMove, m_session.status().featureLevel);
    };
    refusePartialPrefix(m_page, isMove ? Ranges{range} : Ranges(), [=, this] {
        askForNewName(m_page, m_session, verb.title, range, delimiter, copy);
    });
}

void KeyActions::changeExpiry(const Ranges &ranges)
{
    askForExpiry(m_page, ranges, [=, this](qint64 seconds) {
        refusePartialPrefix(m_page, seconds > 0 ? ranges : Ranges(), [=, this] {
            newChange({tr("Change expiry"), tr("Changed the expiry of")}, Scope(ranges))
                ->setExpiry(seconds);
        });
    });
}

void KeyActions::remove(const Ranges &ranges)
{
    refusePartialPrefix(m_page, ranges, [=, this] { askToRemove(ranges); });
}

void KeyActions::askToRemove(const Ranges &ranges)
{
    const Verb verb{tr("Delete"), tr("Deleted")};
    if (const auto large = std::ranges::find_if(ranges, &KeyRange::isEstimated);
        large != ranges.end()) {
        const auto askAgain = [=, this, at = std::size_t(large - ranges.begin())](qint64 count) {
            Ranges counted = ranges;
            counted[at] = {ranges[at].name, {}, count};
            askToRemove(counted);
        };
        return newCount({verb.title, tr("Counted")}, Scope(Ranges{*large}), askAgain)->count();
    }
    const Question question{
        Tone::Bad,
        tr("Delete %1?").arg(displayRanges(ranges)),
        std::ranges::any_of(ranges, &KeyRange::isFolder)
            ? tr("Keys added to a folder since it was counted are deleted too. "
                 "This cannot be undone.")
            : tr("The keys will be deleted from the whole cluster. This cannot be undone."),
        {{tr("Delete"), Question::Kind::Destructive}}};
    confirm(m_page, question, [=, this] { newChange(verb, Scope(ranges))->remove(); });
}

void KeyActions::removeMatches(const KeyFilter &filter, const QByteArray &delimiter,
                               const QString &cluster)
{
    refusePartialPrefix(m_page, filter.typedKey(),
                        [=, this] { previewMatches(filter, delimiter, cluster); });
}

void KeyActions::previewMatches(const KeyFilter &filter, const QByteArray &delimiter,
                                const QString &cluster)
{
    const Verb verb{tr("Delete all matches"), tr("Deleted")};
    const auto matches = std::make_shared<bulk::Matches>(filter.place().prefix(), delimiter);
    const auto showPreview = [=, this](qint64) {
        if (matches->count() == 0)
            return Q_EMIT statusMessage(tr("%1: no key was found").arg(verb.title));
        auto *const dialog = new MatchesDialog(cluster, filter, matches, m_page);
        dialog->setAttribute(Qt::WA_DeleteOnClose);
        connect(dialog, &QDialog::accepted, this, [=, this] {
            newChange(verb, Scope(filter, matches->countChosen()))
                ->removeMatches(filter.query(), matches);
        });
        dialog->open();
    };
    newCount({verb.title, tr("Searched")}, Scope(filter, 0), showPreview)
        ->find(filter.query(), matches);
}

void KeyActions::exportTo(const Ranges &ranges, const QString &path)
{
    const Scope scope(ranges);
    const client::Selection &selection = scope.selection;
    const QByteArray prefix =
        client::commonPrefix(selection.ranges.front().name, selection.ranges.back().name);
    const auto *const dialog = new ExportDialog(
        m_session, {.path = path, .prefix = prefix, .selection = selection}, m_page, scope.count);
    connect(dialog, &ExportDialog::exported, this, &KeyActions::statusMessage);
}

} // namespace dynakv::admin
