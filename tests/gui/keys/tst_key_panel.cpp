// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/key_model.h"
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/widgets/text_label.h"
#include "tests/gui/support/window_test.h"

#include <QApplication>
#include <QPushButton>
#include <QSplitter>
#include <QTableView>
#include <QTest>

using namespace dynakv::admin;
using namespace dynakv::test;

namespace {

QByteArray numberedKey(int number)
{
    return "user:" + QByteArray::number(number).rightJustified(8, '0') + ":name";
}

/// Counts how often a widget is painted.
class PaintCounter final : public QObject
{
public:
    explicit PaintCounter(QWidget *widget) { widget->installEventFilter(this); }
    [[nodiscard]] int count() const { return m_count; }

protected:
    bool eventFilter(QObject *, QEvent *event) override
    {
        m_count += event->type() == QEvent::Paint ? 1 : 0;
        return false;
    }

private:
    int m_count = 0;
};

} // namespace

/// The list of keys in the real window: navigation, filter, and the row of the open key.
class KeyPanelTest final : public WindowTest
{
    Q_OBJECT
private Q_SLOTS:
    void keyOpensAfterItsPageIsReloaded();
    void deletionIsIgnoredUntilHighlightedKeyOpens();
    void homeAndEndOpenFirstAndLastKey();
    void enterInFilterOpensTypedKey();
    void enterInFilterOpensFirstMatchOfPrefix();
    void filterWithoutMatchOffersNewKey();
    void refreshUpdatesDisplayedAges();
    void narrowListHidesColumnsToShowWholeKeys();

private:
    /// Connects to a cluster with \a count numbered keys. Each value is the number of its key.
    void connectWithKeys(int count);
    QByteArray highlightedKey();
};

void KeyPanelTest::connectWithKeys(int count)
{
    for (int i = 0; i < count; ++i)
        m_cluster->putJson(numberedKey(i), QByteArray::number(i));
    connectToCluster();
    QVERIFY(m_driver->scrollUntil(count));
}

QByteArray KeyPanelTest::highlightedKey()
{
    const QModelIndexList rows = m_driver->keys().selectionModel()->selectedRows();
    return rows.isEmpty() ? QByteArray() : rows.first().data(KeyModel::KeyRole).toByteArray();
}

void KeyPanelTest::keyOpensAfterItsPageIsReloaded()
{
    constexpr int kCount = KeyModel::kPageRows * (int(KeyModel::kLoadedSegmentsMax) + 2);
    connectWithKeys(kCount);
    QVERIFY(m_driver->clickKey(numberedKey(kCount - 1)));
    QVERIFY(m_driver->waitForValue(QByteArray::number(kCount - 1)));
    QTest::keyClick(&m_driver->keys(), Qt::Key_Home, Qt::ControlModifier);
    QVERIFY(m_driver->waitForValue("0"));
    QCOMPARE(highlightedKey(), numberedKey(0));
    QTest::keyClick(&m_driver->keys(), Qt::Key_Delete);
    QVERIFY(!m_driver->questionTitle().isEmpty());
    QVERIFY(m_driver->questionText().contains(QString::fromLatin1(numberedKey(0))));
    QVERIFY(m_driver->answer(1));
}

void KeyPanelTest::deletionIsIgnoredUntilHighlightedKeyOpens()
{
    constexpr int kCount = KeyModel::kPageRows * (int(KeyModel::kLoadedSegmentsMax) + 2);
    connectWithKeys(kCount);
    QVERIFY(m_driver->clickKey(numberedKey(kCount - 1)));
    QVERIFY(m_driver->waitForValue(QByteArray::number(kCount - 1)));
    m_cluster->node(0).setHolding(true); // Delays the page with the first key.
    QTest::keyClick(&m_driver->keys(), Qt::Key_Home, Qt::ControlModifier);
    QTest::keyClick(&m_driver->keys(), Qt::Key_Delete);
    QVERIFY(!QApplication::activeModalWidget());
    m_cluster->node(0).setHolding(false);
    QVERIFY(m_driver->waitForValue("0"));
}

void KeyPanelTest::homeAndEndOpenFirstAndLastKey()
{
    connectWithKeys(200);
    QVERIFY(m_driver->clickKey(numberedKey(100)));
    QVERIFY(m_driver->waitForValue("100"));
    QTest::keyClick(&m_driver->keys(), Qt::Key_End);
    QVERIFY(m_driver->waitForValue("199"));
    QCOMPARE(highlightedKey(), numberedKey(199));
    QTest::keyClick(&m_driver->keys(), Qt::Key_Home);
    QVERIFY(m_driver->waitForValue("0"));
    QCOMPARE(highlightedKey(), numberedKey(0));
}

void KeyPanelTest::enterInFilterOpensTypedKey()
{
    connectWithKeys(20);
    m_cluster->putJson("user:0", "\"short\"");
    m_driver->filter(QStringLiteral("user:0"));
    QVERIFY(m_driver->waitForValue("\"short\""));
    QCOMPARE(highlightedKey(), QByteArray("user:0"));
    QVERIFY(m_driver->keys().hasFocus());
}

void KeyPanelTest::enterInFilterOpensFirstMatchOfPrefix()
{
    connectWithKeys(20);
    m_driver->filter(QStringLiteral("user:0000001"));
    QVERIFY(m_driver->waitForValue("10"));
    QCOMPARE(highlightedKey(), numberedKey(10));
    QVERIFY(m_driver->keys().hasFocus());
    m_driver->filter(QStringLiteral("user:0000000"));
    QVERIFY(m_driver->waitForValue("0"));
}

void KeyPanelTest::filterWithoutMatchOffersNewKey()
{
    connectWithKeys(20);
    m_driver->filter(QStringLiteral("cart:"));
    auto *create =
        m_driver->find<QWidget>("keyPanel").findChild<QPushButton *>(QStringLiteral("emptyAction"));
    COMPARE_SOON(QApplication::focusWidget(), create);
    QTest::keyClick(create, Qt::Key_Return);
    VERIFY_SOON(QApplication::activeModalWidget());
    COMPARE_SOON(QApplication::activeWindow(), QApplication::activeModalWidget());
    QTest::keyClicks(QApplication::focusWidget(), QStringLiteral("1"));
    m_driver->press("newKeyCreate");
    VERIFY_SOON(m_cluster->find("cart:1"));
    COMPARE_SOON(highlightedKey(), QByteArray("cart:1"));
}

/// A text such as "5 min ago" gets old even if the key does not change.
void KeyPanelTest::refreshUpdatesDisplayedAges()
{
    connectWithKeys(3);
    const int listings = m_cluster->listings();
    m_driver->shortcut(Qt::Key_F5, Qt::NoModifier);
    VERIFY_SOON(m_cluster->listings() > listings);
    QCoreApplication::processEvents();
    const PaintCounter paints(m_driver->keys().viewport());
    m_driver->shortcut(Qt::Key_F5, Qt::NoModifier);
    VERIFY_SOON(paints.count() > 0);
}

void KeyPanelTest::narrowListHidesColumnsToShowWholeKeys()
{
    connectWithKeys(3);
    auto &splitter = m_driver->find<QSplitter>("browserSplitter");
    auto &table = m_driver->keys();
    m_driver->window().resize(1400, 700);
    splitter.setSizes({700, 700});
    VERIFY_SOON(!table.isColumnHidden(KeyModel::SizeColumn));
    QVERIFY(!table.isColumnHidden(KeyModel::UpdatedColumn));
    splitter.setSizes({1, 1400}); // As narrow as it can be.
    VERIFY_SOON(table.isColumnHidden(KeyModel::UpdatedColumn));
    const QString longKey = QStringLiteral("user:12345678:address:12");
    QVERIFY(table.columnWidth(KeyModel::KeyColumn) >
            table.fontMetrics().horizontalAdvance(longKey));
}

int main(int argc, char **argv)
{
    QApplication application(argc, argv);
    KeyPanelTest test;
    return QTest::qExec(&test, argc, argv);
}
#include "tst_key_panel.moc"
