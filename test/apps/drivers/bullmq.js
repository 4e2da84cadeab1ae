// BullMQ's producers and workers. Each has connections of its own. See doc.go for the input and the output.
const assert = require('assert');
const fs = require('fs');
const { FlowProducer, Queue, Worker } = require('bullmq');
const { Redis } = require('ioredis');
const { setTimeout: sleep } = require('timers/promises');

const { urls, producers, workers, pauseMs, plan = [], repeat, resilient, flows, sentinel } =
  JSON.parse(fs.readFileSync(process.env.CONFIG));
const PLANNED = 'planned failure';
const RESILIENT_JOB = { attempts: 10 };
const RESILIENT_WORKER = { concurrency: 10, lockDuration: 5000, stalledInterval: 2000, maxStalledCount: 100 };

function record(call) {
  const now = Date.now();
  fs.writeSync(3, JSON.stringify({ from: now, ...call, error: call.error?.slice(0, 160), to: now }) + '\n');
}

function complain(node, error) {
  console.error(new Date(), `node ${node}:`, error.message);
  record({ op: 'complaint', node, error: error.message });
}

// connect returns a connection that records each failed attempt at a script, including those that ioredis hides by
// resending the command after a reconnect. describe gives the purpose and the job of a script from its arguments.
function connect(node, describe) {
  const server = !sentinel ? urls[node] : {
    name: sentinel.name, sentinels: sentinel.nodes, db: sentinel.database,
    failoverDetector: true, sentinelCommandTimeout: sentinel.timeoutMs,
  };
  const redis = new Redis(server, { maxRetriesPerRequest: null }).on('error', e => complain(node, e));
  const send = redis.sendCommand, written = new WeakMap();
  redis.sendCommand = function (command, stream) {
    if (this.status === 'ready' && command.name.startsWith('eval')) {
      if (written.has(command)) {
        record({ ...written.get(command), broken: true });
      } else {
        command.promise.catch(e => e.message.startsWith('NOSCRIPT') || record({ ...written.get(command), error: e.message }));
      }
      written.set(command, { node, from: Date.now(), ...describe(command.args) });
    }
    return send.call(this, command, stream);
  };
  return redis;
}

// again repeats a call after the errors that pass: see "Errors" in docs/guarantees.md. Any other ends the driver.
async function again(call) {
  for (;;) {
    try {
      return await call();
    } catch (e) {
      if (!/^(NOREPLICAS|TRYAGAIN|CLUSTERDOWN|UNCERTAIN)/.test(e.message)) throw e;
    }
    await sleep(100);
  }
}

let taken = 0, repeating = repeat;
process.stdin.on('end', () => { repeating = false; }).resume();

// nextJob returns nothing when the producers are to stop.
function nextJob() {
  if (taken >= plan.length && !repeating) return undefined;
  const index = taken % plan.length, job = { ...plan[index], id: plan[index].id + taken - index };
  taken++;
  return job;
}

function add(queue, { id, bytes, fails, delayMs, dueMs, priority, backoffMs }) {
  const options = { delay: dueMs ? Math.max(0, dueMs - Date.now()) : delayMs, attempts: 1 + fails, removeOnComplete: 1000 };
  if (priority) options.priority = priority;
  if (backoffMs) options.backoff = { type: 'fixed', delay: backoffMs };
  const data = { job: id, fails, bytes, payload: 'x'.repeat(bytes) };
  if (!resilient) return queue.add('job', data, options);
  return again(() => queue.add('job', data, { ...options, ...RESILIENT_JOB, jobId: `job-${id}`, removeOnComplete: false }));
}

async function produce(node) {
  let job;
  const connection = connect(node, () => ({ op: 'add', job: job?.id }));
  const queue = new Queue('jobs', { connection }).on('error', e => complain(node, e));
  for (;;) {
    if (pauseMs) await sleep(2 * pauseMs * Math.random());
    job = nextJob();
    if (!job) return;
    const from = Date.now();
    try {
      const { id } = await add(queue, job);
      record({ op: 'add', node, from, job: job.id, number: id });
    } catch (e) {
      if (resilient) throw e;
      complain(node, e);
    }
  }
}

const runs = { tick: 0, child: 0, parent: 0 }; // of the jobs that runFlows adds, by name

function work(node) {
  let job;
  const connection = connect(node, args => {
    if (args.includes('completed') || args.includes('failed')) return { op: 'finish', job };
    return { op: args.includes('bull:jobs:stalled-check') ? 'other' : 'claim' };
  });
  async function perform({ id, name, data, attemptsMade }) {
    if (name in runs) {
      runs[name]++;
      return data.result;
    }
    job = data?.payload?.length === data?.bytes ? data?.job : undefined;
    if (job && attemptsMade < data.fails) {
      record({ op: 'fail', node, job, number: id });
      throw new Error(PLANNED);
    }
    record({ op: 'claim', node, job, number: id });
  }
  new Worker('jobs', perform, { connection, ...(resilient && RESILIENT_WORKER) })
    .on('error', e => complain(node, e))
    .on('stalled', () => complain(node, new Error('a job stalled')))
    .on('failed', (_, e) => e.message === PLANNED || complain(node, e));
}

// runFlows waits until this process's workers have run a repeating job twice, and a parent that has its children's results.
async function runFlows(node) {
  const connection = connect(node, () => ({ op: 'other' }));
  const queue = new Queue('jobs', { connection }).on('error', e => complain(node, e));
  const flow = new FlowProducer({ connection }).on('error', e => complain(node, e));
  await again(() => queue.upsertJobScheduler('every', { every: 500 }, { name: 'tick' }));
  const children = [1, 2].map(result => ({ name: 'child', queueName: 'jobs', data: { result }, opts: RESILIENT_JOB }));
  const tree = await again(() => flow.add({ name: 'parent', queueName: 'jobs', data: {}, children, opts: RESILIENT_JOB }));
  while (runs.parent < 1 || runs.tick < 2) await sleep(100);
  assert.deepEqual(Object.values(await again(() => tree.job.getChildrenValues())).sort(), [1, 2]);
  await again(() => queue.removeJobScheduler('every'));
}

async function main() {
  const nodesOf = clients => urls.flatMap((_, node) => Array(clients).fill(node));
  nodesOf(workers).forEach(work);
  await Promise.all(nodesOf(producers).map(produce));
  if (flows) await runFlows(0);
  record({ op: 'stopped' });
}

main(); // Node.js exits if it fails
