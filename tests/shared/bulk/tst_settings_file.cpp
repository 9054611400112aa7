// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/settings_file.h"

#include <QStringEncoder>
#include <QTest>

using namespace dynakv;
using Format = bulk::SettingsFormat;

namespace {

/// Returns the settings as `key=JSON`, or the error.
QByteArray settingsIn(const QByteArray &bytes, const QString &name)
{
    const auto settings = bulk::readSettings(bytes, bulk::settingsFormatOf(name).value());
    if (!settings)
        return settings.error().message;
    QByteArrayList pairs;
    for (const auto &[key, value] : settings->values)
        pairs += key + '=' + value.bytes;
    return pairs.join(' ');
}

void addRow(const char *name, const QByteArray &text, const QByteArray &expected)
{
    QTest::addRow("%s %s", name, text.left(40).constData()) << name << text << expected;
}

void addColumns()
{
    QTest::addColumn<QString>("name");
    QTest::addColumn<QByteArray>("text");
    QTest::addColumn<QByteArray>("expected");
}

} // namespace

/// Tests how one file becomes many keys.
class TestSettingsFile : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void eachLeafIsAKey_data()
    {
        addColumns();
        addRow(
            "a.json",
            "{\"db\": {\"host\": \"\xC3\xA9\", \"v\": 1.10},\n\"l\": [1,\n {\"a\": 2}], \"e\": {}}",
            "db/host=\"\xC3\xA9\" db/v=1.10 e={} l=[1,{\"a\":2}]");
        addRow("a.yaml", "db:\n  host: db1 # c\n\n  port: 5432\nbeta: False\nl:\n- a\n- {b: ~}\n",
               R"(beta=false db/host="db1" db/port=5432 l=["a",{"b":null}])");
        addRow("A.YML", "---\na: '1'\nb: !!str 2\nc: 0644\nd: no\ne:\nf: |\n  x\n  y\n---\n",
               R"(a="1" b="2" c="0644" d="no" e=null f="x\ny\n")");
        addRow("a.yml", "x: &x {a: 1, b: 1}\ny: &y {b: 2, c: 2}\nz:\n  a: 3\n  <<: [*x, *y]\n",
               "x/a=1 x/b=1 y/b=2 y/c=2 z/a=3 z/b=1 z/c=2");
        addRow(".env", "# c\n\nexport A=1\nB = two words # c\nC=a#b\nD=\nE=null\nA=007\nF= # c",
               R"(A="007" B="two words" C="a#b" D="" E="null" F="")");
        addRow(".env.local",
               "A=\"x\\n\\\"y\\q\" # c\nB='${A} \\n \\''\nC=\"1\n2\"\nD=\"true\"\nE=\" 1\"",
               R"(A="x\n\"y\\q" B="${A} \\n '" C="1\n2" D="true" E=" 1")");
        addRow("prod.env", "A=shop\nB=\"${A}-1\"\nC=pa$$word\nD=\"\\${A}\"",
               R"(A="shop" B="shop-1" C="pa$word" D="${A}")");
        addRow(".env", "A=$$2a$$08$$x\nB=\"$${A} \\$$ $\\$\"\nC='$$ $A'\nD=$ $1 a$\nE=${A}",
               "A=\"$2a$08$x\" B=\"${A} $$ $$\" C=\"$$ $A\" D=\"$ $1 a$\" E=\"$2a$08$x\"");
        addRow(".env", "E=\nS=s\nT=${S:-x},${E:-x},${E-x},${PATH-x},${PATH:-a-b:?c}\nU=${U:-80}",
               R"(E="" S="s" T="s,x,,x,a-b:?c" U=80)");
        addRow(".env", "E=\nS=s\nT=${S:+x},${E:+x},${E+x},${PATH+x},${S:?no},${E?no}",
               R"(E="" S="s" T="x,,x,,s,")");
        addRow(".env", "A=${X:-${Y:-$$1}}}\nB=${A:-${X:?}}\nC=${X:-{\"a\":{\"b\":1}}}",
               "A=\"$1}\" B=\"$1}\" C={\"a\":{\"b\":1}}");
        addRow("a.properties", "#---\n[a]=[1\n#----\n# ---\n #---\nb=\\\n[c]\nc=\\\n#---\n!---\n",
               "[a]=\"[1\" b=\"[c]\" c=\"#---\"");
        addRow("a.yaml", "\xF0\x9F\x98\x80: &a-1_ x\nb: [*a-1_,{\"c\":1}, a?b, a:b]\nc: ?x &a:b",
               "b=[\"x\",{\"c\":1},\"a?b\",\"a:b\"] c=\"?x &a:b\" \xF0\x9F\x98\x80=\"x\"");
        addRow("a.yaml", "a: &x [&x 1]\nb: *x\n!!str <<: {c: !!int '2'}", "<</c=2 a=[1] b=1");
        addRow("a.yaml", "<<: {a: 1, b: 1, c: 1}\n<<: {b: 1, c: 2}\nc: 3", "a=1 b=1 c=3");
        addRow("a.properties",
               "! c\n# c \\\n a.b = 1\nc:x \nd e\nf\ng=1,\\\n   #2\nh\\ \\:=\\u00e9\\t\\\\\ni=\\",
               "a.b=1 c=\"x \" d=\"e\" f=\"\" g=\"1,#2\" h :=\"\xC3\xA9\\t\\\\\" i=\"\"");
    }
    void eachLeafIsAKey()
    {
        QFETCH(const QString, name);
        QFETCH(const QByteArray, text);
        QTEST(settingsIn(text, name), "expected");
        const QString windows = QString::fromUtf8(text).replace(u'\n', QStringLiteral("\r\n"));
        for (const auto encoding : {QStringEncoder::Utf8, QStringEncoder::Utf16LE,
                                    QStringEncoder::Utf16BE, QStringEncoder::Utf32LE}) {
            const QByteArray saved =
                QStringEncoder(encoding, QStringEncoder::Flag::WriteBom)(windows);
            QTEST(settingsIn(saved, name), "expected");
        }
    }

    void errorNamesItsCause_data()
    {
        addColumns();
        addRow("a.json", "[1]", "names with values");
        addRow("a.json", "{\n// c\n}", "Line 2");
        addRow("a.json", R"({"a/b": 1, "a": {"b": 2}})", "both be the key a/b");
        addRow("a.yaml", "a: 1\n---\nb: 2\nc: 3", "Line 3, column 1: there are several documents");
        for (const char *value : {"&a:hunter 1", "&a?hunter", "&a@hunter", "*a%hunter"})
            addRow("a.yaml", QByteArray("\xC3\xA9: &a 1\nb: ") + value,
                   "Line 2, column 4: the name of an anchor");
        addRow("a.yaml", "a: [x, ?hunter]", "column 8: inside brackets");
        addRow("a.yaml", "a: {&x :hunter}", "column 8: inside brackets");
        addRow("a.yaml", "a: 1\n# x\xE2\x80\xA8z: hunter", "Line 2, column 4: programs differ");
        addRow("a.yaml", "a: 'hunter\xC2\x85'", "U+0085");
        addRow("a.yaml", "a:\n\xEF\xBB\xBFz: hunter", "U+FEFF");
        addRow("a.yaml", "a:\n\tb: hunter", "Line 2, column 1: this is a tab");
        addRow("a.yaml", "a: !hunter", "begins with ! in quotes");
        addRow("a.yaml", "a: *hunter", "begins with * in quotes");
        addRow("a.yaml", "a: !!bool yes", "the type of this tag");
        addRow("a.yaml", "a: !!int '[1]'", "the type of this tag");
        addRow("a.yaml", "1: a\n'1': hunter", "line 2 comes twice");
        addRow("a.yaml", "a: &x 1\nb: &x [*x]", "inside its own anchor");
        addRow("a.yaml", "a:\n  <<: {b: 1}\n  <<: {b: 2}", "two merge keys");
        addRow("a.yaml", "a: " + QByteArray(1'000'000, '['), "100 levels");
        QByteArray nested = QByteArray(1 << 20, 'x');
        for (int i = 0; i < 70; ++i)
            nested = "&a" + QByteArray::number(i) + " [" + nested + ']';
        addRow("a.yaml", "a: " + nested, "64 MiB");
        addRow("a.yaml", "a: 1\nb: !vault x", "Line 2, column 4: only the program");
        addRow("a.yaml", "a: &a [*a]", "inside its own anchor");
        addRow("a.yaml", "<<: 1", "only mappings");
        addRow("a.yaml", "[a]: 1", "a name must be a text");
        QByteArray laughs = "a0: &a0 [x]\n";
        QByteArray doubled = "A=x\n";
        for (int i = 1; i < 60; ++i) {
            laughs += QStringLiteral("a%1: &a%1 [*a%2, *a%2]\n").arg(i).arg(i - 1).toUtf8();
            doubled += "A=${A}${A}\n";
        }
        addRow("a.yaml", laughs, "16 MiB");
        addRow(".env", doubled, "16 MiB");
        addRow(".env", "A=1\nB", "Line 2: NAME=VALUE");
        addRow(".env", "A=1\nB=\"x\nC=1", "Line 2: the quotation mark");
        addRow(".env", "A='x'y", "after the closing");
        addRow(".env", "A=${HOME}", "earlier line");
        for (const char *value :
             {"pa$hunter", "\"$A\"", "\\$hunter", "${X:-$hunter}", "$$$_hunter"})
            addRow(".env", QByteArray("A=1\nB=") + value, "Line 2: programs differ on what $NAME");
        addRow(".env", "A=\nB=${A:?hunter}", "Line 2: ${...} needs a value");
        addRow(".env", "A=${PATH?hunter}", "the environment is never read");
        for (const char *value : {"${}", "${1}", "${A:}", "${A:=hunter}", "${A/hunter/b}"})
            addRow(".env", QByteArray("A=1\nB=") + value, "Line 2: ${...} needs a name");
        addRow(".env", "A=${hunter", "not closed");
        addRow(".env", "A=${X:-{}}\nB=${X:-{}}${A}", "Line 2: Compose miscounts");
        addRow(".env", "A=${X:-{{hunter}}}", "Compose miscounts");
        addRow(".env", "A=" + QByteArray("${X:-").repeated(9999) + QByteArray(9999, '}'), "nested");
        addRow(".env", "A=\"C:\\bin\\hunter\"", "a backslash is written");
        addRow(".env", "A=hunter\t# c", "after a tab");
        for (const char *name : {".env", "a.properties"}) {
            for (const char *line : {"[db]", " [[a.b]] # c", "[remote \"hunter\"] ; c"})
                addRow(name, QByteArray("a=1\n") + line + "\na=2", "Line 2: this begins a section");
            addRow(name, "; hunter\na=1", "Line 1: this is a comment of INI");
        }
        addRow("a.properties", "a=1\n#---\nb=hunter", "Line 2: for Spring");
        addRow("a.properties", "a=1\n! c\n!--- \n\na=2", "Line 3: for Spring");
        addRow("a.properties", "a=1\nb=C:\\users", "Line 2: \\u needs");
        addRow("a.properties", "a=1\nb=\xE9", "Line 2: this is not UTF-8");
    }
    void errorNamesItsCause()
    {
        QFETCH(const QString, name);
        QFETCH(const QByteArray, text);
        QFETCH(const QByteArray, expected);
        const QByteArray error = settingsIn(text, name);
        QVERIFY2(error.contains(expected), error.left(200).constData());
        QVERIFY2(!error.contains("hunter"), "the error shows the value");
    }

    void iniAndTomlAreNotSentToAnotherFormat()
    {
        const auto errorFor = [](const char *name, std::optional<Format> named = {}) {
            const auto format = bulk::chooseSettingsFormat(QString::fromUtf8(name), named);
            return format ? QByteArray() : format.error().message;
        };
        for (const QByteArray &error :
             {errorFor("a.INI"), errorFor("a.toml"), errorFor("a.toml", Format::Properties)})
            QVERIFY2(error.contains("convert") && !error.contains("--format"), error.constData());
        QVERIFY(errorFor("a.conf").contains("--format"));
        QCOMPARE(errorFor("a.conf", Format::Properties), "");
    }

    void commentInPlaceOfAValueGetsARemark()
    {
        const auto settings = bulk::readSettings("A= # c\nB=\"\" # c\nC=", Format::Env);
        QCOMPARE(settings->remarks.size(), 1);
        QVERIFY(settings->remarks.first().startsWith("A is empty"));
    }

    void booleanOfOlderYamlGetsARemark()
    {
        const auto settings = bulk::readSettings("on: 'no'\nb: Off", Format::Yaml);
        QCOMPARE(settings->remarks.size(), 1);
        QVERIFY(settings->remarks.first().startsWith("line 2: Off"));
        QCOMPARE(bulk::readSettings("A=False\nB=false", Format::Env)->remarks.size(), 1);
    }
};

QTEST_APPLESS_MAIN(TestSettingsFile)
#include "tst_settings_file.moc"
