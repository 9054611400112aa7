// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/bulk/bulk_questions.h"

#include "admin-gui/connection/place.h"
#include "admin-gui/connection/session.h"
#include "admin-gui/widgets/cluster_colour.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/expiry_field.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/question_dialog.h"
#include "shared/base/limits.h"
#include "shared/bulk/prefix_rule.h"

#include <QComboBox>
#include <QDateTime>
#include <QLabel>
#include <QLineEdit>

#include <algorithm>

namespace dynakv::admin {
namespace {

QLineEdit *newPrefixField(const QByteArray &prefix, QWidget *parent)
{
    QLineEdit *const field = newField("bulkPrefix", tr("All keys"), parent);
    field->setAccessibleName(tr("Keys that begin with"));
    field->setText(displayKey(prefix));
    return field;
}

QByteArray prefixIn(const QLineEdit *field)
{
    return keyFromDisplay(field->text()).value_or(field->text().toUtf8());
}

/// Reads a duration before \a nowMs, or a local date and time. Returns nothing for other texts.
std::optional<qint64> pastTimeIn(const QString &text, qint64 nowMs)
{
    if (const qint64 seconds = secondsIn(text); seconds > 0)
        return nowMs - seconds * 1000;
    const QDateTime time = QDateTime::fromString(text.trimmed().replace(u' ', u'T'), Qt::ISODate);
    if (!time.isValid() || time.toMSecsSinceEpoch() > nowMs)
        return std::nullopt;
    return time.toMSecsSinceEpoch();
}

/// Returns why \a range cannot get the name of \a key, whatever the cluster has. Else empty.
QString objectionToName(const KeyRange &range, const QByteArray &key)
{
    const Place place = Place::of(range.name);
    if (key == place.prefix())
        return tr("The new name is empty or has a single backslash.");
    if (const Place other = Place::of(key); other != place)
        return tr("Names that begin with %1 belong to %2. Choose another name.")
            .arg(displayKey(other.prefix()), other.title());
    if (const qsizetype excess = key.size() - base::limits::kKeyBytesMax; excess > 0)
        return tr("The new name is too long by %1.").arg(displaySize(excess));
    if (range.isFolder() && key.startsWith(range.name))
        return tr("The new name must be outside of the folder.");
    return {};
}

} // namespace

void refusePartialPrefix(QWidget *parent, const QByteArray &prefix,
                         const std::function<void()> &chosen)
{
    if (!bulk::isPartialPrefix(prefix))
        return chosen();
    const QString name = displayName(prefix);
    confirm(parent,
            {Tone::Bad,
             tr("“%1” also matches longer names").arg(name),
             tr("It ends in a letter or a digit, so keys such as “%1-old” would be deleted too. If "
                "you mean one folder, add its delimiter, such as “/” or “:”.")
                 .arg(name),
             {{tr("Include longer names"), Question::Kind::Destructive}}},
            chosen);
}

void refusePartialPrefix(QWidget *parent, const std::vector<KeyRange> &ranges,
                         const std::function<void()> &chosen)
{
    const auto partial = std::ranges::find_if(ranges, [](const KeyRange &range) {
        return range.isFolder() && bulk::isPartialPrefix(range.name);
    });
    refusePartialPrefix(parent, partial == ranges.end() ? QByteArray() : partial->name, chosen);
}

void askForNewName(QWidget *parent, Session &session, const QString &verb, const KeyRange &range,
                   const QByteArray &delimiter, std::function<void(const QByteArray &)> chosen)
{
    const Place place = Place::of(range.name);
    QLineEdit *const field = newField("newName", tr("New name"), nullptr);
    field->setText(displayName(range.name));
    const auto newKey = [=] {
        QByteArray name = keyFromDisplay(field->text()).value_or("");
        if (range.isFolder() && range.name.endsWith(delimiter) && !name.isEmpty() &&
            field->text().back().isLetterOrNumber() && !name.endsWith(delimiter))
            name += delimiter;
        return place.keyOf(name);
    };
    const auto check = [=, &session](const Question::Verdict &verdict) {
        const QByteArray key = newKey();
        const QString objection = objectionToName(range, key);
        if (!objection.isEmpty() || range.isFolder())
            return verdict(objection);
        session.client()->keys({.prefix = key, .limit = 1}, field, [=](const auto &page) {
            if (key != newKey())
                return;
            const bool exists =
                page.ok() && !page.value->keys.empty() && page.value->keys[0].key == key;
            verdict(exists ? tr("A key with the new name already exists.")
                           : displaySentence(page.failure.message));
        });
    };
    QString text = tr("The value and the expiry stay the same. No existing key is replaced.");
    if (place.isDatabase())
        text.prepend(tr("The new name is in %1 too. ").arg(place.title()));
    confirm(parent,
            {Tone::Accent,
             verb + u' ' + displayRanges({range}),
             text,
             {{verb, Question::Kind::Main}},
             field,
             check},
            [=] { chosen(newKey()); });
}

void askForExpiry(QWidget *parent, const std::vector<KeyRange> &ranges,
                  std::function<void(qint64)> chosen)
{
    auto *const field = new ExpiryField(nullptr);
    field->clear();
    confirm(parent,
            {Tone::Accent,
             tr("Change the expiry of %1").arg(displayRanges(ranges)),
             tr("Type a time from now up to ten years, such as 90s, 15m, 12h or 7d, or “never”."),
             {{tr("Change"), Question::Kind::Main}},
             field},
            [=] { chosen(field->seconds()); });
}

void askWhatToRestore(QWidget *parent, const QByteArray &prefix,
                      std::function<void(const QByteArray &)> chosen)
{
    QLineEdit *const field = newPrefixField(prefix, nullptr);
    confirm(parent,
            {Tone::Accent,
             tr("Restore a backup"),
             tr("Type a prefix to restore only some keys. You see the changes before anything is "
                "written."),
             {{tr("Preview"), Question::Kind::Main}},
             field},
            [=] { chosen(prefixIn(field)); });
}

void askWhenToRevert(QWidget *parent, const QByteArray &prefix, qint64 nowMs,
                     std::function<void(qint64)> chosen)
{
    QLineEdit *const field = newField("revertTime", tr("How far back"), nullptr);
    field->setText(QStringLiteral("10m"));
    field->selectAll();
    const QString help = tr("Type how far to go back, such as 90s, 10m or 2h, or a past time such "
                            "as %1.")
                             .arg(displayTime(nowMs - 3'600'000));
    const auto check = [=](const Question::Verdict &verdict) {
        verdict(pastTimeIn(field->text(), nowMs) ? QString() : help);
    };
    confirm(parent,
            {Tone::Accent,
             tr("Revert %1").arg(displayKey(prefix)),
             help + u' ' +
                 tr("You see the changes before anything is written. To go back to before a "
                    "certain change, select it in the history of the folder."),
             {{tr("Preview"), Question::Kind::Main}},
             field,
             check},
            [=] { chosen(pastTimeIn(field->text(), nowMs).value_or(nowMs)); });
}

void askWhereToCopy(QWidget *parent, const QByteArray &prefix, const QByteArray &ownCluster,
                    std::function<void(const QByteArray &, const Connection &)> chosen)
{
    auto *const form = new QWidget;
    auto *const target = named(new QComboBox(form), "copyTarget");
    target->setAccessibleName(tr("Target cluster"));
    target->setEditable(true);
    target->setInsertPolicy(QComboBox::NoInsert);
    target->setCompleter(nullptr);
    target->lineEdit()->setPlaceholderText(tr("host:port of any node"));
    std::vector<Connection> others = connections::all();
    std::erase_if(others, [&](const Connection &each) { return each.clusterId == ownCluster; });
    for (const Connection &each : others)
        target->addItem(clusterIcon(each.colour), displayConnection(each));
    QLineEdit *const field = newPrefixField(prefix, form);
    fillBox(new QVBoxLayout(form), {}, space::kSmall,
            {newFieldLabel(tr("&Target cluster"), target), target,
             newFieldLabel(tr("&Keys that begin with"), field), field});
    form->setFocusProxy(target);
    const auto connection = [=]() -> base::Result<Connection> {
        if (const int at = target->findText(target->currentText()); at >= 0)
            return others[std::size_t(at)];
        const auto node = parseNodeAddress(target->currentText());
        if (!node)
            return node.error();
        return Connection{QString::fromUtf8(node->toString()), connections::accessFileFor(*node)};
    };
    const auto check = [=](const Question::Verdict &verdict) {
        verdict(connection() ? QString()
                             : tr("Choose a saved cluster, or type the address of a node."));
    };
    confirm(parent,
            {Tone::Accent,
             tr("Compare with or copy to another cluster"),
             tr("You see the differences first, and choose which keys to copy. To use a protected "
                "cluster here, connect to it once."),
             {{tr("Compare"), Question::Kind::Main}},
             form,
             check},
            [=] { chosen(prefixIn(field), *connection()); });
}

} // namespace dynakv::admin
