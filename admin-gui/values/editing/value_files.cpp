// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/editing/value_files.h"

#include "admin-gui/widgets/display_text.h"
#include "shared/base/limits.h"
#include "shared/base/text_decoder.h"
#include "shared/text/strict_json.h"

#include <QFile>
#include <QSaveFile>

namespace dynakv::admin {

static base::Error fileError(const QString &sentence)
{
    return {base::ErrorCode::Invalid, sentence.toUtf8()};
}

QString fileNameFor(const client::Value &value, const QByteArray &key)
{
    QString name;
    for (const QChar c : displayKey(key).left(64))
        name += c.isLetterOrNumber() || c == QLatin1Char('-') || c == QLatin1Char('_')
                    ? c
                    : QLatin1Char('_');
    return name + (value.isRaw ? QStringLiteral(".bin") : QStringLiteral(".json"));
}

base::Result<void> writeValueFile(const QString &path, const QByteArray &bytes)
{
    QSaveFile file(path);
    if (file.open(QIODevice::WriteOnly) && file.write(bytes) == bytes.size() && file.commit())
        return {};
    return fileError(QObject::tr("%1 was not written: %2").arg(path, file.errorString()));
}

base::Result<QByteArray> readValueFile(const QString &path, bool isJson)
{
    QFile file(path);
    const QByteArray bytes =
        file.open(QIODevice::ReadOnly) ? file.read(base::limits::kValueBytesMax + 1) : QByteArray();
    if (!file.isOpen() || file.error() != QFileDevice::NoError)
        return fileError(QObject::tr("%1 was not read: %2").arg(path, file.errorString()));
    if (bytes.size() > base::limits::kValueBytesMax)
        return fileError(QObject::tr("%1 is too large for a value (%2).")
                             .arg(path, displaySize(base::limits::kValueBytesMax)));
    if (!isJson)
        return bytes;
    const QByteArray json = base::decodedText(bytes);
    if (const auto fault = text::findJsonFault(json))
        return fileError(
            QObject::tr("%1 is not valid JSON. %2").arg(path, QString::fromUtf8(toText(*fault))));
    return json;
}

} // namespace dynakv::admin
