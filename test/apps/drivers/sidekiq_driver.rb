# Sidekiq's producers and workers, with its default options. See driver.go for the input and the output. A Sidekiq
# process has one URL, so all its clients use the first.
require 'json'
require 'sidekiq'

CONFIG = JSON.parse(ENV['CONFIG'])
PRODUCERS = CONFIG['clients'] * CONFIG['urls'].size
RECORDS = $stdout.dup
$stdout.reopen($stderr)
Redis.silence_deprecations = true
Sidekiq.logger.level = Logger::WARN

def now
  (Time.now.to_f * 1000).to_i
end

def record(**call)
  RECORDS.syswrite("#{JSON.generate({ from: now, **call, to: now })}\n")
end

# Records each attempt to push a job and each failed pop, including those that redis-rb hides by resending the command.
module CallRecorder
  def write(command)
    call = case command.first
           when :brpop then { op: 'claim', from: now }
           when :lpush then { op: 'add', from: now, job: JSON.parse(command.flatten.last)['args'].first }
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

class RecordedJob
  include Sidekiq::Worker

  def perform(job)
    record(op: 'claim', job: job)
  end
end

def add(job)
  RecordedJob.perform_async(job)
rescue Redis::BaseError
  # CallRecorder has recorded it, if it was sent.
end

def produce
  producing = true
  last = 0
  numbering = Mutex.new
  producers = Array.new(PRODUCERS) do
    Thread.new do
      add(numbering.synchronize { last += 1 }) while sleep(2 * CONFIG['pauseMs'] * rand / 1000) && producing
    end
  end
  $stdin.read
  producing = false
  producers.each(&:join)
  record(op: 'stopped')
end

Sidekiq.configure_server do |config|
  config.redis = { url: CONFIG['urls'].first, size: 2 * PRODUCERS }
  config.on(:startup) { Thread.new { produce } }
end
