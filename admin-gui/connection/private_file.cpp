// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/private_file.h"

#include <QCborValue>
#include <QDir>
#include <QSaveFile>
#include <QStandardPaths>

namespace dynakv::admin {

QString privatePathOf(const QByteArray &cluster, const char *subject)
{
    const QString folder = QStandardPaths::writableLocation(QStandardPaths::AppLocalDataLocation) +
                           QLatin1String("/clusters");
    QDir().mkpath(folder);
    QFile::setPermissions(folder, QFile::ReadOwner | QFile::WriteOwner | QFile::ExeOwner);
    return folder + u'/' + QLatin1String(cluster.toPercentEncoding({}, ".")) + u'.' +
           QLatin1String(subject);
}

QCborMap readPrivateFile(const QString &path)
{
    QFile file(path);
    return file.open(QFile::ReadOnly) ? QCborValue::fromCbor(file.readAll()).toMap() : QCborMap();
}

bool writePrivateFile(const QString &path, const QCborMap &content)
{
    QSaveFile file(path);
    if (!file.open(QFile::WriteOnly) || !file.setPermissions(QFile::ReadOwner | QFile::WriteOwner))
        return false;
    file.write(content.toCborValue().toCbor());
    return file.commit();
}

} // namespace dynakv::admin
