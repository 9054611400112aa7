// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/wire/persisted_state_codec.h"
#include "daemon/table/table.h"
#include "tests/daemon/cluster/random_messages.h"

#include <QCborMap>
#include <QTest>

#include <algorithm>
#include <limits>

using namespace dynakv;
using namespace dynakv::cluster;

namespace {

core::PersistedState sampleState(quint32 seed)
{
    core::PersistedState state;
    state.node = std::numeric_limits<quint64>::max();
    state.generation = seed;
    state.clusterId = 0x8000'0000'0000'0001;
    state.clockFloor = 0xffff'ffff'ffff'fff0;
    state.caughtUpOnce = seed % 2 == 1;
    state.mayLack = seed % 3 == 1;
    state.watermark = seed % 2 == 0 ? 0 : static_cast<quint64>(seed) * 1'000'003;
    state.isRefused = seed % 5 == 1;
    state.founders = seed % 2 == 0 ? 0 : ~quint64{seed};
    state.owedPartitions.set(seed % 256);
    state.clockMark = {quint64{seed} << 30, qint64{seed}};
    state.runs = {seed, 5};
    state.featureLevel = seed % 2 == 0 ? core::kFirstLevel : core::kKnownLevel;
    state.forgotten = {seed + 7};
    state.layout.caches = {{"pages/", seed % 2 == 0, seed}};
    RandomMessages random(seed);
    for (quint32 i = 0; i < seed; ++i)
        state.members.push_back(random.member());
    std::sort(state.members.begin(), state.members.end(),
              [](const auto &a, const auto &b) { return a.id < b.id; });
    state.revokedTokens = random.revokedTokens();
    return state;
}

} // namespace

class TestPersistedStateCodec : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void stateRoundTripsExactly();
    void truncatedStateIsRefused();
    void trailingBytesAreRefused();
    void unknownKeyIsIgnored();
    void onlyFieldsAfterFormat1MayBeMissing();
    void stateMatchesGoldenBytes();
    void unsortedMembersAreRefused();
    void damagedStateDoesNotCrash();
    void startPurgesAndClosesHoles();
};

void TestPersistedStateCodec::stateRoundTripsExactly()
{
    for (quint32 seed = 0; seed < 50; ++seed) {
        const core::PersistedState state = sampleState(seed);
        const auto back = decodeState(encodeState(state));
        QVERIFY2(back, back ? "" : back.error().message.constData());
        QCOMPARE(*back, state);
    }
    QCOMPARE(*decodeState(encodeState({})), core::PersistedState{});
}

void TestPersistedStateCodec::truncatedStateIsRefused()
{
    const QByteArray bytes = encodeState(sampleState(3));
    for (qsizetype i = 0; i < bytes.size(); ++i) {
        const auto state = decodeState(QByteArrayView(bytes).first(i));
        QVERIFY(!state);
        QCOMPARE(state.error().code, base::ErrorCode::Corrupt);
    }
}

void TestPersistedStateCodec::trailingBytesAreRefused()
{
    QVERIFY(!decodeState(encodeState(sampleState(2)) + '\0'));
}

void TestPersistedStateCodec::unknownKeyIsIgnored()
{
    const core::PersistedState state = sampleState(4);
    QByteArray bytes = encodeState(state);
    // 50: [{1: 'x'}], 99999: "abc"
    bytes[1] = static_cast<char>(bytes[1] + 2); // The number of fields.
    bytes += QByteArray::fromHex("183281a10141781a0001869f63616263");
    const auto back = decodeState(bytes);
    QVERIFY(back);
    QCOMPARE(*back, state);
}

void TestPersistedStateCodec::onlyFieldsAfterFormat1MayBeMissing()
{
    constexpr qint64 kLastKeyOfFormat1 = 27;
    const QCborMap whole = QCborValue::fromCbor(encodeState({.node = 1})).toMap();
    QCOMPARE_GT(whole.size(), kLastKeyOfFormat1);
    for (const QCborValue &key : whole.keys()) {
        QCborMap fields = whole;
        fields.remove(key);
        const auto back = decodeState(fields.toCborValue().toCbor());
        QCOMPARE(back.has_value(), key.toInteger() > kLastKeyOfFormat1);
        if (back)
            QCOMPARE(*back, core::PersistedState{.node = 1});
    }
}

void TestPersistedStateCodec::stateMatchesGoldenBytes()
{
    core::PersistedState state;
    state.node = 0xa1;
    state.generation = 3;
    state.clusterId = 5;
    state.clockFloor = 7;
    state.caughtUpOnce = true;
    state.mayLack = true;
    state.runs = {9};
    state.retirement = {0xb2, 2, 6};
    state.wasRetired = true;
    QCOMPARE(encodeState(state).toHex(),
             QByteArray("b8210118a102030305040705f5068007f508f409000af40b81090c000d000e800f00"
                        "1000110012001340140015001680182180170018180018195820") +
                 QByteArray(64, '0') + "181a80181b00181c18b2181d02181e06181ff5182001");
}

void TestPersistedStateCodec::unsortedMembersAreRefused()
{
    core::PersistedState state = sampleState(2);
    std::swap(state.members[0], state.members[1]);
    QVERIFY(!decodeState(encodeState(state)));
    state.members[0] = state.members[1];
    QVERIFY(!decodeState(encodeState(state)));
}

void TestPersistedStateCodec::damagedStateDoesNotCrash()
{
    const QByteArray bytes = encodeState(sampleState(2));
    for (qsizetype i = 0; i < bytes.size(); ++i) {
        for (int value = 0; value < 256; ++value) {
            QByteArray damaged = bytes;
            damaged[i] = static_cast<char>(value);
            const auto state = decodeState(damaged);
            if (state)
                QVERIFY(decodeState(encodeState(*state)));
        }
    }
}

void TestPersistedStateCodec::startPurgesAndClosesHoles()
{
    table::Table table;
    for (int i = 0; i < 20'000; ++i) {
        table.apply(core::Record{.key = QByteArray::number(i),
                                 .version = {1, 1},
                                 .expiresAtMs = i % 8 == 0 ? 6 : 5,
                                 .value = QByteArray(900, 'v')});
    }
    const qint64 before = table.memoryBytes();
    core::PersistedState state;
    state.watermark = 1;
    state.expiredMs = 5;
    followStoredState({{kStateMetaName.toByteArray(), encodeState(state)}}, table);
    QCOMPARE(table.recordCount(), 2500);
    QCOMPARE_LT(table.memoryBytes(), before / 3);
}

QTEST_GUILESS_MAIN(TestPersistedStateCodec)
#include "tst_persisted_state_codec.moc"
