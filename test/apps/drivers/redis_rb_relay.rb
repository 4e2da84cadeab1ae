# redis-rb as a relay: it makes each call that it reads from its standard input. See doc.go for input and output.
require 'digest'
require 'json'
require 'redis'

CONFIG = JSON.parse(File.read(ENV['CONFIG']))
RECORDS = IO.new(3, 'w')

def run_script(redis, key, name, *args)
  lua = CONFIG['scripts'][name]
  redis.evalsha(Digest::SHA1.hexdigest(lua), keys: [key], argv: args)
rescue Redis::CommandError => e
  raise unless e.message.start_with?('NOSCRIPT')

  redis.eval(lua, keys: [key], argv: args)
end

METHODS = {
  'setex' => ->(redis, key, value, seconds) { redis.set(key, value, ex: seconds.to_i) },
  'setnx' => ->(redis, key, value, ms) { redis.set(key, value, px: ms.to_i, nx: true) ? 1 : 0 },
  'get' => ->(redis, key) { redis.get(key) },
  'hset' => ->(redis, key, field, value) { redis.hset(key, field, value) },
  'hget' => ->(redis, key, field) { redis.hget(key, field) },
  'expire' => ->(redis, key, seconds) { redis.expire(key, seconds.to_i) ? 1 : 0 },
  'del' => ->(redis, key) { redis.del(key) },
  'script' => method(:run_script)
}.freeze

clients = CONFIG['urls'].map { |url| Redis.new(url: url) }
$stdin.each_line do |line|
  request = JSON.parse(line)
  begin
    reply = METHODS[request['method']].call(clients[request['node']], request['key'], *request['args'])
    result = { reply: reply.to_s }
  rescue Redis::BaseError, SystemCallError => e # redis-rb 4 does not wrap a reset while it connects
    result = { error: e.message[0, 160], broken: !e.is_a?(Redis::CommandError) }
  end
  RECORDS.syswrite("#{JSON.generate({ op: 'relayed', **result })}\n")
end
