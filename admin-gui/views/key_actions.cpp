// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/views/key_actions.h"

#include "admin-gui/dialogs/question_dialog.h"
#include "admin-gui/models/display_text.h"
#include "admin-gui/session/session.h"
#include "admin-gui/widgets/expiry_field.h"
#include "admin-gui/widgets/parts.h"
#include "shared/client/api.h"
#include "shared/client/node_job.h"
#include "shared/text/strict_json.h"
#include "shared/transfer/export_file.h"

#include <QClipboard>
#include <QGuiApplication>
#include <QLineEdit>

#include <utility>

namespace dynakv::admin {

namespace {

using Item = client::ListedValue;
using Next = KeyJob::Next;

/// Attempts of a write whose outcome is unknown. A cluster notices a silent node in that time.
constexpr int kAttemptsMax = 4;
constexpr const char *kChanged = "Another client has changed it";
constexpr const char *kTaken = "A key with the new name already exists";

/// Returns a callback that ends a step. \a conflict is the error if a condition does not hold.
auto endStep(const Next &next, const QByteArray &conflict = kChanged)
{
    return [=](const auto &answer) {
        const client::Failure &failure = answer.failure;
        if (failure.outcomeUnknown)
            next("It is not known whether this was done. The last attempt failed: " +
                 failure.message);
        else
            next(failure.problem.status == 412 ? conflict : failure.message);
    };
}

/// Returns a function that puts a number of keys into \a text.
auto withKeyCount(const QString &text)
{
    return [text](qint64 count) { return text.arg(displayKeyCount(count)); };
}

/// Quotes \a bytes for a shell. Unreadable bytes need the form `$'\xHH'` of bash and zsh.
QString shellWord(const QByteArray &bytes)
{
    QString text = displayKey(bytes);
    return text.contains(u'\\')
               ? QLatin1String("$'%1'").arg(text.replace(u'\'', QLatin1String("\\x27")))
               : QLatin1String("'%1'").arg(text.replace(u'\'', QLatin1String("'\\''")));
}

/// Returns the longest text that all names in \a ranges begin with.
QByteArray commonPrefixOf(const std::vector<KeyRange> &ranges)
{
    QByteArray prefix = ranges.empty() ? QByteArray() : ranges.front().name;
    for (const KeyRange &range : ranges) {
        while (!range.name.startsWith(prefix))
            prefix.chop(1);
    }
    return prefix;
}

} // namespace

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
        lines += form == Text::Name ? displayKey(range.name)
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

void KeyActions::change(const QString &title, Summary summary, KeyJob::Source source,
                        KeyJob::Step step, const QByteArray &newKey)
{
    m_job =
        new KeyJob(m_page, title, std::move(source), std::move(step),
                   [=, this](qint64 count, bool isComplete) {
                       if (isComplete)
                           Q_EMIT statusMessage(count > 0 ? summary(count)
                                                          : tr("%1: no key was found").arg(title));
                       Q_EMIT keysChanged(isComplete && count > 0 ? newKey : QByteArray());
                   });
}

client::Value KeyActions::withExpiry(const Item &item) const
{
    client::Value value = item.value;
    if (const auto at = item.entry.expiresAtMs)
        value.ttlSeconds = std::max<qint64>(1, (*at - m_session.status().timeMs) / 1000);
    return value;
}

void KeyActions::findKey(const QByteArray &key, QObject *context,
                         std::function<void(bool exists, const QByteArray &error)> done)
{
    m_session.client()->keys({.prefix = key, .limit = 1}, context, [=](const auto &page) {
        done(page.ok() && !page.value->keys.empty() && page.value->keys[0].key == key,
             page.failure.message);
    });
}

/// Creates \a key. It is no error if the key has that value and expiry already, so that a job can
/// be repeated.
void KeyActions::createCopy(const QByteArray &key, const client::Value &value, const Next &next,
                            int attempt)
{
    const auto compare = [=](const client::Result<client::Value> &found) {
        constexpr qint64 kSlackSeconds = 30; // The expiry of a copy counts from its write.
        if (!found.ok())
            return next(found.failure.message);
        const qint64 longer = found.value->ttlSeconds - value.ttlSeconds;
        const bool isSame = found.value->bytes == value.bytes &&
                            found.value->contentType == value.contentType &&
                            (found.value->ttlSeconds == 0) == (value.ttlSeconds == 0) &&
                            qAbs(longer) <= kSlackSeconds;
        next(isSame ? "" : kTaken);
    };
    m_session.client()->create(key, value, this, [=, this](client::Result<client::Receipt> copy) {
        if (copy.hasStatus(412))
            return m_session.client()->getSettled(key, this, compare);
        if (copy.failure.outcomeUnknown && attempt < kAttemptsMax)
            return createCopy(key, value, next, attempt + 1);
        copy.failure.outcomeUnknown |= !copy.ok() && attempt > 1;
        endStep(next)(copy);
    });
}

/// Deletes the key of \a entry unless it has another version. \a hasCopy: for a rename. Otherwise
/// it is no error if the key is gone.
void KeyActions::removeKey(const base::api::KeyEntry &entry, bool hasCopy, const Next &next,
                           int attempt)
{
    const auto done = [=, this](client::Result<client::Receipt> answer) {
        client::Failure &failure = answer.failure;
        if (!answer.hasStatus(412) && failure.outcomeUnknown && attempt < kAttemptsMax)
            return removeKey(entry, hasCopy, next, attempt + 1);
        failure.outcomeUnknown |= !answer.ok() && attempt > 1;
        if (!answer.hasStatus(412))
            endStep(next)(answer);
        else if (failure.problem.extra[QLatin1String("version")].isString())
            next(hasCopy ? "It was changed after it was copied. Both keys exist" : kChanged);
        else if (hasCopy && !failure.outcomeUnknown && !entry.expiresAtMs)
            next("Another client has deleted it, but its copy exists");
        else
            next({});
    };
    m_session.client()->remove(entry.key, this, done, entry.version);
}

void KeyActions::duplicate(const KeyRange &range, bool isMove, const QByteArray &delimiter)
{
    static constexpr const char *kInside = "The new name must be outside of the folder";
    QLineEdit *field = newField("newName", tr("New name"), nullptr);
    field->setText(displayKey(range.name));
    const auto newName = [=] {
        QByteArray name = keyFromDisplay(field->text()).value_or("");
        if (range.isFolder() && range.name.endsWith(delimiter) && !name.isEmpty() &&
            field->text().back().isLetterOrNumber() && !name.endsWith(delimiter))
            name += delimiter; // A folder stays a folder.
        return name;
    };
    const auto check = [=, this](const Question::Verdict &verdict) {
        if (newName().isEmpty())
            return verdict(tr("The new name is empty or has a single backslash."));
        if (range.isFolder())
            return verdict(displaySentence(newName().startsWith(range.name) ? kInside : ""));
        findKey(newName(), field, [=, name = newName()](bool exists, const QByteArray &error) {
            if (name == newName())
                verdict(displaySentence(exists ? kTaken : error));
        });
    };
    const QString verb = isMove ? tr("Rename") : tr("Duplicate");
    const Question question{
        Tone::Accent,
        verb + u' ' + displayRanges({range}),
        tr("The value and the expiry stay the same. No existing key is replaced."),
        {{verb, Question::Kind::Main}},
        field,
        check};
    confirm(m_page, question, [=, this] {
        const auto step = [=, this, name = newName()](const Item &item, const Next &next) {
            const QByteArray target = name + item.entry.key.mid(range.name.size());
            if (range.isFolder() && target.startsWith(range.name))
                return next(kInside);
            if (target == item.entry.key)
                return next(kTaken);
            const auto copy = [=, this](const client::Value &value) {
                base::api::KeyEntry source = item.entry;
                source.version = value.version;
                createCopy(target, value, [=, this](const QByteArray &error) {
                    if (error.isEmpty() && isMove)
                        removeKey(source, true, next);
                    else
                        next(error);
                });
            };
            if (!item.entry.expiresAtMs)
                return copy(item.value);
            // The key may have been renewed or have expired since it was listed.
            m_session.client()->getSettled(item.entry.key, this, [=](const auto &now) {
                if (now.ok())
                    copy(*now.value);
                else
                    next(now.hasStatus(404) ? QByteArray() : now.failure.message);
            });
        };
        const QString summary = isMove ? tr("Renamed %1") : tr("Duplicated %1");
        change(verb, withKeyCount(summary), KeyJob::valuesOf(m_session, {range}), step,
               range.isFolder() ? QByteArray() : newName());
        m_job->expect({range});
    });
}

void KeyActions::changeExpiry(const Ranges &ranges)
{
    auto *field = new ExpiryField(nullptr);
    field->clear();
    const Question question{
        Tone::Accent,
        tr("Change the expiry of %1").arg(displayRanges(ranges)),
        tr("Type a time from now up to ten years, such as 90s, 15m, 12h or 7d, or “never”."),
        {{tr("Change"), Question::Kind::Main}},
        field};
    confirm(m_page, question, [=, this] {
        const auto step = [this, seconds = field->seconds()](Item item, const Next &next) {
            // PATCH keeps the version, but cannot remove an expiry, and needs a majority.
            if (seconds > 0 && !m_session.client()->policy().isWaived)
                return runToEnd(*m_session.client(), client::renewRequest(item.entry.key, seconds),
                                this, endStep(next));
            item.value.ttlSeconds = seconds;
            m_session.client()->replace(item.entry.key, item.entry.version, item.value, this,
                                        endStep(next));
        };
        change(tr("Change expiry"), withKeyCount(tr("Changed the expiry of %1")),
               KeyJob::valuesOf(m_session, ranges), step);
        m_job->expect(ranges);
    });
}

/// Counts a folder whose size is estimated, and then calls remove() again. Uses a search, because
/// it reads ten times as many keys in a request as a listing, and says how many.
void KeyActions::countAndRemove(Ranges ranges, std::size_t at)
{
    const auto count = std::make_shared<qint64>(0);
    client::ListQuery query{.prefix = ranges[at].name, .search = "\x01"};
    const auto source = [=, this, isDone = false](KeyJob::Items &, const Next &next) mutable {
        if (isDone)
            return false;
        m_session.client()->keys(query, this, [&, next](const auto &page) {
            *count += page.ok() ? page.value->searched : 0;
            query.after = page.ok() ? page.value->next : QByteArray();
            isDone = query.after.isEmpty();
            next(page.failure.message);
        });
        return true;
    };
    new KeyJob(m_page, tr("Count the keys"), source, {},
               [=, this](qint64, bool isComplete) mutable {
                   ranges[at] = {ranges[at].name, {}, *count};
                   if (isComplete)
                       remove(ranges);
               });
}

void KeyActions::remove(const Ranges &ranges)
{
    if (const auto large = std::ranges::find_if(ranges, &KeyRange::isEstimated);
        large != ranges.end())
        return countAndRemove(ranges, std::size_t(large - ranges.begin()));
    const auto source = [rest = ranges](KeyJob::Items &items, const Next &next) mutable {
        if (rest.empty())
            return false;
        for (const KeyRange &range : std::exchange(rest, {}))
            items.push_back({{range.name, range.version}});
        next({});
        return true;
    };
    // One step deletes a whole folder, and the node says how many keys that were.
    const auto deleted = std::make_shared<qint64>(0);
    const auto step = [=, this](const Item &item, const Next &next) {
        if (!item.entry.version.isEmpty()) {
            ++*deleted;
            return removeKey(item.entry, false, next);
        }
        client::Request request =
            client::deletePrefixRequest(item.entry.key, m_session.client()->policy().isWaived);
        request.isAbandoned = [job = m_job] { return !job || !job->isVisible(); };
        const auto done = [=](const client::Response &response) {
            *deleted += resultOf(response, client::readDeletedCount).value.value_or(0);
            endStep(next)(response);
        };
        runToEnd(*m_session.client(), request, this, done,
                 [deleted, before = *deleted](const client::Job &job) {
                     *deleted = before + job.records;
                 });
    };
    const auto summary = [deleted](qint64) {
        return tr("Deleted %1").arg(displayKeyCount(*deleted));
    };
    const Question question{
        Tone::Bad,
        tr("Delete %1?").arg(displayRanges(ranges)),
        std::ranges::any_of(ranges, &KeyRange::isFolder)
            ? tr("Keys added to a folder since it was counted are deleted too. "
                 "This cannot be undone.")
            : tr("The keys will be deleted from the whole cluster. This cannot be undone."),
        {{tr("Delete"), Question::Kind::Destructive}}};
    confirm(m_page, question, [=, this] {
        change(tr("Delete"), summary, source, step);
        if (std::ranges::none_of(ranges, &KeyRange::isFolder)) // A folder is only one step.
            m_job->expect(ranges);
    });
}

void KeyActions::exportTo(const Ranges &ranges, const QString &path)
{
    const auto file = std::make_shared<transfer::ExportFile>(
        base::realFileSystem(), path, !m_session.client()->policy().isWaived);
    const auto coverage = std::make_shared<transfer::Coverage>();
    const auto isWritten = [this](const auto &result) {
        if (!result)
            showText(m_page, tr("The file was not written"),
                     displaySentence(result.error().message));
        return result.ok();
    };
    const base::api::ClusterStatus &status = m_session.status();
    if (!isWritten(
            file->create({status.clusterId, status.nodeId, commonPrefixOf(ranges), status.timeMs})))
        return;
    const auto step = [file](const Item &item, const Next &next) {
        const auto added =
            file->add({item.entry.key, item.value.bytes, item.value.contentType, item.entry.version,
                       item.entry.updatedAtMs, item.entry.expiresAtMs});
        const auto written = added ? file->flush() : added;
        next(written ? QByteArray() : written.error().message);
    };
    auto *const job = new KeyJob(
        m_page, tr("Export"), KeyJob::valuesOf(m_session, ranges, coverage), step,
        [=, this](qint64 count, bool isComplete) {
            if (!isComplete || !isWritten(file->finish(*coverage)))
                return file->discard();
            Q_EMIT statusMessage(tr("Exported %1 to %2").arg(displayKeyCount(count), path));
            if (const QByteArray lack = toText(*coverage); !lack.isEmpty())
                showText(m_page, tr("The file may lack recent writes"), displaySentence(lack));
        },
        tr("Nothing was exported"));
    job->expect(ranges);
}

} // namespace dynakv::admin
