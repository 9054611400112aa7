// SPDX-License-Identifier: GPL-3.0-or-later

// Fuzzes the reader of Redis commands. How the input is cut into pieces must not matter, and each
// command must be read again from its own encoding.
#include "daemon/redis/protocol/command_reader.h"
#include "tests/fuzz/require.h"

#include <cstdint>

using namespace dynakv::redis;

static std::vector<Args> commandsIn(const QByteArray &input, qsizetype piece)
{
    std::vector<Args> found;
    CommandReader reader;
    for (qsizetype at = 0; at < input.size(); at += piece) {
        reader.append(input.mid(at, piece));
        while (auto args = reader.next())
            found.push_back(*std::move(args));
    }
    found.push_back({reader.fault().value_or("").text});
    return found;
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t *data, std::size_t size)
{
    const QByteArray input(reinterpret_cast<const char *>(data), static_cast<qsizetype>(size));
    const std::vector<Args> found = commandsIn(input, input.size());
    require(commandsIn(input, 1 + input.size() % 7) == found);
    for (const Args &args : found) {
        QByteArray wire;
        appendCommand(wire, args);
        require(CommandReader(wire).next() == args);
    }
    return 0;
}
