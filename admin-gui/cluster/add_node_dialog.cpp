// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/cluster/add_node_dialog.h"

#include "admin-gui/cluster/join_command.h"
#include "admin-gui/connection/session.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/question_dialog.h"
#include "shared/client/shared_options.h"

#include <QCheckBox>
#include <QClipboard>
#include <QComboBox>
#include <QGuiApplication>
#include <QLabel>
#include <QPlainTextEdit>
#include <QScrollArea>

namespace dynakv::admin {
namespace {

constexpr int kOptionsHeightMax = 170;
constexpr int kCommandLines = 4;

/// Returns a check box for each option of \a command. A click calls \a changed.
QWidget *newOptionList(JoinCommand &command, const std::function<void()> &changed)
{
    auto *boxes = new QWidget;
    QBoxLayout *column = fillBox(new QVBoxLayout(boxes), {}, space::kTiny, {});
    for (JoinCommand::Option &option : command.options) {
        auto *box =
            named(new QCheckBox(displayKey(option.argument).replace(u'&', QLatin1String("&&"))),
                  "joinOption");
        box->setChecked(option.isChosen);
        column->addWidget(box);
        QObject::connect(box, &QCheckBox::toggled, box, [&option, changed](bool isOn) {
            option.isChosen = isOn;
            changed();
        });
    }
    auto *list = new QScrollArea;
    list->setWidget(boxes);
    list->setWidgetResizable(true);
    list->setFrameShape(QFrame::NoFrame);
    list->setFocusPolicy(Qt::NoFocus);
    list->setHorizontalScrollBarPolicy(Qt::ScrollBarAlwaysOff);
    list->setFixedHeight(std::min(boxes->sizeHint().height(), kOptionsHeightMax));
    return list;
}

/// Returns the fields that change \a command, and its text below them.
QWidget *newJoinForm(const std::shared_ptr<JoinCommand> &command, const QString &note)
{
    auto *form = new QWidget;
    QBoxLayout *column = fillBox(new QVBoxLayout(form), {}, space::kSmall, {});
    auto *text = named(new QPlainTextEdit(command->text()), "joinCommand");
    text->setAccessibleName(tr("Command"));
    text->setReadOnly(true);
    text->setTextInteractionFlags(Qt::TextSelectableByMouse | Qt::TextSelectableByKeyboard);
    text->setTabChangesFocus(true);
    text->setFixedHeight(kCommandLines * text->fontMetrics().lineSpacing() + space::kLarge);
    const auto changed = [text, command] { text->setPlainText(command->text()); };
    if (!command->zones.isEmpty()) {
        auto *zone = named(new QComboBox, "joinZone");
        zone->setAccessibleName(tr("Zone"));
        zone->setEditable(true);
        for (const QByteArray &each : std::as_const(command->zones))
            zone->addItem(QString::fromUtf8(each));
        QObject::connect(zone, &QComboBox::currentTextChanged, form, [=](const QString &name) {
            command->zone = name.trimmed().toUtf8();
            changed();
        });
        column->addWidget(newFieldLabel(tr("&Zone"), zone));
        column->addWidget(zone);
    }
    if (!command->options.isEmpty()) {
        column->addWidget(newHelpLabel(tr("Options of the other nodes"), form, "field"));
        column->addWidget(newOptionList(*command, changed));
    }
    if (!note.isEmpty())
        column->addWidget(named(newHelpLabel(note, form), "joinNote", "muted"));
    column->addWidget(newFieldLabel(tr("Co&mmand"), text));
    column->addWidget(text);
    form->setProperty("readOnly", true); // The form needs no input, so a button gets the focus.
    return form;
}

void showJoinCommand(const Session &session, QWidget *parent,
                     const client::Result<QByteArrayList> &shared)
{
    // The button can be pressed again while the node answers.
    if (const auto *open = parent->findChild<QWidget *>(QStringLiteral("joinCommand"));
        open && open->isVisible())
        return;
    const auto command =
        std::make_shared<JoinCommand>(session.status(), session.nodeInUse(), session.isProtected(),
                                      shared.value.value_or(QByteArrayList()));
    QString text =
        command->isLocal
            ? tr("Run this command. The node joins, and copies its share of the data.")
            : tr("Run this command on the new machine. The node joins, and copies its share of the "
                 "data.");
    if (session.isProtected())
        text += u' ' + tr("The node needs the file with the cluster secret.");
    const QString note = shared.ok() ? QString()
                                     : tr("Options such as the memory limit are missing here. %1")
                                           .arg(displaySentence(shared.failure.message));
    const auto copy = [command] { QGuiApplication::clipboard()->setText(command->text()); };
    ask(parent, {Tone::Accent,
                 tr("Add a node"),
                 text,
                 {{tr("Copy"), Question::Kind::Main, copy}, {tr("Close")}},
                 newJoinForm(command, note)});
}

} // namespace

void openAddNodeDialog(Session &session, QWidget *parent)
{
    session.client()->send(client::sharedOptionsRequest(), client::readSharedOptions, parent,
                           [&session, parent](const client::Result<QByteArrayList> &shared) {
                               showJoinCommand(session, parent, shared);
                           });
}

} // namespace dynakv::admin
