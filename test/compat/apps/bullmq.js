// BullMQ with its usual prefix, on database 1 of the node at a port: jobs with priorities and delays, one that fails twice, one that repeats,
// and a flow. Every job must be done. Usage: node bullmq.js PORT JOBS [FILE]: as long as there is such a file more jobs come
const assert = require('assert');
const { existsSync } = require('fs');
const { Queue, Worker, FlowProducer } = require('bullmq');

const [port, n] = process.argv.slice(2, 4).map(Number), file = process.argv[4];
const connection = { host: '127.0.0.1', port, db: 1, maxRetriesPerRequest: null };
const sleep = ms => new Promise(done => setTimeout(done, ms));

// again repeats what a client may send again: see "Errors" in docs/guarantees.md.
async function again(f) {
  for (;;) {
    try { return await f(); } catch (e) { if (!/^(NOREPLICAS|TRYAGAIN|CLUSTERDOWN|UNCERTAIN)/.test(e.message)) throw e; }
    await sleep(100);
  }
}

(async () => {
  const queue = new Queue('mail', { connection }), flow = new FlowProducer({ connection });
  const done = new Map(), errors = new Map();
  const worker = new Worker('mail', async job => {
    if (job.name === 'fails' && job.attemptsMade < 2) throw new Error('once more');
    done.set(job.id, job.name);
    return job.data.i;
  }, { connection, concurrency: 10, lockDuration: 5000, stalledInterval: 2000, maxStalledCount: 100 });
  for (const x of [queue, flow, worker]) x.on('error', e => errors.set(e.message.slice(0, 60), (errors.get(e.message.slice(0, 60)) || 0) + 1));

  const ids = [];
  for (let i = 0; i < n || file && existsSync(file); i++) {
    const opts = { jobId: 'job-' + i, priority: i % 10 ? 0 : 1 + i % 7, delay: i % 25 ? 0 : 300, attempts: 10 };
    ids.push((await again(() => queue.add('job', { i }, opts))).id);
  }
  ids.push((await again(() => queue.add('fails', {}, { jobId: 'fails', attempts: 10, backoff: { type: 'fixed', delay: 100 } }))).id);
  await again(() => queue.upsertJobScheduler('every', { every: 500 }, { name: 'tick' }));
  const children = [1, 2].map(i => ({ name: 'child', queueName: 'mail', data: { i }, opts: { attempts: 10 } }));
  const tree = await again(() => flow.add({ name: 'parent', queueName: 'mail', data: {}, children, opts: { attempts: 10 } }));
  ids.push(tree.job.id);

  const missing = () => ids.filter(id => !done.has(id));
  for (let t = 0; t < 900 && (missing().length || [...done.values()].filter(name => name === 'tick').length < 2); t++) await sleep(100);
  assert.deepEqual(missing(), [], 'jobs that were never done');
  assert.deepEqual(Object.values(await again(() => tree.job.getChildrenValues())).sort(), [1, 2]);
  await again(() => queue.removeJobScheduler('every'));
  console.log(`BullMQ: ${ids.length} jobs`, errors.size ? 'after errors: ' + JSON.stringify([...errors]) : '');
  process.exit(0);
})().catch(e => { console.log(e); process.exit(1); });
