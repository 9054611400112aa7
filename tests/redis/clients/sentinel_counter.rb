# SPDX-License-Identifier: GPL-3.0-or-later
# Counts with redis-rb in Sentinel mode, and prints the outcome of each INCR. See ../failover.py.

require "json"
require "redis"

$stdout.sync = true
setup = JSON.parse(ARGV[0])
tls = setup["token"] ? { password: setup["token"], ssl: true, ssl_params: { ca_file: setup["ca"] } } : {}
sentinels = setup["hosts"].map { |host| { host: host, port: setup["port"], password: setup["token"] } }
client = Redis.new(host: setup["service"], sentinels: sentinels, timeout: 5, connect_timeout: 1, **tls)
loop do
  begin
    client.incr(setup["key"])
    puts "ok"
  rescue Redis::BaseError, OpenSSL::SSL::SSLError => error
    puts error.inspect
  end
  sleep 0.05
end
