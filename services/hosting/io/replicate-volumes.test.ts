import assert from 'node:assert/strict'
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { ann, bob, TestNetwork } from '../../testing-host.ts'
import type { Podman } from './podman.ts'
import { Volumes } from './replicate-volumes.ts'

const dayMs = 86_400_000

test('a volume of an earlier version stays with its owner, and is deleted a week after a sale', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-volumes-'))
  t.after(() => rm(folder, { recursive: true }))
  const hash = 'a'.repeat(64)
  const snapshot = { at: 1, hashes: { data: hash } }
  await mkdir(join(folder, 'app'))
  await writeFile(join(folder, 'app', 'state.json'), JSON.stringify({ version: 1, snapshot, isOwn: true }))
  await writeFile(join(folder, 'app', hash), 'encrypted')
  const network = new TestNetwork()
  network.owners.set('app', ann)
  const host = network.start(1)
  const removed: string[] = []
  const podman = { removeVolumes: async names => void removed.push(...names) } as Podman
  const open = () => Volumes.open(host, podman, folder)
  const tenure = (): string => host.tenures.keyOf('app')
  const volumes = await open()
  await host.tenures.endMigration()
  assert.equal(await text(volumes.read(tenure(), hash)), 'encrypted')
  await network.pass(100 * dayMs, dayMs)
  network.owners.set('app', bob)
  assert.equal(volumes.snapshotOf(tenure()), undefined)
  assert.throws(() => volumes.read(tenure(), hash), /no such copy/)
  await volumes.clean(new Set([tenure()]))
  await network.pass(6 * dayMs, dayMs)
  await (await open()).clean(new Set([tenure()]))
  assert.deepEqual(removed, [])
  await network.pass(2 * dayMs, dayMs)
  await (await open()).clean(new Set([tenure()]))
  assert.deepEqual([removed, await readdir(folder)], [['app.data'], []])
})
