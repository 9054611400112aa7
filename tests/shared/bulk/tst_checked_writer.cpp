// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/checked_writer.h"
#include "tests/shared/client/fake_node.h"

#include <QJsonDocument>
#include <QJsonObject>
#include <QTest>

using namespace dynakv;
using bulk::CheckedWriter;
using Fate = CheckedWriter::Fate;
using test::FakeNode;
using test::FakeRequest;

namespace {

constexpr char kOutcomeUnknown[] =
    R"({"status":503,"outcome":"unknown","error":{"code":"timeout","detail":"too late"}})";

/// A node that reads and deletes keys in batches.
struct DeletingNode
{
    std::map<QString, QString> versions = {};
    /// Runs before each delete. If it returns a line, that is the answer and nothing else happens.
    std::function<QByteArray(const QString &key)> interfere = {};
    int deletes = 0;

    QByteArray answerLine(const QJsonObject &line)
    {
        const QString key = line[u"key"].toString();
        if (line[u"op"].toString() == u"get") {
            if (!versions.contains(key))
                return R"({"status":404})";
            return R"({"status":200,"value":1,"updated_at":"2026-01-01T00:00:00.000Z",)"
                   R"("version":")" +
                   versions[key].toUtf8() + "\"}";
        }
        ++deletes;
        if (QByteArray instead = interfere(key); !instead.isEmpty())
            return instead;
        if (!versions.contains(key) || versions[key] != line[u"if_match"].toString())
            return R"({"status":412,"error":{"code":"precondition_failed","detail":"no"}})";
        versions.erase(key);
        return R"({"status":200,"version":"deleted"})";
    }

    QByteArray answer(const FakeRequest &request)
    {
        if (request.method != "POST")
            return FakeNode::response(200, R"({"total_estimate":1,"keys":[],"next":"n"})");
        QByteArray lines;
        for (const QByteArray &line : request.body.trimmed().split('\n'))
            lines += answerLine(QJsonDocument::fromJson(line).object()) + '\n';
        return FakeNode::response(200, lines);
    }
};

} // namespace

/// Tests what the writer concludes when other clients and failures get in its way.
class TestCheckedWriter : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void init() { m_table = {{{QStringLiteral("a"), m_seen}, {QStringLiteral("b"), m_seen}}}; }

    void keyThatChangesBeforeItsDeleteStays()
    {
        m_table.interfere = [this](const QString &key) {
            if (key == u"a")
                m_table.versions[key] = QStringLiteral("newer");
            else
                m_table.versions.erase(key);
            return QByteArray();
        };
        QVERIFY(removeBoth() == std::vector({Fate::Unexpected, Fate::Unneeded}));
        QCOMPARE(m_error.why, "");
        QCOMPARE(m_table.versions.size(), 1U);
    }

    void unknownOutcomeIsSettledByReading()
    {
        m_table.interfere = [this](const QString &) {
            m_table.versions.erase(QStringLiteral("a")); // Only this delete has taken effect.
            return QByteArray(m_table.deletes <= 2 ? kOutcomeUnknown : "");
        };
        QVERIFY(removeBoth() == std::vector({Fate::Written, Fate::Written}));
        QVERIFY(m_error.why.isEmpty() && !m_error.isInDoubt);
        QVERIFY(m_table.versions.empty());
        QCOMPARE(m_table.deletes, 3);
    }

    void outcomeThatStaysUnknownIsAnError()
    {
        m_table.interfere = [](const QString &) { return QByteArray(kOutcomeUnknown); };
        QVERIFY(removeBoth() == std::vector({Fate::Unknown, Fate::Unknown}));
        QVERIFY(m_error.why.contains("too late") && m_error.isInDoubt);
    }

    void refusalNamesItsKey()
    {
        m_table.interfere = [](const QString &key) {
            return QByteArray(
                key == u"a" ? R"({"status":403,"error":{"code":"forbidden","detail":"no"}})" : "");
        };
        QVERIFY(removeBoth() == std::vector({Fate::Unknown, Fate::Written}));
        QVERIFY(m_error.key == "a" && !m_error.isInDoubt);
    }

    void stopEndsTheWaitForARefusingCluster()
    {
        m_table.interfere = [this](const QString &) {
            if (m_table.deletes == 3)
                m_writer->stopWaiting();
            return QByteArray(R"({"status":503,"error":{"code":"overload","detail":"busy"}})");
        };
        QVERIFY(removeBoth() == std::vector({Fate::Unknown, Fate::Unknown}));
        QVERIFY(m_error.why.contains("busy"));
        QCOMPARE(m_table.deletes, 4);
    }

private:
    /// Deletes the keys `a` and `b`, and returns their fates.
    std::vector<Fate> removeBoth()
    {
        FakeNode node([this](const FakeRequest &request) { return m_table.answer(request); });
        client::RestClient client({node.endpoint()});
        CheckedWriter writer(client, [] { return qint64{0}; });
        m_writer = &writer;
        std::vector<Fate> fates;
        writer.write({{"a", {}, m_seen.toUtf8()}, {"b", {}, m_seen.toUtf8()}},
                     [&](const auto &writes, const auto &error) {
                         for (const CheckedWriter::Write &each : writes)
                             fates.push_back(each.fate);
                         m_error = error;
                     });
        std::ignore = QTest::qWaitFor([&] { return !fates.empty(); }, 30'000);
        return fates;
    }

    const QString m_seen = QStringLiteral("seen");
    DeletingNode m_table;
    QPointer<CheckedWriter> m_writer;
    CheckedWriter::Error m_error;
};

QTEST_GUILESS_MAIN(TestCheckedWriter)
#include "tst_checked_writer.moc"
