# Sidekiq's producers (when run by ruby) and workers (when required by sidekiq); see doc.go.
require 'sidekiq'

CLIENTS = Integer(ENV['CLIENTS'])
LEDGER = File.open(ENV['LEDGER'], 'a')
REDIS = { url: "redis://127.0.0.1:#{ENV['PORT']}/#{ENV['DB']}" }.freeze
Redis.silence_deprecations = true
Sidekiq.logger.level = Logger::ERROR

def record(event, text)
  LEDGER.syswrite("#{event} #{text.to_s.tr("\n", ' ')}\n")
end

class PlannedFailure < StandardError; end

# Tells a job whether it has been attempted before.
class AttemptMiddleware
  def call(worker, job, _queue)
    worker.retried = job.key?('retry_count')
    yield
  end
end

class LedgerJob
  include Sidekiq::Worker
  attr_accessor :retried

  sidekiq_options retry: 1
  sidekiq_retry_in { 1 }

  def perform(id, fails, bytes, payload)
    return record('error', 'a job has lost its payload') if payload.size != bytes
    return record('done', id) if fails.zero? || retried

    record('failed', id)
    raise PlannedFailure
  end
end

def produce(plan)
  while (line = plan.pop)
    id, delay, due, fails, bytes = line.split.map(&:to_i)
    at = due.positive? ? due / 1000.0 : Time.now.to_f + delay / 1000.0
    begin
      LedgerJob.perform_at(at, id, fails, bytes, 'x' * bytes) # a time in the past enqueues it at once
      record('added', id)
    rescue StandardError => e
      record('error', e.message)
    end
  end
end

Sidekiq.configure_server do |config|
  config.redis = REDIS
  config.options[:poll_interval_average] = 1
  config.server_middleware { |chain| chain.add AttemptMiddleware }
  config.error_handlers.replace([->(e, _context) { record('error', e.message) unless e.is_a?(PlannedFailure) }])
  # Some failures, such as that of a heartbeat, are only logged.
  config.log_formatter = ->(_level, _time, _name, text) { record('error', text).then { "#{text}\n" } }
end

unless Sidekiq.server?
  Sidekiq.redis = REDIS.merge(size: CLIENTS)
  plan = Queue.new(File.readlines(ENV['PLAN'])).close
  Array.new(CLIENTS) { Thread.new { produce(plan) } }.each(&:join)
end
