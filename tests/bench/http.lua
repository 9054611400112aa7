-- SPDX-License-Identifier: GPL-3.0-or-later
-- Script for wrk. The first argument selects the requests. Prints one line at the end: requests per second,
-- p50, p99 and p99.9 in milliseconds, and the number of failed requests.
--   get | paced MS | put [QUERY] | paced-put MS | post | batch LINES
--   random-put KEYS VALUE_BYTES

wrk.headers["Authorization"] = os.getenv("DYNAKV_BENCH_AUTHORIZATION")
if (os.getenv("DYNAKV_BENCH_CLOSE") or "") ~= "" then wrk.headers["Connection"] = "close" end

local bodies, at = {}, 0
local value = string.rep("v", 100)

-- `argument` is the query of a put, or the number of lines of a batch.
local function make(kind, i, argument)
  local key = string.format("key-%012d", i)
  if kind == "put" then
    return wrk.format("PUT", "/key/" .. key .. (argument or ""), nil, '{"value":"' .. value .. '"}')
  end
  local body, lines = {}, tonumber(argument)
  for line = 1, lines do
    body[line] = string.format('{"op":"put","key":"key-%012d","value":"%s"}', i * lines + line, value)
  end
  return wrk.format("POST", "/v1/batch", nil, table.concat(body, "\n") .. "\n")
end

function init(args)
  local kind = args[1]
  if kind == "paced" then
    local pause = tonumber(args[2])
    delay = function() return pause end
  elseif kind == "post" then
    wrk.method, wrk.body = "POST", ""
  elseif kind == "random-put" then
    local keys, body = tonumber(args[2]), '{"value":"' .. string.rep("v", tonumber(args[3])) .. '"}'
    request = function()
      return wrk.format("PUT", string.format("/key/key-%012d", math.random(keys) - 1), nil, body)
    end
  elseif kind ~= "get" then
    if kind == "paced-put" then
      local pause = tonumber(args[2])
      delay = function() return pause end
      kind = "put"
      args[2] = nil
    end
    if kind == "batch" then wrk.headers["Content-Type"] = "application/x-ndjson" end
    -- Create all requests before the run, so that this does not affect the result.
    for i = 1, kind == "batch" and 50 or 10000 do
      bodies[i] = make(kind, i, args[2])
    end
    request = function()
      at = at % #bodies + 1
      return bodies[at]
    end
  end
end

function done(summary, latency)
  local errors = summary.errors
  io.write(string.format("#%.1f %.3f %.3f %.3f %d\n",
    summary.requests / (summary.duration / 1e6),
    latency:percentile(50) / 1000, latency:percentile(99) / 1000, latency:percentile(99.9) / 1000,
    errors.connect + errors.read + errors.write + errors.status + errors.timeout))
end
