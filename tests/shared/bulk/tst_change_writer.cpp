// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/change_writer.h"
#include "tests/shared/client/fake_cluster.h"

#include <QJsonDocument>
#include <QSignalSpy>
#include <QTest>

#include <array>
#include <set>

using namespace dynakv;
using bulk::ChangeWriter;
using bulk::WriteCounts;
using bulk::WriteMode;
using test::FakeNode;
using test::FakeRequest;
using transfer::ExportRecord;

namespace {

constexpr qint64 kNowMs = 1'767'225'600'000;

ExportRecord record(int number, const QByteArray &value = "1")
{
    return {"k" + QByteArray::number(number).rightJustified(6, '0'), value, {}, "v", 1, {}};
}

QByteArray refusal(int status)
{
    return FakeNode::response(
        status, "{\"status\":" + QByteArray::number(status) + ",\"detail\":\"because\"}",
        "X-Request-Id: 1\r\n", "application/problem+json");
}

/// Returns the keys in a batch.
QByteArrayList keysOf(const FakeRequest &request)
{
    QByteArrayList keys;
    for (const QByteArray &line : request.body.trimmed().split('\n'))
        keys += QJsonDocument::fromJson(line)[QLatin1String("key")].toString().toUtf8();
    return keys;
}

/// Returns the answer to a batch, with a status for each key.
template <typename StatusOf>
QByteArray lineByLine(const FakeRequest &request, StatusOf statusOf)
{
    QByteArray answers;
    for (const QByteArray &key : keysOf(request)) {
        answers += "{\"status\":" + QByteArray::number(statusOf(key)) +
                   R"(,"error":{"code":"c","detail":"because"}})"
                   "\n";
    }
    return FakeNode::response(200, answers, {}, "application/x-ndjson");
}

QByteArray takenWhole(const FakeRequest &request)
{
    return lineByLine(request, [](const QByteArray &) { return 200; });
}

bool idles(const ChangeWriter &writer)
{
    return QTest::qWaitFor([&writer] { return writer.isIdle(); }, 20'000);
}

} // namespace

/// Tests requests, limits and results of an import with fake nodes.
class TestChangeWriter : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void init();
    void everyRecordIsWritten();
    void onlyMissingKeepsExistingKeys();
    void unknownOutcomeStopsTheImport();
    void rawValuesAreWritten();
    void largeRecordGetsItsOwnRequest();
    void expiryIsSentUnlessItHasPassed();
    void ttlOfPlainLineIsSent();
    void openRequestsAreLimited();
    void bytesInFlightAreLimited();
    void unavailableNodeIsTriedAgain();
    void unavailableLinesAreSentAgain();
    void unavailableLinesGoToOtherNode();
    void invalidAnswerStopsTheImport();
    void refusedRecordDoesNotStopTheImport();
    void largeTextIsRefusedWithItsSize();
    void errorForAllRecordsStopsTheImport();
    void doneWaitsForEarlierRecords();
    void lastOfEqualKeysWins();
    void transactionChecksUnchangedKeys();
    void premiseBeyondATransactionIsReadAgain();
    void limitsOfATransactionFollowTheFeatureLevel();

private:
    std::unique_ptr<ChangeWriter> makeWriter(const base::Endpoint &node,
                                             WriteMode mode = WriteMode::Overwrite);

    qint64 m_nowMs = kNowMs;
    std::unique_ptr<client::RestClient> m_client;
};

void TestChangeWriter::init()
{
    m_nowMs = kNowMs;
}

std::unique_ptr<ChangeWriter> TestChangeWriter::makeWriter(const base::Endpoint &node,
                                                           WriteMode mode)
{
    m_client = std::make_unique<client::RestClient>(std::vector{node});
    m_client->setDeadlineMs(60'000);
    return std::make_unique<ChangeWriter>(*m_client, mode, [this] { return m_nowMs; });
}

void TestChangeWriter::everyRecordIsWritten()
{
    test::FakeCluster cluster(1);
    const auto writer = makeWriter(cluster.endpoint(0));
    constexpr int count = 500;
    int next = 0;
    const auto fill = [&] {
        for (; next < count && writer->hasSpace(); ++next)
            writer->add(bulk::changeOf(record(next, R"({"b":1.0,"a":12345678901234567890})"), 0));
    };
    connect(writer.get(), &ChangeWriter::progressed, this, fill);
    fill();
    QVERIFY(QTest::qWaitFor([&] { return next == count && writer->isIdle(); }, 20'000));
    QCOMPARE(writer->done(), count);
    QCOMPARE(writer->counts(), (WriteCounts{count, 0, 0, 0}));
    for (int i = 0; i < count; ++i) {
        const client::Value *const stored = cluster.find(record(i).key);
        QVERIFY(stored);
        QCOMPARE(stored->bytes, QByteArray(R"({"b":1.0,"a":12345678901234567890})"));
    }
}

void TestChangeWriter::onlyMissingKeepsExistingKeys()
{
    test::FakeCluster cluster(1);
    cluster.putJson(record(1).key, "\"old\"");
    const auto writer = makeWriter(cluster.endpoint(0), WriteMode::OnlyMissing);
    for (int i = 0; i < 3; ++i)
        writer->add(bulk::changeOf(record(i), 0));
    QVERIFY(idles(*writer));
    QCOMPARE(writer->counts(), (WriteCounts{2, 1, 0, 0}));
    QCOMPARE(cluster.find(record(1).key)->bytes, QByteArray("\"old\""));
    QCOMPARE(cluster.find(record(2).key)->bytes, QByteArray("1"));
}

void TestChangeWriter::unknownOutcomeStopsTheImport()
{
    const QByteArray unknown =
        R"({"status":503,"code":"timeout","detail":"late","outcome":"unknown"})";
    const auto exists = [](const FakeRequest &request) {
        return lineByLine(request, [](const QByteArray &) { return 412; });
    };
    // The outcome of the line is unknown, or that of the batch, or the connection is closed.
    for (const int status : {200, 503, 0}) {
        FakeNode first([&](const FakeRequest &) { return FakeNode::response(status, unknown); });
        first.setClosing(status == 0);
        const FakeNode second(exists);
        client::RestClient nodes({first.endpoint(), second.endpoint()});
        ChangeWriter writer(nodes, WriteMode::OnlyMissing, [] { return kNowMs; });
        writer.add(bulk::changeOf(record(1), 0));
        QVERIFY(idles(writer));
        QVERIFY(writer.isOutcomeUnknown() && writer.done() == 0 && second.seen().empty());
    }
}

void TestChangeWriter::rawValuesAreWritten()
{
    test::FakeCluster cluster(1);
    const auto writer = makeWriter(cluster.endpoint(0));
    ExportRecord bytes = record(0, QByteArray("\0\xff\r\n", 4));
    bytes.contentType = "image/png";
    writer->add(bulk::changeOf(bytes, 0));
    QVERIFY(idles(*writer));
    const client::Value *const stored = cluster.find(bytes.key);
    QVERIFY(stored && stored->isRaw);
    QCOMPARE(stored->bytes, bytes.value);
    QCOMPARE(stored->contentType, bytes.contentType);
}

void TestChangeWriter::expiryIsSentUnlessItHasPassed()
{
    test::FakeCluster cluster(1);
    const auto writer = makeWriter(cluster.endpoint(0));
    const std::vector<qint64> expiries{kNowMs - 1, kNowMs, kNowMs + 1, kNowMs + 1000,
                                       kNowMs + 1001};
    for (std::size_t i = 0; i < expiries.size(); ++i) {
        ExportRecord each = record(static_cast<int>(i));
        each.expiresAtMs = expiries[i];
        writer->add(bulk::changeOf(each, 0));
    }
    QVERIFY(idles(*writer));
    QCOMPARE(writer->counts(), (WriteCounts{3, 0, 2, 0}));
    QCOMPARE(cluster.node(0).seen().size(), std::size_t(1));
    const QByteArrayList lines = cluster.node(0).seen()[0].body.chopped(1).split('\n');
    QCOMPARE(lines.size(), 3);
    QVERIFY(lines[0].contains("\"k000002\"") && lines[0].contains("2026-01-01T00:00:00.001Z"));
}

void TestChangeWriter::ttlOfPlainLineIsSent()
{
    const auto line = transfer::parseOtherRecords(R"({"key":"k","value":1,"ttl":5})");
    QVERIFY(line);
    FakeNode node(takenWhole);
    const auto writer = makeWriter(node.endpoint());
    writer->add(bulk::changeOf(line->at(0).record, 0));
    QVERIFY(idles(*writer));
    QVERIFY(node.seen().at(0).body.contains("\"ttl\":5,"));
}

void TestChangeWriter::openRequestsAreLimited()
{
    FakeNode node(takenWhole);
    for (const auto &[valueBytes, least, most] : {std::array{1, 4000, 4000}, {10'000, 400, 420}}) {
        const auto writer = makeWriter(node.endpoint());
        const QByteArray value(valueBytes, ' ');
        // Adds records until four batches are open. Returns how many.
        auto round = [&, next = 0]() mutable {
            const int first = next;
            while (writer->hasSpace() && next - first < 10'000)
                writer->add(bulk::changeOf(record(next++, '"' + value + '"'), 0));
            return next - first;
        };
        int count = round();
        QVERIFY(count < least / 2); // The line may be slow, so the first batches are small.
        for (int i = 0; i < 100 && count < least; ++i) {
            QVERIFY(idles(*writer));
            count = round();
        }
        QVERIFY(count >= least && count <= most && idles(*writer));
        QVERIFY(round() <= most);
    }
}

void TestChangeWriter::bytesInFlightAreLimited()
{
    FakeNode node(
        [](const FakeRequest &) { return FakeNode::response(200, R"({"version":"v"})"); });
    const auto writer = makeWriter(node.endpoint());
    const QByteArray large = '"' + QByteArray(11'500'000, 'x') + '"';
    int next = 0;
    for (const int expected : {1, 3}) { // At first, the speed of the line is not known.
        int count = 0;
        for (; writer->hasSpace() && count < 10; ++count)
            writer->add(bulk::changeOf(record(next++, large), 0));
        QCOMPARE(count, expected);
        QVERIFY(idles(*writer));
    }
}

void TestChangeWriter::largeRecordGetsItsOwnRequest()
{
    test::FakeCluster cluster(1);
    const auto writer = makeWriter(cluster.endpoint(0), WriteMode::OnlyMissing);
    const QByteArray broken = "{\n \"a\": 1\n}";
    const QByteArray large = '"' + QByteArray(2'000'000, 'x') + '"';
    cluster.putJson(record(3).key, "\"old\"");
    writer->add(bulk::changeOf(record(0), 0));
    writer->add(bulk::changeOf(record(1, broken), 0));
    writer->add(bulk::changeOf(record(2, large), 0));
    writer->add(bulk::changeOf(record(3, broken), 0));
    writer->add(bulk::changeOf(record(4), 0));
    QVERIFY(idles(*writer));
    QCOMPARE(writer->counts(), (WriteCounts{4, 1, 0, 0}));
    QCOMPARE(cluster.find(record(1).key)->bytes, broken);
    QCOMPARE(cluster.find(record(2).key)->bytes, large);
    QCOMPARE(cluster.find(record(3).key)->bytes, QByteArray("\"old\""));
    QCOMPARE(cluster.node(0).seen().size(), std::size_t(4));
}

void TestChangeWriter::unavailableNodeIsTriedAgain()
{
    int refusals = 0;
    FakeNode node([&](const FakeRequest &request) {
        return ++refusals <= 3 ? refusal(503) : takenWhole(request);
    });
    const auto writer = makeWriter(node.endpoint());
    for (int i = 0; i < 1500; ++i)
        writer->add(bulk::changeOf(record(i), 0));
    QVERIFY(idles(*writer));
    QVERIFY2(writer->stopReason().isEmpty(), writer->stopReason().constData());
    QCOMPARE(writer->counts(), (WriteCounts{1500, 0, 0, 0}));
}

void TestChangeWriter::unavailableLinesAreSentAgain()
{
    std::set<QByteArray> refused;
    FakeNode node([&](const FakeRequest &request) {
        return lineByLine(request, [&](const QByteArray &key) {
            return key.endsWith("7") && refused.insert(key).second ? 503 : 200;
        });
    });
    const auto writer = makeWriter(node.endpoint());
    for (int i = 0; i < 100; ++i)
        writer->add(bulk::changeOf(record(i), 0));
    QVERIFY(idles(*writer));
    QCOMPARE(writer->counts(), (WriteCounts{100, 0, 0, 0}));
    QCOMPARE(node.seen().size(), std::size_t(2));
    QCOMPARE(keysOf(node.seen()[1]).size(), 10); // Only the refused ones.
}

void TestChangeWriter::unavailableLinesGoToOtherNode()
{
    const FakeNode full([](const FakeRequest &request) {
        return lineByLine(request, [](const QByteArray &) { return 503; });
    });
    const FakeNode healthy(takenWhole);
    client::RestClient nodes({full.endpoint(), healthy.endpoint()});
    ChangeWriter writer(nodes, WriteMode::Overwrite, [] { return kNowMs; });
    writer.add(bulk::changeOf(record(1), 0));
    QVERIFY(idles(writer));
    QCOMPARE(writer.counts(), (WriteCounts{1, 0, 0, 0}));
}

void TestChangeWriter::invalidAnswerStopsTheImport()
{
    for (const QByteArray &body : {QByteArray("{\"status\":200}\n"), QByteArray("{}\n{}\n"),
                                   QByteArray("<html>\n\n"), QByteArray()}) {
        FakeNode node([&](const FakeRequest &) {
            return FakeNode::response(200, body, {}, "application/x-ndjson");
        });
        const auto writer = makeWriter(node.endpoint());
        writer->add(bulk::changeOf(record(0), 0));
        writer->add(bulk::changeOf(record(1), 0));
        QVERIFY(idles(*writer));
        QVERIFY(!writer->stopReason().isEmpty());
        QCOMPARE(writer->done(), 0);
    }
}

void TestChangeWriter::refusedRecordDoesNotStopTheImport()
{
    FakeNode node([](const FakeRequest &request) {
        return lineByLine(request, [](const QByteArray &key) {
            return key.endsWith("13") ? 403 : key.endsWith("3") ? 413 : 200;
        });
    });
    const auto writer = makeWriter(node.endpoint());
    QList<qint64> lines;
    connect(writer.get(), &ChangeWriter::recordRefused, this,
            [&](qint64 line, const QByteArray &key, const QByteArray &why) {
                lines += line;
                QVERIFY(key.endsWith("3"));
                QCOMPARE(why, QByteArray("because"));
            });
    for (int i = 0; i < 20; ++i)
        writer->add(bulk::changeOf(record(i), i + 2));
    QVERIFY(idles(*writer));
    QCOMPARE(writer->counts(), (WriteCounts{18, 0, 0, 2}));
    QCOMPARE(lines, (QList<qint64>{5, 15}));
}

void TestChangeWriter::largeTextIsRefusedWithItsSize()
{
    FakeNode node([](const FakeRequest &request) {
        return lineByLine(request, [](const QByteArray &) { return 413; });
    });
    const auto writer = makeWriter(node.endpoint());
    QByteArray reason;
    connect(writer.get(), &ChangeWriter::recordRefused, this,
            [&](qint64, const QByteArray &, const QByteArray &why) { reason = why; });
    writer->add(bulk::changeOf(record(0, "\"\\n\\n\""), 1));
    QVERIFY(idles(*writer));
    QVERIFY2(reason.startsWith("because (as JSON, this text has 6 bytes"), reason.constData());
}

void TestChangeWriter::errorForAllRecordsStopsTheImport()
{
    FakeNode node([](const FakeRequest &) { return refusal(421); });
    const auto writer = makeWriter(node.endpoint());
    writer->add(bulk::changeOf(record(0), 0));
    QVERIFY(idles(*writer));
    QCOMPARE(writer->stopReason(), QByteArray("because"));
    QVERIFY(!writer->hasSpace());
    QCOMPARE(writer->done(), 0);
}

void TestChangeWriter::doneWaitsForEarlierRecords()
{
    int before = -1; // Records before the batch that gets no answer.
    FakeNode node([&before](const FakeRequest &request) {
        if (!keysOf(request).contains("k002500"))
            return takenWhole(request);
        before = keysOf(request).first().mid(1).toInt();
        return QByteArray();
    });
    const auto writer = makeWriter(node.endpoint());
    for (int i = 0; i < 4000; ++i)
        writer->add(bulk::changeOf(record(i), 0));
    QVERIFY(QTest::qWaitFor([&] { return writer->done() == before; }, 20'000));
    QVERIFY(!writer->isIdle());
    QCOMPARE(writer->counts(), (WriteCounts{before, 0, 0, 0}));
}

void TestChangeWriter::lastOfEqualKeysWins()
{
    // The first batch fails at first, so a second one could overtake it.
    int requests = 0;
    QByteArrayList written;
    FakeNode node([&](const FakeRequest &request) {
        if (++requests == 1)
            return refusal(503);
        for (const QByteArray &line : request.body.chopped(1).split('\n'))
            written += line.sliced(line.indexOf("\"value\":"));
        return takenWhole(request);
    });
    const auto writer = makeWriter(node.endpoint());
    const int count = 5;
    int next = 0;
    const auto fill = [&] {
        for (; next < count && writer->hasSpace(); ++next)
            writer->add(bulk::changeOf(record(1, QByteArray::number(next)), next));
    };
    connect(writer.get(), &ChangeWriter::progressed, this, fill);
    fill();
    QVERIFY(next < count); // It takes no more until the first one is done.
    QVERIFY(QTest::qWaitFor([&] { return next == count && writer->isIdle(); }, 20'000));
    QCOMPARE(writer->counts(), (WriteCounts{count, 0, 0, 0}));
    QCOMPARE(written, (QByteArrayList{"\"value\":0}", "\"value\":1}", "\"value\":2}",
                                      "\"value\":3}", "\"value\":4}"}));
}

/// The key `same` changes after the writer has read it again, so only the transaction can notice.
void TestChangeWriter::transactionChecksUnchangedKeys()
{
    QByteArray transaction;
    const FakeNode node([&transaction](const FakeRequest &request) {
        if (request.method != "POST")
            return FakeNode::response(200, R"({"total_estimate":1,"keys":[],"next":"n"})");
        if (request.target.contains("atomic=true")) {
            transaction = request.body;
            return FakeNode::response(412, R"({"status":412,"detail":"changed","line":3})",
                                      "X-Request-Id: 1\r\n", "application/problem+json");
        }
        QByteArray lines;
        for (const QByteArray &key : keysOf(request))
            lines += key == "same" ? R"({"status":200,"value":1,"version":"v1",)"
                                     R"("updated_at":"2026-01-01T00:00:00.000Z"})"
                                     "\n"
                                   : "{\"status\":404}\n";
        return FakeNode::response(200, lines);
    });
    const auto writer = makeWriter(node.endpoint(), WriteMode::AsPlanned);
    const QSignalSpy conflicts(writer.get(), &ChangeWriter::conflicted);
    writer->addTogether({{.key = "new", .after = client::Value{.bytes = "2"}}},
                        {.unchanged = {{"absent", {}}, {"same", {"v1", 1}}}}, 3);
    QVERIFY(idles(*writer));
    QVERIFY(transaction.contains(R"({"op":"check","key":"absent","if_none_match":"*"})"));
    QVERIFY(transaction.contains(R"({"op":"check","key":"same","if_match":"v1"})"));
    QCOMPARE(conflicts.size(), 1);
    QCOMPARE(conflicts.first().first().toByteArray(), "same");
}

void TestChangeWriter::premiseBeyondATransactionIsReadAgain()
{
    for (const bool isOvertaken : {false, true}) {
        bool isWritten = false;
        const FakeNode node([&](const FakeRequest &request) {
            if (request.method != "POST")
                return FakeNode::response(200, R"({"total_estimate":1,"keys":[],"next":"n"})");
            if (request.body.contains(R"("op":"put")")) {
                isWritten = true;
                return takenWhole(request);
            }
            QByteArray lines;
            for (const QByteArray &key : keysOf(request))
                lines += isWritten && isOvertaken && key == "k7"
                             ? R"({"status":200,"value":1,"version":"v1",)"
                               R"("updated_at":"2026-01-01T00:00:00.000Z"})"
                               "\n"
                             : "{\"status\":404}\n";
            return FakeNode::response(200, lines);
        });
        bulk::Premise premise;
        for (int i = 0; i < 300; ++i)
            premise.unchanged["k" + QByteArray::number(i)] = {};
        const auto writer = makeWriter(node.endpoint(), WriteMode::AsPlanned);
        writer->addTogether({{.key = "new", .after = client::Value{.bytes = "2"}}}, premise, 2);
        QVERIFY(idles(*writer));
        QCOMPARE(writer->counts().written, 1);
        QCOMPARE(writer->overtakenAt(), isOvertaken ? "k7" : "");
    }
}

void TestChangeWriter::limitsOfATransactionFollowTheFeatureLevel()
{
    using bulk::exceededLimit;
    constexpr qsizetype kMiB = 1 << 20;
    const auto puts = [](std::size_t count, qsizetype bytes, bool isRaw = false) {
        const client::Value value{.bytes = '"' + QByteArray(bytes - 2, 'x') + '"', .isRaw = isRaw};
        return std::vector<bulk::Change>(count, {.key = "k", .after = value});
    };
    const bulk::Premise large{.unchanged = {{"same", {"v1", 20 * kMiB}}}};
    QCOMPARE(exceededLimit(puts(10'000, 2), 3), "");
    QVERIFY(exceededLimit(puts(10'001, 2), 3).contains("10,000 keys"));
    QVERIFY(exceededLimit(puts(10'000, 2), 3, large).contains("10,000 keys"));
    QCOMPARE(exceededLimit(puts(15, kMiB - 22), 3, large), "");
    QVERIFY(exceededLimit(puts(15, kMiB - 21), 3).contains("15 MiB"));
    QCOMPARE(exceededLimit(puts(11, kMiB, true), 3), "");
    QVERIFY(exceededLimit(puts(12, kMiB, true), 3).contains("16 MiB"));

    QCOMPARE(exceededLimit(puts(256, kMiB / 256), 2), "");
    QVERIFY(exceededLimit(puts(257, 2), 2).contains("256 keys"));
    QVERIFY(exceededLimit(puts(2, kMiB / 2 + 1), 2).contains("1 MiB"));
    QVERIFY(exceededLimit(puts(1, 2), 2, large).contains("1 MiB"));
}

QTEST_GUILESS_MAIN(TestChangeWriter)
#include "tst_change_writer.moc"
