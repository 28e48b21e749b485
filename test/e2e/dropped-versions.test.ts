// A private edge deletes the files of versions that it no longer keeps, and no others.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, statfsSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { utf8 } from '../../base/bytes.ts'
import { writeWhole } from '../../base/io/file.ts'
import { openKey, publishPreview, publish as publishSite } from '../../client/inxt.ts'
import { findEdges } from '../../client/io/find-network.ts'
import { publishFolder } from '../../client/publish/publish.ts'
import { cidOf, formatCid, rawCodec } from '../../content/dag/cid.ts'
import { blockPathOf } from '../../content/io/block-files.ts'
import { isDiskFull } from '../../content/io/disk-space.ts'
import { type Place, reservePlace } from '../harness/place.ts'
import { until } from '../harness/processes.ts'
import { startTeamNetwork, withCommandPool } from './team-network.ts'

const pageOf = (name: string): string => `the page of ${name}\n`.repeat(100)
const blockOf = (name: string): string => formatCid(cidOf(rawCodec, utf8(pageOf(name))))
/** Five times this size exceeds three sites of the largest size. */
const film = randomBytes(900_000)
const spared = ['offline', 'republished', 'unguarded', 'kept', 'live', 'preview', 'suspended']

async function startEdges(count: number, stack: AsyncDisposableStack, place?: Place) {
  const settings = [
    'content.unreferencedTtlMs=1s',
    'content.uploadTtlMs=10s',
    'content.replicas=2',
    'content.siteBytesMax=1MiB',
  ]
  const started = await startTeamNetwork(count, stack, Array(count).fill(settings), place)
  const network = withCommandPool(started, stack)
  const inxt = (line: string) => network.json('ada', line)
  const publish = async (name: string, site: string, options = ''): Promise<void> => {
    await writeWhole(join(network.folder, name, 'index.html'), pageOf(name))
    await inxt(`publish ${name} ${site} --yes${options}`)
  }
  const copiesOf = (name: string): number =>
    network.edges.filter(({ data }) => existsSync(blockPathOf(join(data, 'blocks'), blockOf(name)))).length
  const untilDeleted = () =>
    until(
      'the dropped version is deleted',
      120_000,
      async () => copiesOf('dropped') + copiesOf('plain') === 0 || undefined,
    )
  await inxt(`network join ${network.invitation} --as ada`)
  return { network, inxt, publish, copiesOf, untilDeleted }
}

/** Publishes the `spared` versions and a dropped one, and waits until no edge has the dropped one. */
async function dropVersion(count: number, stack: AsyncDisposableStack) {
  const { network, inxt, publish, copiesOf, untilDeleted } = await startEdges(count, stack)
  await publish('offline', 'blog')
  await inxt('unpublish blog --yes')
  await publish('republished', 'wiki')
  await inxt('unpublish wiki --yes')
  await publish('unguarded', 'wiki')
  await writeWhole(join(network.folder, 'guarded', '_proxy.json'), '{}')
  await publish('guarded', 'wiki')
  await publish('plain', 'diary')
  await inxt('unpublish diary --yes')
  await publish('secret', 'diary', ' --encrypt')
  // The author of this preview loses the right.
  const { token } = await network.json<{ token: string }>('ada', 'key new ci --site wiki --yes')
  await writeWhole(join(network.folder, 'suspended', 'index.html'), pageOf('suspended'))
  await publishPreview(join(network.folder, 'suspended'), 'wiki', await openKey(token))
  await inxt('key revoke ci --yes')
  await publish('dropped', 'shop')
  await publish('kept', 'shop', ' --drop-earlier')
  await publish('live', 'shop')
  await publish('preview', 'shop', ' --preview')
  await untilDeleted()
  return { network, inxt, copiesOf }
}

test('a dropped version is deleted and in no backup, but offline versions stay', async () => {
  await using stack = new AsyncDisposableStack()
  const { network, inxt } = await dropVersion(1, stack)
  await inxt(`edge backup all.tar.gz --data ${network.edges[0]!.data}`)
  const listed = execFileSync('tar', ['-tzf', join(network.folder, 'all.tar.gz')], { encoding: 'utf8' })
  assert.deepEqual(
    ['dropped', ...spared].filter(name => listed.includes(blockOf(name))),
    spared,
  )
  await inxt('rollback blog')
  await inxt('rollback wiki')
})

test('a slow registration uploads the deleted first version of a site again', async t => {
  await using stack = new AsyncDisposableStack()
  const { network, copiesOf, untilDeleted } = await startEdges(1, stack)
  const folder = join(network.folder, 'dropped')
  await writeWhole(join(folder, 'index.html'), pageOf('dropped'))
  const store = t.mock.fn(async () => {})
  await publishFolder({
    network: await findEdges({ data: network.edges[0]!.data }),
    folder,
    name: 'shop',
    siteKey: { key: randomBytes(32), store },
    onRegistered: async () => void (await untilDeleted()),
    onStored: async () => assert.equal(copiesOf('dropped'), 1),
  })
  assert.equal(store.mock.callCount(), 1)
})

test('an edge keeps every preview that it lists, and a late answer uploads a deleted version again', async () => {
  await using stack = new AsyncDisposableStack()
  const { network, publish, copiesOf, untilDeleted } = await startEdges(1, stack)
  await publish('live', 'shop')
  const previews = ['a', 'b', 'c', 'd', 'e']
  for (const name of previews) {
    await writeWhole(join(network.folder, name, 'film.mp4'), film)
    await publish(name, 'shop', ' --preview')
  }
  await writeWhole(join(network.folder, 'dropped', 'index.html'), pageOf('dropped'))
  const signer = await openKey(
    (await network.json<{ token: string }>('ada', 'key new ci --site shop --yes')).token,
  )
  await publishSite(join(network.folder, 'dropped'), 'shop', {
    ...signer,
    onStored: async () => void (await untilDeleted()),
  })
  assert.deepEqual(['dropped', ...previews].map(copiesOf), [1, 1, 1, 1, 1, 1])
})

test('three edges delete a dropped version, and keep two copies of every other', async () => {
  await using stack = new AsyncDisposableStack()
  const { inxt, copiesOf } = await dropVersion(3, stack)
  assert.deepEqual(
    spared.filter(name => copiesOf(name) >= 2),
    spared,
  )
  await inxt('rollback blog')
  await inxt('rollback shop')
})

const skip = process.getuid?.() !== 0 && 'mounting a disk needs root'

test('dropping a version frees a full disk', { skip }, async () => {
  await using stack = new AsyncDisposableStack()
  const place = stack.use(await reservePlace())
  const disk = join(place.folder, 'edge1')
  mkdirSync(disk)
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=400m,mode=700', 'tmpfs', disk])
  stack.defer(() => void execFileSync('umount', ['--lazy', disk]))
  const keptPlace = { ...place, [Symbol.asyncDispose]: async () => {} }
  const { inxt, publish, copiesOf, untilDeleted } = await startEdges(1, stack, keptPlace)
  await publish('live', 'shop')
  await publish('dropped', 'shop')
  const { bsize, bavail } = statfsSync(disk)
  execFileSync('fallocate', ['--length', `${bsize * bavail - 6 * 2 ** 20}`, join(disk, 'filler')])
  await inxt('rollback shop --drop-earlier --yes')
  await untilDeleted()
  assert.deepEqual([isDiskFull(disk), copiesOf('live')], [true, 1])
})
