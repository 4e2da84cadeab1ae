# One redis-rb client that increments a counter at the master that Sentinel names. See doc.go for the input and the output.
require 'io/wait'
require 'json'
require 'redis'

CONFIG = JSON.parse(File.read(ENV['CONFIG']), symbolize_names: true)
RECORDS = IO.new(3, 'w')

def now
  (Time.now.to_f * 1000).to_i
end

def record(**call)
  RECORDS.syswrite("#{JSON.generate({ **call, to: now })}\n")
end

sentinel = CONFIG[:sentinel]
redis = Redis.new(url: "redis://#{sentinel[:name]}/#{sentinel[:database]}", sentinels: sentinel[:nodes], role: :master)
until $stdin.wait_readable(CONFIG[:pauseMs] / 1000.0)
  call = { op: 'incr', from: now }
  begin
    record(**call, number: redis.incr(CONFIG[:counter]).to_s)
  rescue Redis::BaseError, SystemCallError => e # redis-rb 4 does not wrap a reset while it connects
    record(**call, error: e.message[0, 160], broken: !e.is_a?(Redis::CommandError))
  end
end
record(op: 'stopped')
sleep
