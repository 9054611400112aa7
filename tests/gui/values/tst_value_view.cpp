// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/text/json_text.h"
#include "admin-gui/values/display/value_view.h"

#include <QTest>

using namespace dynakv::admin;
using dynakv::client::Value;
using Form = ValueLines::Form;

namespace {

Value json(const QByteArray &text)
{
    return {text, false, {}, {}};
}

Value raw(const QByteArray &bytes)
{
    return {bytes, true, "application/octet-stream", {}};
}

} // namespace

class ValueViewTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void smallValueIsEditableUnchanged();
    void objectOnOneLineIsIndentedForEditor();
    void largeValueIsEditableOnRequest();
    void editorGetsNoOverlongLine_data();
    void editorGetsNoOverlongLine();
    void binaryValueIsShownAsHexDump();
    void specialCharactersSurviveEditor();
};

void ValueViewTest::smallValueIsEditableUnchanged()
{
    const ValueView view = viewOf(json("{ \"a\" : 1 }"), false);
    QVERIFY(view.isEditable());
    QVERIFY(!view.oneLine);
    QCOMPARE(view.text, QByteArray("{ \"a\" : 1 }"));
}

void ValueViewTest::objectOnOneLineIsIndentedForEditor()
{
    const QByteArray large = "[" + QByteArray("1,").repeated(35'000) + "1]";
    for (const QByteArray &text : {QByteArray(R"({"a": 1})"), large}) {
        const ValueView view = viewOf(json(text), false);
        QVERIFY(view.isEditable() && view.text.contains('\n'));
        QCOMPARE(view.toStored(view.text), text);
    }
}

void ValueViewTest::largeValueIsEditableOnRequest()
{
    const QByteArray text = "[" + QByteArray("\"0123456789\",\n").repeated(60'000) + "1]";
    const ValueView atFirst = viewOf(json(text), false);
    QCOMPARE(atFirst.edit, ValueView::Edit::OnRequest);
    QCOMPARE(atFirst.text, text);
    const ValueView requested = viewOf(json(text), true);
    QVERIFY(requested.isEditable());
    QCOMPARE(requested.text, text);
    const ValueView huge = viewOf(json(text.repeated(8)), true);
    QCOMPARE(huge.edit, ValueView::Edit::TooLarge);
    QCOMPARE(huge.text, text.repeated(8));
}

void ValueViewTest::editorGetsNoOverlongLine_data()
{
    QTest::addColumn<QByteArray>("bytes");
    QTest::addColumn<bool>("isRaw");
    const QByteArray megabyte(1 << 20, 'x');
    QTest::newRow("one text") << '"' + megabyte + '"' << false;
    QTest::newRow("one number") << QByteArray(1 << 20, '1') << false;
    QTest::newRow("minified list") << "[" + QByteArray("1,").repeated(500'000) + "1]" << false;
    QTest::newRow("raw text") << megabyte << true;
    QTest::newRow("raw bytes") << QByteArray(1 << 20, '\0') << true;
    QTest::newRow("carriage returns only") << QByteArray("a\r").repeated(100'000) << true;
}

void ValueViewTest::editorGetsNoOverlongLine()
{
    QFETCH(QByteArray, bytes);
    QFETCH(bool, isRaw);
    for (const bool whole : {false, true}) {
        const ValueView view = viewOf({bytes, isRaw, {}, {}}, whole);
        QVERIFY(!view.isEditable() || dynakv::text::longestLine(view.text) <= kLineBytesMax);
    }
}

void ValueViewTest::binaryValueIsShownAsHexDump()
{
    QCOMPARE(viewOf(raw("hello\n"), false).form, Form::Text);
    QCOMPARE(viewOf(raw({}), false).form, Form::Text);
    const ValueView bytes = viewOf(raw("\x01 A\xFF"), true);
    QCOMPARE(bytes.form, Form::Hex);
    QVERIFY(!bytes.isEditable());
}

void ValueViewTest::specialCharactersSurviveEditor()
{
    // QTextDocument would turn U+2028 and U+2029 into line breaks, so JSON escapes replace them.
    const QString shown = toEditorText("\"a\xE2\x80\xA8"
                                       "b\xE2\x80\xA9"
                                       "c\"");
    QCOMPARE(shown, QStringLiteral("\"a\\u2028b\\u2029c\""));
    QCOMPARE(toEditorText("1\r\n2\r3"), QStringLiteral("1\n2\n3"));
    const QString raw = QStringLiteral("{\u2029\u00a0\"x\"}");
    QCOMPARE(fromEditorText(raw), QByteArray("{\n\xC2\xA0\"x\"}"));
}

QTEST_APPLESS_MAIN(ValueViewTest)
#include "tst_value_view.moc"
