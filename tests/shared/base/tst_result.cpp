// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/result.h"

#include <QTest>

using dynakv::base::Error;
using dynakv::base::ErrorCode;
using dynakv::base::Result;

class ResultTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void errorKeepsCodeAndMessage();
    void defaultErrorIsAFailure();
};

void ResultTest::errorKeepsCodeAndMessage()
{
    const Result<int> result = Error{ErrorCode::Busy, "the port is taken"};
    QVERIFY(!result.has_value());
    QCOMPARE(result.error().code, ErrorCode::Busy);
    QCOMPARE(result.error().message, QByteArray("the port is taken"));
}

void ResultTest::defaultErrorIsAFailure()
{
    // Error{} has the first error code. It must not be mistaken for success.
    const Result<void> result{Error{}};
    QVERIFY(!result.has_value());
    QCOMPARE(result.error(), Error{});
}

QTEST_APPLESS_MAIN(ResultTest)
#include "tst_result.moc"
