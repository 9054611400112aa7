// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/app/options.h"
#include "shared/console/help_text.h"

#include <QFile>
#include <QTest>

using namespace dynakv;

namespace {

constexpr const char *kHead = R"(# Options of a node

<!-- Generated from daemon/app/node_options.cpp, see CONTRIBUTING.md. -->

```
dynakvd LISTEN [JOIN...] [OPTIONS]
```

An option has the same name everywhere. The command line wins over the environment, and that over
the file.

| where | example |
|---|---|
| command line | `--data-dir /var/lib/dynakv` |
| environment | `DYNAKV_DATA_DIR=/var/lib/dynakv` |
| the file of `--config` | `data-dir = /var/lib/dynakv` |

A switch has no value on the command line, and is `true` or `false` elsewhere. A node reads its
options only when it starts. `dynakvd --help` also lists the commands for data files, and
`dynakv --help` those of the command line.
)";

QByteArray page()
{
    app::Options unusedOptions;
    QByteArray unusedFile;
    QByteArray text = kHead;
    for (const console::Option &option : app::nodeOptions(unusedOptions, unusedFile)) {
        QByteArray help = option.help.first(1).toUpper() + option.help.sliced(1) + '.';
        if (!option.defaultValue.isEmpty())
            help += " Default: `" + option.defaultValue + "`.";
        const QByteArray name = option.isWord() ? option.name.toUpper() : synopsisOf(option);
        text += "\n### `" + name + "`\n\n" + console::wrapped(help, 0) + '\n';
    }
    return text;
}

} // namespace

class TestOptionsPage : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void referenceHasEachOption()
    {
        QFile file(QStringLiteral(DYNAKV_SOURCE_DIR "/docs/options.md"));
        if (qEnvironmentVariableIsSet("DYNAKV_WRITE_DOCUMENTS")) {
            QVERIFY(file.open(QIODevice::WriteOnly) && file.write(page()) > 0);
            file.close();
        }
        QVERIFY(file.open(QIODevice::ReadOnly | QIODevice::Text));
        QVERIFY2(file.readAll() == page(),
                 "docs/options.md is outdated; run this test with DYNAKV_WRITE_DOCUMENTS=1");
    }
};

QTEST_GUILESS_MAIN(TestOptionsPage)
#include "tst_options_page.moc"
