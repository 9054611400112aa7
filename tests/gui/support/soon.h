// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QTest>

// The tests of the window wait with these. Qt's own five seconds are too short on a busy machine.
#define VERIFY_SOON(condition) QTRY_VERIFY_WITH_TIMEOUT(condition, 90'000)
#define VERIFY2_SOON(condition, message) QTRY_VERIFY2_WITH_TIMEOUT(condition, message, 90'000)
#define COMPARE_SOON(actual, expected) QTRY_COMPARE_WITH_TIMEOUT(actual, expected, 90'000)
