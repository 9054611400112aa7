// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/member_model.h"

#include <QAbstractItemModelTester>
#include <QSignalSpy>
#include <QTest>

using namespace dynakv::admin;
using dynakv::base::api::MemberStatus;

namespace {

MemberStatus member(const QByteArray &id, const QByteArray &address,
                    const QByteArray &state = "alive")
{
    MemberStatus status;
    status.id = id;
    status.address = address;
    status.state = state;
    return status;
}

QStringList column(const MemberModel &model, MemberModel::Column which)
{
    QStringList texts;
    for (int row = 0; row < model.rowCount(); ++row)
        texts.append(model.index(row, which).data().toString());
    return texts;
}

} // namespace

class MemberModelTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void membersAreSortedByAddress();
    void updateKeepsRowsOfRemainingMembers();
    void stateChangeUpdatesRow();
    void unknownFiguresAreShownAsDash();
    void placeInLayoutIsShown();
    void unknownStateIsShownUnchanged();
    void problemsAreShownAtTheState();
    void membersThatLeftAreNotCounted();
};

void MemberModelTest::membersAreSortedByAddress()
{
    MemberModel model;
    const QAbstractItemModelTester tester(&model,
                                          QAbstractItemModelTester::FailureReportingMode::QtTest);
    auto self = member("2", "b:1");
    self.isSelf = true;
    model.setMembers({self, member("1", "a:1"), member("3", "b:1", "down")}, 0);
    for (int row = 0; row < model.rowCount(); ++row) {
        const QModelIndex index = model.index(row, 0);
        QCOMPARE(index.data(MemberModel::InUseRole).toBool(),
                 index.data(MemberModel::IdRole).toByteArray() == self.id);
    }
    QCOMPARE(column(model, MemberModel::AddressColumn),
             (QStringList{QStringLiteral("a:1"), QStringLiteral("b:1"), QStringLiteral("b:1")}));
    QVERIFY(!model.index(0, 0).data(MemberModel::InUseRole).toBool());
    QVERIFY(model.index(1, 0).data(MemberModel::InUseRole).toBool());
    QCOMPARE(model.index(2, 0).data().toString(), QStringLiteral("Down"));
    model.clear();
    QCOMPARE(model.rowCount(), 0);
}

void MemberModelTest::updateKeepsRowsOfRemainingMembers()
{
    MemberModel model;
    const QAbstractItemModelTester tester(&model,
                                          QAbstractItemModelTester::FailureReportingMode::QtTest);
    model.setMembers({member("1", "a:1"), member("2", "b:1"), member("3", "c:1")}, 0);
    const QPersistentModelIndex kept(model.index(1, 0));
    QSignalSpy resets(&model, &MemberModel::modelReset);
    QSignalSpy inserted(&model, &MemberModel::rowsInserted);
    QSignalSpy removed(&model, &MemberModel::rowsRemoved);
    model.setMembers({member("0", "0:1"), member("2", "b:1"), member("4", "d:1")}, 0);
    QCOMPARE(resets.size(), 0);
    QCOMPARE(inserted.size(), 2);
    QCOMPARE(removed.size(), 2);
    QVERIFY(kept.isValid());
    QCOMPARE(kept.data(MemberModel::IdRole).toByteArray(), QByteArray("2"));
    model.setMembers({member("0", "0:1"), member("2", "b:1"), member("4", "d:1")}, 1000);
    QCOMPARE(inserted.size() + removed.size(), 4);
}

void MemberModelTest::stateChangeUpdatesRow()
{
    MemberModel model;
    model.setMembers({member("1", "a:1")}, 0);
    QSignalSpy changed(&model, &MemberModel::dataChanged);
    model.setMembers({member("1", "a:1", "suspect")}, 0);
    QVERIFY(!changed.isEmpty());
    QCOMPARE(model.index(0, 0).data(MemberModel::StateRole).toByteArray(), QByteArray("suspect"));
}

void MemberModelTest::unknownFiguresAreShownAsDash()
{
    MemberModel model;
    model.setMembers({member("1", "a:1")}, 0);
    for (const auto which :
         {MemberModel::KeysColumn, MemberModel::DataColumn, MemberModel::MemoryColumn,
          MemberModel::DiskColumn, MemberModel::BehindColumn, MemberModel::ComparedColumn,
          MemberModel::RoundTripColumn, MemberModel::VersionColumn})
        QCOMPARE(column(model, which), QStringList{QStringLiteral("–")});
}

void MemberModelTest::placeInLayoutIsShown()
{
    MemberModel model;
    model.setMembers({{.state = "alive", .partitions = 77, .zone = "rack1", .isGivingAway = true}},
                     0);
    QCOMPARE(column(model, MemberModel::PartitionsColumn), QStringList{QStringLiteral("77")});
    QCOMPARE(column(model, MemberModel::ZoneColumn), QStringList{QStringLiteral("rack1")});
    QCOMPARE(column(model, MemberModel::StateColumn), QStringList{QStringLiteral("Leaving")});
}

void MemberModelTest::unknownStateIsShownUnchanged()
{
    QCOMPARE(displayState("hibernating"), QStringLiteral("hibernating"));
}

void MemberModelTest::problemsAreShownAtTheState()
{
    MemberStatus full = member("2", "b:1");
    full.problems = {{"disk_full", "b:1 refuses values, because its disk is full"},
                     {"clock_offset", "b:1 has a clock that is 3 s <ahead>"}};
    MemberModel model;
    model.setMembers({member("1", "a:1"), full}, 0);
    const QModelIndex healthy = model.index(0, MemberModel::StateColumn);
    QVERIFY(healthy.data(MemberModel::ProblemsRole).toString().isEmpty());
    QVERIFY(healthy.data(Qt::ToolTipRole).toString().isEmpty());
    const QModelIndex state = model.index(1, MemberModel::StateColumn);
    QCOMPARE(state.data(MemberModel::ProblemsRole).toString().count(QLatin1Char('\n')), 1);
    QVERIFY(state.data(Qt::ToolTipRole).toString().contains(QLatin1String("its disk is full")));
    QVERIFY(!state.data(Qt::ToolTipRole).toString().contains(QLatin1String("<ahead>")));
}

void MemberModelTest::membersThatLeftAreNotCounted()
{
    const std::vector members{member("1", "a:1"), member("2", "b:1", "left"),
                              member("3", "c:1", "down")};
    QCOMPARE(countAll(members), 2);
    QCOMPARE(countUp(members), 1);
}

QTEST_GUILESS_MAIN(MemberModelTest)
#include "tst_member_model.moc"
