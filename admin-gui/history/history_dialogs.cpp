// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/history/history_dialogs.h"

#include "admin-gui/connection/session.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/question_dialog.h"
#include "shared/client/result_reader.h"

#include <QLabel>
#include <QLineEdit>

#include <algorithm>

namespace dynakv::admin {
namespace {

constexpr int kKeepAtFirst = 10;

void setKeep(QWidget *parent, Session &session, const QByteArray &prefix, int keep,
             const std::function<void()> &done)
{
    session.client()->ask(client::keepRequest(prefix, keep), parent,
                          [=, ticket = session.writes().begin()](const client::Response &response) {
                              if (response.status != 200)
                                  showText(parent,
                                           keep > 0 ? tr("History was not turned on")
                                                    : tr("History was not turned off"),
                                           displaySentence(response.failure.message));
                              done();
                          });
}

/// Shows a warning in \a label if some of the first keys of the prefix in \a field expire.
void warnOfExpiringKeys(Session &session, QLineEdit *field, QLabel *label)
{
    const QString typed = field->text();
    const client::ListQuery query{.prefix = keyFromDisplay(typed).value_or(""),
                                  .limit = base::limits::kPageKeysMax,
                                  .isShown = true};
    session.client()->keys(query, label, [=](const client::Result<base::api::KeyPage> &page) {
        if (!page.ok() || field->text() != typed)
            return;
        const bool expires = std::ranges::any_of(
            page.value->keys, [](const auto &each) { return each.expiresAtMs.has_value(); });
        label->setText(expires
                           ? tr("Some of these keys expire, as sessions and locks do. Their "
                                "history stays and fills the memory, so choose a longer prefix.")
                           : QString());
    });
}

} // namespace

void askToTurnHistoryOn(QWidget *parent, Session &session, const QByteArray &prefix,
                        std::function<void()> done)
{
    auto *const form = new QWidget;
    QLineEdit *const field = newField("historyPrefix", tr("Prefix"), form);
    QLabel *const warning = named(newHelpLabel({}, form, "bad"), "historyWarning");
    warning->setMinimumHeight(3 * warning->fontMetrics().lineSpacing()); // So that nothing jumps.
    warning->setAlignment(Qt::AlignTop);
    fillBox(new QVBoxLayout(form), {}, space::kSmall, {field, warning});
    form->setFocusProxy(field);
    QObject::connect(field, &QLineEdit::textChanged, form,
                     [=, &session] { warnOfExpiringKeys(session, field, warning); });
    field->setText(displayKey(prefix));
    const auto chosen = [field] { return keyFromDisplay(field->text()).value_or(""); };
    const auto check = [chosen](const Question::Verdict &verdict) {
        verdict(chosen().isEmpty() ? tr("Type a prefix, such as config/.") : QString());
    };
    confirm(parent,
            {Tone::Accent,
             tr("Turn history on?"),
             tr("Each key that begins with this prefix keeps its last %1 versions, also after it "
                "is deleted.")
                 .arg(kKeepAtFirst),
             {{tr("Turn on"), Question::Kind::Main}},
             form,
             check},
            [=, &session] { setKeep(parent, session, chosen(), kKeepAtFirst, done); });
}

void askToTurnHistoryOff(QWidget *parent, Session &session, const QByteArray &key,
                         std::function<void()> done)
{
    const auto then = [=, &session](const client::Result<std::map<QByteArray, qint64>> &rules) {
        if (!rules.ok())
            return showText(parent, tr("History was not turned off"),
                            displaySentence(rules.failure.message));
        std::optional<QByteArray> longest;
        for (const auto &[prefix, keep] : *rules.value) {
            if (key.startsWith(prefix))
                longest = prefix;
        }
        if (!longest)
            return done();
        confirm(parent,
                {Tone::Warning,
                 longest->isEmpty() ? tr("Turn history off for all keys?")
                                    : tr("Turn history off for %1*?").arg(displayKey(*longest)),
                 tr("You will not be able to revert later changes. The stored versions stay until "
                    "you erase "
                    "them with “dynakv history --erase”."),
                 {{tr("Turn off"), Question::Kind::Destructive}}},
                [=, &session] { setKeep(parent, session, *longest, 0, done); });
    };
    session.client()->send(client::historyRulesRequest(), client::readHistoryRules, parent, then);
}

} // namespace dynakv::admin
