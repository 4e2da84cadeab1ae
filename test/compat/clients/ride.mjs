// A client of ride.sh, with the library's own settings. Arguments: package, host:port, plain or cluster.
import { setTimeout as sleep } from 'node:timers/promises'

const [name, address, mode] = process.argv.slice(2)
const [host, port] = address.split(':')
const library = await import(name), url = 'redis://' + address
const c = name.startsWith('ioredis')
  ? mode === 'cluster' ? new library.Cluster([{ host, port: +port }]) : new library.Redis({ host, port: +port })
  : mode === 'cluster' ? library.createCluster({ rootNodes: [{ url }] }) : library.createClient({ url })
c.on('error', () => {}) // of connections: only operations count
if (!name.startsWith('ioredis')) await c.connect()

const within = answer => new Promise((resolve, reject) => {
  const timer = setTimeout(reject, 10000, new Error('no answer within 10 s'))
  answer.then(resolve, reject).finally(() => clearTimeout(timer))
})
let going = true, turn = 0, failed = 0
process.on('SIGTERM', () => { going = false })
for (; going; turn++, await sleep(20)) {
  const key = `${name}:${mode}:${turn % 500}`
  try {
    await within(c.set(key, `${turn}`))
    const got = await within(c.get(key))
    if (got !== `${turn}`) throw new Error(`${key} is ${got}, want ${turn}`)
  } catch (e) {
    if (failed++ < 5) console.log(new Date().toTimeString().slice(0, 8), `${e}`)
  }
}
console.log(`${failed} of ${turn} failed`)
process.exit(failed > 0 || turn === 0 ? 1 : 0)
