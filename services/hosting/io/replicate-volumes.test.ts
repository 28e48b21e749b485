// Machines with real disks and a real channel. What release 42b76520 stored is made as that release made it.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { chown, mkdir, mkdtemp, readdir, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import { delay, realClock } from '../../../base/io/clock.ts'
import { TestEdges } from '../../../overlay/io/testing-channel.ts'
import type { Host } from '../../host.ts'
import { ann, bob, TestNetwork } from '../../testing-host.ts'
import type { Deployment, Running } from '../deployment.ts'
import { diskProblem } from './loop-disk.ts'
import { firstUser } from './podman.ts'
import { Volumes } from './replicate-volumes.ts'
import { decryptArchive, encryptArchive } from './volume-archive.ts'
import { receiveVolumes, sendVolumes } from './volume-backup.ts'

const skip = (await diskProblem('btrfs')) ?? false
const key = new Uint8Array(32).fill(7)
const bytesMax = 8 * 1024 ** 2
const dayMs = 86_400_000

async function until(isDone: () => unknown): Promise<void> {
  for (const signal = AbortSignal.timeout(120_000); !isDone(); await delay(50)) signal.throwIfAborted()
}

/** `prepare` fills the folder of a machine before its first start. */
async function openMachines(t: TestContext, count: number, prepare?: (folder: string) => Promise<void>) {
  const stack = new AsyncDisposableStack()
  t.after(() => stack.disposeAsync())
  const root = await mkdtemp(join(tmpdir(), 'inxt-volumes-'))
  stack.defer(() => rm(root, { recursive: true }))
  const network = new TestNetwork()
  network.owners.set('app', ann)
  const edges = stack.use(new TestEdges())
  const all = []
  for (let i = 0; i < count; i++) all.push(await edges.add())
  const application = { machines: all.map(({ peer }) => peer), services: [{ volumes: [{ name: 'data' }] }] }
  const machines = all.map(async ({ peer: self, channel }, i) => {
    const folder = join(root, `${i}`)
    await prepare?.(folder)
    const settings = { 'hosting.volumeBytesMax': bytesMax }
    const host: Host = network.start(i + 1, { settings, peers: { self, channel, open: () => key } })
    const volumesFolder = join(folder, 'store')
    const removeVolumes = async (names: readonly string[]): Promise<void> => {
      for (const name of names) await rm(join(volumesFolder, name), { recursive: true })
    }
    const withClock = Object.create(host, { clock: { value: realClock } })
    const volumes = await Volumes.open(withClock, { volumesFolder, removeVolumes }, join(folder, 'volumes'))
    stack.defer(() => volumes.closeAll())
    await host.tenures.endMigration()
    const deployment = { name: 'app', tenure: host.tenures.keyOf('app'), application } as unknown as Running
    const replica = await volumes.open(deployment)
    replica.follow(deployment.application)
    /** Takes the lease, and returns the folder of the volume. */
    const take = async (): Promise<string> => {
      replica.isAble = true
      await until(() => replica.holds)
      await replica.take()
      return volumes.of(deployment.tenure).disk.volume('data', async path => {
        await mkdir(path)
        await chown(path, firstUser, firstUser)
      })
    }
    return { folder, host, volumes, deployment, replica, take }
  })
  return { network, machines: await Promise.all(machines) }
}

async function exported(volumes: Volumes, deployment: Deployment): Promise<Buffer> {
  let archive = Buffer.alloc(0)
  await volumes.export(deployment, 'data', async parts => void (archive = await buffer(parts)))
  return archive
}

test('a volume has a quota, and moves with all that was written', { skip }, async t => {
  const { machines, network } = await openMachines(t, 2)
  const [first, second] = [machines[0]!, machines[1]!]
  const folder = await first.take()
  for (const text of ['one row', 'two rows']) {
    await writeFile(join(folder, 'rows'), text)
    await first.replica.barrier()()
    assert.equal(second.replica.head!.id, first.replica.head!.id)
  }
  const { head } = first.replica
  await first.replica.barrier()()
  assert.equal(first.replica.head, head, 'nothing is copied without a change')
  await assert.rejects(writeFile(join(folder, 'large'), Buffer.alloc(2 * bytesMax)), { errno: -122 }) // EDQUOT
  await rm(join(folder, 'large'))
  const archive = await exported(first.volumes, first.deployment)
  const importing = (bytes: Buffer) =>
    first.volumes.import(first.deployment, 'data', Readable.from([bytes]), whileStopped => whileStopped())
  await writeFile(join(folder, 'rows'), 'three rows')
  await assert.rejects(importing(Buffer.alloc(2000, 'no archive')), /data is unchanged/)
  assert.equal(await readFile(join(folder, 'rows'), 'utf8'), 'three rows')
  // The names in an archive that a person has made need not begin with `./`.
  await importing(execFileSync('tar', ['-C', folder, '--owner=0', '--group=0', '-cf', '-', 'rows']))
  assert.equal(await readFile(join(folder, 'rows'), 'utf8'), 'three rows')
  await importing(archive)
  await writeFile(join(folder, 'last'), 'unconfirmed')
  await symlink('/', join(folder, '../link'))
  first.replica.isAble = false
  first.replica.leave()
  const moved = await second.take()
  assert.equal(await readFile(join(moved, 'rows'), 'utf8'), 'two rows')
  assert.deepEqual(await readdir(moved), ['last', 'rows'])
  await assert.rejects(first.replica.barrier()(), /lost the lease/)
  await assert.rejects(
    second.volumes.of(second.deployment.tenure).disk.volume('link', assert.fail),
    /damaged/,
  )
  assert.deepEqual(network.errors, [])
})

test('a machine that is restored from a backup runs its volumes alone', { skip }, async t => {
  const old = (await openMachines(t, 1)).machines[0]!
  await writeFile(join(await old.take(), 'rows'), 'in no copy')
  const { machines, network } = await openMachines(t, 1, async folder => {
    let bytes = Buffer.alloc(0)
    const from = join(old.folder, 'volumes', old.deployment.tenure)
    const copy = await sendVolumes(from, async parts => void (bytes = await buffer(parts)))
    await receiveVolumes(join(folder, 'volumes', 'app'), copy!, Readable.from([bytes]), bytesMax)
  })
  assert.equal(await readFile(join(await machines[0]!.take(), 'rows'), 'utf8'), 'in no copy')
  assert.deepEqual(network.errors, [])
})

for (const isOwn of [false, true])
  test(`${isOwn ? 'a volume' : 'an archive'} of the release opens, and stays with its owner`, {
    skip,
  }, async t => {
    const { machines, network } = await openMachines(t, 1, async folder => {
      const [stored, own] = [join(folder, 'volumes', 'app'), join(folder, 'store', 'app.data', '_data')]
      for (const path of [stored, own]) await mkdir(path, { recursive: true })
      await writeFile(join(own, 'rows'), 'archived')
      execFileSync('tar', ['-C', own, '--owner=999', '--group=999', '-cf', join(stored, 'data.tar'), '.'])
      await writeFile(join(own, 'rows'), 'written later')
      await chown(join(own, 'rows'), firstUser + 999, firstUser + 999)
      const snapshot = {
        at: 1,
        hashes: { data: await encryptArchive(join(stored, 'data.tar'), key, stored) },
      }
      await writeFile(join(stored, 'state.json'), JSON.stringify({ version: 1, snapshot, isOwn }))
    })
    const { folder, host, volumes, deployment, take } = machines[0]!
    const rows = join(await take(), 'rows')
    assert.equal(await readFile(rows, 'utf8'), isOwn ? 'written later' : 'archived')
    assert.equal((await stat(rows)).uid, firstUser + 999)
    assert.deepEqual(await readdir(join(folder, 'store')), [])

    volumes.offerEarlier(deployment)
    await until(() => volumes.snapshotOf('app')?.hashes['data'])
    await writeFile(
      join(folder, 'offered'),
      volumes.readEarlier('app', volumes.snapshotOf('app')!.hashes['data']!)!,
    )
    await decryptArchive(join(folder, 'offered'), key, join(folder, 'tar'), bytesMax)
    assert.deepEqual(execFileSync('tar', ['-xOf', join(folder, 'tar'), './rows']), await readFile(rows))

    if (!isOwn) {
      const next = (await openMachines(t, 1)).machines[0]!
      const server = createServer(({ url }, response) =>
        Readable.from(volumes.readEarlier('app', basename(url!))!).pipe(response),
      )
      await once(server.listen(0, '127.0.0.1'), 'listening')
      t.after(() => server.close())
      const { port: httpPort } = server.address() as AddressInfo
      const holder = { address: '127.0.0.1', httpPort, snapshot: volumes.snapshotOf('app')! }
      assert.ok(await next.volumes.followEarlier(next.deployment, [holder]))
      assert.equal(await readFile(join(await next.take(), 'rows'), 'utf8'), 'archived')
    }

    network.owners.set('app', bob)
    assert.equal(volumes.snapshotOf(host.tenures.keyOf('app')), undefined)
    await volumes.close('app')
    for (const days of [1, 6, 2]) {
      assert.ok(existsSync(join(folder, 'volumes', 'app')))
      await network.pass(days * dayMs, dayMs)
      await volumes.clean(new Set([host.tenures.keyOf('app')]))
    }
    assert.deepEqual(await readdir(join(folder, 'volumes')), [])
  })
