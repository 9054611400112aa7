// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/value_editor.h"
#include "tests/gui/support/window_test.h"

#include <QApplication>
#include <QHeaderView>
#include <QPushButton>
#include <QTableView>
#include <QTest>

using namespace dynakv::admin;
using namespace dynakv::test;

/// The stored and the edited value side by side.
class CompareTest final : public WindowTest
{
    Q_OBJECT
private Q_SLOTS:
    void init();

    void changesOfTwoClientsAreMerged();
    void mouseAndKeyboardChooseSide();
    void changesCanBeReviewedBeforeSaving();
    void comparisonStartsWhereBothSidesChanged();
    void reviewKeepsMyLayout();

private:
    [[nodiscard]] QByteArray stored() const { return m_cluster->find("a")->bytes; }
    QTableView &table() { return m_driver->find<QTableView>("compareTable"); }
};

void CompareTest::init()
{
    WindowTest::init();
    m_cluster->putJson("a", R"({"x":1,"same":0,"y":1})");
    connectToCluster();
    QVERIFY(m_driver->open("a"));
}

void CompareTest::changesOfTwoClientsAreMerged()
{
    m_driver->type(QStringLiteral(R"({"x":"mine","same":0,"y":1})"));
    m_cluster->putJson("a", R"({"x":1,"same":0,"y":"theirs"})");
    m_driver->shortcut(Qt::Key_S);
    COMPARE_SOON(stored(), QByteArray(R"({"x":"mine","same":0,"y":"theirs"})"));
    VERIFY_SOON(!m_driver->window().isWindowModified());
}

void CompareTest::mouseAndKeyboardChooseSide()
{
    m_driver->type(QStringLiteral(R"({"x":"mine","same":0,"y":"mine"})"));
    m_cluster->putJson("a", R"({"x":"theirs","same":0,"y":"theirs"})");
    m_driver->shortcut(Qt::Key_S);
    QVERIFY(!m_driver->questionTitle().isEmpty());
    // The first difference has the focus.
    QTest::keyClick(&table(), Qt::Key_Left);
    QVERIFY(!m_driver->find<QPushButton>("compareTheirs").isEnabled());
    m_driver->press("compareNext");
    const QModelIndex theirs = table().model()->index(table().currentIndex().row(), 0);
    QTest::mouseClick(table().viewport(), Qt::LeftButton, {},
                      table().visualRect(theirs.siblingAtColumn(1)).center());
    QVERIFY(m_driver->answer(0));
    COMPARE_SOON(stored(), QByteArray(R"({"x":"theirs","same":0,"y":"mine"})"));
}

void CompareTest::changesCanBeReviewedBeforeSaving()
{
    m_driver->type(QStringLiteral(R"({"x":2,"same":0,"y":2})"));
    m_driver->shortcut(Qt::Key_S, Qt::ControlModifier | Qt::ShiftModifier);
    QCOMPARE(m_driver->questionTitle(), QStringLiteral("Your changes"));
    m_driver->press("compareNext");
    m_driver->press("compareTheirs");
    QVERIFY(m_driver->answer(0));
    COMPARE_SOON(stored(), QByteArray(R"({"x":2,"same":0,"y":1})"));
}

void CompareTest::comparisonStartsWhereBothSidesChanged()
{
    m_driver->type(QStringLiteral(R"({"x":"mine","same":0,"y":"mine"})"));
    m_cluster->putJson("a", R"({"x":1,"same":2,"y":"theirs"})");
    m_driver->shortcut(Qt::Key_S);
    QVERIFY(!m_driver->questionTitle().isEmpty());
    QVERIFY(table().verticalHeader()->isVisible());
    QCOMPARE(table().currentIndex().row(), 3);
    for (int row = 0; row < 5; ++row)
        QCOMPARE(table().model()->headerData(row, Qt::Vertical).toByteArray(),
                 row == 3 ? "Both changed this" : "");
}

void CompareTest::reviewKeepsMyLayout()
{
    m_driver->press("formatButton"); // Otherwise the value stays on one line.
    const QByteArray mine = "{ \"x\": [1, 2],\n    \"y\": 1 }";
    m_driver->editor().replaceText(QString::fromUtf8(mine));
    m_driver->shortcut(Qt::Key_S, Qt::ControlModifier | Qt::ShiftModifier);
    QVERIFY(!m_driver->questionTitle().isEmpty());
    // Nobody else is involved.
    QCOMPARE(table().model()->headerData(0, Qt::Horizontal).toByteArray(), "Stored now");
    QVERIFY(!table().verticalHeader()->isVisible());
    QVERIFY(m_driver->answer(0));
    COMPARE_SOON(stored(), mine);
}

QTEST_MAIN(CompareTest)
#include "tst_compare.moc"
