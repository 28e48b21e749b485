// `npm run test:long -- volumes`: a client adds rows to PostgreSQL throughout restarts of edges and runtimes, a
// partition, an update, a lasting stop and a broken update. It fails if a confirmed row is lost, or a public block has
// the password.

import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { NetworkEdge } from '../../client/network/network-profile.ts'
import { password } from '../e2e/container-image.ts'
import { ran, until } from '../harness/processes.ts'
import { fetchSite } from '../harness/visitor.ts'
import { enterPrivateNetwork } from '../private-network.ts'
import { log, openCities, openOwnerFolder } from './machines.ts'
import { writePostgresImage } from './postgres-image.ts'
import { openServers } from './servers.ts'
import { deadlineMs, Shop } from './shop.ts'

enterPrivateNetwork()

await using stack = new AsyncDisposableStack()
const folder = await openOwnerFolder(stack)
await writePostgresImage(folder)
const bed = await openCities(stack)
const network = await openServers(stack, folder, bed, { hosting: { run: 'on' } })
const shop = stack.use(new Shop(folder, network.edges))
const deploy = (...variables: string[]) => shop.deploy('health: /', ...variables)

async function untilCaughtUp(former: NetworkEdge): Promise<void> {
  const { at } = (await shop.stateAt(await shop.writer()))!.snapshot!
  await until('the former writer has the copy of its successor', deadlineMs, async () => {
    return ((await shop.stateAt(former))?.snapshot?.at ?? 0) >= at || undefined
  })
}

const steps: Readonly<Record<string, () => Promise<void>>> = {
  async 'the first deployment'() {
    const { code, stderr } = await deploy()
    assert.equal(code, 0, stderr)
    shop.startClient()
  },
  async 'a restart of each edge and its runtime'() {
    const [writer, startedAt] = [await shop.writer(), await shop.databaseStart()]
    for (const edge of [...network.edges.filter(edge => edge !== writer), writer]) {
      await network.restartRuntime(edge)
      await network.stop(edge)
      await network.start(edge)
    }
    assert.deepEqual([await shop.writer(), await shop.databaseStart()], [writer, startedAt])
  },
  async 'a command in a terminal'() {
    const command = shop.words('exec', 'shop', '-it', '--', 'sh').join(' ')
    const keys = `(sleep 20; printf 'tty; stty size; exit 5\\r'; sleep 5)`
    const typing = `${keys} | script -qec 'stty rows 31 cols 97; ${command}' /dev/null`
    const { code, stdout } = await ran('sh', ['-c', typing])
    assert.match(stdout, /\/dev\/pts\/\d+\s+31 97\s/)
    assert.equal(code, 5)
  },
  async 'a partition'() {
    const writer = await shop.writer()
    await bed.partition([[writer.number]])
    await shop.writer(writer)
    await shop.untilConfirmed(10)
    await bed.heal()
    await untilCaughtUp(writer)
  },
  async 'an update'() {
    const { code, stderr } = await deploy('VERSION=2')
    assert.equal(code, 0, stderr)
  },
  async 'a lasting stop'() {
    const writer = await shop.writer()
    await network.stop(writer)
    const successor = await shop.writer(writer)
    await shop.untilConfirmed(5)
    // Its database has been running all the time.
    await network.start(writer)
    await untilCaughtUp(writer)
    assert.equal(await shop.writer(), successor)
  },
  async 'a broken update'() {
    const { code, stderr } = await deploy('START=postgres')
    assert.match(stderr, /db exited with code 1.*"root" execution of the PostgreSQL server/s)
    assert.notEqual(code, 0)
  },
  async 'a search for the password'() {
    const writer = await shop.writer()
    const { root } = (await shop.stateAt(writer))!
    const { body } = await fetchSite(writer, writer.address, `/ipfs/${root}?format=car`)
    assert.deepEqual([body.includes('_app.json'), body.includes(password)], [true, false])
  },
}

try {
  for (const [name, step] of Object.entries(steps)) {
    await step()
    await shop.untilConfirmed(5)
    assert.deepEqual(await shop.lostRows(), [], name)
    log(`after ${name}: ${shop.rows.length} rows are confirmed, and none is lost`)
  }
} catch (error) {
  for (const file of network.walletFiles)
    console.error(await readFile(join(dirname(file), 'edge.log'), 'utf8'))
  console.error((await ran('env', shop.words('logs', 'shop'))).stdout)
  throw error
}
