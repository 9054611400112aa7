// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/membership/identity_guard.h"

#include <QTest>

using namespace dynakv::core;

namespace {

constexpr NodeId kMember = 2;
constexpr qint64 kWallMs = 1'700'000'000'000;

} // namespace

class TestIdentityGuard : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void claimOfCopyIsLaterDespiteItsClock()
    {
        IdentityGuard original;
        const quint64 claim = original.claimId(0, 0xffff, kWallMs);
        IdentityGuard copy;
        QVERIFY(isEarlierClaim(claim, copy.claimId(claim, 0, kWallMs - 3'600'000)));
    }

    void processStandsDownUntilAccepted()
    {
        IdentityGuard guard;
        QVERIFY(!guard.isDuplicate(3, 0));
        QVERIFY(guard.standDown("10.0.0.1:6660", 0));
        QVERIFY(!guard.standDown("10.0.0.1:6660", 0)); // Already standing down.
        QVERIFY(guard.isSilent());
        QVERIFY(!guard.endSilence(IdentityGuard::kStandDownMs - 1));
        QVERIFY(guard.endSilence(IdentityGuard::kStandDownMs));
        QVERIFY(!guard.isSilent());
        QVERIFY(guard.isDuplicate(3, 1'000'000));
        guard.acceptedBy(kMember);
        QVERIFY(!guard.isDuplicate(3, 1'000'000));
    }

    void singleNodeServesWhenTheOtherIsGone()
    {
        constexpr qint64 kProofMs = IdentityGuard::kStandDownMs + IdentityGuard::kRefusalMs;
        IdentityGuard guard;
        guard.standDown("10.0.0.1:6660", 0);
        QVERIFY(guard.isDuplicate(1, kProofMs));
        QVERIFY(!guard.isDuplicate(1, kProofMs + 1));
    }

    void onlyRecentRefusalByMemberCounts()
    {
        MemberTable members(1);
        IdentityGuard guard;
        guard.refusedBy(kMember, 0);
        QVERIFY(!guard.isRefused(members, 0));
        members.merge({.id = kMember, .generation = 1, .state = MemberState::Alive});
        QVERIFY(guard.isRefused(members, IdentityGuard::kRefusalMs - 1));
        QVERIFY(!guard.isRefused(members, IdentityGuard::kRefusalMs));
    }
};

QTEST_APPLESS_MAIN(TestIdentityGuard)
#include "tst_identity_guard.moc"
