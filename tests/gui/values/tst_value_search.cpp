// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/value_search.h"

#include <QTest>

using namespace dynakv::admin;
using Match = ValueSearch::Match;
using Matches = ValueSearch::Matches;

namespace {

Matches matchesOf(ValueSearch search)
{
    while (!search.isDone())
        search.step();
    return search.matches();
}

} // namespace

class ValueSearchTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void searchIgnoresCase();
    void matchPositionsAreInUtf16Units();
    void matchesDoNotOverlap();
    void largeTextIsSearchedInSlices();
    void textFromSourceIsSearched();
    void searchStopsAtMatchLimit();
    void bytesAreFoundByHexDigits();
};

void ValueSearchTest::searchIgnoresCase()
{
    QCOMPARE(matchesOf({"One GR\xC3\x9CN gr\xC3\xBCn", QStringLiteral("gr\u00DCn")}),
             (Matches{{4, 9}, {10, 15}}));
    QCOMPARE(matchesOf({"abc", QStringLiteral("abcd")}), Matches());
    QCOMPARE(matchesOf({"abc", QString()}), Matches());
    QCOMPARE(matchesOf({{}, QStringLiteral("a")}), Matches());
}

void ValueSearchTest::matchPositionsAreInUtf16Units()
{
    const QString text = QStringLiteral("\u00FCx \U0001F600x x");
    const Matches found = matchesOf({text.toUtf8(), QStringLiteral("x"), ValueSearch::Unit::Utf16});
    QCOMPARE(found.size(), 3U);
    for (const Match &match : found)
        QCOMPARE(text.sliced(match.start, match.end - match.start), QStringLiteral("x"));
}

void ValueSearchTest::matchesDoNotOverlap()
{
    QCOMPARE(matchesOf({"aaaaa", QStringLiteral("aa")}), (Matches{{0, 2}, {2, 4}}));
    QCOMPARE(matchesOf({"aab", QStringLiteral("ab")}), (Matches{{1, 3}}));
}

void ValueSearchTest::largeTextIsSearchedInSlices()
{
    const QByteArray text = "needle" + QByteArray(3 << 20, 'n') + "needle";
    ValueSearch search(text, QStringLiteral("needle"));
    search.step();
    QVERIFY(!search.isDone());
    QCOMPARE(search.matches(), (Matches{{0, 6}}));
    const auto end = static_cast<quint32>(text.size());
    QCOMPARE(matchesOf(search), (Matches{{0, 6}, {end - 6, end}}));
}

void ValueSearchTest::textFromSourceIsSearched()
{
    QList<QByteArray> parts{"\xC3\xBCx\n", "x\n", "none\n", "\xF0\x9F\x98\x80 x"};
    const auto next = [&parts] { return parts.isEmpty() ? QByteArray() : parts.takeFirst(); };
    QCOMPARE(matchesOf({next, QStringLiteral("x"), ValueSearch::Unit::Utf16}),
             (Matches{{1, 2}, {3, 4}, {13, 14}}));
}

void ValueSearchTest::searchStopsAtMatchLimit()
{
    const auto text = QByteArray(ValueSearch::kMatchesMax + 10, 'x');
    QCOMPARE(matchesOf({text, QStringLiteral("x")}).size(), ValueSearch::kMatchesMax);
}

void ValueSearchTest::bytesAreFoundByHexDigits()
{
    const QByteArray bytes("\x1F\x8B 1f 8b\x1F\x8B", 10);
    QCOMPARE(matchesOf(ValueSearch::inBytes(bytes, QStringLiteral("1f 8B"))),
             (Matches{{0, 2}, {8, 10}}));
    QCOMPARE(matchesOf(ValueSearch::inBytes(bytes, QStringLiteral("1F"))), (Matches{{3, 5}}));
}

QTEST_APPLESS_MAIN(ValueSearchTest)
#include "tst_value_search.moc"
