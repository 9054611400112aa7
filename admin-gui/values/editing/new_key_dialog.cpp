// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/editing/new_key_dialog.h"

#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/values/editing/value_edit.h"
#include "admin-gui/values/tables/cell_text.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/expiry_field.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/question_dialog.h"
#include "shared/base/limits.h"
#include "shared/text/strict_json.h"
#include "shared/text/typed_value.h"

#include <QComboBox>
#include <QFile>
#include <QLabel>
#include <QLineEdit>
#include <QMimeDatabase>
#include <QPushButton>

namespace dynakv::admin {

NewKeyDialog::NewKeyDialog(const Place &place, const QByteArray &suggestedKey, QWidget *parent)
    : QDialog(parent)
    , m_key(named(new QLineEdit(this), "newKeyName"))
    , m_place(named(new QComboBox(this), "newKeyPlace"))
    , m_kind(named(new QComboBox(this), "newKeyKind"))
    , m_line(named(new QLineEdit(this), "newKeyLine"))
    , m_value(named(new ValueEditor(this), "newKeyValue"))
    , m_ttl(new ExpiryField(this))
    , m_message(named(newHelpLabel({}, this), "newKeyMessage", "muted"))
    , m_create(named(new QPushButton(tr("Create key"), this), "newKeyCreate", "primary"))
    , m_suggested(displayName(suggestedKey))
{
    setObjectName(QStringLiteral("newKeyDialog"));
    setWindowTitle(tr("New key"));
    setWindowModality(Qt::WindowModal);
    m_key->setAccessibleName(tr("Key"));
    m_key->setPlaceholderText(tr("for example user:42"));
    m_key->setText(m_suggested);
    m_value->setAccessibleName(tr("Value"));
    m_value->setPlainText(QStringLiteral("{\n  \n}"));
    m_value->setMinimumHeight(140);
    m_kind->setAccessibleName(tr("Value type"));
    m_kind->addItems(
        {tr("JSON"), tr("Text"), tr("Hash"), tr("Set"), tr("Sorted set"), tr("List"), tr("File…")});
    m_place->setAccessibleName(tr("Place"));
    for (const Place &offered : Place::all())
        m_place->addItem(offered.title());
    const Place ofKey = Place::of(suggestedKey);
    m_place->setCurrentText((ofKey.isDatabase() ? ofKey : place).title());
    auto *cancel = named(new QPushButton(tr("Cancel"), this), "newKeyCancel");

    auto *frame = setRole(new QFrame(this), "input");
    m_lineLabel = newFieldLabel({}, m_line);
    m_valueLabel = newFieldLabel({}, m_value);
    fillBox(new QVBoxLayout(frame), QMargins() + 1, 0, {m_value});
    fillBox(new QVBoxLayout(this), kDialogMargins, space::kSmall,
            {newFieldLabel(tr("&Key"), m_key),
             fillBox(new QHBoxLayout, {}, space::kSmall, {BoxPart(m_key, 1), m_place, m_kind}),
             gap(space::kSmall), m_lineLabel, m_line, m_valueLabel, BoxPart(frame, 1), m_message,
             gap(space::kSmall),
             fillBox(new QHBoxLayout, {}, space::kSmall,
                     {newFieldLabel(tr("E&xpires"), m_ttl), m_ttl, spring()}),
             gap(space::kSmall),
             fillBox(new QHBoxLayout, {}, space::kSmall, {spring(), cancel, m_create})});
    resize(640, 480);

    connect(m_create, &QPushButton::clicked, this, &NewKeyDialog::submit);
    connect(cancel, &QPushButton::clicked, this, &NewKeyDialog::reject);
    connect(m_key, &QLineEdit::textChanged, this, &NewKeyDialog::check);
    connect(m_value, &QPlainTextEdit::textChanged, this, &NewKeyDialog::check);
    connect(m_ttl, &QLineEdit::textChanged, this, &NewKeyDialog::check);
    connect(m_line, &QLineEdit::textChanged, this, &NewKeyDialog::check);
    connect(m_place, &QComboBox::activated, this, &NewKeyDialog::check);
    connect(m_kind, &QComboBox::activated, this, &NewKeyDialog::changeKind);
    // Showing a dialog selects the text in the focused field, so typing would replace the prefix.
    QMetaObject::invokeMethod(m_key, &QLineEdit::deselect, Qt::QueuedConnection);
    m_create->setDefault(true);
    m_create->setShortcut(Qt::CTRL | Qt::Key_Return); // Enter in the value is a line break.
    m_key->setFocus();
    m_value->document()->setModified(false);
    showFields();
    check();
}

Place NewKeyDialog::place() const
{
    return Place::all().at(std::size_t(m_place->currentIndex()));
}

std::optional<text::Collection::Kind> NewKeyDialog::collectionKind() const
{
    const int kind = m_kind->currentIndex();
    return kind >= Hash && kind <= List ? std::optional(text::Collection::Kind(kind - Hash))
                                        : std::nullopt;
}

void NewKeyDialog::showFields()
{
    const auto kind = collectionKind();
    const bool isHash = m_kind->currentIndex() == Hash;
    const auto name = [](QWidget &field, QLabel &label, const QString &title) {
        field.setAccessibleName(title);
        label.setText(QLatin1Char('&') + title);
    };
    name(*m_value, *m_valueLabel, kind ? titleOf(textPartOf(*kind), *kind) : tr("Value"));
    name(*m_line, *m_lineLabel, isHash ? tr("Field") : tr("Score"));
    m_line->setVisible(isHash || m_kind->currentIndex() == SortedSet);
    m_lineLabel->setVisible(!m_line->isHidden());
}

base::Result<text::Collection::Entry> NewKeyDialog::firstRow() const
{
    if (m_kind->currentIndex() == Hash)
        return text::Collection::Entry{m_line->text().toUtf8(), m_value->utf8()};
    if (m_kind->currentIndex() == SortedSet)
        return withTyped({m_value->utf8()}, RowPart::Score, m_line->text());
    return text::Collection::Entry{m_value->utf8()};
}

client::Value NewKeyDialog::typedValue() const
{
    const QByteArray typed = m_value->utf8();
    if (const auto kind = collectionKind())
        return {text::Collection{*kind, {*firstRow()}}.toJson(), true, contentTypeOf(*kind)};
    if (m_value->isJson() && m_kind->currentIndex() == Json)
        return {typed};
    if (!place().isDatabase())
        return {m_value->isJson() ? typed : text::toJsonString(typed)};
    return redisStringOf(typed);
}

QString NewKeyDialog::hint() const
{
    if (collectionKind())
        return tr("This is the first row. Add more in the table.");
    return m_value->isJson() ? tr("Any JSON: an object, a list, text in quotes, a number.")
                             : QString();
}

void NewKeyDialog::changeKind()
{
    m_value->setEnabled(m_kind->currentIndex() != File);
    m_value->setPlaceholderText({});
    m_file.reset();
    if (!m_value->document()->isModified())
        m_value->clear();
    if (collectionKind() && !place().isDatabase())
        m_place->setCurrentText(Place::ofDatabase(0).title());
    showFields();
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
    const qsizetype bytesMax = base::limits::kKeyBytesMax - place().prefix().size();
    if (key->size() > bytesMax)
        return tr("The key has %1 bytes; the limit is %2.").arg(key->size()).arg(bytesMax);
    if (collectionKind() && !place().isDatabase())
        return tr("Choose a Redis database for this kind of key.");
    if (const auto row = firstRow(); !row)
        return QString::fromUtf8(row.error().message);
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
    const QByteArray name = collectionKind() ? QByteArray() : m_key->text().toUtf8();
    m_value->setSyntax(m_kind->currentIndex() == Json ? Syntax::Json
                                                      : syntaxOf(name, {}, m_value->utf8()));
    const QString why = inputError();
    m_create->setEnabled(!m_isBusy && (why.isEmpty() || !m_wasSubmitted));
    const bool hasBegun = m_wasSubmitted || !m_key->text().isEmpty();
    // An error in YAML is shown, but does not prevent the key.
    const auto fault = hasBegun ? m_value->fault() : std::nullopt;
    const QString error = hasBegun && !why.isEmpty() ? why
                          : fault                    ? displaySentence(toText(*fault))
                                                     : QString();
    setRole(m_message, error.isEmpty() ? "muted" : "bad");
    m_message->setText(error.isEmpty() ? hint() : error);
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
    client::Value value = m_file.value_or(typedValue());
    value.ttlSeconds = m_ttl->seconds();
    Q_EMIT createRequested(place().keyOf(*keyFromDisplay(m_key->text())), value);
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
