// One ioredis client that increments a counter at the master that Sentinel names. See doc.go for the input and the output.
const fs = require('fs');
const { Redis } = require('ioredis');
const { setTimeout: sleep } = require('timers/promises');

const { sentinel, counter, pauseMs } = JSON.parse(fs.readFileSync(process.env.CONFIG));
const record = call => fs.writeSync(3, JSON.stringify({ ...call, to: Date.now() }) + '\n');

const redis = new Redis({
  name: sentinel.name, sentinels: sentinel.nodes, db: sentinel.database,
  failoverDetector: true, sentinelCommandTimeout: sentinel.timeoutMs,
}).on('error', e => console.error(new Date(), e.message));

let going = true;
process.stdin.on('end', () => { going = false; }).resume();

async function main() {
  for (; going; await sleep(pauseMs)) {
    const call = { op: 'incr', from: Date.now() };
    try {
      record({ ...call, number: `${await redis.incr(counter)}` });
    } catch (e) {
      record({ ...call, error: e.message.slice(0, 160), broken: e.name !== 'ReplyError' });
    }
  }
  record({ op: 'stopped' });
}

main(); // its connection keeps Node.js running
