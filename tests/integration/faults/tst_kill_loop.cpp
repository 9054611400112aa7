// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/cluster_fixture.h"

#include <QElapsedTimer>
#include <QFileInfo>
#include <QJsonArray>
#include <QRandomGenerator>
#include <QTest>

#include <optional>

using namespace dynakv;
using test::Cluster;
using test::HttpResult;
using test::RestProbe;

namespace {

constexpr int kWriters = 8;
constexpr int kKeysOfAWriter = 40;
/// Additional data, which makes compactions last long enough for kills to interrupt them, but short
/// enough for some to finish.
constexpr int kFillKeys = 20;
constexpr qsizetype kFillBytes = 100'000;

/// Returns the value of write \a number. Each write has a different value. Some are long enough for
/// a kill to interrupt the write.
QByteArray valueText(int number)
{
    const qsizetype length = number % 16 == 0 ? 150'000 : 20 + (number * qsizetype{37}) % 400;
    return QByteArray::number(number) + ':' +
           QByteArray(length, static_cast<char>('a' + number % 26));
}

/// The expected state of one key. Numbers are those of the writes; 0 means no value.
struct KeyState
{
    int held = 0;                 ///< The last acknowledged write, or the one found after a kill.
    std::optional<int> attempted; ///< The last write without an answer.

    [[nodiscard]] bool mayBe(int number) const { return number == held || number == attempted; }
};

/// A client that sends one request at a time and has its own keys.
class Writer
{
public:
    explicit Writer(int id)
        : m_prefix("w" + QByteArray::number(id) + ':')
    {
    }

    /// If the current request is answered, starts the next one.
    void step(const RestProbe &rest, int &lastNumber);
    /// After the node was killed: handles an answer that was sent before.
    void drain();
    /// Checks the values of this client's keys and remembers them. Returns an error message, or an
    /// empty string.
    QByteArray check(const QMap<QByteArray, QByteArray> &values);

    [[nodiscard]] int acknowledged() const { return m_acknowledged; }
    [[nodiscard]] int compared() const { return m_compared; }
    [[nodiscard]] const QByteArray &refusal() const { return m_refusal; }

private:
    void begin(const RestProbe &rest, int &lastNumber);
    void take();

    QByteArray m_prefix;
    std::array<KeyState, kKeysOfAWriter> m_keys;
    std::optional<test::Response> m_request;
    KeyState *m_key = nullptr; ///< The key of the current request.
    int m_acknowledged = 0;
    int m_compared = 0;
    QByteArray m_refusal;
};

void Writer::step(const RestProbe &rest, int &lastNumber)
{
    if (m_request && !m_request->isOver())
        return;
    if (m_request)
        take();
    begin(rest, lastNumber);
}

void Writer::drain()
{
    if (m_request)
        take();
}

void Writer::begin(const RestProbe &rest, int &lastNumber)
{
    auto *random = QRandomGenerator::global();
    const int index = random->bounded(kKeysOfAWriter);
    m_key = &m_keys.at(static_cast<std::size_t>(index));
    const QByteArray target = "/key/" + m_prefix + QByteArray::number(index) +
                              (random->bounded(4) == 0 ? "?durability=os" : "");
    if (random->bounded(4) == 0) {
        m_key->attempted = 0;
        m_request.emplace(rest.begin("DELETE", target));
    } else {
        m_key->attempted = ++lastNumber;
        m_request.emplace(
            rest.begin("PUT", target, "{\"value\":\"" + valueText(lastNumber) + "\"}"));
    }
}

/// Returns whether the outcome of a write is unknown. During a compaction, a commit can take too
/// long.
bool isUnsettled(const HttpResult &answer)
{
    return answer.object().value(QLatin1String("outcome")).toString() == QLatin1String("unknown");
}

void Writer::take()
{
    const HttpResult answer = m_request->finish();
    m_request.reset();
    if (answer.status == 200) {
        m_key->held = *m_key->attempted;
        m_key->attempted.reset();
        ++m_acknowledged;
    } else if (answer.status != 0 && !isUnsettled(answer)) {
        m_refusal = QByteArray::number(answer.status) + ": " + answer.body;
    }
}

QByteArray Writer::check(const QMap<QByteArray, QByteArray> &values)
{
    for (int i = 0; i < kKeysOfAWriter; ++i) {
        KeyState &state = m_keys.at(static_cast<std::size_t>(i));
        const QByteArray key = m_prefix + QByteArray::number(i);
        const QByteArray value = values.value(key);
        const int number = value.first(qMax<qsizetype>(value.indexOf(':'), 0)).toInt();
        if (!value.isEmpty() && value != valueText(number))
            return key + " has a value that was never written: " + value.first(40);
        if (!state.mayBe(number)) {
            return key + " is " + QByteArray::number(number) + " and was acknowledged as " +
                   QByteArray::number(state.held) + ", attempted is " +
                   QByteArray::number(state.attempted.value_or(-1));
        }
        m_compared += state.held != 0 || state.attempted ? 1 : 0;
        state = {number, std::nullopt};
    }
    return {};
}

/// Returns all keys of the writers and their values, which are JSON strings.
QMap<QByteArray, QByteArray> listed(const RestProbe &rest)
{
    QMap<QByteArray, QByteArray> values;
    QByteArray after;
    do {
        const QJsonObject page =
            rest.get("/v1/keys?prefix=w&values=true&limit=1000" + after).object();
        const QJsonArray keys = page.value(QLatin1String("keys")).toArray();
        for (const QJsonValue &each : keys) {
            values.insert(each[QLatin1String("key")].toString().toUtf8(),
                          each[QLatin1String("value")].toString().toUtf8());
        }
        const QByteArray next = page.value(QLatin1String("next")).toString().toUtf8();
        after = next.isEmpty() ? QByteArray() : "&after=" + next;
    } while (!after.isEmpty());
    return values;
}

/// The unfinished file of a compaction. If it changes between two kills, another compaction was
/// running.
struct NewFile
{
    QDateTime changed;
    qint64 bytes = -1;
    bool operator==(const NewFile &) const = default;
};

NewFile newFileIn(const QString &directory)
{
    const QFileInfo info(directory + QStringLiteral("/storage.db.new"));
    return info.exists() ? NewFile{info.lastModified(), info.size()} : NewFile{};
}

int killsWanted(int defaultValue)
{
    bool isNumber = false;
    const int kills = qEnvironmentVariableIntValue("DYNAKV_KILLS", &isNumber);
    return isNumber && kills > 0 ? kills : defaultValue;
}

} // namespace

/// Kills a node again and again while clients write and its file is compacted.
class TestKillLoop : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void acknowledgedWritesSurviveEveryKill_data();
    void acknowledgedWritesSurviveEveryKill();

private:
    void fill();
    void killDuringStart();
    void killDuringWrites();
    void work(int ms);
    void startAgain();
    void verify();
    void check();
    /// Returns how many compactions have finished, so that later kills hit a new file.
    [[nodiscard]] int finishedCompactions() const;

    std::unique_ptr<Cluster> m_cluster;
    std::vector<Writer> m_writers;
    std::optional<test::Response> m_compaction;
    int m_lastNumber = 0;
    bool m_isTorn = false;
    bool m_hasInterval = false;
    qsizetype m_logRead = 0;
    int m_torn = 0;
    int m_duringCompaction = 0;
};

void TestKillLoop::acknowledgedWritesSurviveEveryKill_data()
{
    QTest::addColumn<QString>("durability");
    QTest::addColumn<int>("kills");
    QTest::newRow("sync") << QStringLiteral("sync") << killsWanted(10);
    QTest::newRow("interval") << QStringLiteral("interval") << killsWanted(5);
}

void TestKillLoop::fill()
{
    const RestProbe rest = m_cluster->rest(0);
    for (int i = 0; i < kFillKeys; ++i) {
        const QByteArray target = "/key/fill:" + QByteArray::number(i) + "?durability=os";
        QCOMPARE(rest.put(target, "{\"value\":\"" + QByteArray(kFillBytes, 'f') + "\"}").status,
                 200);
    }
}

/// Lets the clients write for \a ms while one compaction follows the other.
void TestKillLoop::work(int ms)
{
    const RestProbe rest = m_cluster->rest(0);
    QElapsedTimer elapsed;
    elapsed.start();
    while (!elapsed.hasExpired(ms)) {
        for (Writer &writer : m_writers)
            writer.step(rest, m_lastNumber);
        if (m_compaction && m_compaction->isOver()) {
            const int status = m_compaction->finish().status;
            QVERIFY2(status == 202 || status == 409, QByteArray::number(status).constData());
            m_compaction.reset();
        }
        if (!m_compaction)
            m_compaction.emplace(rest.begin("POST", "/v1/admin/compact"));
    }
}

void TestKillLoop::killDuringWrites()
{
    const QString directory = m_cluster->node(0).dataDirectory();
    const NewFile before = newFileIn(directory);
    work(QRandomGenerator::global()->bounded(20, 1000));
    QVERIFY(m_cluster->node(0).isRunning());
    m_cluster->node(0).killHard();
    m_compaction.reset();
    for (Writer &writer : m_writers) {
        writer.drain();
        QVERIFY2(writer.refusal().isEmpty(), writer.refusal().constData());
    }
    const NewFile after = newFileIn(directory);
    m_duringCompaction += after.bytes >= 0 && !(after == before) ? 1 : 0;
}

/// Kills the node during its start, to interrupt the recovery too.
void TestKillLoop::killDuringStart()
{
    QVERIFY(m_cluster->node(0).launch());
    QElapsedTimer elapsed;
    elapsed.start();
    const int ms = QRandomGenerator::global()->bounded(1, 60);
    while (!elapsed.hasExpired(ms))
        QTest::qWait(1);
    m_cluster->node(0).killHard();
}

void TestKillLoop::verify()
{
    const QString file = m_cluster->node(0).dataDirectory() + QStringLiteral("/storage.db");
    const test::ExitResult verified =
        test::runDaemon({QStringLiteral("verify"), file}, m_cluster->directory());
    QVERIFY2(verified.code == 0 || verified.code == 1,
             (QByteArray::number(verified.code) + ": " + verified.err + verified.out).constData());
    m_isTorn = verified.code == 1;
    QVERIFY2(verified.out.contains(m_isTorn ? "verdict    torn" : "verdict    intact"),
             verified.out.constData());
    m_torn += m_isTorn ? 1 : 0;
}

/// Starts the node. It may log no warning, except about a torn end if there is one.
void TestKillLoop::startAgain()
{
    m_logRead = m_cluster->node(0).log().size();
    QVERIFY(m_cluster->node(0).start());
    QVERIFY(test::waitUntil([this] { return m_cluster->rest(0).isReady(); }, 20'000));
    // The node writes its log in another thread.
    QTRY_VERIFY_WITH_TIMEOUT(
        !m_isTorn || m_cluster->node(0).log().sliced(m_logRead).contains("unfinished write"),
        30'000);
    const QByteArray log = m_cluster->node(0).log().sliced(m_logRead);
    QCOMPARE(log.count("bytes of an unfinished write"), m_isTorn ? 1 : 0);
    // In interval mode, a torn end can mean that writes were lost. A single node warns about that.
    const bool mayWarn = m_isTorn && m_hasInterval;
    const qsizetype warnings = log.count(" warning ") - (m_isTorn ? 1 : 0);
    QVERIFY2((mayWarn || warnings == 0) && log.count(" error ") == 0, log.constData());
}

void TestKillLoop::check()
{
    const RestProbe rest = m_cluster->rest(0);
    const QMap<QByteArray, QByteArray> values = listed(rest);
    for (Writer &writer : m_writers) {
        const QByteArray failure = writer.check(values);
        QVERIFY2(failure.isEmpty(), failure.constData());
    }
    const int keys = rest.get("/v1/stats").object().value(QLatin1String("keys")).toInt();
    QCOMPARE(keys, kFillKeys + values.size());
}

int TestKillLoop::finishedCompactions() const
{
    return static_cast<int>(m_cluster->node(0).log().count("jobs: compaction: "));
}

void TestKillLoop::acknowledgedWritesSurviveEveryKill()
{
    QFETCH(const QString, durability);
    QFETCH(const int, kills);
    m_hasInterval = durability == QLatin1String("interval");
    m_lastNumber = m_torn = m_duringCompaction = 0;
    m_writers.clear();
    for (int i = 0; i < kWriters; ++i)
        m_writers.emplace_back(i);
    m_cluster = std::make_unique<Cluster>(1);
    m_cluster->node(0).setOptions({QStringLiteral("--durability"), durability});
    QVERIFY(m_cluster->start());
    fill();
    // On a slow machine, the kills could interrupt every compaction. So let one finish first.
    for (int i = 0; i < 200 && finishedCompactions() == 0; ++i)
        work(50);
    int duringStart = 0;
    for (int kill = 0; kill < kills && !QTest::currentTestFailed(); ++kill) {
        killDuringWrites();
        if (kill % 6 == 5 && kill + 1 < kills && !QTest::currentTestFailed()) {
            killDuringStart();
            ++duringStart;
            ++kill;
        }
        if (!QTest::currentTestFailed())
            verify();
        if (!QTest::currentTestFailed())
            startAgain();
        if (!QTest::currentTestFailed())
            check();
    }
    if (QTest::currentTestFailed())
        return;
    for (int i = 0; i < kFillKeys; ++i) {
        QCOMPARE(m_cluster->rest(0).value("fill:" + QByteArray::number(i)).size(), kFillBytes + 2);
    }
    QCOMPARE(m_cluster->node(0).terminate(), 0);
    verify();
    QVERIFY(!m_isTorn);

    int acknowledged = 0;
    int compared = 0;
    for (const Writer &writer : m_writers) {
        acknowledged += writer.acknowledged();
        compared += writer.compared();
    }
    const int finished = finishedCompactions();
    qInfo("%d kills: %d hit a compaction, %d a start, %d left a torn end; %d compactions finished; "
          "%d acknowledged writes checked, in %d comparisons of a key",
          kills, m_duringCompaction, duringStart, m_torn, finished, acknowledged, compared);
    QVERIFY(m_duringCompaction > 0 && finished > 0);
    QVERIFY(acknowledged > 0 && compared > 0);
}

QTEST_GUILESS_MAIN(TestKillLoop)
#include "tst_kill_loop.moc"
