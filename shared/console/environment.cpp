// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/console/environment.h"

#include "shared/console/command_line.h"
#include "shared/console/config_file.h"

#include <QCoreApplication>
#include <QFile>
#include <QProcessEnvironment>

namespace dynakv::console {

using base::ErrorCode;
using base::Result;

Environment realEnvironment()
{
    Environment environment;
    const QProcessEnvironment process = QProcessEnvironment::systemEnvironment();
    for (const QString &name : process.keys()) {
        if (name.startsWith(QLatin1String("DYNAKV_")))
            environment.variables.emplace(name.toUtf8(), process.value(name).toUtf8());
    }
    environment.readFile = [](const QByteArray &path) -> Result<QByteArray> {
        const auto name = asPath(path);
        if (!name)
            return name.error();
        QFile file(*name);
        if (!file.open(QIODevice::ReadOnly))
            return base::Error{ErrorCode::NotFound, path + ": " + file.errorString().toUtf8()};
        QByteArray text = file.read(kConfigBytesMax + 1);
        if (file.error() != QFileDevice::NoError)
            return base::Error{ErrorCode::Io, path + ": " + file.errorString().toUtf8()};
        return text;
    };
    return environment;
}

std::vector<QByteArray> realArguments([[maybe_unused]] int argc, [[maybe_unused]] char **argv)
{
    std::vector<QByteArray> arguments;
#ifdef Q_OS_WIN
    // Qt asks Windows for them as Unicode. argv has lost the characters of other languages.
    for (const QString &argument : QCoreApplication::arguments().mid(1))
        arguments.push_back(argument.toUtf8());
#else
    // As they are: a key can have bytes that are not UTF-8.
    for (int i = 1; i < argc; ++i)
        arguments.emplace_back(argv[i]);
#endif
    return arguments;
}

} // namespace dynakv::console
