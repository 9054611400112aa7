// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

#include <vector>

namespace dynakv::test {

/// Bytes in which two HTTP servers may see different requests. Most cases contain
/// `PUT /key/smuggled` at a position where one server sees a request, and the other one sees a part
/// of another request.
struct SmugglingCase
{
    QByteArray name = {};
    QByteArray bytes = {};
    /// The statuses of the daemon's answers if `GET /key/mine` follows on the same connection.
    /// Without an answer to that GET, the daemon must close the connection.
    QByteArray direct = {};
};

/// Returns a complete `PUT /key/smuggled`.
QByteArray smuggledRequest();
/// Returns a valid `GET /key/theirs` with smuggledRequest() as its body.
QByteArray smuggledInAGet();
/// Returns the same, but the body is only the head of `PUT /key/smuggled`. That request would
/// continue with the next \a bytesMore bytes.
QByteArray smuggledBeginning(int bytesMore);

std::vector<SmugglingCase> smugglingCases();

} // namespace dynakv::test
