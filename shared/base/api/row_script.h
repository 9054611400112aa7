// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

namespace dynakv::base::api {

/// The Lua script with which the window changes rows of a busy collection. It runs commands only if
/// other commands give the expected replies, so writes of other rows do not make it fail. A node
/// without a Redis port runs no script but this one, and knows it by its exact text.
///
/// ARGV has the number of conditions, the conditions, and the commands. A command is its number of
/// words, and the words. A condition is a command and its reply: the length for an array, and an
/// empty word for a missing score. The result is 1, or nil if a condition does not hold.
inline constexpr char kRowScript[] = R"(local at = 2
local function run()
  local first = at + 1
  at = first + tonumber(ARGV[at])
  return redis.call(unpack(ARGV, first, at - 1))
end
for _ = 1, tonumber(ARGV[1]) do
  local isScore = ARGV[at + 1] == 'ZSCORE'
  local found = run()
  local expected = ARGV[at]
  at = at + 1
  if type(found) == 'table' then found = #found end
  if isScore or type(found) == 'number' then
    found, expected = tonumber(found), tonumber(expected)
  end
  if found ~= expected then return false end
end
while at <= #ARGV do run() end
return 1
)";

} // namespace dynakv::base::api
