// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/dialogs/bulk_questions.h"

#include "admin-gui/dialogs/question_dialog.h"
#include "admin-gui/models/display_text.h"
#include "admin-gui/widgets/cluster_colour.h"
#include "admin-gui/widgets/expiry_field.h"
#include "admin-gui/widgets/parts.h"

#include <QComboBox>
#include <QDateTime>
#include <QLabel>
#include <QLineEdit>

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

} // namespace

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
