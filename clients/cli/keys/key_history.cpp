// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/keys/key_history.h"

#include "clients/cli/keys/key_options.h"
#include "clients/cli/keys/value_text.h"
#include "clients/cli/output.h"
#include "shared/client/result_reader.h"
#include "shared/text/field_text.h"
#include "shared/text/line_diff.h"

#include <QDateTime>
#include <QRegularExpression>

#include <algorithm>
#include <limits>

namespace dynakv::cli {
namespace {

QByteArrayList comparableLines(const std::optional<client::Value> &value)
{
    if (!value)
        return {};
    const auto text = client::comparableText(*value);
    if (!text)
        return {'(' + sizeText(value->bytes.size()) + " of " + kindOf(*value) + ')'};
    return text->chopped(text->endsWith('\n') ? 1 : 0).split('\n');
}

} // namespace

base::Result<Moment> parseMoment(const QByteArray &text)
{
    static const QRegularExpression version(QStringLiteral("^[0-9a-f]{16}-[0-9a-f]{16}$"));
    const QString typed = QString::fromUtf8(text);
    if (version.match(typed).hasMatch())
        return Moment{text};
    if (text::decimalFrom(text))
        return base::Error{base::ErrorCode::Invalid,
                           "'" + text + "' has no unit. Write a time ago such as " + text +
                               "m or " + text + "h, a date, or a version from `dynakv history`"};
    if (const auto seconds = parseDuration(text))
        return Moment{{}, QDateTime::currentMSecsSinceEpoch() - *seconds * 1000};
    if (const QDateTime time = QDateTime::fromString(typed, Qt::ISODateWithMs); time.isValid()) {
        // `dynakv history` prints whole seconds. Such a time names the end of its second.
        return Moment{{}, time.toMSecsSinceEpoch() + (text.contains('.') ? 0 : 999)};
    }
    return base::Error{
        base::ErrorCode::Invalid,
        "'" + text +
            "' is not a version, a time ago such as 15m, 1h or 7d, or a date such as "
            "'2027-01-31 14:30'"};
}

OrExit<client::HistoryPage> readHistory(Session &session, client::HistoryQuery query)
{
    client::HistoryPage all;
    query.isShown = true;
    do {
        const Response response = session.ask(client::historyRequest(query));
        if (!isDone(response))
            return fail(response);
        const auto page = client::readHistoryPage(response);
        if (!page)
            return failToRead(response, page.error());
        all.keep = page->keep;
        all.entries.insert(all.entries.end(), page->entries.begin(), page->entries.end());
        query.after = page->next;
    } while (!query.after.isEmpty());
    return all;
}

OrExit<client::HistoryEntry> entryAt(Session &session, const QByteArray &key, const Moment &moment)
{
    const auto history = readHistory(session, {.name = key, .hasValues = true});
    if (const auto *const code = std::get_if<ExitCode>(&history))
        return *code;
    const auto &page = std::get<client::HistoryPage>(history);
    const auto found = std::ranges::find_if(page.entries, [&](const client::HistoryEntry &each) {
        return moment.version.isEmpty() ? each.updatedAtMs <= moment.unixMs
                                        : each.version == moment.version;
    });
    if (found == page.entries.end() && !moment.version.isEmpty() && !page.entries.empty() &&
        moment.version > page.entries.back().version)
        return session.failAsMissing(key + " never had the version " + moment.version +
                                     ", or got it while history was off");
    if (found == page.entries.end()) {
        return failWithoutVersion(session, key,
                                  moment.version.isEmpty()
                                      ? "version of " + timeText(moment.unixMs) + " or earlier"
                                      : "version " + moment.version,
                                  page);
    }
    if (moment.version.isEmpty()) {
        client::Request request = client::getRequest(key);
        request.isShown = true;
        const auto read = client::currentValueOf(session.ask(request));
        if (!read.ok() && !read.hasStatus(404) &&
            read.failure.kind != client::FailureKind::NoMajority)
            return fail(read);
        const auto index = static_cast<std::size_t>(found - page.entries.begin());
        if (const auto gapMs = gapAfter(page.entries, index, read.value);
            gapMs && *gapMs <= moment.unixMs)
            return failAtGap(session, *found, "version of " + timeText(moment.unixMs));
    }
    if (!found->value)
        return session.failAsMissing(key + " had no value then: it was deleted at " +
                                     timeText(found->updatedAtMs));
    return *found;
}

std::optional<qint64> gapAfter(const std::vector<client::HistoryEntry> &entries, std::size_t index,
                               const std::optional<client::Value> &current)
{
    const client::HistoryEntry &entry = entries[index];
    if (index > 0)
        return client::gapAfter(entry, &entries[index - 1]);
    if (current ? current->version <= entry.version : entry.isDelete)
        return client::gapAfter(entry, nullptr);
    // The last change of the key has no entry.
    const client::HistoryEntry last{.updatedAtMs = current ? current->updatedAtMs
                                                           : std::numeric_limits<qint64>::max(),
                                    .isFound = true};
    return client::gapAfter(entry, &last);
}

ExitCode failAtGap(Session &session, const client::HistoryEntry &entry, const QByteArray &what)
{
    return session.failAsMissing("the history of " + entry.key + " has no " + what +
                                 ": history was off, or the key has expired or was "
                                 "restored. The last version before that gap is " +
                                 entry.version + ", of " + timeText(entry.updatedAtMs));
}

ExitCode failWithoutVersion(Session &session, const QByteArray &key, const QByteArray &what,
                            const client::HistoryPage &history)
{
    const QByteArray start = "the history of " + key + " has no " + what;
    if (!history.entries.empty()) {
        const client::HistoryEntry &oldest = history.entries.back();
        return session.failAsMissing(start + ". It begins at " + timeText(oldest.updatedAtMs) +
                                     ", and " + client::whyHistoryBeginsWith(oldest));
    }
    if (history.keep > 0) {
        const auto current = client::currentValueOf(session.ask(client::getRequest(key))).value;
        return session.failAsMissing(
            start + (!current ? ": no such key has existed since history was turned on"
                     : current->largeCount > 0
                         ? ": the collection is too large for a history"
                         : ": history was off when the key was last written"));
    }
    const QByteArray folder = key.left(key.lastIndexOf('/') + 1);
    const std::vector<QByteArray> command{"dynakv", "history", "--keep", "10",
                                          folder.isEmpty() ? key : folder};
    return session.failAsMissing("there is no " + what + ", and history is off for " + key +
                                 "; to turn it on, run: " + console::quoted(command));
}

QByteArray differenceText(const std::optional<client::Value> &before,
                          const std::optional<client::Value> &after)
{
    constexpr qsizetype kContextLines = 3;
    const QByteArrayList lines = text::markedLines(comparableLines(before), comparableLines(after));
    const auto isChanged = [](const QByteArray &line) { return !line.startsWith(' '); };
    if (std::ranges::none_of(lines, isChanged)) {
        const bool isSame = before && after && before->bytes == after->bytes;
        return isSame ? "  (the same value)\n" : "  (other bytes, which this text does not show)\n";
    }
    QByteArray text;
    bool isSkipping = false;
    for (qsizetype at = 0; at < lines.size(); ++at) {
        const auto around = lines.mid(at - kContextLines, 2 * kContextLines + 1);
        const bool isShown = std::ranges::any_of(around, isChanged);
        if (isShown)
            text += lines[at].left(1) + ' ' + lines[at].mid(1) + '\n';
        else if (!isSkipping)
            text += "  ...\n";
        isSkipping = !isShown;
    }
    return text;
}

} // namespace dynakv::cli
