// Damages each kind of file in each way, before a start and while it is open.

import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { globSync } from 'node:fs'
import * as fs from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { type TestContext, test } from 'node:test'
import { Wallet } from 'ethers/wallet'
import * as v from 'valibot'
import { isFault } from '../base/fault.ts'
import { markNameOf, marksIn, salvagePart } from '../base/io/damage-marks.ts'
import { DamageFault } from '../base/io/damaged-files.ts'
import { suspicionFileOf } from '../base/io/database.ts'
import { silentLog as log } from '../base/io/log.ts'
import { realClockHistory } from '../base/io/real-clock-history.ts'
import { openStateFile } from '../base/io/state-file.ts'
import { damageFile, damageKinds } from '../base/io/testing-damage.ts'
import { createMeter } from '../base/meter.ts'
import { settingsFrom } from '../config/merge-settings.ts'
import { cidOf, rawCodec } from '../content/dag/cid.ts'
import { openDiskStore } from '../content/io/disk-store.ts'
import { ObjectLists } from '../content/io/object-lists.ts'
import { createPinnedRootsFile } from '../content/io/pinned-roots-file.ts'
import { createPinnedSites } from '../content/replication/pinned-sites.ts'
import { openLedgerFile } from '../features/payments/service/io/ledger.ts'
import { BlockFile } from '../registry-contract/built-in/io/block-file.ts'
import { readRole, writeRole } from '../registry-contract/built-in/io/role-file.ts'
import { changeOf } from '../resolver/changes/testing-changes.ts'
import { DamagedBlocks } from '../services/backups/damaged-blocks.ts'
import { readArchive } from '../services/backups/io/archive.ts'
import { addBackup } from '../services/backups/io/backup-folder.ts'
import { noticeDeletions, updateInventory } from '../services/backups/io/deleted-files.ts'
import { findDamage } from '../services/backups/io/find-damage.ts'
import { acceptLoss, repairFromBackup } from '../services/backups/io/repair-damage.ts'
import { openDamagedFiles, watchDamage, watchIdentity } from '../services/backups/io/watch-damage.ts'
import { writeBackup } from '../services/backups/io/write-backup.ts'
import { checkChainFiles } from '../services/chain/io/damaged-chain.ts'
import { writeRestoreMark } from '../services/chain/restore-mark.ts'
import { ChangeLogs } from '../services/domains/change-logs.ts'
import type { StorageContext } from '../services/edge-context.ts'
import { Problems } from '../services/health/problems.ts'
import { tableFiles } from '../services/io/open-statements.ts'
import { openTenures } from '../services/io/tenure-file.ts'
import { openSalvagedValues } from '../services/key-value/io/salvage-values.ts'
import { openSqliteLogs } from '../services/key-value/io/sqlite-logs.ts'
import { requireIntactValues } from '../services/key-value/lost-values.ts'
import { StatementTable } from '../services/statement-table.ts'

type Context = Pick<StorageContext, 'folder' | 'damage' | 'stack' | 'log'>
type Open = (context: Context) => Promise<{ write(): Promise<unknown>; read(): unknown }>
type Outcome = 'intact' | 'refused' | 'empty'

const text = 'precious'
const settings = settingsFrom([])
const limits = { bytesMax: 1e8, siteBytesMax: 1e8, now: Date.now }
const wallet = new Wallet(`0x${'11'.repeat(32)}`)
const voter = { id: { generation: 1, foundedAt: 0, nonce: 0 }, vote: { epoch: 1 }, isVoter: true }
const lasting = { metadata: undefined, expiresAt: undefined, version: 1 }

async function openLogs({ folder, damage, stack }: Context) {
  const logs = await openSqliteLogs({ path: join(folder, 'stores.sqlite'), damage, ...limits })
  stack.defer(() => logs.close())
  return {
    async write(space = 'shop', content = text) {
      logs.of(space).write(
        1,
        [content, 'last'].map(one => ({ epoch: 1, kind: 'part', bytes: Buffer.from(one) })),
      )
      logs.of(space).setState(voter)
    },
    read(space = 'shop') {
      if (logs.hasLost(space)) throw new DamageFault('lost')
      return `${Buffer.from(logs.of(space).read(1)[0]?.bytes ?? [])}`
    },
  }
}

async function openValues({ folder, damage, stack }: Context) {
  const store = await openSalvagedValues({ path: join(folder, 'values.sqlite'), damage, ...limits })
  stack.defer(() => store.close())
  return {
    write: async (site = 'shop', content = text) =>
      store.put(`${site} secrets`, 'all', { ...lasting, value: Buffer.from(content) }),
    async read(site = 'shop') {
      requireIntactValues(damage, `${site} secrets`)
      return `${Buffer.from((await store.get(`${site} secrets`, 'all'))?.value ?? [])}`
    },
  }
}

const openRecords: Open = async context => {
  const claimant = { domain: 'example.com', owner: wallet.address.toLowerCase() }
  const logs = await ChangeLogs.open({
    ...context,
    settings,
    meter: createMeter(),
    date: Date.now,
    clockHistory: realClockHistory,
    network: 'test',
    standingOf: () => 'served',
  })
  const soa = { ttlS: 60, data: `${text}.example.com. hostmaster.example.com. 0 60 60 60 60` }
  const author = { by: 'owner', sign: (body: string) => wallet.signMessage(body) }
  return {
    write: async () =>
      logs.add(claimant, [
        (await changeOf(logs.get(claimant), draft => draft.add('@', 'SOA', soa), author)).signed,
      ]),
    read: async () => (await logs.add(claimant, [])).changes[0]?.signed.body.match(/\w+ious/)?.[0],
  }
}

const openPins: Open = async context => {
  const table = new StatementTable({ ...context, openFile: tableFiles(context), isRegistered: () => true })
  const pins = await table.open({
    name: 'pins',
    schema: v.string(),
    subjectOf: () => '',
    judge: () => 'new',
    isNeeded: () => true,
  })
  return {
    write: async () => pins.add('shop', text),
    read() {
      pins.requireIntact()
      return pins.get('shop', '')
    },
  }
}

const openOwners: Open = async context => {
  const tenures = await openTenures(context, () => '0xa')
  return {
    write() {
      tenures.adopt(() => [text])
      return tenures.endMigration()
    },
    read: () => tenures.keyOf(text),
  }
}

const openRole: Open = async context => {
  const file = join(context.folder, 'chain', 'role.json')
  await checkChainFiles(context, '')
  return {
    write: () =>
      writeRole(file, {
        height: 1,
        peers: [{ peerKey: `0x${'00'.repeat(32)}`, address: text, httpPort: 80 }],
      }),
    read: async () => (await readRole(file)).peers[0]?.address,
  }
}

const stateIn =
  (name: string): Open =>
  async ({ folder, damage, stack }) => {
    const parse = (json: unknown) => (json as { list?: string[] }).list
    const file = await openStateFile(
      join(folder, name),
      { parse, text: () => JSON.stringify({ list }), damage },
      log,
    )
    const list: string[] = [...file.restored]
    stack.defer(() => file.close())
    return { write: async () => list.push(text), read: () => list[0] }
  }

const openBlocks: Open = async context => {
  const { folder, damage } = context
  const block = { cid: cidOf(rawCodec, Buffer.from(text)), bytes: Buffer.from(text) }
  const damaged = new DamagedBlocks(context)
  const store = await openDiskStore({
    ...limits,
    folder: join(folder, 'blocks'),
    meter: createMeter(),
    onDamaged: (key, roots) => damaged.found(key, roots),
    onLost: roots => damaged.lost(pins, roots),
  })
  const rootsFile = createPinnedRootsFile(join(folder, 'sites.json'), damage)
  const blocks = { getOfSite: async () => block.bytes }
  const pinnedSites = createPinnedSites({
    ...limits,
    store,
    rootsFile,
    blocks,
    windowBlocks: 1,
    blocksMax: 1,
  })
  const pins = { pinnedSites, objects: new ObjectLists(join(folder, 'objects'), store, damage) }
  await pinnedSites.restore()
  damaged.start(pins, store)
  return {
    async write() {
      await pinnedSites.pin(block.cid)
      // A block from the same tick of the clock as the flush would count as torn.
      const later = new Date(Date.now() + 2)
      await fs.utimes(join(folder, 'blocks', 'flushed'), later, later)
    },
    async read() {
      const bytes = await store.get(block.cid)
      // Replication releases a root that was never complete, which would end its mark.
      if (bytes === undefined && pinnedSites.wasComplete(block.cid))
        damage.requireIntact('blocks/shards', 'the site')
      return `${Buffer.from(bytes ?? [])}`
    },
  }
}

const rows: readonly (readonly [file: string, open: Open, atStart: Outcome, whileOpen: Outcome])[] = [
  ['stores.sqlite', openLogs, 'refused', 'refused'],
  ['values.sqlite', openValues, 'refused', 'refused'],
  ['blocks/shards/*/*', openBlocks, 'refused', 'refused'],
  ['domains/*.json', openRecords, 'refused', 'intact'],
  ['statements/pins.json', openPins, 'refused', 'intact'],
  ['tenures.json', openOwners, 'intact', 'intact'],
  ['chain/role.json', openRole, 'intact', 'intact'],
  ['hosting/applications.json', stateIn('hosting/applications.json'), 'intact', 'intact'],
  ['aliases.json', stateIn('aliases.json'), 'empty', 'intact'],
  ['edge-addresses.json', stateIn('edge-addresses.json'), 'empty', 'intact'],
]

async function newEdge(t: TestContext) {
  const home = await fs.mkdtemp(join(tmpdir(), 'inxt-damage-'))
  t.after(() => fs.rm(home, { recursive: true }))
  const [folder, config] = [join(home, 'data'), join(home, 'edge.json')]
  await fs.mkdir(folder)
  await fs.writeFile(config, '{}')
  await fs.writeFile(
    join(folder, 'identity.pem'),
    generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' }),
  )
  return {
    folder,
    pathOf: (pattern: string): string => globSync(join(folder, pattern))[0]!,
    backUp: () =>
      addBackup(
        { folder: home, peer: 'edge', keep: 1 },
        { data: folder, config, settings, hasContent: true },
      ),
    async run<F, T>(open: (context: Context) => Promise<F>, use: (file: F, context: Context) => T) {
      await using stack = new AsyncDisposableStack()
      const context = { folder, stack, log, damage: await openDamagedFiles({ folder, log }) }
      const markDeletedFiles = await noticeDeletions(context)
      await markDeletedFiles()
      stack.defer(async () => void (await updateInventory(folder)))
      return await use(await open(context), context)
    },
  }
}

async function outcomeOf(file: { read(): unknown }): Promise<string> {
  try {
    const found = await file.read()
    return found === text ? 'intact' : `${found || 'empty'}`
  } catch (error) {
    if (error instanceof DamageFault) return 'refused'
    throw error
  }
}

for (const [pattern, open, atStart, whileOpen] of rows)
  for (const kind of damageKinds) {
    test(`${pattern} with ${kind} is ${atStart} after a start`, async t => {
      const { folder, run, pathOf, backUp } = await newEdge(t)
      await run(open, file => file.write())
      const good = atStart === 'refused' ? await backUp() : undefined
      await damageFile(pathOf(pattern), kind, text)
      const damaged = await fs.readFile(pathOf(pattern))
      for (const start of ['first start', 'restart']) {
        if (good)
          await backUp().then(
            ({ lost }) => assert.notDeepEqual(lost, []),
            error => assert(isFault(error, 'state/broken'), error),
          )
        assert.equal(await run(open, outcomeOf), atStart, start)
      }
      assert.deepEqual(await fs.readFile(pathOf('**/*.damaged')), damaged, 'the file is kept')
      assert.equal((await findDamage(folder)).length > 0, good !== undefined)
      if (good === undefined) return
      assert.deepEqual((await repairFromBackup(folder, good.file, async () => {})).remaining, [])
      assert.equal(await run(open, outcomeOf), 'intact')
    })

    test(`${pattern} that gets ${kind} while it is open is ${whileOpen}`, async t => {
      const { folder, run, pathOf } = await newEdge(t)
      await run(open, file => file.write())
      await run(open, async (file, { damage }) => {
        await damageFile(pathOf(pattern), kind, text)
        await damage.scrub()
        assert.equal(await outcomeOf(file), whileOpen)
        assert.equal((await findDamage(folder)).length > 0, whileOpen === 'refused')
      })
      assert.equal(await run(open, outcomeOf), whileOpen)
      await acceptLoss(folder, await findDamage(folder))
      assert.equal(await run(open, outcomeOf), whileOpen === 'refused' ? 'empty' : 'intact')
    })
  }

const deletions: readonly (readonly [pattern: string, open: Open, atStart: Outcome])[] = [
  ['stores.sqlite', openLogs, 'refused'],
  ['values.sqlite', openValues, 'refused'],
  ['blocks', openBlocks, 'refused'],
  ['domains', openRecords, 'refused'],
  ['domains/*.json', openRecords, 'refused'],
  ['statements', openPins, 'refused'],
  ['statements/pins.json', openPins, 'refused'],
  ['tenures.json', openOwners, 'intact'],
  ['tenures.json.mirror', openOwners, 'intact'],
  ['chain/role.json', openRole, 'intact'],
  ['aliases.json', stateIn('aliases.json'), 'empty'],
  ['edge-addresses.json', stateIn('edge-addresses.json'), 'empty'],
]
const remove = (path: string): Promise<void> => fs.rm(path, { recursive: true })
const damagedIn = async (folder: string) => (await findDamage(folder)).map(({ file }) => file)

for (const [pattern, open, atStart] of deletions) {
  test(`a deleted ${pattern} is ${atStart} after a start`, async t => {
    const { folder, run, pathOf } = await newEdge(t)
    await run(open, file => file.write())
    await remove(pathOf(pattern))
    for (const start of ['first start', 'restart']) assert.equal(await run(open, outcomeOf), atStart, start)
    assert.equal((await findDamage(folder)).length > 0, atStart === 'refused')
  })
  if (atStart !== 'refused') continue

  for (const when of ['before', 'after'])
    test(`a deleted ${pattern} is repaired or given up ${when} the next start`, async t => {
      const { folder, run, pathOf, backUp } = await newEdge(t)
      await run(open, file => file.write())
      const good = await backUp()
      assert.deepEqual(good.lost, [])
      const lose = async (): Promise<void> => {
        await remove(pathOf(pattern))
        if (when === 'after') await run(open, outcomeOf)
      }
      await lose()
      // The fixture has no registry, from which a backup learns the sites that it lacks.
      if (pattern !== 'blocks') assert.match(`${(await backUp()).lost}`, /which is damaged/)
      assert.deepEqual((await repairFromBackup(folder, good.file, async () => {})).remaining, [])
      assert.equal(await run(open, outcomeOf), 'intact')
      await lose()
      assert.deepEqual((await acceptLoss(folder, await findDamage(folder))).remaining, [])
      for (const start of ['first start', 'restart']) assert.equal(await run(open, outcomeOf), 'empty', start)
      assert.deepEqual(await findDamage(folder), [])
    })
}

for (const [pattern, open] of deletions.filter(([pattern]) => /\.(json|sqlite)$/.test(pattern)))
  test(`${pattern} is written again if it is deleted while it is open`, async t => {
    const { folder, run, pathOf } = await newEdge(t)
    await run(open, file => file.write())
    await run(open, async (file, { damage }) => {
      await remove(pathOf(pattern))
      await damage.scrub()
      assert.equal(await outcomeOf(file), 'intact')
    })
    assert.equal(await run(open, outcomeOf), 'intact')
    assert.deepEqual(await findDamage(folder), [])
  })

test('files that an edge or its operator may delete, and those of an earlier release, raise no alarm', async t => {
  const { folder, run, pathOf } = await newEdge(t)
  const names = ['withdrawn', 'backup-schedule.json', 'pins.json', 'sites.json', 'stores.sqlite.1.damaged']
  for (const name of names) await fs.writeFile(join(folder, name), '{}')
  await run(openRecords, file => file.write())
  for (const name of names) await remove(pathOf(name))
  await run(openRecords, (_, { damage }) => damage.remove(pathOf('domains/*.json')))
  assert.equal(await run(openRecords, outcomeOf), 'empty')
  await run(openLogs, file => file.write())
  await remove(pathOf('damage/inventory'))
  assert.equal(await run(openLogs, outcomeOf), 'intact')
  assert.deepEqual(await findDamage(folder), [])
})

test('a backup without content restores without an alarm, and its copy notices deletions', async t => {
  const { folder, run } = await newEdge(t)
  await run(openBlocks, file => file.write())
  await run(openLogs, file => file.write())
  const source = { data: folder, config: join(folder, '..', 'edge.json'), settings, hasContent: false }
  await readArchive((await writeBackup(`${folder}.tar.gz`, source)).file, `${folder}-saved`)
  const restored = join(`${folder}-saved`, 'data')
  assert.deepEqual(await damagedIn(restored), [])
  await remove(join(restored, 'stores.sqlite'))
  assert.deepEqual(await damagedIn(restored), ['stores.sqlite'])
})

test('an edge does not start without its identity, unless it is to become a new edge', async t => {
  const { folder, run, pathOf, backUp } = await newEdge(t)
  const start = () => run(openPins, () => {})
  await start()
  const key = await fs.readFile(pathOf('identity.pem'))
  const good = await backUp()
  await remove(pathOf('identity.pem'))
  await assert.rejects(start(), /identity\.pem was deleted/)
  await repairFromBackup(folder, good.file, async () => {})
  assert.deepEqual(await fs.readFile(pathOf('identity.pem')), key)
  for (const consent of [
    async () => acceptLoss(folder, await findDamage(folder)),
    () => writeRestoreMark(folder, { address: '192.0.2.1', httpPort: 80, wasRunning: true }),
  ]) {
    await fs.writeFile(join(folder, 'identity.pem'), key)
    await start()
    await remove(pathOf('identity.pem'))
    await consent()
    await start()
    assert.deepEqual(await findDamage(folder), [])
  }
})

test('the loss of both copies of the owners is given up only after the edge has seen it', async t => {
  const { folder, run } = await newEdge(t)
  await run(openOwners, file => file.write())
  for (const name of ['tenures.json', 'tenures.json.mirror']) await remove(join(folder, name))
  assert.deepEqual((await acceptLoss(folder, await findDamage(folder))).resolved, [])
  await run(openOwners, () => {})
  assert.deepEqual(await damagedIn(folder), ['tenures.json'])
})

for (const [name, open] of [
  ['stores.sqlite', openLogs],
  ['values.sqlite', openValues],
] as const) {
  type File = { write(site: string, content: string): unknown; read(site: string): unknown }
  const sites = ['a', 'b', 'c', 'd', 'e']
  const contentOf = (site: string): string => `<${site}>`.repeat(2000)
  const fill = (file: File) => Promise.all(sites.map(site => file.write(site, contentOf(site))))
  const outcomes = (file: File) =>
    Promise.all(
      sites.map(site => outcomeOf({ read: async () => (await file.read(site)) === contentOf(site) && text })),
    )
  const opened: (context: Context) => Promise<File> = open

  test(`no zeroed page of ${name} changes an answer, and sites far from the damage are served`, async t => {
    const original = await newEdge(t)
    await original.run(opened, fill)
    const bytes = await fs.readFile(original.pathOf(name))
    for (let at = 0; at < bytes.length; at += 4096) {
      const { folder, run } = await newEdge(t)
      await fs.writeFile(join(folder, name), Buffer.from(bytes).fill(0, at, at + 4096))
      assert(!(await run(opened, outcomes)).includes('empty'), `byte ${at}`)
    }
    await damageFile(original.pathOf(name), 'a flipped bit', '<c>'.repeat(1000))
    const [a, , c, , e] = await original.run(opened, outcomes)
    assert.deepEqual([a, c, e], ['intact', 'refused', 'intact'])
  })

  test(`${name} of release 0.4.0, without checksums, is backed up unchanged and opens whole`, async t => {
    const { folder, run, pathOf, backUp } = await newEdge(t)
    await run(opened, fill)
    {
      using database = new DatabaseSync(pathOf(name))
      for (const table of name === 'values.sqlite' ? ['value1'] : ['store1', 'entry1'])
        database.exec(`ALTER TABLE ${table} DROP COLUMN crc32`)
    }
    await readArchive((await backUp()).file, `${folder}-saved`)
    const saved = await fs.readFile(join(`${folder}-saved`, 'data', name))
    assert(saved.equals(await fs.readFile(pathOf(name))))
    assert.deepEqual(new Set(await run(opened, outcomes)), new Set(['intact']))
  })
}

test('a torn end of a write-ahead log is not damage, but a lost header is', async t => {
  for (const [kind, where, outcome] of [
    ['a cut', 0.99, 'intact'],
    ['a zeroed page', 0, 'refused'],
  ] as const) {
    const [running, killed] = [await newEdge(t), await newEdge(t)]
    await running.run(openLogs, async file => {
      await file.write()
      await file.write('unconfirmed')
      await fs.cp(running.folder, killed.folder, { recursive: true })
    })
    await damageFile(killed.pathOf('*-wal'), kind, where)
    assert.equal(await killed.run(openLogs, outcomeOf), outcome)
  }
})

test('damage to the identity, the chain and the ledger is found, and consent gives up only the ledger', async t => {
  const { folder, run, pathOf } = await newEdge(t)
  const open = async (context: Context): Promise<void> => {
    await checkChainFiles(context, '')
    context.stack.use(await openLedgerFile(folder, context.damage))
  }
  await fs.mkdir(join(folder, 'chain'))
  const [chain, hash] = [new BlockFile(join(folder, 'chain', 'blocks')), `0x${'00'.repeat(32)}`]
  const block = { number: 0, term: { number: 0, sequencer: hash }, time: 777, transactions: [], hash }
  chain.write(BlockFile.start, [{ ...block, signature: `0x${'00'.repeat(64)}` }])
  chain.close()
  await fs.appendFile(chain.path, '{"number":1,"te')
  assert.deepEqual(await run(open, () => findDamage(folder)), [])
  await damageFile(chain.path, 'a flipped bit', '777')
  for (const name of ['identity.pem', 'payments.sqlite']) await damageFile(pathOf(name), 'no content')
  const { resolved, remaining } = await acceptLoss(folder, await run(open, () => findDamage(folder)))
  assert.deepEqual(
    [resolved, remaining].map(list => list.map(({ file }) => file)),
    [['payments.sqlite'], ['identity.pem', 'chain/blocks']],
  )
})

test('a running edge writes its damaged identity again', async t => {
  const { run, pathOf } = await newEdge(t)
  const key = await fs.readFile(pathOf('identity.pem'))
  for (const kind of damageKinds)
    await run(watchIdentity, async (_, { damage }) => {
      await damageFile(pathOf('identity.pem'), kind)
      await damage.scrub()
      assert.deepEqual(await fs.readFile(pathOf('identity.pem')), key, kind)
    })
})

test('a salvage whose mark a full disk has left empty goes on after a restart, and loses nothing', async t => {
  const { folder, run } = await newEdge(t)
  await run(openValues, file => file.write())
  await fs.writeFile(join(marksIn(folder), markNameOf({ file: 'values.sqlite', part: salvagePart })), '')
  assert.equal(await run(openValues, outcomeOf), 'intact')
  assert.deepEqual(await findDamage(folder), [])
})

test('a damaged file stays in place until the disk has a mark for each lost part', async t => {
  const { folder, run, pathOf } = await newEdge(t)
  await run(openLogs, file => file.write())
  await damageFile(pathOf('stores.sqlite'), 'a flipped bit', text)
  const obstacle = join(marksIn(folder), markNameOf({ file: 'stores.sqlite', part: 'shop' }))
  await fs.mkdir(obstacle)
  assert.equal(await run(openLogs, outcomeOf), 'refused')
  await fs.rmdir(obstacle)
  assert.equal(await run(openLogs, outcomeOf), 'refused')
})

test('an empty mark gets its part when the damage is found again', async t => {
  const { folder, run, pathOf } = await newEdge(t)
  await run(openLogs, file => file.write())
  await damageFile(pathOf('stores.sqlite'), 'a flipped bit', text)
  await fs.writeFile(join(marksIn(folder), markNameOf({ file: 'stores.sqlite', part: 'shop' })), '')
  assert.equal(await run(openLogs, file => file.read('blog')), '')
  assert.equal(await run(openLogs, outcomeOf), 'refused')
})

test('a backup that finds a wrong checksum tells the edge', async t => {
  const { run, pathOf, backUp } = await newEdge(t)
  await run(openLogs, file => file.write())
  await damageFile(pathOf('stores.sqlite'), 'a flipped bit', text)
  await backUp()
  assert(pathOf(suspicionFileOf('stores.sqlite')))
  await run(openLogs, outcomeOf)
  await backUp()
  assert.equal(pathOf(suspicionFileOf('stores.sqlite')), undefined, 'known damage is not salvaged again')
})

test('the problem of a damaged block names only its version, and advises publishing it again', async t => {
  const { run, pathOf } = await newEdge(t)
  await run(openBlocks, file => file.write())
  await damageFile(pathOf('blocks/shards/*/*'), 'a flipped bit', text)
  const problems = new Problems(log)
  await run(openBlocks, async (file, context) => {
    await outcomeOf(file)
    watchDamage(context as StorageContext, problems)
  })
  const { what, hint } = problems.list().find(({ kind }) => kind === 'damage')!
  assert.match(what, /^a file of the version \w+ is damaged or missing: /)
  assert.match(hint, /publish the same files again/)
})

test('records that cannot be opened stay in place, and return when they can', async t => {
  const { folder, run, pathOf } = await newEdge(t)
  await run(openRecords, file => file.write())
  const [path, moved] = [pathOf('domains/*.json'), `${folder}-records`]
  await fs.rename(path, moved)
  // Permissions would not stop root.
  await fs.symlink(path, path)
  assert.equal(await run(openRecords, outcomeOf), 'refused')
  assert.equal(pathOf('**/*.damaged'), undefined)
  await fs.rename(moved, path)
  assert.equal(await run(openRecords, outcomeOf), 'intact')
  assert.deepEqual(await findDamage(folder), [])
})
