// BullMQ's producers and workers, with its default options. See driver.go for the input and the output.
const { Queue, Worker } = require('bullmq');
const { Redis } = require('ioredis');
const { setTimeout: sleep } = require('timers/promises');

const { urls, clients, pauseMs } = JSON.parse(process.env.CONFIG);
const record = call => console.log(JSON.stringify({ ...call, to: Date.now() }));
const ignore = () => {}; // for errors that connect() has recorded

// connect returns a connection that records each failed attempt at a script, including those that ioredis hides by
// resending the command after a reconnect. describe gives the purpose and the job of a script from its arguments.
function connect(node, describe) {
  const redis = new Redis(urls[node], { maxRetriesPerRequest: null }).on('error', ignore);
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

let lastJob = 0, producing = true;
process.stdin.on('end', () => { producing = false; }).resume();

async function produce(node) {
  let job;
  const queue = new Queue('jobs', { connection: connect(node, () => ({ op: 'add', job })) }).on('error', ignore);
  while (await sleep(2 * pauseMs * Math.random()), producing) {
    const from = Date.now();
    job = ++lastJob;
    await queue.add('job', { job }, { removeOnComplete: 1000 })
      .then(({ id }) => record({ op: 'add', node, from, job, number: id }), ignore);
  }
}

function work(node) {
  let job;
  const connection = connect(node, args => {
    if (args.includes('completed') || args.includes('failed')) return { op: 'finish', job };
    return { op: args.includes('bull:jobs:stalled-check') ? 'other' : 'claim' };
  });
  new Worker('jobs', async ({ id, data }) => {
    job = data?.job;
    record({ op: 'claim', node, from: Date.now(), job, number: id });
  }, { connection }).on('error', e => console.error(new Date(), `node ${node}:`, e.message));
}

const nodes = urls.flatMap((_, node) => Array(clients).fill(node));
nodes.forEach(work);
Promise.all(nodes.map(produce)).then(() => record({ op: 'stopped' }));
