// BullMQ's producers and workers; see doc.go. Each has connections of its own.
const fs = require('fs');
const { Queue, Worker } = require('bullmq');

const { PORT, DB, CLIENTS, PLAN, LEDGER } = process.env;
const connection = { host: '127.0.0.1', port: Number(PORT), db: Number(DB), maxRetriesPerRequest: null };
const ledger = fs.openSync(LEDGER, 'a');
const record = (event, text) => fs.writeSync(ledger, `${event} ${String(text).replaceAll('\n', ' ')}\n`);
const recordError = e => record('error', e.message);
const clients = f => Array.from({ length: Number(CLIENTS) }, f);

async function produce(plan) {
  const queue = new Queue('jobs', { connection }).on('error', recordError);
  for (const line of plan) {
    const [id, delay, due, fails, bytes] = line.split(' ').map(Number);
    const options = { delay: due ? Math.max(0, due - Date.now()) : delay, attempts: 1 + fails, removeOnComplete: 1000 };
    await queue.add('job', { id, fails, bytes, payload: 'x'.repeat(bytes) }, options).then(() => record('added', id), recordError);
  }
  await queue.close();
}

async function perform({ data, attemptsMade }) {
  if (data.payload?.length !== data.bytes) return record('error', 'a job has lost its payload');
  if (data.fails && attemptsMade === 0) {
    record('failed', data.id);
    throw new Error('planned failure');
  }
  record('done', data.id);
}

if (process.argv[2] === 'produce') {
  const plan = fs.readFileSync(PLAN, 'utf8').split('\n').filter(Boolean).values(); // one iterator for all producers
  clients(() => produce(plan));
} else {
  clients(() => new Worker('jobs', perform, { connection })
    .on('error', recordError)
    .on('stalled', () => record('error', 'a job stalled'))
    .on('failed', (job, e) => e.message === 'planned failure' || recordError(e)));
}
