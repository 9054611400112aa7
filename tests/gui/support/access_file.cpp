// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/gui/support/access_file.h"

#include "shared/client/credentials.h"

#include <QDateTime>
#include <QFile>
#include <QRandomGenerator>
#include <QTest>

namespace dynakv::test {

void writeAccess(const QString &path, const DaemonProcess &node, security::Rights rights,
                 const QByteArray &secret)
{
    const auto secrets = security::parseSecrets(secret);
    QVERIFY(secrets);
    rights.id = QRandomGenerator::global()->generate64();
    rights.untilSeconds = QDateTime::currentSecsSinceEpoch() + 86'400;
    const QByteArray token = security::issueToken(secrets->front(), rights);
    QFile file(path);
    QVERIFY(file.open(QIODevice::WriteOnly));
    file.write(client::accessText(*secrets, token, {node.address()}));
    file.close();
    QVERIFY(file.setPermissions(QFileDevice::ReadOwner | QFileDevice::WriteOwner));
}

} // namespace dynakv::test
