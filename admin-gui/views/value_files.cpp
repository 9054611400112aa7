// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/views/value_panel.h"

#include "admin-gui/dialogs/question_dialog.h"
#include "admin-gui/models/display_text.h"
#include "admin-gui/values/value_editor.h"
#include "admin-gui/widgets/banner.h"
#include "shared/base/limits.h"
#include "shared/text/strict_json.h"

#include <QFile>
#include <QSaveFile>

/// The part of the value panel that reads and writes files.
namespace dynakv::admin {
namespace {

/// Returns a file name made from the key that is valid on every system.
QString fileNameFor(const client::Value &value, const QByteArray &key)
{
    QString name;
    for (const QChar c : displayKey(key).left(64))
        name += c.isLetterOrNumber() || c == QLatin1Char('-') || c == QLatin1Char('_')
                    ? c
                    : QLatin1Char('_');
    return name + (value.isRaw ? QStringLiteral(".bin") : QStringLiteral(".json"));
}

} // namespace

void ValuePanel::saveToFile()
{
    if (m_document.state() != KeyDocument::State::Ready)
        return;
    askForFile(this, tr("Save the stored value to a file"),
               fileNameFor(m_document.value(), m_document.key()),
               [this, value = m_document.value()](const QString &path) {
                   QSaveFile file(path);
                   const bool isWritten = file.open(QIODevice::WriteOnly) &&
                                          file.write(value.bytes) == value.bytes.size() &&
                                          file.commit();
                   if (isWritten)
                       Q_EMIT statusMessage(
                           tr("Saved %1 to %2").arg(displaySize(value.bytes.size()), path));
                   else
                       m_notice->showMessage(
                           Tone::Bad, tr("%1 was not written: %2").arg(path, file.errorString()));
               });
}

void ValuePanel::replaceFromFile()
{
    if (m_document.state() != KeyDocument::State::Ready || !m_document.mayWrite())
        return;
    askForFile(this, tr("Replace the value by a file"), {},
               [this](const QString &path) { storeFromFile(path); });
}

void ValuePanel::storeFromFile(const QString &path)
{
    QFile file(path);
    client::Value value = m_document.value();
    if (file.open(QIODevice::ReadOnly))
        value.bytes = file.read(base::limits::kValueBytesMax + 1);
    if (!file.isOpen() || file.error() != QFileDevice::NoError)
        return m_notice->showMessage(Tone::Bad,
                                     tr("%1 was not read: %2").arg(path, file.errorString()));
    if (value.bytes.size() > base::limits::kValueBytesMax)
        return m_notice->showMessage(Tone::Bad,
                                     tr("%1 is larger than a value can be (%2).")
                                         .arg(path, displaySize(base::limits::kValueBytesMax)));
    if (const auto fault = value.isRaw ? std::nullopt : text::findJsonFault(value.bytes))
        return m_notice->showMessage(
            Tone::Bad, tr("%1 is not valid JSON. %2").arg(path, QString::fromUtf8(toText(*fault))));
    askToReplace(value, path);
}

void ValuePanel::askToReplace(const client::Value &value, const QString &path)
{
    const Question question{
        Tone::Warning,
        tr("Replace the value?"),
        tr("“%1” gets the content of %3 (%2).")
                .arg(displayKey(m_document.key()), displaySize(value.bytes.size()), path) +
            (isModified() ? QLatin1Char(' ') + tr("Your unsaved text goes with it.") : QString()),
        {{tr("Replace"), Question::Kind::Destructive}, {tr("Cancel")}}};
    m_isAsking = true;
    askAboutKey(question, [this, value, path](int choice) {
        m_isAsking = false;
        if (choice == 0)
            send(value, path);
    });
}

} // namespace dynakv::admin
