// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/console/command_line.h"

#include <QFile>
#include <QTemporaryDir>
#include <QTest>

using namespace dynakv;
using console::Option;

/// Tests the parts of the command line parser that tst_options does not cover.
class TestCommandLine : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void typingErrorsAreRecognised_data();
    void typingErrorsAreRecognised();
    void negativeNumbersAreValues();
    void argumentsCanBeNamed_data();
    void argumentsCanBeNamed();
    void onlySomeValuesCanBeEmpty();
    void argumentsAreQuotedForTheShell();
    void fileNamesMustBeUtf8();
    void dataFileOfNodeIsNotReplaced();
};

void TestCommandLine::typingErrorsAreRecognised_data()
{
    QTest::addColumn<QByteArray>("typed");
    QTest::addColumn<QByteArray>("meant");
    const auto row = [](const char *typed, const char *meant) {
        QTest::newRow(typed) << QByteArray(typed) << QByteArray(meant);
    };
    row("list", "list");
    row("lits", "list");
    row("lst", "list");
    row("listt", "list");
    row("statsu", "status");
    row("staus", "status");
    row("get", "");
    row("tsil", "");
    row("", "");
}

void TestCommandLine::typingErrorsAreRecognised()
{
    QFETCH(const QByteArray, typed);
    QFETCH(const QByteArray, meant);
    QCOMPARE(console::nearestName({"list", "status", "put"}, typed), meant);
    QCOMPARE(console::nearestName({"list"}, QByteArray(1'000'000, 'l')), QByteArray());
}

void TestCommandLine::negativeNumbersAreValues()
{
    std::vector<QByteArray> values;
    const console::Command command{
        "put", "k 1", {{"value", Option::Words, console::into(values, console::asBytes)}}};
    const std::vector<QByteArray> numbers{"-5", "-.5", "-0.25e3"};
    const auto line = console::readArguments(command, numbers);
    QVERIFY2(line, line ? "" : line.error().message.constData());
    std::vector<const Option *> decided;
    QVERIFY(console::applySettings(line->settings, decided));
    QCOMPARE(values, numbers);
    QVERIFY(!console::readArguments(command, std::vector<QByteArray>{"-x"}));
}

void TestCommandLine::argumentsCanBeNamed_data()
{
    QTest::addColumn<QByteArrayList>("arguments");
    QTest::addColumn<QByteArray>("expected");
    const auto row = [](const char *expected, const QByteArrayList &arguments) {
        QTest::addRow("%s", arguments.join(' ').constData()) << arguments << QByteArray(expected);
    };
    row("key=k value=v", {"k", "v"});
    row("key=k value=v", {"--key", "k", "v"});
    row("value=v key=k", {"k", "--value=v"});
    row("value=v key=k", {"--value", "v", "--key", "k"});
    row("unexpected argument 'x'; for example: put k v", {"--key", "k", "v", "x"});
    row("--key is given twice; remove one", {"--key", "k", "--key", "l"});
    row("KEY is missing; for example: put k v", {"--value", "v"});
}

void TestCommandLine::argumentsCanBeNamed()
{
    QFETCH(const QByteArrayList, arguments);
    QFETCH(const QByteArray, expected);
    const console::Command command{"put",
                                   "k v",
                                   {{.name = "key", .form = Option::Word, .isRequired = true},
                                    {.name = "value", .form = Option::Word}}};
    const auto line = console::readArguments(
        command, std::vector<QByteArray>(arguments.begin(), arguments.end()));
    QByteArrayList settings;
    for (const console::Setting &setting : line ? line->settings : console::Settings())
        settings += setting.option->name + '=' + setting.value;
    QCOMPARE(line ? settings.join(' ') : line.error().message, expected);
}

void TestCommandLine::onlySomeValuesCanBeEmpty()
{
    QByteArray value = "old";
    for (const bool canBeEmpty : {false, true}) {
        const Option option{.name = "value",
                            .store = console::into(value, console::asBytes),
                            .canBeEmpty = canBeEmpty};
        std::vector<const Option *> decided;
        const auto applied = console::applySettings({{&option, "", "--value"}}, decided);
        QCOMPARE(applied.has_value(), canBeEmpty);
        QCOMPARE(value, canBeEmpty ? QByteArray() : QByteArray("old"));
    }
}

void TestCommandLine::argumentsAreQuotedForTheShell()
{
    QCOMPARE(console::quoted(std::vector<QByteArray>{"get", "a/b", "it's", "", "$x"}),
             QByteArray("get a/b 'it'\\''s' '' '$x'"));
}

void TestCommandLine::fileNamesMustBeUtf8()
{
    for (const auto parse : {console::asPath, console::parseNewFile, console::parseOutput}) {
        QVERIFY(parse("caf\xc3\xa9"));
        QVERIFY(!parse("caf\xe9"));
        QVERIFY(parse(":a")->endsWith(QLatin1String("/:a"))); // Qt would look in its resources.
    }
}

void TestCommandLine::dataFileOfNodeIsNotReplaced()
{
    const QTemporaryDir directory;
    const QString path = directory.filePath(QStringLiteral("storage.db"));
    QVERIFY(QFile(path).open(QIODevice::WriteOnly));
    QVERIFY(console::parseOutput(path.toUtf8())); // A backup may have this name.
    QVERIFY(QFile(path + QLatin1String(".lock")).open(QIODevice::WriteOnly));
    QVERIFY(!console::parseOutput(path.toUtf8()));
}

QTEST_APPLESS_MAIN(TestCommandLine)
#include "tst_command_line.moc"
