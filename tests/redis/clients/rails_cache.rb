# SPDX-License-Identifier: GPL-3.0-or-later
# Uses the cache store of Rails with two nodes at once.

require "active_support"
require "active_support/cache"
require "active_support/cache/redis_cache_store"

def check(actual, expected)
  raise "got #{actual.inspect}, expected #{expected.inspect}" unless actual == expected
end

first, second = both = ARGV.map do |url|
  # By default, the store hides errors and waits only for a second.
  ActiveSupport::Cache::RedisCacheStore.new(
    url: url, ssl_params: { ca_file: ENV["REDIS_CA"] }, namespace: "app", read_timeout: 120, write_timeout: 120,
    error_handler: ->(exception:, **) { raise exception })
end

page = { title: "Grüße", body: "compressed " * 1000 }
check first.fetch("page", expires_in: 3600) { page }, page
check second.fetch("page") { "missing" }, page

first.write_multi({ "user/1" => 1, "user/2" => [2] })
check second.read_multi("user/1", "user/2", "user/3"), { "user/1" => 1, "user/2" => [2] }
second.delete_matched("user/*")
check first.exist?("user/1"), false

winners = both.map { |cache| Thread.new { cache.write("job", 1, unless_exist: true, expires_in: 3600) } }
check winners.count(&:value), 1
counts = both.map { |cache| Thread.new { Array.new(25) { cache.increment("visits", 1, expires_in: 3600) } } }
check counts.flat_map(&:value).sort, (1..50).to_a

first.write("short", 1, expires_in: 0.05)
sleep 0.05 while second.redis.exists?("app:short")

first.clear
check second.read("page"), nil
