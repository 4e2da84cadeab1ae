# Sidekiq's producers and workers. sidekiq requires this file; ruby runs it for a process without workers. See doc.go for
# the input and the output.
require 'json'
require 'sidekiq'

CONFIG = JSON.parse(File.read(ENV['CONFIG']))
PRODUCERS = CONFIG['producers'] * CONFIG['urls'].size
SERVER = if (sentinel = CONFIG['sentinel'])
           { url: "redis://#{sentinel['name']}/#{sentinel['database']}",
             sentinels: sentinel['nodes'].map { _1.transform_keys(&:to_sym) } }
         else
           { url: CONFIG['urls'].first }
         end
RECORDS = IO.new(3, 'w')
Redis.silence_deprecations = true
Sidekiq.logger.level = Logger::WARN

def now
  (Time.now.to_f * 1000).to_i
end

def record(error: '', **call)
  RECORDS.syswrite("#{JSON.generate({ from: now, **call, error: error[0, 160], to: now })}\n")
end

def complain(text)
  warn text
  record(op: 'complaint', error: text.to_s)
end

# Records each attempt of a producer to add a job and each failed pop, including those that redis-rb hides by resending
# the command.
module CallRecorder
  def write(command)
    job = Thread.current[:adding]
    call = case command.first
           when :brpop then { op: 'claim', from: now }
           when :lpush, :zadd then job && { op: 'add', from: now, job: job }
           end
    (@unanswered ||= []) << call
    super
  end

  def read
    reply = super
    call = @unanswered.shift
    if call && reply.is_a?(Redis::CommandError)
      record(**call, error: reply.message)
    elsif call && call[:op] == 'add'
      record(**call)
    end
    reply
  end

  def disconnect
    @unanswered&.compact&.each { |call| record(**call, broken: true) }
    @unanswered = []
    super
  end
end
Redis::Client.prepend(CallRecorder)

class PlannedFailure < StandardError; end

# Tells a job how often it has failed.
class AttemptMiddleware
  def call(worker, job, _queue)
    worker.failures = job.fetch('retry_count', -1) + 1
    yield
  end
end

class RecordedJob
  include Sidekiq::Worker
  attr_accessor :failures

  sidekiq_retry_in { 1 }

  def perform(job, fails, bytes, payload)
    return record(op: 'claim') if payload.size != bytes
    return record(op: 'claim', job: job) if failures >= fails

    record(op: 'fail', job: job)
    raise PlannedFailure
  end
end

# Hands the jobs to all producers.
class Plan
  def initialize
    @jobs = CONFIG.fetch('plan', [])
    @repeating = CONFIG['repeat']
    @taken = -1
    @lock = Mutex.new
  end

  # Returns nil when the producers are to stop.
  def next_job
    taken = @lock.synchronize { @taken += 1 }
    return if taken >= @jobs.size && !@repeating

    index = taken % @jobs.size
    @jobs[index].merge('id' => @jobs[index]['id'] + taken - index)
  end

  def repeat_until_input_ends
    $stdin.read
    @repeating = false
  end
end

def add(job)
  Thread.current[:adding] = job['id']
  due = job['dueMs'].positive? ? job['dueMs'] : now + job['delayMs']
  # A time in the past enqueues the job at once.
  RecordedJob.perform_at(due / 1000.0, job['id'], job['fails'], job['bytes'], 'x' * job['bytes'])
rescue StandardError => e
  complain(e.message) # CallRecorder has recorded the call, if it was sent
end

def produce(plan)
  loop do
    sleep(2 * CONFIG['pauseMs'] * rand / 1000)
    job = plan.next_job
    break unless job

    add(job)
  end
end

def run_producers
  plan = Plan.new
  Thread.new { plan.repeat_until_input_ends }
  Array.new(PRODUCERS) { Thread.new { produce(plan) } }.each(&:join)
  record(op: 'stopped')
end

Sidekiq.configure_server do |config|
  config.redis = { **SERVER, size: PRODUCERS + CONFIG['workers'] + 5 } # Sidekiq's default, and one for each producer
  config.options[:poll_interval_average] = 1 if CONFIG['scheduler']
  config.server_middleware { |chain| chain.add AttemptMiddleware }
  config.error_handlers.replace([->(e, _context) { complain(e.message) unless e.is_a?(PlannedFailure) }])
  # Some failures, such as that of a heartbeat, are only logged.
  config.log_formatter = lambda do |level, time, _name, text|
    record(op: 'complaint', error: text.to_s) unless level == 'WARN'
    "#{time} #{level}: #{text}\n"
  end
  config.on(:startup) { Thread.new { run_producers } }
end

unless Sidekiq.server?
  Sidekiq.redis = { **SERVER, size: PRODUCERS }
  run_producers
  sleep
end
