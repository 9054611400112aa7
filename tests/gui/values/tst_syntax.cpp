// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/syntax_colours.h"
#include "admin-gui/widgets/tokens.h"

#include <QTest>

using namespace dynakv::admin;

class SyntaxTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void languageIsRecognised_data();
    void languageIsRecognised();
    void yamlErrorHasItsLine_data();
    void yamlErrorHasItsLine();
    void tokensHaveColours_data();
    void tokensHaveColours();
};

void SyntaxTest::languageIsRecognised_data()
{
    QTest::addColumn<QByteArray>("key");
    QTest::addColumn<QByteArray>("type");
    QTest::addColumn<QByteArray>("text");
    QTest::addColumn<QString>("language");
    const auto row = [](const char *name, QByteArray key, QByteArray type, QByteArray text,
                        const char *language) {
        QTest::newRow(name) << key << type << text << QString::fromLatin1(language);
    };
    row("type before key", "a.ini", "application/x-yaml; charset=utf-8", "", "YAML");
    row("key before text", "app.TOML", "text/plain", "a: 1\n", "TOML");
    row("broken YAML by its key", "app.yml", "", "bad: [unclosed", "YAML");
    row("YAML after a comment", "a", "", "# hello\n\nname: x\n", "YAML");
    row("TOML", "a", "", "[server]\nhost = \"x\"\n", "TOML");
    row("INI", "a", "", "[server]\nport=1\n", "INI");
    row("variables", "a", "", "PORT=1\n", "INI");
    row("XML", "a", "", "<?xml version=\"1.0\"?><a/>", "XML");
    row("prose with colons", "a", "", "Error: disk: full\n", "Text");
    row("prose", "a", "", "Hello\nworld\n", "Text");
    row("empty", "a", "", "", "Text");
}

void SyntaxTest::languageIsRecognised()
{
    QFETCH(QByteArray, key);
    QFETCH(QByteArray, type);
    QFETCH(QByteArray, text);
    QTEST(displaySyntax(syntaxOf(key, type, text)), "language");
}

void SyntaxTest::yamlErrorHasItsLine_data()
{
    QTest::addColumn<QByteArray>("text");
    QTest::addColumn<int>("line");
    const auto row = [](const char *name, const QByteArray &text, int line) {
        QTest::newRow(name) << text << line;
    };
    row("empty", "", 0);
    row("two documents with an anchor", "a: &x [1]\nb: *x\n---\nc: |\n  [text\n", 0);
    row("unclosed list", "a: 1\nbad: [unclosed", 2);
    row("unclosed list before the last line break", "a: 1\nbad: [unclosed\n", 2);
    row("unclosed text", "a: \"b\nc: 1\n", 1);
    row("wrong indent", "a:\n    b: 1\n  c: 2\nd: 3\n", 3);
    row("tab", "a:\n\tb: 1\n", 2);
    row("one key twice", "a: {b: 1}\nc: [a, a]\na: 2\n", 3);
    row("one key in two mappings", "a: a\nb:\n  - a: 1\n  - a: 1\n", 0);
    row("unknown anchor", "a: 1\nb: *x\n", 2);
    row("control character", "a: 1\nb: \x01\n", 2);
    row("a million levels", QByteArray(1'000'000, '['), 1);
}

void SyntaxTest::yamlErrorHasItsLine()
{
    QFETCH(QByteArray, text);
    const auto fault = findFault(Syntax::Yaml, text);
    QTEST(fault ? fault->line : 0, "line");
}

/// Each character gets a letter: name, text, digit, word, comment, or a dot for no colour.
void SyntaxTest::tokensHaveColours_data()
{
    QTest::addColumn<Syntax>("syntax");
    QTest::addColumn<QString>("text");
    QTest::addColumn<QString>("colours");
    const auto row = [](const char *name, Syntax syntax, const char *text, const char *colours) {
        QTest::newRow(name) << syntax << QString::fromLatin1(text) << QString::fromLatin1(colours);
    };
    row("plain", Syntax::Plain, "a: 1", "....");
    row("JSON", Syntax::Json, "{\"a\": [\"b\\\"\", -1e3, null]}", ".nnn...ttttt..dddd..wwww..");
    row("YAML", Syntax::Yaml, "- on: true # x\nu: http://a#1\nv: 1.5\nw: it's 2",
        "..nn..wwww.ccc\nn............\nn..ddd\nn........");
    row("YAML block", Syntax::Yaml, "a: |\n  b: 1\n\n  # c\nd: 'e'",
        "n...\ntttttt\n\nttttt\nn..ttt");
    row("TOML", Syntax::Toml, "[a]\nb = \"\"\"x\n#\"\"\" # y\nc = 12",
        "www\nn...tttt\ntttt.ccc\nn...dd");
    row("INI", Syntax::Ini, "; x\n[a]\nb=1\nc=on\nd=e#f", "ccc\nwww\nn.d\nn.ww\nn....");
    row("XML", Syntax::Xml, "<a b=\"c\">d<!--\n<e>--></a>", "nn.d.tttn.cccc\nccccccnnnn");
}

void SyntaxTest::tokensHaveColours()
{
    QFETCH(Syntax, syntax);
    QFETCH(QString, text);
    const QList<QColor> colours{tokens().jsonName, tokens().jsonText, tokens().jsonNumber,
                                tokens().jsonWord, tokens().muted};
    QStringList letters;
    LineColours found;
    for (const QString &line : text.split(u'\n')) {
        found = coloursOf(syntax, line, found.state);
        letters += QString(line.size(), u'.');
        for (const QTextLayout::FormatRange &range : found.formats) {
            const QChar letter = u"ntdwc"[colours.indexOf(range.format.foreground().color())];
            letters.last().replace(range.start, range.length, QString(range.length, letter));
        }
    }
    QTEST(letters.join(u'\n'), "colours");
}

QTEST_GUILESS_MAIN(SyntaxTest)
#include "tst_syntax.moc"
