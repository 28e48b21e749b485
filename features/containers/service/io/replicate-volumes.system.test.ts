// Machines with real disks and a real channel. What release 0.2.0 stored is made as that release made it.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import {
  chown,
  mkdir,
  mkdtemp,
  open,
  readdir,
  readFile,
  rm,
  stat,
  statfs,
  symlink,
  writeFile,
} from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import { delay, realClock } from '../../../../base/io/clock.ts'
import { silentLog } from '../../../../base/io/log.ts'
import { TestEdges } from '../../../../overlay/io/testing-channel.ts'
import type { Host } from '../../../../services/host.ts'
import { ann, bob, TestNetwork } from '../../../../services/testing-host.ts'
import type { Deployment, Running } from '../deployment.ts'
import type { DataChange } from '../engine.ts'
import { connectToSocket, createRuntimeClient } from '../privileged/client.ts'
import { firstUser } from '../privileged/container-users.ts'
import { serveOperations } from '../privileged/server.ts'
import { receiveVolumes, sendVolumes } from '../privileged/volume-backup.ts'
import { diskBytesOf } from '../privileged/volume-files.ts'
import { openVolumes } from '../privileged/volume-handlers.ts'
import { volumeOperations } from '../privileged/volume-operations.ts'
import { diskProblem, mountDisk } from './loop-disk.ts'
import { Volumes } from './replicate-volumes.ts'
import { encryptArchive } from './volume-archive.ts'

const skip = (await diskProblem('btrfs')) ?? false
const key = new Uint8Array(32).fill(7)
const bytesMax = 8 * 1024 ** 2
const dayMs = 86_400_000

async function until(isDone: () => unknown): Promise<void> {
  for (const signal = AbortSignal.timeout(120_000); !isDone(); await delay(50)) signal.throwIfAborted()
}

/** `prepare` fills the folder of a machine before its first start. Its runtime has the folder `runtime` in there. */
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
  const application = {
    machines: all.map(({ peer }) => peer),
    services: [{ volumes: [{ name: 'data' }] }],
    volumeKeys: Object.fromEntries(all.map(({ peer }) => [peer, 'sealed'])),
  }
  const machines = all.map(async ({ peer: self, channel }, i) => {
    const folder = join(root, `${i}`)
    await prepare?.(folder)
    const settings = { 'hosting.volumeBytesMax': bytesMax }
    const host: Host = network.start(i + 1, { settings, peers: { self, channel, open: () => key } })
    const volumesFolder = join(folder, 'store')
    const removeVolumes = async (names: readonly string[]): Promise<void> => {
      for (const name of names) await rm(join(volumesFolder, name), { recursive: true })
    }
    const socket = join(root, `${i}.sock`)
    const startRuntime = async () => {
      const part = await openVolumes({ folder: join(folder, 'runtime') }, { volumesFolder, removeVolumes })
      const find = async (name: string) => part.handlers.find(({ operation }) => operation.name === name)
      return { ...part, ...(await serveOperations(socket, find, silentLog)) }
    }
    let served = await startRuntime()
    stack.defer(() => served.close().then(served.unmountAll))
    const runtime = { ...createRuntimeClient(() => connectToSocket(socket)), isChild: false }
    const withClock = Object.create(host, { clock: { value: realClock } })
    const volumes = await Volumes.open(withClock, runtime, join(folder, 'volumes'))
    stack.defer(() => volumes.close(deployment.tenure))
    await host.tenures.endMigration()
    const deployment = { name: 'app', tenure: host.tenures.keyOf('app'), application } as unknown as Running
    const openReplica = async () => {
      const replica = await volumes.open(deployment)
      replica.follow(deployment.application)
      return replica
    }
    const machine = {
      folder,
      host,
      runtime,
      volumes,
      deployment,
      replica: await openReplica(),
      /** Takes the lease, and returns the folder of the volume. */
      async take(): Promise<string> {
        machine.replica.isAble = true
        await until(() => machine.replica.holds)
        await machine.replica.take()
        return served.volumeFolder(deployment.tenure, 'data', async path => {
          await mkdir(path)
          await chown(path, firstUser, firstUser)
        })
      },
      /** Restarts the edge and its runtime. */
      async restart(whileStopped: () => Promise<void>): Promise<void> {
        await volumes.closeAll()
        await served.close()
        await whileStopped()
        served = await startRuntime()
        machine.replica = await openReplica()
      },
    }
    return machine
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
  const importing = (
    bytes: Buffer,
    restart = async (change: DataChange): Promise<void> => void (await change()),
  ) => first.volumes.import(first.deployment, 'data', Readable.from([bytes]), restart)
  await writeFile(join(folder, 'rows'), 'three rows')
  await assert.rejects(importing(Buffer.alloc(2000, 'no archive')), /data is unchanged/)
  for (const bytes of [512, 1030, 1536])
    await assert.rejects(importing(archive.subarray(0, bytes)), /data is unchanged: the archive is truncated/)
  const otherVolume = join(folder, '..', 'uploads')
  await mkdir(otherVolume)
  await importing(archive, async change => {
    const undo = await change()
    assert.equal(await readFile(join(folder, 'rows'), 'utf8'), 'two rows')
    await writeFile(join(otherVolume, 'meanwhile'), '')
    await undo()
  })
  assert.deepEqual(await readdir(otherVolume), ['meanwhile'])
  assert.equal(await readFile(join(folder, 'rows'), 'utf8'), 'three rows')
  // The names in an archive that a person has made need not begin with `./`.
  await importing(execFileSync('tar', ['-C', folder, '--owner=0', '--group=0', '-cf', '-', 'rows']))
  assert.equal(await readFile(join(folder, 'rows'), 'utf8'), 'three rows')
  await importing(archive)
  await writeFile(join(folder, 'last'), 'unconfirmed')
  first.replica.isAble = false
  first.replica.leave()
  const moved = await second.take()
  assert.equal(await readFile(join(moved, 'rows'), 'utf8'), 'two rows')
  assert.deepEqual(await readdir(moved), ['last', 'rows'])
  await assert.rejects(first.replica.barrier()(), /lost the lease/)
  assert.deepEqual(network.errors, [])
})

test('the volumes stay in use while the edge of their writer restarts', { skip }, async t => {
  const { machines, network } = await openMachines(t, 3)
  const [writer, ...others] = machines as [(typeof machines)[0], ...typeof machines]
  const rows = join(await writer.take(), 'rows')
  for (const { replica } of others) replica.isAble = true
  await using file = await open(rows, 'a')
  await file.write('before ')
  const { epoch } = writer.replica.head!
  assert.ok(await writer.replica.staysOnStop())
  await writer.restart(async () => {
    const { id } = writer.replica.head!
    assert.ok(others.some(({ replica }) => replica.head?.id === id))
    assert.ok(others.every(({ replica }) => replica.awaitsHolder))
    await file.write('meanwhile ')
  })
  assert.ok(writer.replica.mayRun)
  await writer.take()
  await file.write('after')
  await writer.replica.barrier()()
  assert.equal(writer.replica.head!.epoch, epoch)
  const { folder, deployment, replica } = others.find(
    one => one.replica.head?.id === writer.replica.head!.id,
  )!
  const copy = join(folder, 'runtime/volumes', deployment.tenure, 'disk/copies', replica.head!.id)
  assert.equal(await readFile(join(copy, 'data/rows'), 'utf8'), 'before meanwhile after')
  assert.deepEqual(network.errors, [])
})

test('the runtime keeps requests and copies within the disk', { skip }, async t => {
  const { folder, runtime, deployment, take, replica } = (await openMachines(t, 1)).machines[0]!
  const { tenure } = deployment
  const { add, restore, send, receive, keep, snapshot, export: archive } = volumeOperations
  const live = join(await take(), '..')
  const malformed = { code: 'bytes/malformed' }
  const draft = await runtime.call(snapshot, { tenure })
  await assert.rejects(runtime.call(restore, { tenure: '../other', bytesMax }), malformed)
  await assert.rejects(runtime.call(send, { tenure, id: '../../live' }), malformed)
  await assert.rejects(runtime.call(archive, { tenure, draft, volume: '..' }), malformed)
  const copy = { ...replica.head!, id: '0'.repeat(16) }
  const input = [Buffer.from('no stream of btrfs')]
  await assert.rejects(runtime.call(receive, { tenure, bytesMax, id: copy.id }, { input }), /btrfs/)
  await assert.rejects(runtime.call(keep, { tenure, copy }), /damaged/)
  await symlink(folder, join(live, 'link'))
  await runtime.call(add, { tenure, about: { epoch: 1, index: 1, members: [] } })
  await assert.rejects(runtime.call(restore, { tenure, bytesMax }), /damaged/)
  const linked = await runtime.call(snapshot, { tenure })
  await assert.rejects(runtime.call(archive, { tenure, draft: linked, volume: 'link' }), /damaged/)
})

test('an edge begins no empty volumes while its own folder has their disk', { skip }, async t => {
  const opening = openMachines(t, 1, async folder => {
    await mkdir(join(folder, 'volumes', 'app'), { recursive: true })
    await writeFile(join(folder, 'volumes', 'app', 'copies.json'), '{}')
  })
  await assert.rejects(opening, /edge join --hosting/)
})

test('a machine that is restored from a backup runs its volumes alone', { skip }, async t => {
  const old = (await openMachines(t, 1)).machines[0]!
  await writeFile(join(await old.take(), 'rows'), 'in no copy')
  const { machines, network } = await openMachines(t, 1, async folder => {
    let bytes = Buffer.alloc(0)
    const from = join(old.folder, 'runtime', 'volumes', old.deployment.tenure)
    const copy = await sendVolumes(from, async parts => void (bytes = await buffer(parts)))
    await mkdir(join(folder, 'volumes', 'app'), { recursive: true })
    await receiveVolumes(join(folder, 'runtime', 'volumes', 'app'), copy!, Readable.from([bytes]), bytesMax)
  })
  assert.equal(await readFile(join(await machines[0]!.take(), 'rows'), 'utf8'), 'in no copy')
  assert.deepEqual(network.errors, [])
})

test('a disk of release 0.3.0 opens, with what no copy has yet, and grows', { skip }, async t => {
  const { machines } = await openMachines(t, 1, async folder => {
    const [stored, id] = [join(folder, 'runtime', 'volumes', 'app'), '0123456789abcdef']
    for (const path of [stored, join(folder, 'volumes', 'app')]) await mkdir(path, { recursive: true })
    await using _ = await mountDisk('btrfs', join(stored, 'disk.img'), 256 * 1024 ** 2, join(stored, 'disk'))
    const script = `btrfs quota enable . && mkdir copies drafts && btrfs subvolume create live && mkdir live/data &&
      printf copied > live/data/rows && btrfs subvolume snapshot -r live copies/${id} &&
      printf ' and more' >> live/data/rows && btrfs subvolume show copies/${id}`
    const shown = `${execFileSync('sh', ['-c', script], { cwd: join(stored, 'disk') })}`
    const generation = Number(/Gen at creation:\s*(\d+)/.exec(shown)![1])
    const copies = [{ id, epoch: 0, index: 5, members: [] }]
    await writeFile(join(stored, 'copies.json'), JSON.stringify({ version: 2, copies, generation }))
  })
  const folder = await machines[0]!.take()
  assert.equal(await readFile(join(folder, 'rows'), 'utf8'), 'copied and more')
  const { runtime, deployment } = machines[0]!
  await runtime.call(volumeOperations.open, { tenure: deployment.tenure, bytesMax: 1024 ** 3 })
  const { blocks, bsize } = await statfs(folder)
  assert.equal(blocks * bsize, diskBytesOf(1024 ** 3))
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
    const { folder, host, volumes, take } = machines[0]!
    const rows = join(await take(), 'rows')
    assert.equal(await readFile(rows, 'utf8'), isOwn ? 'written later' : 'archived')
    assert.equal((await stat(rows)).uid, firstUser + 999)
    assert.deepEqual(await readdir(join(folder, 'store')), [])

    network.owners.set('app', bob)
    assert.equal(volumes.snapshotOf(host.tenures.keyOf('app')), undefined)
    await volumes.close('app')
    for (const days of [1, 6, 2]) {
      assert.ok(existsSync(join(folder, 'volumes', 'app')))
      await network.pass(days * dayMs, dayMs)
      await volumes.clean(new Set([host.tenures.keyOf('app')]))
    }
    for (const path of ['volumes', 'runtime/volumes']) assert.deepEqual(await readdir(join(folder, path)), [])
  })
