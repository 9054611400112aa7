// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/dialogs/new_key_dialog.h"

#include "admin-gui/dialogs/question_dialog.h"
#include "admin-gui/models/display_text.h"
#include "admin-gui/values/value_editor.h"
#include "admin-gui/widgets/expiry_field.h"
#include "admin-gui/widgets/parts.h"
#include "shared/base/limits.h"
#include "shared/text/strict_json.h"

#include <QComboBox>
#include <QFile>
#include <QLabel>
#include <QLineEdit>
#include <QMimeDatabase>
#include <QPushButton>

namespace dynakv::admin {

NewKeyDialog::NewKeyDialog(const QByteArray &suggestedKey, QWidget *parent)
    : QDialog(parent)
    , m_key(named(new QLineEdit(this), "newKeyName"))
    , m_kind(named(new QComboBox(this), "newKeyKind"))
    , m_value(named(new ValueEditor(this), "newKeyValue"))
    , m_ttl(new ExpiryField(this))
    , m_message(named(newHelpLabel({}, this), "newKeyMessage", "muted"))
    , m_create(named(new QPushButton(tr("Create key"), this), "newKeyCreate", "primary"))
    , m_suggested(displayKey(suggestedKey))
{
    setObjectName(QStringLiteral("newKeyDialog"));
    setWindowTitle(tr("New key"));
    setWindowModality(Qt::WindowModal);
    m_key->setAccessibleName(tr("Key"));
    m_key->setPlaceholderText(tr("for example user:42"));
    m_key->setText(m_suggested);
    m_value->setAccessibleName(tr("Value"));
    m_value->setPlainText(QStringLiteral("{\n  \n}"));
    m_value->setMinimumHeight(220);
    m_kind->setAccessibleName(tr("Value type"));
    m_kind->addItems({tr("JSON"), tr("Text"), tr("File…")});
    auto *cancel = named(new QPushButton(tr("Cancel"), this), "newKeyCancel");

    auto *frame = setRole(new QFrame(this), "input");
    QLabel *valueLabel = newFieldLabel(tr("&Value"), m_value);
    fillBox(new QVBoxLayout(frame), QMargins() + 1, 0, {m_value});
    fillBox(new QVBoxLayout(this), kDialogMargins, space::kSmall,
            {newFieldLabel(tr("&Key"), m_key), m_key, gap(space::kSmall),
             fillBox(new QHBoxLayout, {}, 0, {valueLabel, spring(), m_kind}), BoxPart(frame, 1),
             m_message, gap(space::kSmall),
             fillBox(new QHBoxLayout, {}, space::kSmall,
                     {newFieldLabel(tr("E&xpires"), m_ttl), m_ttl, spring()}),
             gap(space::kSmall),
             fillBox(new QHBoxLayout, {}, space::kSmall, {spring(), cancel, m_create})});
    resize(560, 460);

    connect(m_create, &QPushButton::clicked, this, &NewKeyDialog::submit);
    connect(cancel, &QPushButton::clicked, this, &NewKeyDialog::reject);
    connect(m_key, &QLineEdit::textChanged, this, &NewKeyDialog::check);
    connect(m_value, &QPlainTextEdit::textChanged, this, &NewKeyDialog::check);
    connect(m_ttl, &QLineEdit::textChanged, this, &NewKeyDialog::check);
    connect(m_kind, &QComboBox::activated, this, &NewKeyDialog::changeKind);
    // Showing a dialog selects the text in the focused field, so typing would replace the prefix.
    QMetaObject::invokeMethod(m_key, &QLineEdit::deselect, Qt::QueuedConnection);
    m_create->setDefault(true);
    m_create->setShortcut(Qt::CTRL | Qt::Key_Return); // Enter in the value is a line break.
    m_key->setFocus();
    m_value->document()->setModified(false);
    check();
}

void NewKeyDialog::changeKind()
{
    m_value->setEnabled(m_kind->currentIndex() != File);
    m_value->setPlaceholderText({});
    m_file.reset();
    if (!m_value->document()->isModified())
        m_value->clear();
    check();
    if (m_kind->currentIndex() == File)
        askForFile(this, tr("Load the value from a file"), {},
                   [this](const QString &path) { readFile(path); });
}

void NewKeyDialog::readFile(const QString &path)
{
    QFile file(path);
    const bool isOpen = file.open(QIODevice::ReadOnly);
    const QByteArray bytes = isOpen ? file.read(base::limits::kValueBytesMax + 1) : QByteArray();
    if (!isOpen || file.error() != QFileDevice::NoError)
        return showFailure(tr("%1 was not read: %2").arg(path, file.errorString()));
    if (bytes.size() > base::limits::kValueBytesMax)
        return showFailure(tr("%1 is too large for a value.").arg(path));
    m_file = {bytes, true, QMimeDatabase().mimeTypeForFileNameAndData(path, bytes).name().toUtf8()};
    m_value->setPlaceholderText(tr("%1 (%2)").arg(path, displaySize(bytes.size())));
    check();
}

QString NewKeyDialog::inputError() const
{
    const auto key = keyFromDisplay(m_key->text());
    if (!key)
        return tr(
            "A backslash in a key is written \\\\, a byte \\xHH with two hexadecimal digits.");
    if (key->isEmpty())
        return tr("Type a name for the key.");
    if (key->size() > base::limits::kKeyBytesMax)
        return tr("The key has %1 bytes; the limit is %2.")
            .arg(key->size())
            .arg(base::limits::kKeyBytesMax);
    if (const auto fault = m_value->isJson() ? m_value->fault() : std::nullopt)
        return QString::fromUtf8(toText(*fault)) + QLatin1Char('.');
    if (m_kind->currentIndex() == File && !m_file)
        return tr("Choose a file.");
    if (!m_ttl->hasAcceptableInput())
        return tr("Type a time up to ten years, such as 90s, 15m, 12h or 7d, or “never”.");
    return {};
}

void NewKeyDialog::check()
{
    m_value->setSyntax(m_kind->currentIndex() == Json
                           ? Syntax::Json
                           : syntaxOf(m_key->text().toUtf8(), {}, m_value->utf8()));
    const QString why = inputError();
    m_create->setEnabled(!m_isBusy && (why.isEmpty() || !m_wasSubmitted));
    const bool hasBegun = m_wasSubmitted || !m_key->text().isEmpty();
    // An error in YAML is shown, but does not prevent the key.
    const auto fault = hasBegun ? m_value->fault() : std::nullopt;
    const QString error = hasBegun && !why.isEmpty() ? why
                          : fault                    ? displaySentence(toText(*fault))
                                                     : QString();
    setRole(m_message, error.isEmpty() ? "muted" : "bad");
    m_message->setText(error.isEmpty() && m_value->isJson()
                           ? tr("Any JSON: an object, a list, text in quotes, a number.")
                           : error);
    m_value->markFaultyLine(fault ? fault->line : 0);
}

void NewKeyDialog::submit()
{
    m_wasSubmitted = true;
    check();
    if (m_isBusy || !inputError().isEmpty())
        return;
    m_isBusy = true;
    m_create->setEnabled(false);
    m_message->setText(tr("Creating…"));
    const QByteArray typed = m_value->utf8();
    client::Value value =
        m_file.value_or(client::Value{m_value->isJson() ? typed : text::toJsonString(typed)});
    value.ttlSeconds = m_ttl->seconds();
    Q_EMIT createRequested(*keyFromDisplay(m_key->text()), value);
}

void NewKeyDialog::showFailure(const QString &why)
{
    m_isBusy = false;
    check();
    setRole(m_message, "bad");
    m_message->setText(why);
}

void NewKeyDialog::reject()
{
    if (m_key->text() == m_suggested && !m_value->document()->isModified())
        return QDialog::reject();
    const auto close = [this] { QDialog::reject(); };
    const Question unsaved{
        Tone::Warning,
        tr("Discard the new key?"),
        tr("What you typed has not been saved."),
        {{tr("Discard"), Question::Kind::Destructive, close}, {tr("Keep editing")}}};
    const Question unanswered{Tone::Warning,
                              tr("Close without waiting?"),
                              tr("No node has answered yet. The key may still be created."),
                              {{tr("Close"), Question::Kind::Plain, close}, {tr("Wait")}}};
    ask(this, m_isBusy ? unanswered : unsaved);
}

} // namespace dynakv::admin
