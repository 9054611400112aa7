// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/widgets/question_dialog.h"

#include "admin-gui/widgets/icon.h"
#include "admin-gui/widgets/parts.h"

#include <QDialog>
#include <QFileDialog>
#include <QGridLayout>
#include <QLabel>
#include <QLineEdit>
#include <QPushButton>

namespace dynakv::admin {

constexpr int kIconSize = 32;
constexpr int kTextWidth = 400;

/// A long name is no headline. It moves from the title into the text.
static Question withShortTitle(Question question)
{
    constexpr qsizetype kTitleNameMax = 40;
    constexpr qsizetype kTextNameMax = 300;
    const qsizetype start = question.title.indexOf(u'“') + 1;
    const qsizetype length = question.title.lastIndexOf(u'”') - start;
    if (start == 0 || length <= kTitleNameMax)
        return question;
    const QString name = question.title.sliced(start, length);
    question.title.remove(start + kTitleNameMax / 2, length - kTitleNameMax)
        .insert(start + kTitleNameMax / 2, u'…');
    question.text.prepend(name.left(kTextNameMax) + (length > kTextNameMax
                                                         ? QStringLiteral("…\n\n")
                                                         : QStringLiteral("\n\n")));
    return question;
}

void ask(QWidget *parent, const Question &asked)
{
    const Question question = withShortTitle(asked);
    auto *dialog = named(new QDialog(parent), "questionDialog");
    dialog->setAttribute(Qt::WA_DeleteOnClose);
    dialog->setWindowTitle(question.title);
    dialog->setWindowModality(Qt::WindowModal);
    auto *mark = named(new QLabel(dialog), "questionIcon");
    mark->setPixmap(
        iconPixmap(toneIcon(question.tone), question.tone, kIconSize, dialog->devicePixelRatioF()));
    auto *title = named(newHelpLabel(question.title, dialog, "title"), "questionTitle");
    auto *text = named(newHelpLabel(question.text, dialog), "questionText");
    for (QLabel *label : {title, text})
        label->setFixedWidth(kTextWidth);
    auto *buttons = fillBox(new QHBoxLayout, {}, space::kSmall, {spring()});
    const bool takesInput = question.input && !question.input->property("readOnly").toBool();
    const int last = static_cast<int>(question.choices.size()) - 1;
    for (int i = 0; i <= last; ++i) {
        const Question::Choice &choice = question.choices[static_cast<std::size_t>(i)];
        auto *button = new QPushButton(choice.text, dialog);
        button->setObjectName(QStringLiteral("choice%1").arg(i));
        if (choice.kind != Question::Kind::Plain)
            setRole(button, choice.kind == Question::Kind::Main ? "primary" : "destructive");
        const Question::Verdict decide = [=, input = question.input](const QString &objection) {
            if (input)
                input->setFocus(); // For a correction.
            if (!objection.isEmpty())
                setRole(text, "bad")->setText(objection);
            else if (dialog->isVisible())
                dialog->done(i + 1); // QDialog reports 0 for Escape.
        };
        QObject::connect(button, &QPushButton::clicked, dialog, [=, check = question.check] {
            if (i == 0 && check)
                check(decide);
            else
                decide({});
        });
        buttons->insertWidget(i == 0 ? 1 : i, button); // The first choice is on the right.
        if (auto *field = qobject_cast<QLineEdit *>(question.input); field && i == 0) {
            const auto check = [=] { button->setEnabled(field->hasAcceptableInput()); };
            QObject::connect(field, &QLineEdit::textChanged, button, check);
            check();
        }
        // Enter in a field confirms. Otherwise an accidental Enter must do no harm.
        if (i == (takesInput ? 0 : last)) {
            button->setDefault(true);
            button->setFocus();
        }
    }
    auto *layout = new QGridLayout(dialog);
    layout->setContentsMargins(kDialogMargins);
    layout->setHorizontalSpacing(space::kLarge);
    layout->setVerticalSpacing(space::kSmall);
    layout->addWidget(mark, 0, 0, 2, 1, Qt::AlignTop);
    layout->addWidget(title, 0, 1);
    layout->addWidget(text, 1, 1);
    if (question.input)
        layout->addWidget(question.input, 2, 1);
    if (takesInput)
        question.input->setFocus();
    layout->setRowMinimumHeight(3, space::kSmall);
    layout->addLayout(buttons, 4, 0, 1, 2);
    layout->setSizeConstraint(QLayout::SetFixedSize);
    QObject::connect(dialog, &QDialog::finished, parent, [choices = question.choices](int result) {
        const Question::Choice &choice =
            result > 0 ? choices[std::size_t(result - 1)] : choices.back();
        if (choice.run)
            choice.run();
    });
    dialog->open();
}

void confirm(QWidget *parent, Question question, std::function<void()> run)
{
    question.choices.front().run = std::move(run);
    question.choices.push_back({QDialog::tr("Cancel")});
    ask(parent, question);
}

void showText(QWidget *parent, const QString &title, const QString &text, Tone tone)
{
    ask(parent, {tone, title, text, {{QDialog::tr("Close")}}});
}

void askForFile(QWidget *parent, const QString &title, const QString &newName,
                std::function<void(const QString &)> chosen)
{
    auto *dialog = new QFileDialog(parent, title);
    dialog->setAttribute(Qt::WA_DeleteOnClose);
    dialog->setAcceptMode(newName.isEmpty() ? QFileDialog::AcceptOpen : QFileDialog::AcceptSave);
    dialog->setFileMode(newName.isEmpty() ? QFileDialog::ExistingFile : QFileDialog::AnyFile);
    dialog->selectFile(newName);
    QObject::connect(dialog, &QFileDialog::fileSelected, parent, std::move(chosen));
    dialog->open();
}

} // namespace dynakv::admin
