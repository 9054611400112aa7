// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/handlers.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <unordered_map>

/// Joins the tables of the families.
namespace dynakv::redis {

std::span<const Command> commands()
{
    static const std::vector<Command> all = [] {
        std::vector<Command> joined;
        for (const auto family : {handlers::combiningCommands,   handlers::configCommands,
                                  handlers::connectionCommands,  handlers::counterCommands,
                                  handlers::databaseCommands,    handlers::expiryCommands,
                                  handlers::hashCommands,        handlers::infoCommands,
                                  handlers::listCommands,        handlers::moveCommands,
                                  handlers::scriptCommands,      handlers::sentinelCommands,
                                  handlers::setCommands,         handlers::sortCommands,
                                  handlers::sortedSetCommands,   handlers::subscribeCommands,
                                  handlers::transactionCommands, handlers::valueCommands,
                                  handlers::bitCommands,         handlers::hyperLogLogCommands,
                                  handlers::popCommands,         handlers::streamCommands,
                                  handlers::streamGroupCommands, handlers::streamReadCommands,
                                  handlers::streamInfoCommands,  handlers::slowLogCommands,
                                  handlers::searchCommands})
            std::ranges::copy(family(), std::back_inserter(joined));
        std::ranges::sort(joined, {},
                          [](const Command &each) { return std::string_view(each.name.data()); });
        return joined;
    }();
    return all;
}

const Command *findCommand(QByteArrayView name)
{
    std::array<char, 16> lower{};
    if (name.size() > std::ssize(lower))
        return nullptr;
    std::ranges::transform(name, lower.begin(), [](char c) {
        return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c;
    });
    const std::string_view lowerName(lower.data(), static_cast<std::size_t>(name.size()));
    static const auto byName = [] {
        std::unordered_map<std::string_view, const Command *> all;
        for (const Command &each : commands())
            all[each.name.data()] = &each;
        return all;
    }();
    const auto found = byName.find(lowerName);
    return found != byName.end() ? found->second : nullptr;
}

} // namespace dynakv::redis
