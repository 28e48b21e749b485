// Backups of a made-up data folder. test/e2e/operating.test.ts restores a running edge.

import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { generateKeyPairSync, randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import * as fs from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { after, before, describe, type TestContext, test } from 'node:test'
import { gunzipSync, gzipSync } from 'node:zlib'
import { marksIn, writeMark } from '../../../base/io/damage-marks.ts'
import { openDatabase } from '../../../base/io/database.ts'
import { writeWhole } from '../../../base/io/file.ts'
import { readSettings } from '../../../config/io/read-settings.ts'
import { blockOf } from '../../../content/dag/block.ts'
import { formatCid, rawCodec } from '../../../content/dag/cid.ts'
import { encodeNode } from '../../../content/dag/decode-node.ts'
import { blockPathOf } from '../../../content/io/block-files.ts'
import { readObjectLists } from '../../../content/io/object-lists.ts'
import { diskProblem, mountDisk } from '../../../features/containers/service/io/loop-disk.ts'
import { VolumeDisk } from '../../../features/containers/service/privileged/volume-disk.ts'
import { writeRole } from '../../../registry-contract/built-in/io/role-file.ts'
import { backupProblem, writeSchedule } from '../../../services/backups/io/schedule.ts'
import { openSqliteLogs } from '../../../services/key-value/io/sqlite-logs.ts'
import { memberIn } from '../edge/derive-settings.ts'
import { edgeUninstall } from '../edge/uninstall.ts'
import { backUp as backUpEdge, backUpIntoCommand } from './backup.ts'
import { publicCommand, scheduleCommand, timerUnits } from './backup-timer.ts'
import { checkBackups } from './check-backups.ts'
import { requireNoCopy } from './find-original.ts'
import { otherEdgesLines } from './print-restore.ts'
import { resumeSchedule } from './restore.ts'
import { restoreBackup } from './testing-restore.ts'

const skip = (await diskProblem('btrfs')) ?? false

describe('the backup of an edge', () => {
  let folder: string
  const at = (path: string): string => join(folder, path)
  const backUp = (file: string, content = true) =>
    backUpEdge(at(file), { data: at('old'), config: at('edge.json'), preset: 'internet', set: [], content })

  before(async () => {
    folder = await fs.mkdtemp(join(tmpdir(), 'inxt-backup-'))
    const identity = generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' })
    await writeWhole(at('old/identity.pem'), identity, { file: 0o600 })
    for (const path of ['contracts.json', 'lock', 'chain/blocks', 'chain/state.sqlite', 'blocks/shards/ab/c'])
      await writeWhole(at(`old/${path}`), JSON.stringify(path))
    await writeWhole(at('wallet.json'), 'the wallet', { file: 0o600 })
    const chain = { addresses: at('old/contracts.json'), wallet: at('wallet.json') }
    const values = { 'edge.address': '127.0.0.9', 'edge.listen': '10.0.0.1', chain }
    await writeWhole(at('edge.json'), `// Our edge.\n${JSON.stringify(values)}`)
    const schema = 'CREATE TABLE IF NOT EXISTS uses (site TEXT)'
    using database = await openDatabase({
      path: at('old/usage.sqlite'),
      bytesMax: 1e6,
      schema,
      onBroken() {},
    })
    database.exec("INSERT INTO uses VALUES ('only in the log')")
    await backUp('whole.tar.gz')
    await backUp('small.tar.gz', false)
    await fs.rm(at('wallet.json'))
  })
  after(() => fs.rm(folder, { recursive: true, force: true }))

  test('is restored in another folder and at another address', async () => {
    assert.equal((await fs.stat(at('whole.tar.gz'))).mode & 0o777, 0o600)
    const { config } = await restoreBackup(at('whole.tar.gz'), { data: at('new'), address: '192.0.2.2' })
    const { settings } = await readSettings({ config, set: [] })
    assert.deepEqual([settings['edge.address'], settings['edge.listen']], ['192.0.2.2', ''])
    assert.equal(settings['chain.addresses'], at('new/contracts.json'))
    assert.equal(await fs.readFile(settings['chain.wallet'], 'utf8'), 'the wallet')
    assert.match(await fs.readFile(config, 'utf8'), /^\/\/ Our edge/)
    assert.equal((await fs.stat(at('new/identity.pem'))).mode & 0o777, 0o600)
    const paths = ['chain/from-backup', 'chain/blocks', 'blocks/shards/ab/c', 'lock', 'chain/state.sqlite']
    assert.deepEqual(
      paths.map(path => existsSync(at(`new/${path}`))),
      [true, true, true, false, false],
    )
    using database = new DatabaseSync(at('new/usage.sqlite'))
    assert.equal(database.prepare('SELECT site FROM uses').get()?.['site'], 'only in the log')
  })

  test('can leave out the files of sites', async () => {
    await restoreBackup(at('small.tar.gz'), { data: at('small') })
    assert.deepEqual([existsSync(at('small/chain/blocks')), existsSync(at('small/blocks'))], [true, false])
  })

  test('fails if the wallet is missing, and keeps the earlier archive', async () => {
    const earlier = await fs.readFile(at('whole.tar.gz'))
    await assert.rejects(backUp('whole.tar.gz'), /chain\.wallet/)
    await assert.rejects(backUp('old/backup.tar.gz'), /would be lost with it/)
    assert.deepEqual(await fs.readFile(at('whole.tar.gz')), earlier)
  })

  test('overwrites no edge, and a bad archive or address leaves nothing behind', async () => {
    await assert.rejects(restoreBackup(at('whole.tar.gz'), { data: at('old') }), /is not empty/)
    const whole = await fs.readFile(at('whole.tar.gz'))
    await fs.writeFile(at('cut.tar.gz'), whole.subarray(0, -20))
    execFileSync('tar', ['-czf', at('other.tar.gz'), '-C', folder, 'edge.json'])
    for (const file of ['cut.tar.gz', 'other.tar.gz', 'edge.json', 'missing'])
      await assert.rejects(restoreBackup(at(file), { data: at('empty') }), /not a complete backup/)
    await assert.rejects(
      restoreBackup(at('whole.tar.gz'), { data: at('empty'), address: 'x' }),
      /edge\.address/,
    )
    assert.deepEqual(await fs.readdir(at('empty')), [])
  })
})

/** Makes the smallest data folder. */
async function makeEdge(t: TestContext) {
  const stack = new AsyncDisposableStack()
  t.after(() => stack.disposeAsync())
  const folder = await fs.mkdtemp(join(tmpdir(), 'inxt-backup-'))
  stack.defer(() => fs.rm(folder, { recursive: true }))
  const at = (path: string): string => join(folder, path)
  const identity = generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' })
  await writeWhole(at('old/identity.pem'), identity)
  await writeWhole(
    at('edge.json'),
    JSON.stringify({ 'hosting.volumeBytesMax': '32MiB', 'chain.addresses': at('old/contracts.json') }),
  )
  const options = { data: at('old'), config: at('edge.json'), preset: 'internet', set: [] }
  const backUp = (path: string, keep?: number, content = true) =>
    backUpEdge(at(path), { ...options, keep, content })
  return { at, stack, backUp, options: { ...options, content: true } }
}

test('an archive of release 0.3.0 is restored, with the log of its database', async t => {
  const { at } = await makeEdge(t)
  await fs.cp(at('old'), at('stage/data'), { recursive: true })
  await fs.cp(at('edge.json'), at('stage/edge.json'))
  const manifest = { version: 1, createdAt: new Date(), data: at('old'), workingFolder: '/' }
  await writeWhole(at('stage/backup.json'), JSON.stringify(manifest))
  const long = `blocks/shards/ab/${'b'.repeat(120)}`
  for (const path of [long, 'values.sqlite-wal']) await writeWhole(at(`stage/data/${path}`), path)
  execFileSync('tar', ['-czf', at('old.tar.gz'), '-C', at('stage'), '.'])
  await restoreBackup(at('old.tar.gz'), { data: at('new') })
  for (const path of [long, 'values.sqlite-wal'])
    assert.equal(await fs.readFile(at(`new/${path}`), 'utf8'), path)
})

test('a restore names the other servers, and the steps if they are lost', async t => {
  const { at, backUp } = await makeEdge(t)
  const keys = [(await memberIn(at('old')))!.peerKey, `0x${'22'.repeat(32)}`, `0x${'33'.repeat(32)}`]
  const peers = keys.map((peerKey, i) => ({ peerKey, address: `127.0.2.${i + 1}`, httpPort: 80 }))
  const restoreOneOf = async (count: number) => {
    await writeRole(at('old/chain/role.json'), { peers: peers.slice(0, count), height: 1 })
    return restoreBackup((await backUp(`${count}.tar.gz`)).file, { data: at(`new${count}`) })
  }
  assert.deepEqual(otherEdgesLines(await restoreOneOf(1), true), [])
  const restored = await restoreOneOf(3)
  assert.match(
    otherEdgesLines(restored, true).join('\n'),
    /wait for them.*--without 127.0.2.2,127.0.2.3\n.*remove 127.0.2.2\n.*remove 127.0.2.3\n.*--drop-silent-machines/s,
  )
  assert.match(otherEdgesLines(restored, false).join('\n'), /remove 127.0.2.2 --data \S+new3 --config /)
})

test('a changed archive is refused before the data folder is made', async t => {
  const { at, backUp } = await makeEdge(t)
  await writeWhole(at('old/own.deny'), 'a rule')
  const whole = await fs.readFile((await backUp('a.tar.gz')).file)
  const plain = gunzipSync(whole)
  const repacked = async (change: (folder: string) => Promise<void>): Promise<Buffer> => {
    const folder = await fs.mkdtemp(at('unpacked'))
    execFileSync('tar', ['-xzf', at('a.tar.gz'), '-C', folder])
    execFileSync('sha256sum', ['-c', 'SHA256SUMS'], { cwd: folder })
    await change(folder)
    return execFileSync('tar', ['-czf', '-', '-C', folder, '.'])
  }
  const rows: [Uint8Array, RegExp][] = [
    [new Uint8Array(), /lacks backup\.json/],
    [whole.subarray(0, -1), /unexpected end/],
    [whole.subarray(0, whole.length / 2), /unexpected end/],
    [Uint8Array.from(whole, (byte, i) => (i === whole.length - 6 ? byte ^ 1 : byte)), /data check/],
    [gzipSync(plain.subarray(0, plain.indexOf('SHA256SUMS'))), /lacks SHA256SUMS/],
    [await repacked(to => fs.writeFile(join(to, 'data/own.deny'), 'another')), /own\.deny was changed/],
    [await repacked(to => fs.rm(join(to, 'data/own.deny'))), /lacks data\/own\.deny/],
    [await repacked(to => fs.writeFile(join(to, 'data/more'), '')), /more was added/],
    [await repacked(to => fs.symlink('own.deny', join(to, 'data/link'))), /is a link/],
  ]
  for (const [bytes, why] of rows) {
    await fs.writeFile(at('b.tar.gz'), bytes)
    await assert.rejects(restoreBackup(at('b.tar.gz'), { data: at('new') }), why)
    assert.ok(!existsSync(at('new')))
  }
  for (const [i, bytes] of [plain, await repacked(async () => {})].entries()) {
    await fs.writeFile(at('b.tar.gz'), bytes)
    await restoreBackup(at('b.tar.gz'), { data: at(`new${i}`) })
    assert.equal(await fs.readFile(at(`new${i}/own.deny`), 'utf8'), 'a rule')
  }
})

test('a backup names the stores and volumes that are elsewhere', async t => {
  const { at, backUp, stack } = await makeEdge(t)
  const logs = await openSqliteLogs({ path: at('old/stores.sqlite'), bytesMax: 1e6, onBroken() {} })
  stack.defer(() => logs.close())
  const id = { generation: 1, foundedAt: 1, nonce: 1 }
  for (const space of ['here', 'there']) logs.of(space).setPointer({ id, index: 1, members: ['a'] })
  logs.of('here').setState({ id, vote: { epoch: 1 }, isVoter: true })
  await writeWhole(at('old/hosting/claims.json'), '{"tenures":{"shop_1":{}}}')
  await writeWhole(at('old/hosting/volumes/wiki/vote.json'), '{"version":1,"epoch":1}')
  const { file, without } = await backUp('a.tar.gz')
  assert.deepEqual(without, [
    'the stores of there, which are on other servers',
    'the volumes of shop, wiki, which are on other machines or in a cluster',
  ])
  assert.deepEqual((await restoreBackup(file, { data: at('new') })).without, without)
})

test('a backup names a pinned site of which it lacks a block', async t => {
  const { at, backUp } = await makeEdge(t)
  const page = blockOf(rawCodec, randomBytes(1000))
  const folder = encodeNode({ kind: 'directory', data: new Uint8Array(), blockSizes: [] }, [
    { name: 'index.html', cid: page.cid, totalBytes: 1000 },
  ])
  const root = formatCid(folder.cid)
  const history = { root, sequence: 1, owner: '', earlier: [], isInherited: false }
  await writeWhole(at('old/versions.json'), JSON.stringify({ version: 1, sites: [['shop', history]] }))
  await writeWhole(at('old/sites.json'), JSON.stringify({ version: 1, roots: [root] }))
  for (const { cid, bytes } of [folder, page]) {
    assert.match((await backUp('a.tar.gz')).without.join(), /^the files of shop, which this server lacks/)
    await writeWhole(blockPathOf(at('old/blocks'), formatCid(cid)), bytes)
  }
  assert.deepEqual((await backUp('a.tar.gz')).without, [])
})

test('a backup names the objects that it lacks, and restores the others', async t => {
  const { at, backUp } = await makeEdge(t)
  const { cid, bytes } = blockOf(rawCodec, randomBytes(1000))
  const root = formatCid(cid)
  await writeWhole(at('old/objects/shop_1.objects.json'), JSON.stringify({ version: 1, roots: [root] }))
  assert.match((await backUp('a.tar.gz')).lost.join(), /^the objects of shop, which this server lacks/)
  await writeWhole(blockPathOf(at('old/blocks'), root), bytes)
  const small = await backUp('a.tar.gz', undefined, false)
  assert.deepEqual(small.without, [
    'the files of sites',
    'the objects of shop, which --no-content leaves out',
  ])
  const { file, without } = await backUp('a.tar.gz')
  assert.deepEqual(without, [])
  await restoreBackup(file, { data: at('new') })
  assert.deepEqual([...(await readObjectLists(at('new/objects')))], [['shop_1 objects', [root]]])
  assert.deepEqual(await fs.readFile(blockPathOf(at('new/blocks'), root)), bytes)
})

test('an incomplete backup into one file exits with 1, and keeps the earlier archive', async t => {
  const { at } = await makeEdge(t)
  const program = join(import.meta.dirname, '..', '..', 'inxt.mjs')
  const run = (): [number | null, string] => {
    const words = [
      'edge',
      'backup',
      at('a.tar.gz'),
      '--data',
      at('old'),
      '--config',
      at('edge.json'),
      '--json',
    ]
    const { status, stdout } = spawnSync(process.execPath, [program, ...words], { encoding: 'utf8' })
    return [status, JSON.parse(stdout).file]
  }
  assert.deepEqual(run(), [0, at('a.tar.gz')])
  const complete = await fs.readFile(at('a.tar.gz'))
  const roots = [formatCid(blockOf(rawCodec, randomBytes(1000)).cid)]
  await writeWhole(at('old/objects/shop_1.objects.json'), JSON.stringify({ version: 1, roots }))
  assert.deepEqual(run(), [1, at('a.incomplete.tar.gz')])
  assert.deepEqual(await fs.readFile(at('a.tar.gz')), complete)
})

test('a backup with a damaged block is a problem, and replaces no complete one', async t => {
  const { at, backUp } = await makeEdge(t)
  const page = blockOf(rawCodec, randomBytes(1000))
  const root = formatCid(page.cid)
  const history = { root, sequence: 1, owner: '', earlier: [], isInherited: false }
  await writeWhole(at('old/versions.json'), JSON.stringify({ version: 1, sites: [['shop', history]] }))
  await fs.mkdir(at('all'))
  const elsewhere = await backUp('a.tar.gz')
  assert.deepEqual(
    [elsewhere.without, elsewhere.lost],
    [['the files of shop, which this server does not keep'], []],
  )
  await writeWhole(at('old/sites.json'), JSON.stringify({ version: 1, roots: [root] }))
  await writeSchedule(at('old'), {
    folder: at('all'),
    period: 'daily',
    keep: 2,
    hasContent: true,
    command: 'again',
  })
  const twice = async (bytes: Uint8Array) => {
    await writeWhole(blockPathOf(at('old/blocks'), root), bytes)
    return [(await backUp('all', 2)).file, (await backUp('all', 2)).file]
  }
  const kept = async () => (await fs.readdir(at('all'))).sort().map(name => at(`all/${name}`))
  const complete = await twice(page.bytes)
  await twice(randomBytes(1000))
  const incomplete = await twice(randomBytes(1000))
  assert.deepEqual(await kept(), [...complete, ...incomplete])
  const { cause } = (await backupProblem(at('old'), Date.now()))!
  assert.match(cause, RegExp(`not contain the files of shop, .* the blocks of ${root}, which are damaged`))
  assert.equal((await restoreBackup(incomplete[1]!, { data: at('new') })).lost.length, 2)
  assert.ok(!existsSync(blockPathOf(at('new/blocks'), root)))
  assert.deepEqual(await twice(page.bytes), await kept())
  assert.equal(await backupProblem(at('old'), Date.now()), undefined)
})

test('a restore installs the timer again only if its folder is there', async t => {
  const { at, backUp } = await makeEdge(t)
  const plan = { folder: at('all'), period: 'daily', keep: 2, hasContent: true } as const
  await writeSchedule(at('old'), { ...plan, command: 'again', succeededAt: 0 })
  const restored = await restoreBackup((await backUp('a.tar.gz')).file, { data: at('new') })
  const installed: unknown[] = []
  const resume = () => resumeSchedule(restored, async (...given) => void installed.push(...given))
  assert.deepEqual([await resume(), installed], [undefined, []])
  await fs.mkdir(at('all'))
  assert.equal((await resume())?.folder, at('all'))
  assert.deepEqual(installed, [
    { ...plan, data: at('new'), config: at('new/edge.json') },
    { succeededAt: Date.parse(restored.createdAt), lost: undefined, failure: undefined },
  ])
})

test('a linked folder is saved, and must be there', async t => {
  const { at, backUp } = await makeEdge(t)
  for (const name of ['blocks', 'domains']) {
    await fs.symlink(at(name), at(`old/${name}`))
    await assert.rejects(backUp('a.tar.gz'), /the target of the link .*: there is no such file/)
    await writeWhole(at(`${name}/shards/ab/c`), name)
  }
  await restoreBackup((await backUp('a.tar.gz')).file, { data: at('new') })
  for (const name of ['blocks', 'domains'])
    assert.equal(await fs.readFile(at(`new/${name}/shards/ab/c`), 'utf8'), name)
})

test('root reads and mounts nothing that the user of the edge has prepared', { skip }, async t => {
  const { at, backUp } = await makeEdge(t)
  await writeWhole(at('secret'), 'of root', { file: 0o600 })
  await fs.symlink(at('secret'), at('old/own.deny'))
  await fs.lchown(at('old/own.deny'), 1234, 1234)
  await assert.rejects(backUp('a.tar.gz'), /points to the files of another user/)
  await fs.chmod(at('secret'), 0o644)
  await backUp('a.tar.gz')
  const copies = [{ id: '0123456789abcdef', epoch: 1, index: 1, members: [] }]
  await writeWhole(at('old/hosting/volumes/shop/copies.json'), JSON.stringify({ version: 2, copies }))
  await writeWhole(at('old/hosting/volumes/shop/disk.img'), '')
  await fs.chown(at('old/hosting/volumes/shop/disk.img'), 1234, 1234)
  await assert.rejects(backUp('a.tar.gz'), /is not a root-owned file/)
  await fs.chown(at('old/hosting/volumes/shop/disk.img'), 0, 0)
  await fs.chown(at('old/hosting'), 1234, 1234)
  await assert.rejects(backUp('a.tar.gz'), /shop are still in the folder of an edge without root/)
})

test('the volumes of a running application return, with what no copy has yet', { skip }, async t => {
  const { at, backUp, stack } = await makeEdge(t)
  const open = async (data: string): Promise<VolumeDisk> => {
    const folder = at(`${data}/hosting/volumes/shop`)
    const disk = new VolumeDisk(folder)
    stack.defer(() => disk.close())
    await disk.restore(32 * 1024 ** 2)
    return disk
  }
  const old = await open('old')
  const volume = await old.volume('data', fs.mkdir)
  await old.add({ epoch: 3, index: 5, members: ['self'] })
  const rows = randomBytes(9 * 1024 ** 2)
  await fs.writeFile(join(volume, 'rows'), rows, { mode: 0o640 })
  await fs.chown(join(volume, 'rows'), 1234, 1234)
  const { file, volumes, without } = await backUp('a.tar.gz')
  assert.deepEqual([volumes, without], [['shop'], []])
  assert.deepEqual(await fs.readdir(join(volume, '../../backups')), [])

  await restoreBackup(file, { data: at('new') })
  const restored = await open('new')
  assert.deepEqual(
    { ...(await restored.state()).copies[0], id: '' },
    { id: '', epoch: 3, index: 5, members: [] },
  )
  const path = join(await restored.volume('data', assert.fail), 'rows')
  assert.ok(rows.equals(await fs.readFile(path)))
  const { uid, mode } = await fs.stat(path)
  assert.deepEqual([uid, mode & 0o777], [1234, 0o640])
  assert.throws(() => execFileSync('fallocate', ['-l', '60M', `${path}2`], { stdio: 'pipe' }), /quota/)
  await fs.appendFile(path, Buffer.alloc(28 * 1024 ** 2))
  assert.equal((await restored.fit(32 * 1024 ** 2)).usedBytes, 37 * 1024 ** 2)
  await assert.rejects(fs.appendFile(path, 'x'), { errno: -122 }) // EDQUOT
  await old.close()
  assert.deepEqual((await backUp('stopped.tar.gz')).volumes, ['shop'])
})

test('a folder keeps the newest backups, and the edge learns of a failed or overdue one', async t => {
  const { at, backUp } = await makeEdge(t)
  const others = ['inxt-another0-20200101T000000000Z.tar.gz', 'notes']
  for (const name of others) await writeWhole(at(`all/${name}`), '')
  const problem = (hours = 0) => backupProblem(at('old'), Date.now() + hours * 3_600_000)
  assert.equal(await problem(1000), undefined)
  const plan = { folder: at('all'), period: 'daily', keep: 2, hasContent: true } as const
  await writeSchedule(at('old'), { ...plan, command: 'again', succeededAt: 0 })
  await backUp('once.tar.gz')
  assert.match((await problem())!.cause, /daily backup is overdue, and the last good one is from 1970/)
  const [first, second, third] = [await backUp('all', 2), await backUp('all', 2), await backUp('all', 2)]
  assert.deepEqual([second.deleted, third.deleted], [[], [first.file]])
  assert.equal((await fs.readdir(at('all'))).length, 2 + others.length)
  assert.equal(await problem(25), undefined)
  assert.match((await problem(27))!.hint, /`again` on this server/)

  await fs.rename(at('all'), at('unmounted'))
  await assert.rejects(backUp('all', 2), /no such file/)
  assert.match((await problem())!.cause, /daily backup failed \(.*no such file\)/)
  await fs.rename(at('unmounted'), at('all'))
  const settings = await fs.readFile(at('edge.json'))
  await writeWhole(at('edge.json'), '{"http.port":"a secret"}')
  await assert.rejects(backUp('all', 2), /a secret/)
  assert.match((await problem())!.cause, /failed \(the settings are not valid\)/)
  await writeWhole(at('edge.json'), settings)
  const { file } = await backUp('all', 2)
  assert.equal(await problem(), undefined)
  assert.match((await restoreBackup(file, { data: at('new') })).scheduleCommand!, /--schedule daily$/)
  assert.match((await backupProblem(at('new'), Date.now()))!.cause, /has no timer yet/)
})

test('old backups make room on a full disk, except the last good one', { skip }, async t => {
  const { at, backUp, stack } = await makeEdge(t)
  stack.use(await mountDisk('ext4', at('disk.img'), 8 * 1024 ** 2, at('all')))
  const addBlock = (name: string) =>
    writeWhole(at(`old/blocks/shards/ab/${name}`), randomBytes(2 * 1024 ** 2))
  await addBlock('a')
  const made = []
  for (let i = 0; i < 4; i++) made.push(await backUp('all', 7))
  assert.deepEqual(made[3]!.deleted, [made[0]!.file])
  writeMark(at('old'), { file: 'stores.sqlite', part: '', what: 'it is empty', hadPeers: false })
  await assert.rejects(backUp('all', 7), /no space left/)
  for (const { file } of made.slice(1)) await fs.access(file)
  await fs.rm(marksIn(at('old')), { recursive: true })
  await fs.truncate(made[3]!.file, 1000)
  for (const name of ['b', 'c']) await addBlock(name)
  await assert.rejects(backUp('all', 7), /no space left, even after 2 of the older backups were deleted/)
  assert.deepEqual((await fs.readdir(at('all'))).sort(), [basename(made[2]!.file), 'lost+found'])
})

test('the timer and the hint repeat the options, with any name of a folder', () => {
  const paths = { data: '/var/lib/inxt', config: '/etc/inxt/edge.json' }
  const plan = { ...paths, folder: '/mnt/$5 at 9%', period: 'weekly', keep: 3, hasContent: false } as const
  const units = timerUnits(['/usr/bin/inxt'], plan)
  const start = 'ExecStart=/usr/bin/inxt edge backup "/mnt/$$5 at 9%%" --keep 3 --no-content\n'
  assert.ok(units['inxt-backup.service'].includes(start))
  assert.match(units['inxt-backup.timer'], /^OnCalendar=weekly$/m)
  assert.equal(
    scheduleCommand(plan),
    "sudo inxt edge backup '/mnt/$5 at 9%' --keep 3 --no-content --schedule weekly",
  )
})

test('only a backup on another disk satisfies doctor, and fails once that disk is unmounted', {
  skip,
}, async t => {
  const { at, backUp, stack } = await makeEdge(t)
  const stateAfter = async (days: number) =>
    (await checkBackups(at('old'), true, Date.now() + days * 86_400_000))[0]!.state
  await backUp('a.tar.gz')
  assert.equal(await stateAfter(0), 'warning')
  assert.deepEqual(await checkBackups(at('old'), false, Date.now()), [])
  const mounted = stack.use(new AsyncDisposableStack())
  mounted.use(await mountDisk('ext4', at('disk.img'), 8 * 1024 ** 2, at('all')))
  await writeSchedule(at('old'), {
    folder: at('all'),
    period: 'daily',
    keep: 2,
    hasContent: true,
    command: 'again',
  })
  await backUp('all', 2)
  assert.deepEqual([await stateAfter(7), await stateAfter(8)], ['ok', 'warning'])
  await mounted.disposeAsync()
  await fs.mkdir(at('all'), { recursive: true })
  await assert.rejects(backUp('all', 2), /not mounted/)
  await assert.rejects(backUp('all/a.tar.gz'), /not mounted/)
  assert.deepEqual(await fs.readdir(at('all')), [])
  assert.match((await backupProblem(at('old'), Date.now()))!.cause, /failed .*not mounted/)
})

test('an incomplete backup kills its command, which neither a problem quotes nor a restore installs', async t => {
  const { at, options } = await makeEdge(t)
  const pipe = `PASSWORD=secret cat >${at('draft')}; mv ${at('draft')} ${at('stored')}`
  const plan = { ...options, folder: '-', pipe, period: 'daily', keep: 0, hasContent: true } as const
  await writeSchedule(at('old'), { ...plan, command: publicCommand(plan) })
  await backUpIntoCommand(pipe, options)
  assert.equal(await backupProblem(at('old'), Date.now()), undefined)
  const roots = [formatCid(blockOf(rawCodec, randomBytes(1000)).cid)]
  await writeWhole(at('old/objects/shop_1.objects.json'), JSON.stringify({ version: 1, roots }))
  await assert.rejects(backUpIntoCommand(pipe, options), /objects of shop/)
  const restored = await restoreBackup(at('stored'), { data: at('new') })
  assert.deepEqual(restored.lost, [])
  assert.equal(await resumeSchedule(restored, async () => assert.fail()), undefined)
  for (const data of ['old', 'new']) {
    const { cause, hint } = (await backupProblem(at(data), Date.now()))!
    assert.doesNotMatch(cause + hint, /secret/)
  }
})

test('a stream is restored only if it is whole', async t => {
  const { at } = await makeEdge(t)
  const program = join(import.meta.dirname, '..', '..', 'inxt.mjs')
  const edge = (words: string[], input?: Buffer) =>
    spawnSync(process.execPath, [program, 'edge', ...words], { cwd: at(''), ...(input && { input }) })
  const { stdout: archive, stderr } = edge([
    'backup',
    '-',
    '--data',
    'old',
    '--config',
    'edge.json',
    '--json',
  ])
  assert.equal(JSON.parse(`${stderr}`).bytes, archive.length)
  assert.equal(edge(['restore', '-', '--data', 'new'], archive.subarray(0, -1)).status, 1)
  assert.equal(edge(['restore', '-', '--data', 'new'], archive).status, 0)
  assert.deepEqual(await fs.readFile(at('new/identity.pem')), await fs.readFile(at('old/identity.pem')))
  assert.deepEqual(await fs.readdir(at('')), ['edge.json', 'new', 'old'])
})

test('a test restore deletes no archive of its original, and does not leave for it', async t => {
  const { at, backUp, options } = await makeEdge(t)
  await fs.mkdir(at('all'))
  const { data, config } = await restoreBackup((await backUp('all', 1)).file, { data: at('new') })
  assert.deepEqual((await backUpEdge(at('all'), { ...options, data, config, keep: 1 })).deleted, [])
  await assert.rejects(
    edgeUninstall({ data, yes: true, discardCopies: false, json: true }),
    /is a copy of the edge/,
  )
  await requireNoCopy(at('old'), '127.0.0.1', '127.0.0.1')
  await assert.rejects(requireNoCopy(data, '127.0.0.1', '127.0.0.1'), { code: 'state/copied' })
  await assert.rejects(requireNoCopy(at('old'), '127.0.0.2', '127.0.0.1'), { code: 'state/copied' })
})
