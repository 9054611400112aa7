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
        addRow("prod.env", "A=shop\nB=\"${A}-1\"\nC=pa$word\nD=\"\\${A}\"",
               R"(A="shop" B="shop-1" C="pa$word" D="${A}")");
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
        addRow("a.yaml", "a: 1\n---\nb: 2", "several documents");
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
