// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/value_editor.h"
#include "shared/text/json_text.h"
#include "admin-gui/values/display/value_image.h"
#include "admin-gui/values/display/value_kind_button.h"
#include "admin-gui/values/display/value_viewer.h"
#include "admin-gui/widgets/text_label.h"
#include "tests/gui/support/window_test.h"

#include <QAction>
#include <QApplication>
#include <QBuffer>
#include <QClipboard>
#include <QLineEdit>
#include <QMenu>
#include <QScrollBar>
#include <QTableView>
#include <QTest>
#include <QTextBlock>

using namespace dynakv::admin;
using namespace dynakv::test;

namespace {

const QByteArray kNestedJson = R"({
  "text": "[",
  "list": [
    {
      "a": 1
    }, {
      "b": 2
    }
  ],
  "end": 3
})";

} // namespace

/// How values are shown and searched, in the real window.
class ValueDisplayTest final : public WindowTest
{
    Q_OBJECT
private Q_SLOTS:
    void findStepsThroughMatchesInEditor();
    void findStepsThroughMatchesInLargeValue();
    void editUpdatesMatchesAndKeepsCursor();
    void findContinuesInNextValue();
    void findShortcutOutsideValueFocusesKeyFilter();

    void compressedJsonIsUnpackedAndReadOnly();
    void formatCanBeChosen();
    void chosenFormatStaysWhenValueChanges();
    void imageIsShownWithSize();
    void rejectedImageIsShownAsTextOrHex_data();
    void rejectedImageIsShownAsTextOrHex();
    void editKeepsStoredLayout_data();
    void editKeepsStoredLayout();
    void minifyRemovesSpacesFromSingleLine();
    void formatSavesIndentedText();
    void foldingHidesLinesAndKeepsText();
    void findingAndTypingOpenFold();
    void invalidJsonFoldsSafely();

private:
    /// Chooses an entry from the menu of formats.
    void chooseFormat(const QString &text);
    QString format() { return m_driver->find<ValueKindButton>("valueKind").text(); }
    QString foundCount() { return m_driver->find<TextLabel>("findCount").fullText(); }
    /// Returns the numbers of the lines that are visible.
    QList<int> visibleLines();
};

void ValueDisplayTest::findStepsThroughMatchesInEditor()
{
    openValue({"{\"b\u00FC\": 1,\n\"Name\": \"x\",\n\"name\": 2}"});
    ValueEditor &editor = m_driver->editor();
    editor.setFocus();
    pressKey(Qt::Key_F, Qt::ControlModifier);
    auto &field = m_driver->find<QLineEdit>("findField");
    QCOMPARE(QApplication::focusWidget(), &field);
    QTest::keyClicks(&field, QStringLiteral("NAME"));
    COMPARE_SOON(foundCount(), QStringLiteral("1 of 2"));
    QCOMPARE(editor.textCursor().selectedText(), QStringLiteral("Name"));
    pressKey(Qt::Key_Return);
    QCOMPARE(foundCount(), QStringLiteral("2 of 2"));
    QCOMPARE(editor.textCursor().selectedText(), QStringLiteral("name"));
    pressKey(Qt::Key_F3);
    QCOMPARE(foundCount(), QStringLiteral("1 of 2")); // After the last match comes the first.
    pressKey(Qt::Key_F3, Qt::ShiftModifier);
    QCOMPARE(foundCount(), QStringLiteral("2 of 2"));
    pressKey(Qt::Key_Return, Qt::ShiftModifier);
    QCOMPARE(foundCount(), QStringLiteral("1 of 2"));
    QTest::keyClicks(&field, QStringLiteral("less"));
    COMPARE_SOON(foundCount(), QStringLiteral("No matches"));
    pressKey(Qt::Key_Escape);
    QVERIFY(!field.isVisible());
    QCOMPARE(QApplication::focusWidget(), &editor);
    QVERIFY(!m_driver->window().isWindowModified());
}

void ValueDisplayTest::findStepsThroughMatchesInLargeValue()
{
    QByteArray text = QByteArray("filler text\n").repeated(800'000);
    text.replace(5'000'000, 6, "needle");
    text += "Needle";
    openValue({text, true, "text/plain"});
    auto &viewer = m_driver->find<ValueViewer>("valueViewer");
    viewer.setFocus();
    pressKey(Qt::Key_F, Qt::ControlModifier);
    QTest::keyClicks(&m_driver->find<QLineEdit>("findField"), QStringLiteral("needle"));
    pressKey(Qt::Key_Return); // The search has not finished yet.
    COMPARE_SOON(foundCount(), QStringLiteral("2 of 2"));
    QCOMPARE(copySelection(viewer), QStringLiteral("Needle"));
    QCOMPARE(viewer.verticalScrollBar()->value(), viewer.verticalScrollBar()->maximum());
    pressKey(Qt::Key_Return);
    QCOMPARE(copySelection(viewer), QStringLiteral("needle"));
    QVERIFY(viewer.verticalScrollBar()->value() < viewer.verticalScrollBar()->maximum());
    pressKey(Qt::Key_Escape);
    QCOMPARE(QApplication::focusWidget(), &viewer);
}

void ValueDisplayTest::editUpdatesMatchesAndKeepsCursor()
{
    openValue({"[1, 1, 1]"});
    ValueEditor &editor = m_driver->editor();
    editor.setFocus();
    pressKey(Qt::Key_F, Qt::ControlModifier);
    QTest::keyClicks(&m_driver->find<QLineEdit>("findField"), QStringLiteral("1"));
    COMPARE_SOON(foundCount(), QStringLiteral("1 of 3"));
    editor.setFocus();
    editor.moveCursor(QTextCursor::End);
    pressKey(Qt::Key_Backspace);
    QTest::keyClicks(&editor, QStringLiteral(", 1]"));
    COMPARE_SOON(foundCount(), QStringLiteral("4 found"));
    QCOMPARE(editor.textCursor().position(), editor.utf8().size());
    pressKey(Qt::Key_F3, Qt::ShiftModifier);
    COMPARE_SOON(foundCount(), QStringLiteral("4 of 4"));
}

void ValueDisplayTest::findContinuesInNextValue()
{
    m_cluster->putJson("other", "[\"x\", \"y\", \"y\"]");
    openValue({"[\"x\", \"y\"]"});
    m_driver->press("findButton");
    QTest::keyClicks(&m_driver->find<QLineEdit>("findField"), QStringLiteral("y"));
    COMPARE_SOON(foundCount(), QStringLiteral("1 of 1"));
    QVERIFY(m_driver->open("other"));
    COMPARE_SOON(foundCount(), QStringLiteral("1 of 2"));
}

void ValueDisplayTest::findShortcutOutsideValueFocusesKeyFilter()
{
    openValue({"1"});
    m_driver->keys().setFocus();
    pressKey(Qt::Key_F, Qt::ControlModifier);
    QCOMPARE(QApplication::focusWidget(), &m_driver->find<QLineEdit>("keyFilter"));
    pressKey(Qt::Key_F3);
    QCOMPARE(QApplication::focusWidget(), &m_driver->find<QLineEdit>("findField"));
    pressKey(Qt::Key_Escape);
    QCOMPARE(QApplication::focusWidget(), &m_driver->find<QLineEdit>("keyFilter"));
}

void ValueDisplayTest::chooseFormat(const QString &text)
{
    const auto actions = m_driver->find<ValueKindButton>("valueKind").menu()->actions();
    for (QAction *action : actions)
        if (action->text() == text)
            action->trigger();
}

void ValueDisplayTest::compressedJsonIsUnpackedAndReadOnly()
{
    const QByteArray gzip = QByteArray::fromHex("1f8b0800000000000203ab564a54b232d451ca4bcc4d55b2"
                                                "5272cccb4b54aa0500ec05d74415000000");
    openValue({gzip, true, "application/octet-stream"});
    QCOMPARE(format(), QStringLiteral("gzip \u2192 JSON"));
    QVERIFY(m_driver->editor().utf8().contains("Anna"));
    m_driver->type(QStringLiteral("x"));
    QVERIFY(m_driver->editor().utf8().contains("Anna"));
    QVERIFY(!m_driver->window().isWindowModified());
    chooseFormat(QStringLiteral("Hex, as &stored"));
    COMPARE_SOON(format(), QStringLiteral("Hex"));
    QCOMPARE(m_driver->copyReadOnlyValue().left(15), QStringLiteral("00000000  1f 8b"));
}

void ValueDisplayTest::formatCanBeChosen()
{
    m_cluster->put("other", {QByteArray("\x92\1\2", 3), true, "application/octet-stream"});
    openValue({"{\"a\": 1}"});
    chooseFormat(QStringLiteral("Hex"));
    COMPARE_SOON(format(), QStringLiteral("Hex"));
    QVERIFY(m_driver->copyReadOnlyValue().startsWith(QLatin1String("00000000  7b 22")));
    chooseFormat(QStringLiteral("&Automatic"));
    QCOMPARE(format(), QStringLiteral("JSON"));
    chooseFormat(QStringLiteral("JSON")); // The value stays editable.
    VERIFY_SOON(m_driver->check().startsWith(QLatin1String("Valid JSON")));
    m_driver->type(QStringLiteral("[1]"));
    // Another format would discard the unsaved text.
    QVERIFY(!m_driver->find<ValueKindButton>("valueKind").isEnabled());
    m_driver->shortcut(Qt::Key_S);
    COMPARE_SOON(m_cluster->find("k")->bytes, QByteArray("[1]"));
    QVERIFY(m_driver->open("other"));
    COMPARE_SOON(format(), QStringLiteral("Hex"));
    chooseFormat(QStringLiteral("MessagePack"));
    COMPARE_SOON(m_driver->editor().utf8(), QByteArray("[\n  1,\n  2\n]"));
    chooseFormat(QStringLiteral("CBOR"));
    COMPARE_SOON(m_driver->notice(), QStringLiteral("This value is not CBOR."));
}

void ValueDisplayTest::chosenFormatStaysWhenValueChanges()
{
    openValue({"{\"a\": 1}"});
    chooseFormat(QStringLiteral("Hex"));
    COMPARE_SOON(format(), QStringLiteral("Hex"));
    m_cluster->putJson("k", "[1]");
    m_driver->shortcut(Qt::Key_F5, Qt::NoModifier);
    VERIFY_SOON(m_driver->copyReadOnlyValue().startsWith(QLatin1String("00000000  5b 31 5d")));
}

void ValueDisplayTest::imageIsShownWithSize()
{
    QImage image(60, 40, QImage::Format_RGB32);
    image.fill(Qt::red);
    QByteArray file;
    QBuffer buffer(&file);
    buffer.open(QIODevice::WriteOnly);
    image.save(&buffer, "PNG");
    openValue({file, true, "application/octet-stream"});
    QCOMPARE(format(), QStringLiteral("Image"));
    QVERIFY(m_driver->find<TextLabel>("valueFacts")
                .fullText()
                .contains(QStringLiteral("60 \u00D7 40 px")));
    auto &view = m_driver->find<ValueImage>("valueImage");
    QVERIFY(view.isVisible());
    const QImage shown = view.grab().toImage();
    QCOMPARE(shown.pixelColor(shown.rect().center()), QColor(Qt::red));
    chooseFormat(QStringLiteral("Hex"));
    VERIFY_SOON(!view.isVisible());
    QVERIFY(m_driver->copyReadOnlyValue().startsWith(QLatin1String("00000000  89 50")));
}

void ValueDisplayTest::rejectedImageIsShownAsTextOrHex_data()
{
    QTest::addColumn<QByteArray>("file");
    QTest::addColumn<QString>("format");
    QTest::addColumn<QString>("reason");
    const QByteArray png = QByteArray::fromHex("89504e470d0a1a0a0000000d");
    QTest::newRow("damaged PNG") << png + QByteArray::fromHex(
                                              "494844520000001000000010080200000090916836"
                                              "0000000a49444154")
                                 << "Hex"
                                 << "damaged";
    QTest::newRow("PNG of 4096 megapixels")
        << png + QByteArray::fromHex("494844520000fa000000fa0008020000001f8bb13a"
                                     "0000000a49444154")
        << "Hex"
        << "large";
    const QString refers = QStringLiteral("refers to other parts or files");
    QTest::newRow("SVG that refers to a file")
        << QByteArray("<svg xmlns='http://www.w3.org/2000/svg' width='9' height='9'>"
                      "<image width='9' height='9' href='/etc/passwd'/></svg>")
        << "XML" << refers;
    QTest::newRow("SVG that hides the reference in UTF-7")
        << QByteArray("<?xml version='1.0' encoding='UTF-7'?><svg width='9' height='9'>"
                      "+ADw-image width='9' height='9' href='/etc/passwd'/></svg>")
        << "XML" << refers;
}

void ValueDisplayTest::rejectedImageIsShownAsTextOrHex()
{
    QFETCH(QByteArray, file);
    QFETCH(QString, reason);
    openValue({file, true, "image/svg+xml"});
    QTEST(format(), "format");
    QVERIFY2(m_driver->notice().contains(reason), qPrintable(m_driver->notice()));
}

void ValueDisplayTest::editKeepsStoredLayout_data()
{
    QTest::addColumn<QByteArray>("pattern");
    QTest::newRow("one line without spaces")
        << QByteArray(R"({"name":"%1","other":[1,2,{"a":"b: c, d"}]})");
    QTest::newRow("one line with spaces")
        << QByteArray(R"({"name": "%1", "other": [1, 2, {"a": "b:c,d"}]})");
    QTest::newRow("lines indented by four spaces")
        << QByteArray("{\n    \"name\": \"%1\",\n    \"other\": [1,2]\n}");
}

void ValueDisplayTest::editKeepsStoredLayout()
{
    QFETCH(QByteArray, pattern);
    const auto withName = [&pattern](const QByteArray &name) {
        return QByteArray(pattern).replace("%1", name);
    };
    openValue({withName(QByteArray(100, 'x'))});
    ValueEditor &editor = m_driver->editor();
    QVERIFY(editor.blockCount() > 2);
    QVERIFY(!m_driver->window().isWindowModified());
    editor.setFocus();
    QVERIFY(editor.find(QStringLiteral("xxx")));
    pressKey(Qt::Key_Y);
    m_driver->shortcut(Qt::Key_S);
    COMPARE_SOON(m_cluster->find("k")->bytes, withName("y" + QByteArray(97, 'x')));
}

void ValueDisplayTest::minifyRemovesSpacesFromSingleLine()
{
    openValue({"[\"" + QByteArray(100, 'x') + "\", 1]"});
    m_driver->press("minifyButton");
    m_driver->shortcut(Qt::Key_S);
    COMPARE_SOON(m_cluster->find("k")->bytes, "[\"" + QByteArray(100, 'x') + "\",1]");
}

void ValueDisplayTest::formatSavesIndentedText()
{
    const QByteArray text = "[\"" + QByteArray(100, 'x') + "\",1]";
    openValue({text});
    m_driver->press("formatButton");
    QVERIFY(m_driver->window().isWindowModified());
    m_driver->shortcut(Qt::Key_S);
    COMPARE_SOON(m_cluster->find("k")->bytes, dynakv::text::prettyJson(text));
}

QList<int> ValueDisplayTest::visibleLines()
{
    QList<int> lines;
    for (QTextBlock line = m_driver->editor().document()->begin(); line.isValid();
         line = line.next())
        if (line.isVisible())
            lines.append(line.blockNumber() + 1);
    return lines;
}

void ValueDisplayTest::foldingHidesLinesAndKeepsText()
{
    openValue({kNestedJson});
    ValueEditor &editor = m_driver->editor();
    editor.setFocus();
    auto &gutter = *editor.findChild<QWidget *>(QStringLiteral("jsonGutter"));
    const auto clickLine = [&](int line) {
        QTextCursor cursor(editor.document()->findBlockByNumber(line - 1));
        editor.setTextCursor(cursor);
        QTest::mouseClick(&gutter, Qt::LeftButton, {},
                          {gutter.width() - 5, editor.cursorRect().center().y()});
    };
    clickLine(3);
    QCOMPARE(visibleLines(), QList<int>({1, 2, 3, 9, 10, 11}));
    clickLine(2); // No object or array begins in this line.
    QCOMPARE(visibleLines(), QList<int>({1, 2, 3, 9, 10, 11}));
    clickLine(3);
    QCOMPARE(visibleLines().size(), 11);
    clickLine(4);
    QCOMPARE(visibleLines(), QList<int>({1, 2, 3, 4, 6, 7, 8, 9, 10, 11}));
    editor.setTextCursor(QTextCursor(editor.document()->findBlockByNumber(6)));
    pressKey(Qt::Key_Minus, Qt::ControlModifier);
    QCOMPARE(visibleLines(), QList<int>({1, 2, 3, 4, 6, 8, 9, 10, 11}));
    QCOMPARE(editor.textCursor().blockNumber(), 5);
    pressKey(Qt::Key_Plus, Qt::ControlModifier);
    QCOMPARE(visibleLines(), QList<int>({1, 2, 3, 4, 6, 7, 8, 9, 10, 11}));
    pressKey(Qt::Key_Minus, Qt::ControlModifier | Qt::AltModifier);
    QCOMPARE(visibleLines(), QList<int>({1, 2, 3, 9, 10, 11}));
    QCOMPARE(editor.utf8(), kNestedJson);
    QVERIFY(!m_driver->window().isWindowModified());
    QVERIFY(!editor.document()->isUndoAvailable());
    pressKey(Qt::Key_Plus, Qt::ControlModifier | Qt::AltModifier);
    QCOMPARE(visibleLines().size(), 11);
}

void ValueDisplayTest::findingAndTypingOpenFold()
{
    openValue({kNestedJson});
    ValueEditor &editor = m_driver->editor();
    editor.setFocus();
    pressKey(Qt::Key_Minus, Qt::ControlModifier | Qt::AltModifier);
    QCOMPARE(visibleLines().size(), 6);
    pressKey(Qt::Key_F, Qt::ControlModifier);
    QTest::keyClicks(&m_driver->find<QLineEdit>("findField"), QStringLiteral("\"b\""));
    COMPARE_SOON(visibleLines().size(), 11);
    pressKey(Qt::Key_Escape);
    pressKey(Qt::Key_Minus, Qt::ControlModifier | Qt::AltModifier);
    QCOMPARE(editor.textCursor().blockNumber(), 2); // The cursor moved out of the folded lines.
    QTest::keyClicks(&editor, QStringLiteral(" "));
    QCOMPARE(visibleLines().size(), 11);
}

void ValueDisplayTest::invalidJsonFoldsSafely()
{
    openValue({kNestedJson});
    ValueEditor &editor = m_driver->editor();
    for (const char *text : {"[\n[\n1", "]\n]\n{", "\"\n[\n\"", "}\n{\n}\n]", "\\\n[\\", ""}) {
        editor.setPlainText(QString::fromLatin1(text));
        editor.setFocus();
        for (const Qt::KeyboardModifiers keys :
             {Qt::KeyboardModifiers(Qt::ControlModifier), Qt::ControlModifier | Qt::AltModifier}) {
            pressKey(Qt::Key_Minus, keys);
            QVERIFY(editor.document()->firstBlock().isVisible());
            pressKey(Qt::Key_Plus, keys);
            QCOMPARE(visibleLines().size(), editor.blockCount());
        }
    }
}

QTEST_MAIN(ValueDisplayTest)
#include "tst_value_display.moc"
