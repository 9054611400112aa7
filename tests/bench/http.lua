-- SPDX-License-Identifier: GPL-3.0-or-later
-- Script for wrk. Its argument selects the requests: get, put or quorum. Prints one line at the end: requests per second,
-- and the number of failed requests.

local bodies, at = {}, 0
local value = string.rep("v", 100)

function init(args)
  if args[1] ~= "get" then
    -- Create all requests before the run, so that this does not affect the result.
    for i = 1, 10000 do
      bodies[i] = args[1] == "quorum" and wrk.format("GET", string.format("/key/list/%04d?r=quorum", i % 1000))
        or wrk.format("PUT", string.format("/key/key-%012d", i), nil, '{"value":"' .. value .. '"}')
    end
    request = function()
      at = at % #bodies + 1
      return bodies[at]
    end
  end
end

function done(summary)
  local errors = summary.errors
  io.write(string.format("#%.1f %d\n", summary.requests / (summary.duration / 1e6),
    errors.connect + errors.read + errors.write + errors.status + errors.timeout))
end
