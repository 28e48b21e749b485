import assert from 'node:assert/strict'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { parseChecksummed, withChecksum } from '../../../base/checksummed-json.ts'
import { realClock } from '../../../base/io/clock.ts'
import { eventually } from '../../../base/io/eventually.ts'
import { silentLog } from '../../../base/io/log.ts'
import { createMeter } from '../../../base/meter.ts'
import { purgeMatcher } from '../../cache/purge.ts'
import {
  type Answer,
  bytes,
  clientOf,
  readResponse,
  respond,
  testOptions,
} from '../../cache/testing-cache.ts'
import { proxyCache } from '../../pipeline/proxy-cache.ts'
import { allocateOriginMemory, OriginState } from '../../proxy/origin-state.ts'
import { fieldValue } from '../../semantics/message.ts'
import { createBodyFiles } from '../body-files.ts'
import { CacheFolder } from './cache-folder.ts'
import { namesIn } from './record-files.ts'
import { quickBytesMax } from './saved-bodies.ts'
import { SavedCache } from './saved-cache.ts'

const sizes: Record<string, number> = { '/large': 300_000, '/huge': quickBytesMax + 1, '/film': 50_000 }
const textOf = (path: string, language = ''): string =>
  `${path}${language}`.padEnd(sizes[path] ?? 0, '0123456')

const origin: Answer = ({ method, target, fields }) => {
  if (method !== 'GET') return { status: 204, fields: [], body: undefined, sizeBytes: 0 }
  const whole = bytes(textOf(target, fieldValue(fields, 'accept-language')))
  const [, first, last] = /(\d+)-(\d+)/.exec(fieldValue(fields, 'range') ?? '') ?? []
  const body = first === undefined ? whole : whole.subarray(Number(first), Number(last) + 1)
  const range = `bytes ${first}-${Number(first) + body.length - 1}/${whole.length}`
  return {
    status: first === undefined ? 200 : 206,
    fields: [
      ['Cache-Control', 'max-age=3600'],
      ['ETag', '"1"'],
      ['Vary', 'Accept-Language'],
      ['Cache-Tag', target.slice(1)],
      ...(first === undefined ? [] : [['Content-Range', range] as const]),
    ],
    body,
    sizeBytes: body.length,
    source: () => undefined,
  }
}

const deadOrigin: Answer = () => ({ status: 502, fields: [], body: bytes('down'), sizeBytes: 4 })

function dataFolder(t: TestContext): string {
  const data = fs.mkdtempSync(join(tmpdir(), 'inxt-saved-cache-'))
  // Deadlines and waits for another thread do not keep a process alive.
  const alive = setInterval(() => {}, 1000)
  t.after(() => {
    clearInterval(alive)
    fs.rmSync(data, { recursive: true })
  })
  return data
}

/** One run of an edge. With the verdict 'open', the test decides. */
async function start(
  data: string,
  answer: Answer,
  {
    terms = '',
    verdict = 'trusted',
    recordBytesMax = 2 ** 24,
    clock = { now: 0 },
    after = realClock.after,
  } = {},
) {
  const folder = await CacheFolder.open(data, terms, silentLog)
  const bodies = { bytesMax: 2 ** 27, folder: data, savedIn: folder.bodies, spareShare: 0 }
  const memory = allocateOriginMemory(2 ** 23, undefined, folder)
  // With a stopped clock, no wait for the saver times out on a busy machine.
  const state = new OriginState(memory, {
    ...realClock,
    now: () => clock.now,
    files: createBodyFiles(bodies),
  })
  const errors: unknown[] = []
  const log = { error: (error: unknown) => void errors.push(error) }
  const saved = new SavedCache({ folder, state, recordBytesMax, bodies, stopMs: 600_000, log })
  if (verdict !== 'open') saved.decide(verdict === 'trusted')
  const options = { ...realClock, ...testOptions, after, meter: createMeter(), onBug: assert.ifError }
  const client = clientOf(proxyCache({ ...options, ...state.of('shop', '') }), realClock.now, answer)
  const records = () => namesIn(folder.records).map(name => join(folder.records, name))
  return {
    ...client,
    folder,
    state,
    saved,
    errors,
    records,
    store: state.storeOf('shop'),
    files: () => namesIn(folder.bodies).map(name => join(folder.bodies, name)),
    /** Returns those of the paths that are served whole. */
    async served(...paths: string[]): Promise<string[]> {
      const found = []
      for (const path of paths) {
        const { status, text } = await client.get(path)
        assert(status === 502 || text === textOf(path), `${path} has a wrong body`)
        if (status === 200) found.push(path)
      }
      return found
    },
    untilRecords: (count: number) => eventually(`${count} records`, async () => records().length === count),
    untilRestored: () => eventually('all is loaded', async () => !state.parts.saved.isRestoring),
    [Symbol.asyncDispose]: () => saved[Symbol.asyncDispose](),
  }
}

async function fill(data: string, ...paths: string[]) {
  await using edge = await start(data, origin)
  await edge.served(...paths)
  return edge
}

test('bodies of each size, variants and slices are served right after a restart, from private files', async t => {
  const data = dataFolder(t)
  const range = ['Range', 'bytes=16384-20000'] as const
  {
    await using edge = await start(data, origin)
    await edge.served('/a', '/large', '/huge')
    await edge.get('/a', ['Accept-Language', 'de'])
    await edge.get('/film', range)
    await eventually('the slice is stored', async () => edge.store.hasSlices())
  }
  for (let run = 0; run < 2; run++) {
    await using edge = await start(data, deadOrigin)
    assert.deepEqual(await edge.served('/huge', '/a', '/large', '/b'), ['/huge', '/a', '/large'])
    assert.equal((await edge.get('/a', ['Accept-Language', 'de'])).text, '/ade')
    assert.equal((await edge.get('/film', range)).text, textOf('/film').slice(16_384, 20_001))
    assert.deepEqual([edge.state.sites(), edge.errors], [['shop'], []])
    const paths = [...edge.records(), ...edge.files(), edge.folder.records, edge.folder.bodies]
    assert.deepEqual(
      paths.map(path => fs.statSync(path).mode & 0o077),
      Array(9).fill(0),
    )
  }
})

test('a cache of format 1 may hold the page of a user, and is not loaded', async t => {
  const data = dataFolder(t)
  await fill(data, '/a')
  const file = join(data, 'blocks', 'half', 'response-cache.json')
  const manifest = parseChecksummed(fs.readFileSync(file, 'utf8')) as object
  fs.writeFileSync(file, withChecksum(JSON.stringify({ ...manifest, version: 1 })))
  await using edge = await start(data, deadOrigin)
  assert.deepEqual(await edge.served('/a'), [])
})

test('responses are saved while the edge runs, and their records are gone when a purge is confirmed', async t => {
  const data = dataFolder(t)
  await using edge = await start(data, origin)
  await edge.served('/a', '/b', '/c', '/large')
  await edge.untilRecords(4)
  await edge.send('/a', { method: 'POST' })
  await edge.untilRecords(3)
  edge.store.purge(purgeMatcher({ tags: ['b', 'large'] }))
  await edge.saved.save('{"n":1}')
  assert.equal(edge.records().length, 1)
  // The first run is never stopped, as after a crash.
  await using next = await start(data, deadOrigin)
  assert.deepEqual([await next.served('/a', '/b', '/c', '/large'), next.saved.purges], [['/c'], { n: 1 }])
  await eventually('the purged body is deleted', async () => next.files().length === 0)
})

test('a record that is not loaded yet is removed by an unsafe request, a purge, and a refusal', async t => {
  const data = dataFolder(t)
  await fill(data, '/a', '/b', '/c')
  for (const isRefused of [false, true]) {
    {
      await using edge = await start(data, origin, { verdict: 'open' })
      await readResponse(await edge.send('/a', { method: 'DELETE' }))
      await edge.untilRecords(2)
      if (isRefused) edge.saved.decide(false)
      else edge.store.purge(purgeMatcher({ tags: ['b'] }))
      await edge.saved.save('{}')
      assert.deepEqual(edge.records(), [])
    }
    await fill(data, '/a', '/b', '/c')
  }
})

test('the record of a page is gone before a visitor gets its 404, loaded or not', async t => {
  // A response waits only a second for the saver, which may need longer on a busy machine.
  const after = () => () => {}
  for (const verdict of ['trusted', 'open']) {
    const data = dataFolder(t)
    await fill(data, '/a', '/b')
    await using edge = await start(data, () => ({ ...respond('gone'), status: 404 }), { verdict, after })
    if (verdict === 'trusted') await edge.untilRestored()
    assert.equal((await edge.get('/a', ['If-Match', '"1"'])).status, 404)
    assert.equal(edge.records().length, 1, verdict)
  }
})

test('an unsafe request right before the stop removes a record that is not loaded yet', async t => {
  const data = dataFolder(t)
  await fill(data, '/a', '/b')
  const edge = await start(data, origin, { verdict: 'open' })
  await edge.send('/a', { method: 'POST' })
  await edge.untilRecords(1)
  await edge.send('/b', { method: 'POST' })
  await edge[Symbol.asyncDispose]()
  assert.equal(edge.folder.hasFiles, false)
})

test('a late record does not delay a request, but stands in if the origin fails or hangs', async t => {
  const data = dataFolder(t)
  await fill(data, '/a', '/failing', '/hanging')
  const clock = { now: 0 }
  let forwarded = 0
  const answer: Answer = request => {
    forwarded++
    if (request.target === '/hanging') return new Promise(() => {})
    return request.target === '/a' ? origin(request) : deadOrigin(request)
  }
  await using edge = await start(data, answer, { verdict: 'open', clock })
  const [first, failing, hanging] = [edge.get('/a'), edge.get('/failing'), edge.get('/hanging')]
  clock.now += 250
  assert.match((await first).how!, /uri-miss/)
  await eventually('all are forwarded', async () => forwarded === 3)
  edge.saved.decide(true)
  assert.deepEqual([(await failing).text, (await hanging).text], ['/failing', '/hanging'])
})

test('a refreshed response is not written again at once, but at the stop', async t => {
  const data = dataFolder(t)
  const edge = await start(data, origin)
  await edge.served('/a')
  await edge.untilRecords(1)
  await edge.get('/a', ['Cache-Control', 'no-cache'])
  await edge.served('/b')
  const saved = () => edge.records().map(file => fs.readFileSync(file, 'utf8').slice(-2))
  await eventually('only the new response is saved', async () => `${saved()}` === '/b')
  await edge[Symbol.asyncDispose]()
  assert.deepEqual(saved().sort(), ['/a', '/b'])
})

test('a cut, changed or renamed file costs only its response', async t => {
  const data = dataFolder(t)
  const flip = (path: string): void => {
    const content = fs.readFileSync(path)
    content[content.length - 1]! ^= 1
    fs.writeFileSync(path, content)
  }
  const first = await fill(data, '/a', '/b', '/c', '/d', '/e', '/large', '/huge')
  const recordOf = (path: string) =>
    first.records().find(file => fs.readFileSync(file, 'utf8').endsWith(path))!
  fs.truncateSync(recordOf('/a'), fs.statSync(recordOf('/a')).size - 1)
  fs.renameSync(recordOf('/c'), recordOf('/d'))
  flip(recordOf('/b'))
  fs.writeFileSync(join(first.folder.records, 'other'), '')
  for (const file of first.files()) flip(file)
  await using edge = await start(data, deadOrigin)
  assert.deepEqual(await edge.served('/a', '/b', '/c', '/d', '/e', '/large', '/huge'), ['/e'])
  await eventually('the files are deleted', async () => edge.records().length + edge.files().length === 1)
})

test('another setting, an earlier release, a copy and a failed saver each leave an empty cache', async t => {
  const manifestIn = (data: string) => join(data, 'blocks/half/response-cache.json')
  const changes: Record<string, (data: string) => unknown> = {
    terms() {},
    'an earlier release': data => fs.rmSync(manifestIn(data)),
    'a copy'(data) {
      const root = join(data, 'inxt-response-cache')
      fs.renameSync(root, `${root}.old`)
      fs.cpSync(`${root}.old`, root, { recursive: true })
    },
    async 'a failed saver'(data) {
      await using edge = await start(data, origin)
      await edge.untilRestored()
      // A folder cannot be deleted like a record.
      const [record] = edge.records()
      fs.rmSync(record!)
      fs.mkdirSync(record!)
      edge.store.purge('all')
      await edge.saved.save('{}')
      assert.deepEqual([fs.existsSync(manifestIn(data)), edge.errors.length], [false, 1])
    },
  }
  for (const [name, change] of Object.entries(changes)) {
    const data = dataFolder(t)
    const { folder } = await fill(data, '/a', '/large')
    await change(data)
    await using edge = await start(data, deadOrigin, { terms: name === 'terms' ? 'other' : '' })
    assert.deepEqual(await edge.served('/a', '/large'), [], name)
    await eventually('the old files are deleted', async () => !fs.existsSync(join(folder.records, '..')))
  }
})

test('records stay within their share of the disk', async t => {
  const data = dataFolder(t)
  const edge = await start(data, origin, { recordBytesMax: 2 * 4096 })
  await edge.served('/a', '/b', '/c')
  await edge[Symbol.asyncDispose]()
  assert.equal(edge.records().length, 2)
})
