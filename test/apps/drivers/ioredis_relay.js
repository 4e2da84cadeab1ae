// ioredis as a relay: it makes each call that it reads from its standard input. See doc.go for input and output.
const fs = require('fs');
const readline = require('readline');
const { Redis } = require('ioredis');

const { urls, scripts } = JSON.parse(fs.readFileSync(process.env.CONFIG));

function connect(url) {
  const redis = new Redis(url).on('error', e => console.error(new Date(), url, e.message));
  for (const [name, lua] of Object.entries(scripts)) redis.defineCommand(`script_${name}`, { numberOfKeys: 1, lua });
  return redis;
}

const methods = {
  setex: (redis, key, value, seconds) => redis.set(key, value, 'EX', seconds),
  setnx: async (redis, key, value, ms) => await redis.set(key, value, 'PX', ms, 'NX') ? 1 : 0,
  get: (redis, key) => redis.get(key),
  hset: (redis, key, field, value) => redis.hset(key, field, value),
  hget: (redis, key, field) => redis.hget(key, field),
  expire: (redis, key, seconds) => redis.expire(key, seconds),
  del: (redis, key) => redis.del(key),
  script: (redis, key, name, ...args) => redis[`script_${name}`](key, ...args),
};

async function main() {
  const clients = urls.map(connect);
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const { node, method, key, args } = JSON.parse(line);
    let result;
    try {
      result = { reply: `${await methods[method](clients[node], key, ...args ?? []) ?? ''}` };
    } catch (e) {
      result = { error: e.message.slice(0, 160), broken: e.name !== 'ReplyError' };
    }
    fs.writeSync(3, JSON.stringify({ op: 'relayed', ...result }) + '\n');
  }
  process.exit();
}

main();
