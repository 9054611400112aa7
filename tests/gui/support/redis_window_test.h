// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/redis_request.h"
#include "tests/gui/support/window_test.h"

namespace dynakv::test {

/// A test with real nodes, in which another client sends Redis commands.
class RedisWindowTest : public DaemonsWindowTest
{
protected:
    /// Runs \a command, whose words are separated by spaces. Returns the JSON of its reply.
    QByteArray redis(const QByteArray &command, int database = 0);
    /// Connects if needed, and opens a key.
    void showKey(const QByteArray &key);
    /// Returns the cells of a list or a table, with `|` between them and a line for each row.
    QString cells(const char *view);
};

} // namespace dynakv::test
