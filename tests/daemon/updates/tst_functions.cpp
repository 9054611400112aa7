// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/updates/functions.h"

#include <QTest>

using namespace dynakv;
using core::Change;
using core::Record;
using core::WriteRequest;

namespace {

constexpr qint64 kNowMs = 1'000'000;
constexpr qint64 kOldExpiryMs = kNowMs + 123;
constexpr qint64 kMax = std::numeric_limits<qint64>::max();
constexpr qint64 kMin = std::numeric_limits<qint64>::min();

/// Applies \a write to a key with \a value. If that is null, the key is missing.
Change apply(const WriteRequest &write, const QByteArray &value, const QByteArray &type = {})
{
    const Record live{.expiresAtMs = kOldExpiryMs, .contentType = type, .value = value};
    return updates::functions().at(write.function)(write, value.isNull() ? nullptr : &live, kNowMs,
                                                   0);
}

WriteRequest adding(const updates::Addition &addition)
{
    WriteRequest write{.ttlMs = 5000};
    updates::makeAddition(write, addition);
    return write;
}

WriteRequest merging(const QByteArray &patch, qsizetype valueBytesMax = 100)
{
    WriteRequest write{.value = patch};
    updates::makeMerge(write, valueBytesMax, valueBytesMax);
    return write;
}

/// Returns the new value, or the code of the error.
QByteArray resultOf(const Change &change)
{
    return change.kind == Change::Kind::Rejected ? change.reply : change.value;
}

} // namespace

class TestFunctions : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void additionReachesItsBounds()
    {
        QCOMPARE(resultOf(apply(adding({-2}), {})), "-2");
        QCOMPARE(resultOf(apply(adding({1, 0, 3}), "2")), "3");
        QCOMPARE(resultOf(apply(adding({2, 0, 3}), "2")), "out_of_bounds");
        QCOMPARE(resultOf(apply(adding({-2, 0, 3}), "2")), "0");
        QCOMPARE(resultOf(apply(adding({-3, 0, 3}), "2")), "out_of_bounds");
        QCOMPARE(resultOf(apply(adding({-1, 0}), {})), "out_of_bounds");
        QCOMPARE(resultOf(apply(adding({kMax}), "0")), "9223372036854775807");
        QCOMPARE(resultOf(apply(adding({kMax}), "1")), "overflow");
        QCOMPARE(resultOf(apply(adding({kMin}), "-1")), "overflow");
    }

    void additionNeedsJsonInteger()
    {
        for (const char *value :
             {"1.0", "1e2", "\"1\"", "true", "null", "[1]", "9223372036854775808"})
            QVERIFY2(resultOf(apply(adding({1}), value)) == "not_an_integer", value);
        QCOMPARE(resultOf(apply(adding({1}), "1", "text/plain")), "not_an_integer");
    }

    void onlyNewCounterGetsTheExpiry()
    {
        QCOMPARE(apply(adding({1}), {}).expiresAtMs, kNowMs + 5000);
        QCOMPARE(apply(adding({1}), "0").expiresAtMs, kOldExpiryMs);
    }

    void mergeKeepsExpiryUnlessItHasOne()
    {
        WriteRequest write = merging("{}");
        QCOMPARE(apply(write, "{}").expiresAtMs, kOldExpiryMs);
        write.ttlMs = 5000;
        QCOMPARE(apply(write, "{}").expiresAtMs, kNowMs + 5000);
    }

    void mergeNeedsJsonThatFits()
    {
        QCOMPARE(resultOf(apply(merging(R"({"b":2})", 13), R"({"a":1})")), R"({"a":1,"b":2})");
        QCOMPARE(resultOf(apply(merging(R"({"b":2})", 12), R"({"a":1})")), "too_large");
        QCOMPARE(resultOf(apply(merging("{}"), "{}", "application/json")), "not_json");
        QCOMPARE(resultOf(apply(merging("{}"), {})), "not_found");
    }

    void mergeNeedsTwoObjects()
    {
        for (const char *other : {R"("host: db1\n")", R"("{}")", "[{}]", "1", "true", "null"}) {
            QVERIFY2(resultOf(apply(merging("{}"), other)) == "not_an_object", other);
            QVERIFY2(resultOf(apply(merging(other), "{}")) == "not_an_object", other);
            QVERIFY2(resultOf(apply(merging(other), {})) == "not_found", other);
        }
        QCOMPARE(resultOf(apply(merging("\n {\"a\":1}\n"), " {}")), R"({"a":1})");
    }

    /// A peer can send any arguments.
    void missingArgumentsAreRejected()
    {
        for (WriteRequest write : {adding({1}), merging("{}")}) {
            write.arguments.pop_back();
            QCOMPARE(resultOf(apply(write, "1")), "bad_parameter");
        }
    }
};

QTEST_APPLESS_MAIN(TestFunctions)
#include "tst_functions.moc"
