// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/value_lines.h"

#include <QTest>

using namespace dynakv::admin;
using Form = ValueLines::Form;
using Place = ValueLines::Place;

namespace {

QStringList textOf(const ValueLines &lines)
{
    QStringList text;
    for (int i = 0; i < lines.count(); ++i)
        text.append(lines.line(i));
    return text;
}

QString copyOf(const ValueLines &lines)
{
    const int last = lines.count() - 1;
    return lines.textBetween({}, {last, static_cast<int>(lines.line(last).size())});
}

} // namespace

class ValueLinesTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void textIsSplitAtLineBreaks();
    void longLinesAreWrapped();
    void copiedTextEqualsOriginal_data();
    void copiedTextEqualsOriginal();
    void lineOfEveryByteIsFound();
    void bytesAreShownAsHexDump();
    void wrappedJsonLinesAreNotColoured();
    void cursorMovesByCharactersAndLines();
    void offsetsMatchColumns_data();
    void offsetsMatchColumns();
};

void ValueLinesTest::textIsSplitAtLineBreaks()
{
    ValueLines lines("a\tb\r\n\nc\n", Form::Text);
    lines.setWidth(80);
    QCOMPARE(textOf(lines).join(QLatin1Char('|')), QStringLiteral("a b||c"));
    ValueLines empty({}, Form::Text);
    empty.setWidth(80);
    QCOMPARE(empty.count(), 0);
}

void ValueLinesTest::longLinesAreWrapped()
{
    const QByteArray umlauts = QByteArray("\xC3\xBC").repeated(25);
    ValueLines lines("x" + umlauts + "\nend", Form::Text);
    lines.setWidth(20);
    const QStringList text = textOf(lines);
    QCOMPARE(text.size(), 4);
    QCOMPARE(text.mid(0, 3).join(QString()).toUtf8(), "x" + umlauts); // All characters are whole.
    QCOMPARE(text.last(), QStringLiteral("end"));
    for (const QString &line : text)
        QVERIFY(line.toUtf8().size() <= 20);
}

void ValueLinesTest::copiedTextEqualsOriginal_data()
{
    QTest::addColumn<QByteArray>("text");
    QTest::newRow("tabs and line breaks") << QByteArray("a\tb\r\n\r\nc");
    QTest::newRow("one long line") << QByteArray("0123456789").repeated(100);
    QTest::newRow("byte order mark") << QByteArray("\xEF\xBB\xBF{}");
    QTest::newRow("Unicode line separators") << QByteArray("a\xE2\x80\xA8"
                                                           "b\xE2\x80\xA9"
                                                           "c");
}

void ValueLinesTest::copiedTextEqualsOriginal()
{
    QFETCH(QByteArray, text);
    ValueLines lines(text, Form::Text);
    lines.setWidth(30);
    QCOMPARE(copyOf(lines).toUtf8(), text);
}

void ValueLinesTest::lineOfEveryByteIsFound()
{
    const QByteArray text = "short\n" + QByteArray(100, 'x') + "\n\nend";
    for (const Form form : {Form::Text, Form::Hex}) {
        ValueLines lines(text, form);
        lines.setWidth(25);
        for (qsizetype offset = 0; offset < text.size(); ++offset) {
            const int line = lines.lineAt(offset);
            QVERIFY(lines.startOf(line) <= offset);
            QVERIFY(lines.startOf(line + 1) > offset);
        }
    }
}

void ValueLinesTest::bytesAreShownAsHexDump()
{
    ValueLines lines(QByteArray("\0\x01"
                                "A\xFF",
                                4)
                         .repeated(5),
                     Form::Hex);
    lines.setWidth(80);
    QCOMPARE(lines.count(), 2);
    QVERIFY(lines.line(0).startsWith(QLatin1String("00000000  00 01 41 ff 00 ")));
    QVERIFY(lines.line(1).startsWith(QLatin1String("00000010  00 01 41 ff  ")));
    QVERIFY(lines.line(1).endsWith(QLatin1String("..A.")));
    QCOMPARE(copyOf(lines), textOf(lines).join(QLatin1Char('\n')));
    QCOMPARE(lines.textBetween({0, 10}, {0, 15}), QStringLiteral("00 01"));
    lines.setWidth(50);
    QCOMPARE(lines.count(), 3);
    QVERIFY(lines.line(0).size() <= 50);
}

void ValueLinesTest::wrappedJsonLinesAreNotColoured()
{
    ValueLines lines("[\n\"" + QByteArray(30, 'x') + "\",\n1\n]", Form::Json);
    lines.setWidth(20);
    QCOMPARE(lines.count(), 5);
    for (int i = 0; i < 5; ++i)
        QCOMPARE(lines.isWholeJsonLine(i), i != 1 && i != 2);
}

void ValueLinesTest::cursorMovesByCharactersAndLines()
{
    using Step = ValueLines::Step;
    ValueLines lines("a\xF0\x9F\x98\x80z\n\nlonger", Form::Text);
    lines.setWidth(80);
    Place place;
    QList<Place> places;
    while (place != lines.moved({}, Step::End, 1)) {
        place = lines.moved(place, Step::Right, 1);
        places.append(place);
    }
    QCOMPARE(places.size(), 11);
    QCOMPARE(places[1], (Place{0, 3})); // The emoji has two UTF-16 units.
    for (qsizetype i = places.size() - 1; i > 0; --i)
        QCOMPARE(lines.moved(places[i], Step::Left, 1), places[i - 1]);
    QCOMPARE(lines.moved({2, 5}, Step::Up, 1), (Place{1, 0}));
    QCOMPARE(lines.moved({0, 2}, Step::PageDown, 5), (Place{2, 2}));
    QCOMPARE(lines.moved({0, 0}, Step::Left, 1), Place());
}

void ValueLinesTest::offsetsMatchColumns_data()
{
    QTest::addColumn<int>("form");
    QTest::addColumn<int>("width");
    QTest::newRow("text") << int(Form::Text) << 80;
    QTest::newRow("wrapped text") << int(Form::Text) << 20;
    QTest::newRow("16 bytes a line") << int(Form::Hex) << 80;
    QTest::newRow("8 bytes a line") << int(Form::Hex) << 50;
}

void ValueLinesTest::offsetsMatchColumns()
{
    QFETCH(int, form);
    QFETCH(int, width);
    const QByteArray text = "first line\nthe second line has \xC3\xBC and goes on and on";
    ValueLines lines(text, Form(form));
    lines.setWidth(width);
    for (qsizetype offset = 0; offset < text.size(); ++offset) {
        if (text[offset] == '\n' || (text[offset] & 0xC0) == 0x80 || text[offset] == '\xC3')
            continue;
        const Place place = lines.placeOf(offset);
        QCOMPARE(lines.offsetOf(place), offset);
        QCOMPARE(lines.endPlaceOf(offset + 1).line, place.line);
        QString shown;
        for (const auto &[from, to] : lines.columnsOf(place.line, offset, offset + 1))
            shown += lines.line(place.line).sliced(from, to - from);
        const QString letter = QString(QLatin1Char(text[offset]));
        QCOMPARE(shown,
                 form == int(Form::Hex)
                     ? QString::number(text[offset], 16).rightJustified(2, QLatin1Char('0')) +
                           letter
                     : letter);
    }
}

QTEST_APPLESS_MAIN(ValueLinesTest)
#include "tst_value_lines.moc"
