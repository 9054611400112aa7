// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/security/access_token.h"
#include "tests/support/cluster_fixture.h"

namespace dynakv::test {

/// Writes an access file for the cluster of \a node. Each has a token of its own.
void writeAccess(const QString &path, const DaemonProcess &node, security::Rights rights,
                 const QByteArray &secret = kTestSecret);

} // namespace dynakv::test
