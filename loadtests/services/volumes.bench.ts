// What a large volume costs: the time of a write that waits for its copy, and the loss without that wait.
//
//     npm run bench -- volumes [GIGABYTES]
//
// PostgreSQL runs on one of three edges on loopback, and a client adds three rows a second. A
// further file fills its volume to 5 GB, and 1 MB of that file is overwritten each second. The machine is then killed.
// It needs Debian's postgresql, and three times the size of the volume on the disk.

import assert from 'node:assert/strict'
import { until } from '../../test/harness/processes.ts'
import { fetchSite } from '../../test/harness/visitor.ts'
import { enterPrivateNetwork } from '../../test/private-network.ts'
import { log, openOwnerFolder } from '../../test/volumes/machines.ts'
import { writePostgresImage } from '../../test/volumes/postgres-image.ts'
import { openServers } from '../../test/volumes/servers.ts'
import { Shop } from '../../test/volumes/shop.ts'

enterPrivateNetwork()

const megabytes = 1000 * Number(process.argv.slice(2).find(word => Number(word) > 0) ?? 5)
const rowsEach = 40
const file = '$PGDATA/ballast'
const overwrite = `while busybox sleep 1; do
  dd if=/dev/urandom of=${file} bs=1000000 count=1 seek=$((RANDOM % ${megabytes})) conv=notrunc
done < /dev/null > /dev/null 2>&1 &`

await using stack = new AsyncDisposableStack()
const folder = await openOwnerFolder(stack)
await writePostgresImage(folder)
const hosting = { run: 'on', volumeBytesMax: 1e6 * megabytes + 1e9 }
// The relay of a test bed is too slow for gigabytes.
const loopback = {
  hub: '127.0.0.1',
  address: (i: number) => `127.0.1.${i}`,
  inside: () => [],
  async own() {},
}
const network = await openServers(stack, folder, loopback, { hosting })
const shop = stack.use(new Shop(folder, network.edges))

async function deploy(waitForCopy: string): Promise<void> {
  const { code, stderr } = await shop.deploy(`health: /, wait-for-copy: ${waitForCopy}`)
  assert.equal(code, 0, stderr)
}

const medianOf = (times: number[]): number => Math.round(times.sort((a, b) => a - b)[times.length >> 1]!)

/** Returns the median time of requests to the writer that follow each other. */
async function measureRequests(pathOf: (i: number) => string): Promise<number> {
  const times: number[] = []
  for (let i = 1; i <= rowsEach; i++) {
    const askedAt = performance.now()
    const { status } = await fetchSite(writer, 'shop.inxt', pathOf(i))
    assert.equal(status, 200)
    times.push(performance.now() - askedAt)
  }
  return medianOf(times)
}

/** Returns the median time of the client's requests. */
async function measureWrites(): Promise<number> {
  await shop.exec('db', overwrite)
  await shop.untilConfirmed(rowsEach)
  return medianOf(shop.rows.slice(-rowsEach).map(({ tookMs }) => tookMs))
}

await deploy('always')
const writer = await shop.writer()
log(`filling the volume with ${megabytes} MB`)
await shop.exec('db', `dd if=/dev/zero of=${file} bs=1000000 count=${megabytes}`)
await until('all machines have the volume', 3_600_000, async () => {
  const states = await Promise.all(network.edges.map(edge => shop.stateAt(edge)))
  return new Set(states.map(state => state?.snapshot?.at)).size === 1 || undefined
})
const readMs = await measureRequests(i => `/cgi-bin/rows?${i}`)
const loneWriteMs = await measureRequests(i => `/cgi-bin/add?${-i}`)
log(`a read takes ${readMs} ms, and a lone write ${loneWriteMs} ms`)
shop.startClient()
const writeWithWaitMs = await measureWrites()
log(`a write takes ${writeWithWaitMs} ms with the wait`)
await deploy('never')
const writeWithoutWaitMs = await measureWrites()

const ages: number[] = []
for (const end = shop.rows.length + rowsEach; shop.rows.length < end; await shop.untilConfirmed(1)) {
  const states = await Promise.all(
    network.edges.map(edge => (edge === writer ? undefined : shop.stateAt(edge))),
  )
  ages.push(Date.now() - Math.max(...states.map(state => state?.snapshot?.at ?? 0)))
}
assert.equal(await shop.writer(), writer)
const killedAt = performance.now()
process.kill(writer.pid, 'SIGKILL')
await shop.writer(writer)
const seconds = (ms: number): number => Math.round(ms / 100) / 10
const runsAgainAfterS = seconds(performance.now() - killedAt)
const lost = await shop.lostRows()
const figures = {
  gigabytes: megabytes / 1000,
  readMs,
  loneWriteMs,
  writeWithWaitMs,
  writeWithoutWaitMs,
  oldestCopyS: seconds(Math.max(...ages)),
  lostRows: lost.length,
  lostS: seconds(Math.max(0, ...lost.map(({ confirmedAt }) => killedAt - confirmedAt))),
  runsAgainAfterS,
}
console.log(process.argv.includes('--json') ? JSON.stringify(figures) : figures)
