import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, open, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { equalBytes } from '../../base/bytes.ts'
import { isFault } from '../../base/fault.ts'
import { createMeter } from '../../base/meter.ts'
import { seededRandom } from '../../base/random.ts'
import { encodeRecord } from '../records/record.ts'
import { openRecordFile, type RecordFileOptions } from './record-store.ts'
import { numbered } from './testing-record-writer.ts'

const attribution = { proofHeight: 7, owner: 'owner' }
const row = (number: number, round = 0) => ({ row: number, record: numbered(number, round), attribution })

async function folderFor(t: TestContext): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-records-'))
  t.after(() => rm(folder, { recursive: true, force: true }))
  return folder
}

function optionsFor(folder: string, changes: Partial<RecordFileOptions> = {}) {
  const meter = createMeter()
  const broken: string[] = []
  const onBroken = ({ movedTo }: { movedTo: string }): void => void broken.push(movedTo)
  return { folder, bytesMax: 2 ** 24, fsync: false, meter, onBroken, broken, ...changes }
}

test('a lasting record is flushed without fsync, and others are not', async t => {
  const isLasting = ({ key }: { key: string }): boolean => key === row(2).record.key
  const store = await openRecordFile(optionsFor(await folderFor(t), { isLasting }))
  store.write(row(1))
  assert.equal(store.settled(), undefined)
  store.write(row(2))
  assert.ok(store.settled() instanceof Promise)
  await store.close()
})

for (const fsync of [false, true])
  test(`returns stored rows, also after a restart, ${fsync ? 'with' : 'without'} fsync`, async t => {
    const options = optionsFor(await folderFor(t), { fsync })
    const store = await openRecordFile(options)
    const rows = [row(1), row(2), row(3), row(4)]
    for (const one of rows) assert.ok(store.write(one))
    assert.ok(store.write(row(2, 1)))
    store.remove([3, 4, 99])
    assert.equal(store.settled() instanceof Promise, fsync)
    await store.settled()
    assert.equal(store.settled(), undefined)
    assert.deepEqual(store.read(2), { ...row(2, 1).record, value: Uint8Array.from(row(2, 1).record.value) })
    assert.equal(store.read(3), undefined)
    await store.close()
    const again = await openRecordFile(options)
    const kept = [...again.load()]
    assert.deepEqual(
      kept.map(({ row, key, sequence, attribution }) => [row, key, sequence, attribution]),
      [
        [1, 'offer/1', 0, attribution],
        [2, 'offer/2', 1, attribution],
      ],
    )
    await again.close()
  })

test('a request that ends after the store was closed finds and stores nothing', async t => {
  const store = await openRecordFile(optionsFor(await folderFor(t)))
  assert.ok(store.write(row(1)))
  await store.close()
  assert.equal(store.write(row(2)), false)
  assert.equal(store.read(1), undefined)
  store.remove([1])
})

test('reports to a second process that the folder is in use', async t => {
  const folder = await folderFor(t)
  const store = await openRecordFile(optionsFor(folder))
  await assert.rejects(openRecordFile(optionsFor(folder)), error => isFault(error, 'state/locked'))
  await store.close()
  await (await openRecordFile(optionsFor(folder))).close()
})

test('throws a Fault for an unusable folder', async t => {
  const folder = join(await folderFor(t), 'file')
  await writeFile(folder, 'x')
  await assert.rejects(openRecordFile(optionsFor(folder)), error => isFault(error, 'config/unreadable'))
})

test('rejects records on a full disk without losing any, and continues when there is space', async t => {
  const options = optionsFor(await folderFor(t), { bytesMax: 100 * 4096 })
  const store = await openRecordFile(options)
  let count = 0
  while (store.write(row(count))) count++
  assert.ok(count > 50)
  assert.ok(!store.write(row(1, 1 + 1)) || store.read(1)!.sequence === 2, 'either replaced or unchanged')
  for (let i = 2; i < count; i++) assert.deepEqual(store.read(i)?.key, `offer/${i}`)
  assert.ok(options.meter.read()['records.disk.write-failed']! > 0)
  store.remove(Array.from({ length: 10 }, (_, i) => i))
  assert.ok(store.write(row(count)))
  await store.close()
})

/** The position of a record's bytes in the file. */
async function corrupt(path: string, what: string): Promise<void> {
  const at = (await readFile(path)).indexOf(what)
  assert.ok(at > 0)
  const file = await open(path, 'r+')
  await file.write('!', at)
  await file.close()
}

test('skips a damaged record and keeps the others', async t => {
  const options = optionsFor(await folderFor(t))
  const store = await openRecordFile(options)
  for (let i = 1; i < 30; i++) store.write(row(i))
  await store.close()
  await corrupt(join(options.folder, 'records.sqlite'), '17 0 xxx')
  const again = await openRecordFile(options)
  assert.equal(again.read(17), undefined)
  assert.equal(again.read(18)?.key, 'offer/18')
  assert.deepEqual(options.meter.read(), { 'records.disk.damaged': 1 })
  assert.deepEqual(options.broken, [])
  await again.close()
})

const damages: [what: string, damage: (bytes: Buffer) => Buffer][] = [
  ['cut short', bytes => bytes.subarray(0, 6000)],
  ['overwritten', bytes => Buffer.alloc(bytes.length, 'garbage')],
  ['scribbled on', bytes => bytes.fill(0xff, 4096, 4096 * 3)],
]
for (const [what, damage] of damages)
  test(`moves a database that was ${what} aside and creates a new one`, async t => {
    const options = optionsFor(await folderFor(t))
    const store = await openRecordFile(options)
    for (let i = 1; i < 30; i++) store.write(row(i))
    await store.close()
    const path = join(options.folder, 'records.sqlite')
    await writeFile(path, damage(await readFile(path)))
    const again = await openRecordFile(options)
    assert.deepEqual([...again.load()], [])
    assert.ok(again.write(row(1)))
    assert.deepEqual(options.broken, [`${path}.damaged`])
    assert.ok((await readdir(options.folder)).includes('records.sqlite.damaged'))
    await again.close()
  })

/** Kills the writer after about `count` acknowledged records. Returns the number of the last one. */
async function writeAndKill(folder: string, first: number, fsync: boolean, count: number): Promise<number> {
  const script = join(import.meta.dirname, 'testing-record-writer.ts')
  const child = spawn(process.execPath, [script, folder, `${first}`, fsync ? 'fsync' : ''], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  let text = ''
  child.stdout.on('data', (chunk: Buffer) => {
    text += chunk
    if (Number(text.trimEnd().split('\n').at(-1)) >= first + count) child.kill('SIGKILL')
  })
  const [, signal] = await once(child, 'close')
  assert.equal(signal, 'SIGKILL')
  return Number(text.slice(0, text.lastIndexOf('\n')).split('\n').at(-1))
}

/** Five by default; set `INXT_KILLS=200` for more. */
const kills = Number(process.env['INXT_KILLS'] ?? 5)
test(`has every acknowledged record after ${kills} kills at random moments`, async t => {
  const options = optionsFor(await folderFor(t), { bytesMax: 2 ** 30 })
  const random = seededRandom(1)
  const acknowledged: number[] = []
  const check = async (numbers: readonly number[]): Promise<void> => {
    const store = await openRecordFile(options)
    for (const number of numbers) {
      const isRemoved = number % 9 === 0
      const wanted = isRemoved ? undefined : encodeRecord(numbered(number, number % 3 === 0 ? 1 : 0))
      const found = store.read(number)
      assert.ok(
        found && wanted ? equalBytes(encodeRecord(found), wanted) : found === wanted,
        `record ${number}`,
      )
    }
    await store.close()
  }
  for (let kill = 0; kill < kills; kill++) {
    const first = kill * 100_000
    const last = await writeAndKill(
      options.folder,
      first,
      kill % 4 === 3,
      Math.floor(random.next() ** 2 * 300),
    )
    const fresh = Array.from({ length: last - first + 1 }, (_, i) => first + i)
    await check(fresh)
    acknowledged.push(...fresh)
  }
  await check(acknowledged)
  assert.ok(acknowledged.length >= kills)
  assert.deepEqual([options.meter.read(), options.broken], [{}, []])
})
