// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/shell/options.h"

#include "admin-gui/connection/connections.h"
#include "shared/base/commit.h"

namespace dynakv::admin {
namespace {

constexpr const char *kHelp =
    "Usage: dynakv-admin [options] [ADDRESS]\n"
    "The desktop application for DynaKV clusters.\n"
    "\n"
    "ADDRESS           host:port of any node, e.g. 127.0.0.1:6660; without it a page asks for one\n"
    "--access-file FILE\n"
    "                  for a protected cluster: its secret, or a file from `dynakv token`\n"
    "--theme NAME      system, light or dark, for this run\n"
    "-h, --help        show this text\n"
    "-v, --version     show the version\n"
    "\n"
    "Options of Qt, such as -platform NAME, are understood as well.\n";

Options usageError(const QByteArray &what)
{
    return {.exitCode = 2, .text = "dynakv-admin: " + what + "; see dynakv-admin --help\n"};
}

/// Returns whether \a word is an option of Qt whose value is the next word.
bool isQtOptionWithValue(const QByteArray &word)
{
    for (const char *name :
         {"platform", "platformpluginpath", "platformtheme", "plugin", "style", "stylesheet",
          "qwindowgeometry", "qwindowicon", "qwindowtitle", "display", "geometry", "session"})
        if (word == QByteArray("-") + name || word == QByteArray("--") + name)
            return true;
    return false;
}

} // namespace

Options parseOptions(int argc, const char *const *argv)
{
    Options options;
    for (int i = 1; i < argc; ++i) {
        const QByteArray word(argv[i]);
        if (word == "-h" || word == "--help")
            return {.exitCode = 0, .text = kHelp};
        if (word == "-v" || word == "--version")
            return {.exitCode = 0,
                    .text = "dynakv-admin " DYNAKV_VERSION " (commit " +
                            QByteArray(base::commitId()) + ")\n"};
        if (const QByteArray name = word.split('=')[0];
            name == "--access-file" || name == "--theme") {
            if (name == word && i + 1 == argc)
                return usageError(name + " needs a value");
            const QByteArray value =
                name == word ? QByteArray(argv[++i]) : word.mid(name.size() + 1);
            if (name == "--access-file")
                options.accessFile = QString::fromLocal8Bit(value);
            else if (!(options.theme = themeFromName(QString::fromLocal8Bit(value))))
                return usageError("'" + value + "' is no theme; use system, light or dark");
        } else if (isQtOptionWithValue(word)) {
            ++i;
        } else if (word == "-reverse" || word == "-qmljsdebugger") {
            continue;
        } else if (word.startsWith('-')) {
            return usageError("'" + word + "' is no option");
        } else if (options.node) {
            return usageError("only one address can be given");
        } else {
            const auto node = parseNodeAddress(QString::fromLocal8Bit(word));
            if (!node)
                return usageError(node.error().message);
            options.node = *node;
        }
    }
    return options;
}

} // namespace dynakv::admin
